package plan

import (
	"context"
	"errors"
	"path"
	"slices"
	"sync"

	"hardway/artifact"
	"hardway/cluster"
	"hardway/manifests"
	"hardway/pki"
	"hardway/remote"
	"hardway/render"
	"hardway/rollout"
)

// backlog is what is left to do on hosts, whatever is due: a run before may have been cut off, or somebody has issued or imported a certificate
// by hand.
type backlog struct {
	// late is the certificates of which a host holds another than pki/, by host. What was rendered may be as old as that.
	late map[string][]string
	// cutOff: a commit has not come to its end, although every certificate may stand.
	cutOff bool
	// locked is the hosts on which a lock stands.
	locked []remote.Changer
}

// backlog asks each host one question.
func (e *Env) backlog(ctx context.Context) (backlog, error) {
	var mu sync.Mutex
	b := backlog{late: map[string][]string{}}
	err := e.onRecipients(ctx, func(ctx context.Context, h recipient) error {
		paths := []string{rollout.UnfinishedDir, rollout.LockPath}
		for _, f := range h.certificates {
			paths = append(paths, f.Path)
		}
		state, err := h.conn.Look(ctx, remote.Query{Paths: paths})
		if err != nil {
			return err
		}
		late, err := h.lacks(state.Paths)
		mu.Lock()
		defer mu.Unlock()
		if len(late) > 0 {
			b.late[h.node.Name] = late
		}
		if state.Paths[rollout.LockPath].Exists {
			b.locked = append(b.locked, h.conn)
		}
		b.cutOff = b.cutOff || state.Paths[rollout.UnfinishedDir].Exists
		return err
	})
	return b, err
}

// unreloaded is a problem for each server that shows another certificate than pki/ has for it. The gates of a delivery ask the same, but only of
// hosts that get something, and a run may die before them. Who does not answer is for `verify`.
func (e *Env) unreloaded(ctx context.Context) (cluster.Problems, error) {
	found := make([]cluster.Problems, len(e.Spec.Hosts))
	err := e.onRecipients(ctx, func(ctx context.Context, h recipient) error {
		for _, r := range served(render.Reads(e.Spec, h.node)) {
			i := slices.IndexFunc(h.certificates, func(f artifact.File) bool { return f.Path == r.Path })
			if i < 0 {
				continue
			}
			if err := servesFile(ctx, h.conn, endpoint(h.node, r), h.certificates[i]); err != nil && !errors.Is(err, errServesNothing) {
				found[h.index] = append(found[h.index], cluster.Problem{
					Host: h.node.Name, Subject: r.Unit, Message: err.Error(), Hint: "restart it there; " + cluster.Journal(h.node.Name, r.Unit),
				})
			}
		}
		return nil
	})
	return slices.Concat(found...), err
}

// recipient is a host with what it is to hold of the certificates in pki/.
type recipient struct {
	// index is its place among the hosts of the spec.
	index        int
	node         cluster.Node
	conn         remote.Conn
	certificates []artifact.File
}

// onRecipients does something for each host of the run that has ever been given anything, side by side.
func (e *Env) onRecipients(ctx context.Context, do func(context.Context, recipient) error) error {
	store := e.store()
	return remote.ForIndex(ctx, len(e.Spec.Hosts), e.Spec.SSH.Parallel, func(ctx context.Context, i int) error {
		node := e.Spec.Hosts[i]
		if !e.chosen(node.Name) {
			return nil
		}
		if tree, _, err := artifact.LoadTree(e.Work, node.Name); err != nil || len(tree.Files) == 0 {
			return err
		}
		certificates, err := certificatesFor(e.Spec, store, node)
		if err != nil {
			return err
		}
		conn, err := e.connect(ctx, node)
		if err != nil {
			return err
		}
		return do(ctx, recipient{i, node, conn, certificates})
	})
}

// lacks is the paths of its certificates at which something else stands.
func (h recipient) lacks(stands map[string]remote.PathState) (late []string, err error) {
	for _, f := range h.certificates {
		sum, err := f.Content.SHA256()
		if err != nil {
			return nil, err
		}
		if stands[f.Path].SHA256 != sum {
			late = append(late, f.Path)
		}
	}
	return late, nil
}

// certificatesFor is what a host is to hold of the certificates in pki/, each once.
func certificatesFor(spec *cluster.Spec, store *pki.Store, node cluster.Node) ([]artifact.File, error) {
	var want []artifact.File
	for _, c := range render.On(spec, node) {
		files, err := store.Files(node, c.Name)
		if err != nil {
			return nil, err
		}
		for _, f := range files {
			if path.Ext(f.Path) == ".crt" && !slices.ContainsFunc(want, func(o artifact.File) bool { return o.Path == f.Path }) {
				want = append(want, f)
			}
		}
	}
	return want, nil
}

// unapplied reports whether an add-on serves with another certificate than the work directory has: a run may have been cut off just
// before the end. Where no API server is ready nobody can tell, and that is not what this run is for.
func (e *Env) unapplied(ctx context.Context) (bool, error) {
	secrets, err := e.ofSets(func(set manifests.Set) ([]manifests.Object, error) { return set.Secrets(e.Spec, e.store()) })
	if err != nil || len(secrets) == 0 {
		return false, err
	}
	client, _ := e.apiServer(ctx)
	if client == nil {
		return false, nil
	}
	for _, s := range secrets {
		if change, err := client.Compare(ctx, s); change != nil || err != nil {
			return true, err
		}
	}
	late, err := e.servingLate(ctx, client)
	return len(late) > 0, err
}

// uncopied is the kubeconfigs of the work directory that hold another certificate than pki/: they were not ours to replace, or a run before has
// not come that far.
func (e *Env) uncopied() []string {
	var files []string
	for _, c := range e.chosenCertificates(e.certificatesOfPeople()) {
		if c.State == pki.StateWrong {
			files = append(files, c.File)
		}
	}
	return files
}
