package plan

import (
	"context"
	"fmt"
	"math"
	"strings"
	"time"

	"hardway/cluster"
	"hardway/controlplane"
	"hardway/manifests"
	"hardway/pki"
)

// awaitRoots waits until pods find everybody whom they are to trust as the API.
func (e *Env) awaitRoots(ctx context.Context) error {
	bundle, err := e.store().Bundle(pki.Kubernetes)
	if err != nil {
		return err
	}
	return e.within(ctx, e.Spec.Rollout.GateTimeout.Duration, func(ctx context.Context) ([]cluster.Problem, error) {
		client, err := e.apiServer(ctx)
		if client == nil {
			return cluster.ProblemsOf(err), nil
		}
		missing, err := client.Unpublished(ctx, bundle)
		if err != nil || len(missing) == 0 {
			return nil, err
		}
		return []cluster.Problem{{
			Subject: "kube-root-ca.crt", Message: "is not what " + pki.File(pki.KubernetesBundle) + " says in " + strings.Join(missing, ", "),
			Hint: "the controller-manager that leads writes it: journalctl -u " + controlplane.ControllerManagerUnit,
		}}, nil
	})
}

// trustInside has aggregated API servers, such as metrics-server, trust what hosts do. API servers tell them of the next authority, too, but
// in their own time, and then show its certificates. Once nobody is to accept the old one, an API server that has not read its new bundle yet
// adds that again, so that is asked until it stays away.
func (e *Env) trustInside(ctx context.Context, authority string) error {
	bundle, err := e.store().Bundle(authority)
	if err != nil {
		return err
	}
	quiet, stays := 0, 1
	if e.store().Rotation(authority) == pki.Settled {
		stays = 3
	}
	return e.within(ctx, e.Spec.Rollout.GateTimeout.Duration, func(ctx context.Context) ([]cluster.Problem, error) {
		client, unready := e.apiServer(ctx)
		if client == nil {
			return cluster.ProblemsOf(unready), nil
		}
		changed, err := client.TrustInside(ctx, authority, bundle)
		if quiet++; changed {
			quiet = 0
		}
		if err != nil || quiet == stays {
			return nil, err
		}
		return []cluster.Problem{{
			Subject: "aggregated API servers", Message: "are told whom to accept",
			Hint: "which API server still has the old bundle? journalctl -u " + controlplane.APIServerUnit,
		}}, nil
	})
}

// renewRoots restarts what has pods that may trust the old authority only: hardway's own, and others when told. Once servers show a
// certificate of the next one, those would be cut off from the API.
func (e *Env) renewRoots(ctx context.Context, others bool) error {
	return e.renewPods(ctx, podRestart{
		others: others,
		than: func(ctx context.Context, client *manifests.Client) (func(string) time.Time, error) {
			return client.RootsSince(ctx)
		},
		spared: func(w manifests.Workload) *cluster.Problem {
			if e.Spec.Waived(cluster.WaiveOldRoots) {
				return nil
			}
			p := restartable(w)
			p.Message = "has pods that began before they could find the next authority: those that read it only at their start would be cut off"
			p.Hint += "; --waive " + cluster.WaiveOldRoots + " where they do not speak with the API"
			return &p
		},
	})
}

// restartsAtOnce is how many workloads are restarted at the same time: each has some of its pods away until all are new.
const restartsAtOnce = 5

// podRestart is pods of before that have to go.
type podRestart struct {
	// than is which those are: what began in a namespace before that time.
	than func(context.Context, *manifests.Client) (func(namespace string) time.Time, error)
	// others: not only what hardway has applied may be restarted.
	others bool
	// spared is what stands in the way where a workload may not be restarted; nil where nobody waits for it.
	spared func(manifests.Workload) *cluster.Problem

	restarted map[manifests.Workload]bool
}

// renewPods restarts what has such pods, a few workloads at a time, and waits until they are gone.
func (e *Env) renewPods(ctx context.Context, r podRestart) error {
	r.restarted = map[manifests.Workload]bool{}
	return e.untilNone(ctx, e.Spec.Rollout.GateTimeout.Duration, func(ctx context.Context) (int, []cluster.Problem, error) {
		client, unready := e.apiServer(ctx)
		if client == nil {
			return math.MaxInt, cluster.ProblemsOf(unready), nil
		}
		return e.renew(ctx, client, r)
	})
}

// renew restarts what it may, and says how many pods are left, and what it waits for.
func (e *Env) renew(ctx context.Context, client *manifests.Client, r podRestart) (pods int, waiting []cluster.Problem, err error) {
	since, err := r.than(ctx, client)
	if err != nil {
		return 0, nil, err
	}
	old, err := client.Older(ctx, since)
	if err != nil {
		return 0, nil, err
	}
	old, hindered := r.sort(old)
	if len(old) == 0 {
		return 0, nil, hindered.OrNil() // nobody makes those anew, however long one waits
	}
	for i, w := range old {
		if i < restartsAtOnce && !r.restarted[w.Workload] && !w.Rolling && w.Ending < w.Pods {
			e.tell("", "", "restarting "+w.String())
			if err := client.Restart(ctx, w.Workload, e.Now()); err != nil {
				return 0, nil, err
			}
			r.restarted[w.Workload] = true
		}
		pods += w.Pods
		waiting = append(waiting, cluster.Problem{
			Subject: w.String(), Message: "has " + cluster.Count(w.Pods, "pod") + " of before, and is to make them anew",
			Hint: fmt.Sprintf("kubectl rollout status --namespace=%s %s/%s", w.Namespace, strings.ToLower(w.Kind), w.Name),
		})
	}
	return pods, waiting, nil
}

// sort parts what may be restarted from what stands in the way.
func (r podRestart) sort(old []manifests.Old) (may []manifests.Old, hindered cluster.Problems) {
	for _, w := range old {
		if w.Restarts() && (w.Ours || r.others) {
			may = append(may, w)
		} else if p := r.spared(w.Workload); p != nil {
			hindered = append(hindered, *p)
		}
	}
	return may, hindered
}

func restartable(w manifests.Workload) cluster.Problem {
	if w.Held != "" {
		return cluster.Problem{Subject: w.String(), Hint: w.Held}
	}
	if !w.Restarts() {
		return cluster.Problem{Subject: w.String(), Hint: "nobody makes it anew: delete it when you can do without it"}
	}
	return cluster.Problem{Subject: w.String(), Hint: "--restart-workloads restarts it"}
}
