package kubeconfig

import (
	"slices"
	"strings"

	"k8s.io/apimachinery/pkg/util/version"

	"hardway/artifact"
	"hardway/cluster"
)

// apiServerUnit serves what kubeconfigs dial.
const apiServerUnit = "kube-apiserver.service"

// Reads is what a component reads for its kubeconfig on a host: the kubeconfig itself, only at its start, and the files
// that it names. The unit is the caller's to fill in.
func Reads(spec *cluster.Spec, name string) []artifact.Read {
	files, trust := HostFiles(name), TrustEffect(spec)
	if asks(spec, name) {
		files.Certificate, files.Key = KubeletClientPair, ""
		// It has a transport of its own, which keeps the bundle (k8s.io/kubernetes/pkg/kubelet/certificate/transport.go).
		trust = artifact.Restart
	}
	rows := []artifact.Read{
		{Path: HostPath(name), Use: artifact.Configures, Effect: artifact.Restart},
		{Path: files.CA, Use: artifact.VerifiesServers, Peer: apiServerUnit, Effect: trust},
		{Path: files.Certificate, Use: artifact.PresentsAsClient, Peer: apiServerUnit, Effect: artifact.RestartForIssuer},
	}
	if files.Key == "" {
		return rows
	}
	return append(rows, artifact.Read{Path: files.Key, Use: artifact.PresentsAsClient, Peer: apiServerUnit, Effect: artifact.RestartForIssuer})
}

// rereadingTrust is since when clients of Kubernetes look at the file of a trust bundle again by themselves, every five minutes, and the feature that
// does it, which can be switched off: k8s.io/client-go/transport/ca_rotation.go.
var rereadingTrust = struct {
	since   *version.Version
	feature string
}{version.MustParseSemantic("v1.36.0"), "ClientsAllowCARotation"}

// TrustEffect is what a component of Kubernetes needs when the bundle changes that it verifies servers by.
func TrustEffect(spec *cluster.Spec) artifact.Effect {
	runs, err := version.ParseSemantic(spec.Kubernetes.Version)
	flags := spec.Kubernetes.Flags
	off := func(flag string) bool {
		return strings.Contains(flag, rereadingTrust.feature+"=false") || strings.Contains(flag, "AllBeta=false")
	}
	if err != nil || runs.LessThan(rereadingTrust.since) || slices.ContainsFunc(slices.Concat(flags.APIServer, flags.ControllerManager, flags.Scheduler), off) {
		return artifact.Restart
	}
	return artifact.RestartForTrust
}
