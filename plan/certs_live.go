package plan

import (
	"context"
	"crypto/x509"
	"encoding/pem"
	"errors"
	"fmt"
	"net"
	"os"
	"path"
	"slices"
	"strconv"

	"hardway/cluster"
	"hardway/kubeconfig"
	"hardway/manifests"
	"hardway/pki"
	"hardway/remote"
	"hardway/render"
	"hardway/worker"
)

// seenCertificates is every leaf as hosts hold it and as their servers show it, and those of add-ons. Who cannot be asked is a finding.
func (e *Env) seenCertificates(ctx context.Context) ([]pki.Certificate, cluster.Problems) {
	nodes, err := e.nodes()
	if err != nil {
		return nil, cluster.ProblemsOf(err)
	}
	rows := make([][]pki.Certificate, len(nodes))
	err = remote.ForIndex(ctx, len(nodes), e.Spec.SSH.Parallel, func(ctx context.Context, i int) error {
		conn, err := e.connect(ctx, nodes[i])
		if err == nil {
			rows[i], err = e.certificatesOn(ctx, conn, nodes[i])
		}
		return err
	})
	added, failed := e.certificatesOfAddOns(ctx)
	return append(slices.Concat(rows...), added...), append(cluster.ProblemsOf(err), cluster.ProblemsOf(failed)...)
}

// certificatesOfAddOns is those in the cluster's Secrets, and what pods show that have not read theirs yet. Where no API server is ready nobody
// can tell: that is for `verify` to say.
func (e *Env) certificatesOfAddOns(ctx context.Context) ([]pki.Certificate, error) {
	client, _ := e.apiServer(ctx)
	if client == nil {
		return nil, nil
	}
	var rows []pki.Certificate
	for _, r := range manifests.Certificates(e.Spec) {
		text, err := client.Certificate(ctx, r.Secret)
		if err != nil {
			return rows, err
		}
		if text == nil {
			continue // `apply manifests` brings it with all else
		}
		held, err := leafIn(text)
		if err != nil {
			return rows, fmt.Errorf("%s: %w", r.Secret, err)
		}
		rows = append(rows, e.store().Judge(pki.Sighting{ID: r.ID(), Where: r.Secret.String(), Cert: held}, e.Now()))
		late, err := e.servingOthers(ctx, client, r.Secret, held)
		if err != nil {
			return rows, err
		}
		for _, s := range late {
			rows = append(rows, e.store().Judge(pki.Sighting{ID: r.ID(), Where: s.String() + " at " + s.Address, Cert: s.shown, Behind: held}, e.Now()))
		}
	}
	return rows, nil
}

// certificatesOn is what a host's files hold, and what is shown there by who reads them by itself.
func (e *Env) certificatesOn(ctx context.Context, conn remote.Conn, node cluster.Node) ([]pki.Certificate, error) {
	var rows []pki.Certificate
	var problems cluster.Problems
	serving := served(render.Reads(e.Spec, node))
	for _, r := range pki.Catalogue(e.Spec) {
		for _, h := range r.Holders {
			file := pki.Cert(h.Dir, h.Base)
			if h.Node != node.Name {
				continue
			}
			held, err := leafAt(ctx, conn, file)
			if err != nil {
				problems = append(problems, cluster.Problem{Host: node.Name, Subject: file, Message: fmt.Sprintf("cannot be read: %v", err), Hint: "hardway apply " + h.Component})
				continue
			}
			rows = append(rows, e.store().Judge(pki.Sighting{ID: r.ID(), Where: h.String(), Cert: held}, e.Now()))
			for _, s := range serving {
				if at := endpoint(node, s); s.Path == file && at != "" {
					// Who does not run shows nothing: that is for `verify` to say.
					if shown, err := servedLeaf(ctx, conn, at); err == nil {
						rows = append(rows, e.store().Judge(pki.Sighting{ID: r.ID(), Where: at, Cert: shown, Behind: held}, e.Now()))
					}
				}
			}
		}
	}
	asked, err := e.askedFor(ctx, conn, node)
	return append(rows, asked...), append(problems, cluster.ProblemsOf(err)...).OrNil()
}

// askedFor is what a kubelet has that has asked for its certificates: hardway holds none of these.
func (e *Env) askedFor(ctx context.Context, conn remote.Conn, node cluster.Node) ([]pki.Certificate, error) {
	if !e.Spec.KubeletsAsk() || !slices.ContainsFunc(e.Spec.Kubelets(), func(n cluster.Node) bool { return n.Name == node.Name }) {
		return nil, nil
	}
	var rows []pki.Certificate
	at := net.JoinHostPort(node.PrimaryAddress(), strconv.Itoa(cluster.KubeletPort))
	if shown, err := servedLeaf(ctx, conn, at); err == nil {
		rows = append(rows, pki.JudgeRenewed("kubelet-serving", node.Name, at, "hardway pki approve", shown, e.Now()))
	}
	held, err := heldByKubelet(ctx, conn, kubeconfig.KubeletClientPair)
	if err != nil {
		return rows, err
	}
	why := cluster.Journal(node.Name, worker.KubeletUnit)
	return append(rows, pki.JudgeRenewed("kubelet", node.Name, node.Name+":"+kubeconfig.KubeletClientPair, why, held, e.Now())), nil
}

// heldByKubelet is a certificate that a kubelet has asked for.
func heldByKubelet(ctx context.Context, conn remote.Conn, pair string) (*x509.Certificate, error) {
	text, err := conn.Ask(ctx, certificatesIn(pair))
	if err == nil {
		var held *x509.Certificate
		if held, err = leafIn(text); err == nil {
			return held, nil
		}
	}
	return nil, cluster.Problems{{Host: conn.Host(), Subject: pair, Message: fmt.Sprintf("cannot be read: %v", err), Hint: "hardway apply worker"}}
}

// certificatesIn prints the certificates of a file that holds their private key, too, which stays where it is.
func certificatesIn(file string) remote.Script {
	return remote.Script{Name: "hardway-certificates", Text: `sed -n '/^-----BEGIN CERTIFICATE-----/,/^-----END CERTIFICATE-----/p' "$1"`, Args: []string{file}}
}

func leafAt(ctx context.Context, conn remote.Conn, file string) (*x509.Certificate, error) {
	data, err := conn.ReadFile(ctx, file)
	if err != nil {
		return nil, err
	}
	return leafIn(data)
}

// certificatesOfPeople is those in the kubeconfigs of the work directory: they are copies.
func (e *Env) certificatesOfPeople() []pki.Certificate {
	store := e.store()
	var rows []pki.Certificate
	for _, entry := range kubeconfig.People(e.Spec) {
		data, err := os.ReadFile(e.Work.Path(entry.File))
		if err != nil {
			continue // it is made when somebody wants it
		}
		has, err := kubeconfig.Read(data)
		if err != nil {
			continue // `kubeconfig all` says what is wrong with it
		}
		if cert, err := leafIn(has.Certificate); err == nil {
			rows = append(rows, store.Judge(pki.Sighting{ID: path.Join(entry.Node, entry.User.Name), Where: entry.File, Cert: cert, Copy: true}, e.Now()))
		}
	}
	return rows
}

func leafIn(data []byte) (*x509.Certificate, error) {
	block, _ := pem.Decode(data)
	if block == nil {
		return nil, errors.New("it holds no certificate")
	}
	return x509.ParseCertificate(block.Bytes)
}
