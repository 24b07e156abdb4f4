package plan

import (
	"context"
	"crypto/rand"
	"crypto/tls"
	"encoding/base64"
	"encoding/json"
	"fmt"
	"net"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	"go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/mvccpb"
	"google.golang.org/grpc"
	"google.golang.org/grpc/credentials"
	core "k8s.io/api/core/v1"
	meta "k8s.io/apimachinery/pkg/apis/meta/v1"

	"hardway/cluster"
	"hardway/controlplane"
	"hardway/pki"
	"hardway/remote"
	"hardway/rotate"
	"hardway/test/sample"
)

// wired is a host whose ports lead to servers of the test.
type wired struct {
	remote.Changer
	ports map[string]net.Addr
	// patched is the paths of objects that somebody has patched.
	patched chan string
}

func (w wired) Dial(ctx context.Context, network, address string) (net.Conn, error) {
	_, port, err := net.SplitHostPort(address)
	if err != nil || w.ports[port] == nil {
		return nil, fmt.Errorf("nobody listens at %s", address)
	}
	return (&net.Dialer{}).DialContext(ctx, network, w.ports[port].String())
}

func (w wired) Done() <-chan struct{} { return nil }
func (w wired) Close() error          { return nil }

// wire is the sample with a work directory, and hosts that lead to these servers.
func wire(t *testing.T) (*Env, wired) {
	spec := sample.Spec(t)
	spec.Rollout.GateTimeout.Duration = 0 // what is not so at once is not waited for
	hosts := wired{ports: map[string]net.Addr{}, patched: make(chan string, 16)}
	env := &Env{
		Work: sample.PKI(t, spec).WorkDir(), Spec: spec, Now: time.Now, Rand: rand.Reader,
		Dial: func(context.Context, cluster.Node) (remote.Conn, error) { return hosts, nil },
	}
	return env, hosts
}

func serves(t *testing.T, env *Env, certificate string) *tls.Config {
	t.Helper()
	config, err := env.store().ClientTLS(certificate)
	if err != nil {
		t.Fatal(err)
	}
	return &tls.Config{Certificates: config.Certificates, MinVersion: tls.VersionTLS12}
}

// apiServer answers for every master: lists by their path, and since when it runs.
func (w wired) apiServer(t *testing.T, env *Env, started time.Time, lists map[string]any) {
	t.Helper()
	patched := w.patched
	server := httptest.NewUnstartedServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.Method == http.MethodPatch {
			patched <- r.URL.Path
		}
		switch list := lists[r.URL.Path]; {
		case r.URL.Path == "/readyz":
		case r.URL.Path == "/metrics":
			_, _ = fmt.Fprintf(w, "# TYPE process_start_time_seconds gauge\nprocess_start_time_seconds %d\n", started.Unix())
		case list != nil:
			w.Header().Set("Content-Type", "application/json")
			_ = json.NewEncoder(w).Encode(list)
		default:
			http.NotFound(w, r)
		}
	}))
	server.TLS = serves(t, env, "kmaster1/apiserver")
	server.StartTLS()
	t.Cleanup(server.Close)
	w.ports["6443"] = server.Listener.Addr()
}

// stored is a member of etcd that holds these values.
type stored struct {
	etcdserverpb.UnimplementedKVServer
	values []string
}

func (s *stored) Range(context.Context, *etcdserverpb.RangeRequest) (*etcdserverpb.RangeResponse, error) {
	answer := &etcdserverpb.RangeResponse{Header: &etcdserverpb.ResponseHeader{}}
	for i, v := range s.values {
		answer.Kvs = append(answer.Kvs, &mvccpb.KeyValue{Key: fmt.Appendf(nil, "/registry/secrets/%d", i), Value: []byte(v)})
	}
	return answer, nil
}

func (w wired) etcd(t *testing.T, env *Env, values []string) {
	t.Helper()
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	server := grpc.NewServer(grpc.Creds(credentials.NewTLS(serves(t, env, "kmaster1/etcd-server"))))
	etcdserverpb.RegisterKVServer(server, &stored{values: values})
	go func() { _ = server.Serve(listener) }()
	t.Cleanup(server.Stop)
	w.ports["2379"] = listener.Addr()
}

// finishes asks whether a rotation may forget the old one.
func (e *Env) finishes(t *testing.T, name string, how Rotating) (wait string, err error) {
	t.Helper()
	return e.rotation(thingOf(name), how).stops(t.Context(), forward[len(forward)-1])
}

func says(err error) string {
	if err == nil {
		return ""
	}
	return err.Error()
}

