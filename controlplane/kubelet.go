package controlplane

import (
	"context"
	"crypto/tls"
	"fmt"
	"net/http"
	"strings"

	"hardway/cluster"
)

// MeetKubelet has the API server of a master open a connection to a kubelet, as `kubectl exec` does; config is that of a client who may do so. An
// API server reads its client certificate whenever it dials. Where that has changed it ends every connection to kubelets, also the one that it has
// just opened (k8s.io/client-go/transport/cert_rotation.go): then this is an error, and the next one meets with no such thing.
func MeetKubelet(ctx context.Context, node cluster.Node, config *tls.Config, dial DialFunc, kubelet string) error {
	ctx, cancel := context.WithTimeout(ctx, healthTimeout)
	defer cancel()
	// Anything but an upgrade would go over a connection that is open already. Of what a kubelet answers only refusals come back, so it is asked for
	// what it does not have; an API server says such a thing itself in JSON (k8s.io/apimachinery/pkg/util/proxy/upgradeaware.go).
	upgrade := http.Header{"Connection": {"Upgrade"}, "Upgrade": {"SPDY/3.1"}}
	response, err := ask(ctx, node, config, dial, "/api/v1/nodes/"+kubelet+"/proxy/hardway", upgrade)
	if err != nil {
		return fmt.Errorf("%s: its API server does not say whether it reaches the kubelet of %s: %w", node.Name, kubelet, err)
	}
	defer func() { _ = response.Body.Close() }()
	if response.StatusCode != http.StatusNotFound || !strings.HasPrefix(response.Header.Get("Content-Type"), "text/plain") {
		return fmt.Errorf("%s: its API server gets no answer of the kubelet of %s: %s", node.Name, kubelet, response.Status)
	}
	return nil
}
