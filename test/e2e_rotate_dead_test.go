//go:build e2e

package test

import (
	"crypto/tls"
	"crypto/x509"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"k8s.io/client-go/tools/clientcmd"

	"hardway/controlplane"
	"hardway/pki"
)

// What was made before a rotation, and how it is proven dead after.

// keepTold holds nothing of before: afterwards aggregated API servers are told of the old authority no longer.
func keepTold(_ *testing.T, c *controlPlane) func(*testing.T) {
	return func(t *testing.T) { c.tellsInside(t, pki.FrontProxyBundle, "requestheader-client-ca-file") }
}

// tellsInside holds that whom aggregated API servers are to trust is whom hosts do.
func (c *controlPlane) tellsInside(t *testing.T, bundle, key string) {
	want, err := os.ReadFile(filepath.Join(c.work, pki.File(bundle)))
	must(t, err)
	told := c.toldInside(key)
	if strings.TrimSpace(told) != strings.TrimSpace(string(want)) {
		t.Errorf("%s is\n%s\nand not\n%s", key, told, want)
	}
}

func (c *controlPlane) toldInside(key string) string {
	return c.kubectl("super-admin", "-n", "kube-system", "get", "configmap", "extension-apiserver-authentication", "-o", "jsonpath={.data."+key+"}")
}

// keepStoredValue looks at a Secret in etcd: it is written anew, and can be read.
func keepStoredValue(t *testing.T, c *controlPlane) func(t *testing.T) {
	c.kubectl("super-admin", "-n", "default", "create", "secret", "generic", "rotated", "--from-literal=word=kept")
	return func(t *testing.T) {
		if got := c.kubectl("super-admin", "-n", "default", "get", "secret", "rotated", "-o", "jsonpath={.data.word}"); got != "a2VwdA==" {
			t.Errorf("it is read as %q", got)
		}
		data, err := os.ReadFile(filepath.Join(c.work, controlplane.EncryptionFile))
		must(t, err)
		if text := string(data); !strings.Contains(text, "key2") || strings.Contains(text, "key1") {
			t.Error("the old key is still there, or the new one is not")
		}
	}
}

// keepEtcdClient: whoever shows an old certificate gets no connection.
func keepEtcdClient(t *testing.T, c *controlPlane) func(t *testing.T) {
	pair, err := tls.LoadX509KeyPair(filepath.Join(c.work, "pki/etcd-admin.crt"), filepath.Join(c.work, "pki/etcd-admin.key"))
	must(t, err)
	return func(t *testing.T) {
		for _, n := range c.masters() {
			now, err := tls.LoadX509KeyPair(filepath.Join(c.work, "pki/etcd-admin.crt"), filepath.Join(c.work, "pki/etcd-admin.key"))
			must(t, err)
			address := strings.TrimPrefix(n.ClientURL(), "https://")
			if letsIn(address, now) != nil || letsIn(address, pair) == nil {
				t.Errorf("%s lets the new certificate in: %v, and the old one: %v", n.Name, letsIn(address, now), letsIn(address, pair))
			}
		}
	}
}

// letsIn is nil where a server goes on after it has seen a certificate: with TLS 1.3 a client hears of a refusal when it reads.
func letsIn(address string, pair tls.Certificate) error {
	conn, err := tls.Dial("tcp", address, &tls.Config{Certificates: []tls.Certificate{pair}, InsecureSkipVerify: true, NextProtos: []string{"h2"}})
	if err != nil {
		return err
	}
	defer conn.Close()
	_ = conn.SetReadDeadline(time.Now().Add(5 * time.Second))
	_, err = conn.Read(make([]byte, 1))
	return err
}

// keepAdmin: an administrator's old certificate is nobody's any more.
func keepAdmin(t *testing.T, c *controlPlane) func(t *testing.T) {
	config, err := clientcmd.BuildConfigFromFlags("", c.kubeconfig("admin"))
	must(t, err)
	pair, err := tls.X509KeyPair(config.CertData, config.KeyData)
	must(t, err)
	return func(t *testing.T) {
		for _, n := range c.masters() {
			if got := c.status(t, n.PrimaryAddress(), &pair, ""); got != http.StatusUnauthorized {
				t.Errorf("%s answers an administrator of before with %d", n.Name, got)
			}
		}
		c.kubectl("admin", "get", "namespaces")
		c.tellsInside(t, pki.KubernetesBundle, "client-ca-file")
	}
}

// keepTokens: tokens of the old key are refused. The shortest that there is may have ended by itself on a slow machine, the other one has not.
func keepTokens(t *testing.T, c *controlPlane) func(t *testing.T) {
	short, long := keepToken(t, c, "600s"), keepToken(t, c, "12h")
	return func(t *testing.T) {
		short(t)
		long(t)
	}
}

func keepToken(t *testing.T, c *controlPlane, lifetime string) func(t *testing.T) {
	var token string
	eventually(t, 30*time.Second, "the account is there", func() bool {
		made, err := c.tryKubectl("super-admin", "-n", "default", "create", "token", "default", "--duration="+lifetime)
		token = strings.TrimSpace(made)
		return err == nil
	})
	for _, n := range c.masters() {
		if got := c.status(t, n.PrimaryAddress(), nil, token); got == http.StatusUnauthorized {
			t.Fatalf("%s never took the token", n.Name)
		}
	}
	return func(t *testing.T) {
		for _, n := range c.masters() {
			if got := c.status(t, n.PrimaryAddress(), nil, token); got != http.StatusUnauthorized {
				t.Errorf("%s answers a token of the old key, made for %s, with %d", n.Name, lifetime, got)
			}
		}
	}
}

// status is what an API server says to who shows a certificate or a token; 0 where it does not speak with them.
func (c *controlPlane) status(t *testing.T, host string, pair *tls.Certificate, token string) int {
	t.Helper()
	bundle, err := os.ReadFile(filepath.Join(c.work, pki.File(pki.KubernetesBundle)))
	must(t, err)
	roots := x509.NewCertPool()
	roots.AppendCertsFromPEM(bundle)
	config := &tls.Config{RootCAs: roots}
	if pair != nil {
		config.Certificates = []tls.Certificate{*pair}
	}
	request, err := http.NewRequestWithContext(t.Context(), http.MethodGet, "https://"+net.JoinHostPort(host, "6443")+"/api/v1/namespaces", nil)
	must(t, err)
	if token != "" {
		request.Header.Set("Authorization", "Bearer "+token)
	}
	client := http.Client{Timeout: 10 * time.Second, Transport: &http.Transport{TLSClientConfig: config, DisableKeepAlives: true}}
	response, err := client.Do(request)
	if err != nil {
		t.Logf("%s: %v", host, err)
		return 0
	}
	defer response.Body.Close()
	return response.StatusCode
}