// A key that a value in etcd still names is not forgotten: nobody could read that again.
func TestTheEncryptionKeyOfAStoredValueStays(t *testing.T) {
	const next, old = "k8s:enc:secretbox:v1:key1:", "k8s:enc:secretbox:v1:key0:"
	for _, c := range []struct {
		values []string
		want   string
	}{
		{[]string{next + "a", "in the clear", next + "b"}, ""},
		{[]string{next + "a", old + "b", old + "c"}, old + ": 2 values in etcd can be read with this key only"},
	} {
		env, hosts := wire(t)
		config, err := controlplane.PlanEncryption(env.Work, env.Spec, env.Rand)
		if err == nil {
			err = env.Work.Commit(config.Files)
		}
		if err != nil {
			t.Fatal(err)
		}
		hosts.etcd(t, env, c.values)
		if _, err := env.finishes(t, rotate.EncryptionKey, Rotating{}); says(err) != c.want {
			t.Errorf("with %q in etcd: %v, want %q", c.values, err, c.want)
		}
	}
}

// A key that has signed a token which is good yet is not forgotten: who has that would be refused.
func TestTheKeyOfATokenStaysUntilThatEnds(t *testing.T) {
	env, hosts := wire(t)
	next, err := env.store().TokenKeyID()
	if err != nil {
		t.Fatal(err)
	}
	signedBy := func(key string) any {
		head := base64.RawURLEncoding.EncodeToString([]byte(`{"alg":"ES256","kid":"` + key + `"}`))
		return core.SecretList{TypeMeta: meta.TypeMeta{APIVersion: "v1", Kind: "SecretList"}, Items: []core.Secret{{
			ObjectMeta: meta.ObjectMeta{Namespace: "ci", Name: "builder"}, Type: core.SecretTypeServiceAccountToken, Data: map[string][]byte{core.ServiceAccountTokenKey: []byte(head + ".e30.c2ln")},
		}}}
	}
	last := env.Spec.PKI.Validity.Token.Duration
	for name, c := range map[string]struct {
		runs       time.Duration
		key        string
		how        Rotating
		wait, want string
	}{
		"all have ended":                  {last + time.Hour, next, Rotating{Stage: rotate.Finish}, "", ""},
		"one may last for an hour":        {last - time.Hour, next, Rotating{}, "again then, to finish", ""},
		"finish is asked for":             {last - time.Hour, next, Rotating{Stage: rotate.Finish}, "", "tokens of the old key are valid until"},
		"one in a Secret has no end":      {last + time.Hour, "old", Rotating{}, "", "secret/builder in ci: holds a token of the old key"},
		"nor when the others are revoked": {last - time.Hour, "old", Rotating{RevokeTokens: true}, "", "secret/builder in ci: holds a token of the old key"},
		"asked for, both are said":        {last - time.Hour, "old", Rotating{Stage: rotate.Finish}, "", "secret/builder in ci: holds a token of the old key"},
	} {
		hosts.apiServer(t, env, time.Now().Add(-c.runs), map[string]any{"/api/v1/secrets": signedBy(c.key)})
		wait, err := env.finishes(t, pki.ServiceAccount, c.how)
		if !strings.Contains(wait, c.wait) || (wait == "") != (c.wait == "") || !strings.Contains(says(err), c.want) || (err == nil) != (c.want == "") {
			t.Errorf("%s: it waits %q and says %v", name, wait, err)
		}
	}
}

// No stage comes to its end while pods of some namespace do not find everybody whom they are to trust.
func TestAStageWaitsForTheRootsOfPods(t *testing.T) {
	env, hosts := wire(t)
	bundle, err := env.store().Bundle(pki.Kubernetes)
	if err != nil {
		t.Fatal(err)
	}
	kubernetes := env.rotation(rotate.Things()[0], Rotating{})
	if err := env.take(kubernetes, forward[0]); err != nil {
		t.Fatal(err)
	}
	named := func(name string) meta.ObjectMeta { return meta.ObjectMeta{Namespace: name, Name: "kube-root-ca.crt"} }
	for inShop, want := range map[string]string{
		string(bundle):    "",
		"the one of once": "kube-root-ca.crt: is not what pki/ca-bundle.crt says in shop",
	} {
		hosts.apiServer(t, env, time.Now(), map[string]any{
			"/api/v1/namespaces": core.NamespaceList{TypeMeta: meta.TypeMeta{APIVersion: "v1", Kind: "NamespaceList"}, Items: []core.Namespace{
				{ObjectMeta: meta.ObjectMeta{Name: "default"}}, {ObjectMeta: meta.ObjectMeta{Name: "shop"}},
			}},
			"/api/v1/configmaps": core.ConfigMapList{TypeMeta: meta.TypeMeta{APIVersion: "v1", Kind: "ConfigMapList"}, Items: []core.ConfigMap{
				{ObjectMeta: named("default"), Data: map[string]string{"ca.crt": string(bundle)}}, {ObjectMeta: named("shop"), Data: map[string]string{"ca.crt": inShop}},
			}},
			podsOfSystem: pods(),
		})
		if err := kubernetes.settle(t.Context()); says(err) != want {
			t.Errorf("it says %v, want %q", err, want)
		}
	}
}

