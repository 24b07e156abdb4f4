package plan

import (
	"context"
	"crypto/x509"
	"fmt"

	"hardway/artifact"
	"hardway/cluster"
	"hardway/manifests"
	"hardway/pki"
	"hardway/remote"
)

// awaitAddOns waits until pods serve with the certificates that their Secrets hold, and has kubelets bring them sooner than they would. Where no API
// server is ready nobody can tell; a pod that is not ready serves nobody.
func (e *Env) awaitAddOns(ctx context.Context) error {
	return e.untilNone(ctx, e.Spec.Rollout.GateTimeout.Duration, func(ctx context.Context) (int, []cluster.Problem, error) {
		client, _ := e.apiServer(ctx)
		if client == nil {
			return 0, nil, nil
		}
		late, err := e.servingLate(ctx, client)
		var waiting []cluster.Problem
		for _, s := range late {
			waiting = append(waiting, cluster.Problem{
				Host: s.Node, Subject: s.String(), Message: "does not serve its renewed certificate yet",
				Hint: fmt.Sprintf("kubectl -n %s logs %s; kubectl -n %s delete pod %s has it begin with that", s.Namespace, s.Pod, s.Namespace, s.Pod),
			})
			// Its kubelet comes to it also where this is refused.
			_ = client.Refresh(ctx, s.Server, artifact.Digest(s.wanted.Raw)[:manifests.MarkLength])
		}
		return len(late), waiting, err
	})
}

// lateServer is a pod that shows another certificate than it is to.
type lateServer struct {
	manifests.Server
	shown, wanted *x509.Certificate
}

// servingLate is the servers inside the cluster that show another certificate than the work directory has for them.
func (e *Env) servingLate(ctx context.Context, client *manifests.Client) ([]lateServer, error) {
	var late []lateServer
	for _, r := range manifests.Certificates(e.Spec) {
		issued, err := e.store().Certificate(r.ID())
		if err != nil {
			return nil, err
		}
		some, err := e.servingOthers(ctx, client, r.Secret, issued)
		if err != nil {
			return nil, err
		}
		late = append(late, some...)
	}
	return late, nil
}

// servingOthers shakes hands with each pod that serves out of a Secret, from its node, and gives those that do not show this certificate.
func (e *Env) servingOthers(ctx context.Context, client *manifests.Client, secret pki.Secret, wanted *x509.Certificate) ([]lateServer, error) {
	servers, err := client.Servers(ctx, secret)
	if err != nil {
		return nil, err
	}
	shown := make([]*x509.Certificate, len(servers))
	// Who does not answer is for `verify`, and gets what he lacks when he is back.
	_ = remote.ForIndex(ctx, len(servers), e.Spec.SSH.Parallel, func(ctx context.Context, i int) error {
		if node, ours := e.Spec.Node(servers[i].Node); ours && e.chosen(node.Name) {
			if conn, err := e.connect(ctx, node); err == nil {
				shown[i], _ = servedLeaf(ctx, conn, servers[i].Address)
			}
		}
		return nil
	})
	var late []lateServer
	for i, cert := range shown {
		// Another subject is somebody who only shows it as a client.
		if cert != nil && !cert.Equal(wanted) && cert.Subject.String() == wanted.Subject.String() {
			late = append(late, lateServer{servers[i], cert, wanted})
		}
	}
	return late, ctx.Err()
}
