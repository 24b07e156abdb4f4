package manifests

import (
	"crypto/tls"
	"crypto/x509"
	"encoding/json"
	"fmt"
	"net"
	"net/http"
	"net/http/httptest"
	"slices"
	"sync"
	"testing"

	core "k8s.io/api/core/v1"
	meta "k8s.io/apimachinery/pkg/apis/meta/v1"
)

// vault is an API server that has Secrets, in pages of two; refuses is what it says when one is written.
type vault struct {
	t       *testing.T
	secrets []string
	refuses map[string]meta.StatusReason
	// expired: the second page has been there for too long.
	expired bool

	mu      sync.Mutex
	written []string
}

func (v *vault) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	switch path := r.URL.Path; {
	case r.Method == http.MethodPut:
		v.write(w, r)
	case path == "/api":
		v.answer(w, http.StatusOK, meta.APIVersions{TypeMeta: kind("", "APIVersions"), Versions: []string{"v1"}})
	case path == "/apis":
		v.answer(w, http.StatusOK, meta.APIGroupList{TypeMeta: kind("v1", "APIGroupList")})
	case path == "/api/v1":
		verbs := meta.Verbs{"list", "update"}
		v.answer(w, http.StatusOK, meta.APIResourceList{TypeMeta: kind("v1", "APIResourceList"), GroupVersion: "v1", APIResources: []meta.APIResource{
			{Name: "secrets", Kind: "Secret", Namespaced: true, Verbs: verbs}, {Name: "configmaps", Kind: "ConfigMap", Namespaced: true, Verbs: verbs},
		}})
	case path == "/api/v1/secrets":
		v.list(w, r.URL.Query().Get("continue"))
	default:
		v.answer(w, http.StatusNotFound, refusal(http.StatusNotFound, meta.StatusReasonNotFound))
	}
}

func (v *vault) list(w http.ResponseWriter, next string) {
	if next == "2" && v.expired {
		gone := refusal(http.StatusGone, meta.StatusReasonExpired)
		gone.Continue = "2 of now"
		v.answer(w, http.StatusGone, gone)
		return
	}
	page := core.SecretList{TypeMeta: kind("v1", "SecretList"), ListMeta: meta.ListMeta{Continue: "2"}}
	names := v.secrets[:2]
	if next != "" {
		names, page.Continue = v.secrets[2:], ""
	}
	for _, name := range names {
		page.Items = append(page.Items, core.Secret{ObjectMeta: meta.ObjectMeta{Namespace: "ci", Name: name, ResourceVersion: "1"}})
	}
	v.answer(w, http.StatusOK, page)
}

func (v *vault) write(w http.ResponseWriter, r *http.Request) {
	var secret core.Secret
	if err := json.NewDecoder(r.Body).Decode(&secret); err != nil || secret.ResourceVersion != "1" {
		v.t.Errorf("%s is written as %+v, not as it was read: %v", r.URL.Path, secret, err)
	}
	if reason := v.refuses[secret.Name]; reason != "" {
		code := map[meta.StatusReason]int{meta.StatusReasonConflict: 409, meta.StatusReasonNotFound: 404, meta.StatusReasonForbidden: 403}[reason]
		v.answer(w, code, refusal(code, reason))
		return
	}
	v.mu.Lock()
	defer v.mu.Unlock()
	v.written = append(v.written, secret.Name)
	secret.TypeMeta = kind("v1", "Secret")
	v.answer(w, http.StatusOK, secret)
}

func (v *vault) answer(w http.ResponseWriter, code int, object any) {
	w.Header().Set("Content-Type", "application/json")
	w.WriteHeader(code)
	if err := json.NewEncoder(w).Encode(object); err != nil {
		v.t.Error(err)
	}
}

func kind(version, name string) meta.TypeMeta { return meta.TypeMeta{APIVersion: version, Kind: name} }

func refusal(code int, reason meta.StatusReason) *meta.Status {
	return &meta.Status{TypeMeta: kind("v1", "Status"), Status: meta.StatusFailure, Code: int32(code), Reason: reason}
}

// Everything that is stored is written anew, as it stands. Who else has written an object meanwhile has done it with the new key, and a
// list that has grown too old goes on from what stands now.
func TestWhatIsStoredIsWrittenAnew(t *testing.T) {
	for name, c := range map[string]struct {
		vault *vault
		want  []string
		fails bool
	}{
		"all":                      {&vault{}, []string{"a", "b", "c"}, false},
		"the list expires":         {&vault{expired: true}, []string{"a", "b", "c"}, false},
		"others write one":         {&vault{refuses: map[string]meta.StatusReason{"b": meta.StatusReasonConflict}}, []string{"a", "c"}, false},
		"one is deleted meanwhile": {&vault{refuses: map[string]meta.StatusReason{"a": meta.StatusReasonNotFound}}, []string{"b", "c"}, false},
		"one may not be written":   {&vault{refuses: map[string]meta.StatusReason{"c": meta.StatusReasonForbidden}}, []string{"a", "b"}, true},
	} {
		t.Run(name, func(t *testing.T) {
			c.vault.t, c.vault.secrets = t, []string{"a", "b", "c"}
			server := httptest.NewTLSServer(c.vault)
			defer server.Close()
			roots := x509.NewCertPool()
			roots.AddCert(server.Certificate())
			client, err := Connect(server.Listener.Addr().String(), &tls.Config{RootCAs: roots, MinVersion: tls.VersionTLS12}, (&net.Dialer{}).DialContext)
			if err != nil {
				t.Fatal(err)
			}
			told := 0
			err = client.Rewrite(t.Context(), []string{"secrets"}, func(written int) { told = written })
			slices.Sort(c.vault.written)
			if fmt.Sprint(c.vault.written) != fmt.Sprint(c.want) || (err != nil) != c.fails || !c.fails && told != 3 {
				t.Errorf("written are %v, told of %d: %v", c.vault.written, told, err)
			}
		})
	}
}