const podsOfSystem = "/api/v1/namespaces/kube-system/pods"

func pods(items ...core.Pod) core.PodList {
	return core.PodList{TypeMeta: meta.TypeMeta{APIVersion: "v1", Kind: "PodList"}, Items: items}
}

// issueAnew makes every certificate of an authority with the next one.
func (e *Env) issueAnew(t *testing.T, authority string) {
	t.Helper()
	for _, turn := range forward[:2] {
		if err := e.take(e.rotation(thingOf(authority), Rotating{}), turn); err != nil {
			t.Fatal(err)
		}
	}
	decisions, err := e.store().Plan(e.Now())
	if err == nil {
		err = e.store().Apply(t.Context(), decisions)
	}
	if err != nil {
		t.Fatal(err)
	}
}

// An authority is not forgotten while a server shows a certificate of it, whatever its files say.
func TestTheAuthorityOfAServedCertificateStays(t *testing.T) {
	env, hosts := wire(t)
	hosts.etcd(t, env, nil)
	env.issueAnew(t, pki.Etcd)
	if _, err := env.finishes(t, pki.Etcd, Rotating{Yes: true}); !strings.Contains(says(err), "kmaster1: etcd.service: still serves at 192.168.96.46:2379 with a certificate of the authority that is to be forgotten") {
		t.Errorf("it says %v", err)
	}
	hosts.etcd(t, env, nil)
	if _, err := env.finishes(t, pki.Etcd, Rotating{Yes: true}); err != nil {
		t.Errorf("with the next one's served it says %v", err)
	}
}

// A stage does not end while a pod serves with a certificate of before: its kubelet is told to bring the new one.
func TestAStageWaitsForServersInsideTheCluster(t *testing.T) {
	env, hosts := wire(t)
	server := httptest.NewUnstartedServer(http.NotFoundHandler())
	server.TLS = serves(t, env, "metrics-server")
	server.StartTLS()
	t.Cleanup(server.Close)
	hosts.ports["10250"] = server.Listener.Addr()
	pod := core.Pod{
		ObjectMeta: meta.ObjectMeta{Namespace: "kube-system", Name: "metrics-server-1"},
		Spec: core.PodSpec{
			NodeName:   "kworker1",
			Volumes:    []core.Volume{{Name: "serving", VolumeSource: core.VolumeSource{Secret: &core.SecretVolumeSource{SecretName: pki.MetricsServerSecret.Name}}}},
			Containers: []core.Container{{VolumeMounts: []core.VolumeMount{{Name: "serving"}}, Ports: []core.ContainerPort{{ContainerPort: 10250}}}, {Ports: []core.ContainerPort{{ContainerPort: 1}}}},
		},
		Status: core.PodStatus{PodIP: "10.200.0.9", Conditions: []core.PodCondition{{Type: core.PodReady, Status: core.ConditionTrue}}},
	}
	known := pod
	known.TypeMeta = meta.TypeMeta{APIVersion: "v1", Kind: "Pod"}
	lists := map[string]any{podsOfSystem: pods(pod), podsOfSystem + "/" + pod.Name: known}
	hosts.apiServer(t, env, time.Now(), lists)
	if err := env.awaitAddOns(t.Context()); err != nil || len(hosts.patched) > 0 {
		t.Errorf("it serves what it should, and is told %v", err)
	}
	env.issueAnew(t, pki.Kubernetes)
	renewed, err := env.store().Client("metrics-server")
	if err != nil {
		t.Fatal(err)
	}
	lists["/api/v1/namespaces/kube-system/secrets/"+pki.MetricsServerSecret.Name] = core.Secret{
		TypeMeta: meta.TypeMeta{APIVersion: "v1", Kind: "Secret"}, Data: map[string][]byte{core.TLSCertKey: renewed.Cert},
	}
	hosts.apiServer(t, env, time.Now(), lists)
	if rows, err := env.certificatesOfAddOns(t.Context()); err != nil || len(rows) != 2 || rows[1].State != pki.StateUnreloaded || len(hosts.patched) > 0 {
		t.Errorf("a check finds %+v (%v), and patches %d objects", rows, err, len(hosts.patched))
	}
	if err := env.awaitAddOns(t.Context()); !strings.Contains(says(err), "kworker1: pod/metrics-server-1 in kube-system: does not serve its renewed certificate yet") {
		t.Errorf("it says %v", err)
	}
	if len(hosts.patched) == 0 || <-hosts.patched != podsOfSystem+"/"+pod.Name {
		t.Error("its kubelet is not told")
	}
}
