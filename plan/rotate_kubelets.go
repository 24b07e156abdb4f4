package plan

import (
	"context"
	"slices"
	"time"

	"hardway/cluster"
	"hardway/controlplane"
	"hardway/pki"
	"hardway/remote"
)

// meetingTime bounds how long API servers look for a kubelet that answers.
const meetingTime = 15 * time.Second

// meetKubelets has every API server dial a kubelet, and so show all of them its certificate of now. Where that has changed the first to dial is
// turned away: that is not to be somebody's `kubectl exec`, and the old one is not to be shown for another five minutes. Where no kubelet
// answers there is nobody to be turned away.
func (e *Env) meetKubelets(ctx context.Context) {
	config, err := e.store().ClientTLS(pki.SuperAdmin)
	if err != nil {
		return
	}
	ctx, cancel := context.WithTimeout(ctx, meetingTime)
	defer cancel()
	kubelets := slices.DeleteFunc(cluster.Names(e.Spec.Kubelets()), func(name string) bool { return !e.chosen(name) })
	if len(kubelets) == 0 {
		return
	}
	masters := e.Spec.With(cluster.RoleControlPlane)
	_ = remote.ForIndex(ctx, len(masters), e.Spec.SSH.Parallel, func(ctx context.Context, i int) error {
		conn, err := e.connect(ctx, masters[i])
		if err != nil {
			return err
		}
		// One that turned away the first connection takes the next.
		for _, kubelet := range slices.Concat(kubelets, kubelets) {
			if err = controlplane.MeetKubelet(ctx, masters[i], config, conn.Dial, kubelet); err == nil || ctx.Err() != nil {
				break
			}
		}
		if err != nil {
			e.tell("", masters[i].Name, "no kubelet was reached through its API server, which reads its certificate again within five minutes: "+err.Error())
		}
		return nil
	})
}
