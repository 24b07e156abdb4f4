package kubeconfig

import (
	"maps"
	"slices"

	"k8s.io/client-go/tools/clientcmd"
	"k8s.io/client-go/tools/clientcmd/api"
)

// Shown is what a kubeconfig that anybody may have written holds in PEM, and the name of the user or cluster there that it belongs to.
type Shown struct {
	Name string
	PEM  []byte
}

// CertificatesIn is the client certificates in a kubeconfig, in the order of their users. What is none holds none.
func CertificatesIn(data []byte) []Shown {
	config := anybodys(data)
	return shown(config.AuthInfos, func(user *api.AuthInfo) []byte { return user.ClientCertificateData })
}

// BundlesIn is whom a kubeconfig trusts, in the order of its clusters. What is none holds none.
func BundlesIn(data []byte) []Shown {
	config := anybodys(data)
	return shown(config.Clusters, func(cluster *api.Cluster) []byte { return cluster.CertificateAuthorityData })
}

func anybodys(data []byte) *api.Config {
	config, err := clientcmd.Load(data)
	if err != nil {
		return &api.Config{}
	}
	return config
}

func shown[T any](entries map[string]T, of func(T) []byte) []Shown {
	var out []Shown
	for _, name := range slices.Sorted(maps.Keys(entries)) {
		if text := of(entries[name]); len(text) > 0 {
			out = append(out, Shown{name, text})
		}
	}
	return out
}
