package plan

import (
	"context"
	"crypto/x509"
	"fmt"
	"path"
	"slices"
	"time"

	"hardway/cluster"
	"hardway/kubeconfig"
	"hardway/pki"
	"hardway/remote"
)

// homes is where people's directories are, and peoplesConfigs where somebody may have a kubeconfig besides those: kubeadm writes them.
const homes = "/home"

var peoplesConfigs = []string{"/root/.kube/config", "/etc/kubernetes/admin.conf", "/etc/kubernetes/super-admin.conf"}

// shownByPeople is a problem for each user of a kubeconfig on a host who shows a certificate of an authority that is about to be forgotten: nobody
// delivers those files.
func (e *Env) shownByPeople(ctx context.Context, forgotten string) error {
	bundle, err := e.store().Bundle(pki.Kubernetes)
	if err != nil || forgotten == "" {
		return err
	}
	return e.askPeople(ctx, showsOf(forgotten, bundle))
}

// trustedByPeople is a problem for each cluster of such a kubeconfig that does not know the next authority: servers are about to show its certificates.
func (e *Env) trustedByPeople(ctx context.Context) error {
	now, then, err := e.store().Signers(pki.Kubernetes)
	if err != nil || now == nil || then == nil {
		return err
	}
	return e.askPeople(ctx, lacks(now, then))
}

// judge says what speaks against somebody's kubeconfig.
type judge func(data []byte) (against []string)

func showsOf(forgotten string, bundle []byte) judge {
	return func(data []byte) (against []string) {
		for _, shown := range kubeconfig.CertificatesIn(data) {
			if pki.IssuerOf(shown.PEM, bundle) == forgotten {
				against = append(against, fmt.Sprintf("user %q has a certificate of the authority that is to be forgotten, which nobody accepts after this", shown.Name))
			}
		}
		return against
	}
}

// lacks is for clusters that trust what signs now: others are not this one.
func lacks(now, then *x509.Certificate) judge {
	return func(data []byte) (against []string) {
		for _, shown := range kubeconfig.BundlesIn(data) {
			if pki.Covers(shown.PEM, now) && !pki.Covers(shown.PEM, then) {
				against = append(against, fmt.Sprintf("cluster %q does not trust the next authority, whose certificates servers show after this", shown.Name))
			}
		}
		return against
	}
}

// askPeople judges every kubeconfig that people have on hosts.
func (e *Env) askPeople(ctx context.Context, judge judge) error {
	if e.Spec.Waived(cluster.WaiveOldKubeconfigs) {
		return nil
	}
	targets := e.targets(ctx, e.Spec.Hosts)
	found := make([]cluster.Problems, len(targets))
	_ = remote.ForIndex(ctx, len(targets), e.Spec.SSH.Parallel, func(ctx context.Context, i int) error {
		if conn := targets[i].Conn; conn != nil {
			found[i] = unfitOn(ctx, conn, judge)
		}
		return nil
	})
	return slices.Concat(found...).OrNil()
}

// legible is how long a host may take to read people's files: anybody can put a pipe in the place of one.
const legible = 10 * time.Second

// unfitOn looks through a host's kubeconfigs. What cannot be read is passed over.
func unfitOn(ctx context.Context, conn remote.Looker, judge judge) (problems cluster.Problems) {
	ctx, cancel := context.WithTimeout(ctx, legible)
	defer cancel()
	files := slices.Clone(peoplesConfigs)
	people, _ := conn.List(ctx, homes)
	for _, p := range people {
		files = append(files, path.Join(homes, p.Name, ".kube/config"))
	}
	for _, file := range files {
		data, _ := conn.ReadFile(ctx, file)
		for _, against := range judge(data) {
			problems = append(problems, cluster.Problem{
				Host: conn.Host(), Subject: file, Message: against,
				Hint: "put a new one there, such as kubeconfig/admin.kubeconfig, or take it off; --waive " + cluster.WaiveOldKubeconfigs + " goes on without",
			})
		}
	}
	return problems
}
