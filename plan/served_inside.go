package plan

import (
	"context"
	"fmt"

	"hardway/artifact"
	"hardway/cluster"
	"hardway/manifests"
	"hardway/pki"
)

// awaitAddOns waits until pods serve with the certificates that their Secrets hold, and has kubelets bring them sooner than they would. Where no API
// server is ready nobody can tell; a pod that is not ready serves nobody.
func (e *Env) awaitAddOns(ctx context.Context) error {
	return e.untilNone(ctx, e.Spec.Rollout.GateTimeout.Duration, func(ctx context.Context) (int, []cluster.Problem, error) {
		client, _ := e.apiServer(ctx)
		if client == nil {
			return 0, nil, nil
		}
		var late []cluster.Problem
		for _, r := range manifests.Certificates(e.Spec) {
			problems, err := e.servesLate(ctx, client, r)
			if err != nil {
				return 0, nil, err
			}
			late = append(late, problems...)
		}
		return len(late), late, nil
	})
}

// servesLate is a problem for each server that shows another certificate than the work directory has for it.
func (e *Env) servesLate(ctx context.Context, client *manifests.Client, r pki.Request) ([]cluster.Problem, error) {
	pair, err := e.store().Client(r.ID())
	if err != nil {
		return nil, err
	}
	want, err := leafIn(pair.Cert)
	if err != nil {
		return nil, fmt.Errorf("failed to read %s: %w", r.CertFile(), err)
	}
	servers, err := client.Servers(ctx, r.Secret)
	if err != nil {
		return nil, err
	}
	var late []cluster.Problem
	for _, s := range servers {
		node, known := e.Spec.Node(s.Node)
		if !known {
			continue // somebody else's, whom hardway does not log in to
		}
		conn, err := e.connect(ctx, node)
		if err != nil {
			continue // it gets what it lacks when it is back
		}
		shown, err := servedLeaf(ctx, conn, s.Address)
		if err != nil || shown.Equal(want) || shown.Subject.String() != want.Subject.String() {
			continue // who does not answer is for `verify`; another subject is somebody who only shows it as a client
		}
		late = append(late, cluster.Problem{
			Host: s.Node, Subject: "pod/" + s.Pod + " in " + s.Namespace, Message: "does not serve its renewed certificate yet",
			Hint: fmt.Sprintf("kubectl -n %s logs %s; kubectl -n %s delete pod %s has it begin with that", s.Namespace, s.Pod, s.Namespace, s.Pod),
		})
		// Its kubelet comes to it also where this is refused.
		_ = client.Refresh(ctx, s, artifact.Digest(pair.Cert)[:manifests.MarkLength])
	}
	return late, nil
}
