package manifests

import (
	"context"
	"fmt"
	"net"
	"slices"
	"strconv"

	core "k8s.io/api/core/v1"
	meta "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/types"

	"hardway/pki"
)

// Server is a port of a pod that serves with a certificate out of a Secret.
type Server struct {
	Namespace, Pod string
	// Node is where the pod runs, Address is host:port, which that node reaches.
	Node, Address string
}

func (s Server) String() string { return "pod/" + s.Pod + " in " + s.Namespace }

// Servers is what serves with a certificate of this Secret, of pods that are ready.
func (c *Client) Servers(ctx context.Context, with pki.Secret) ([]Server, error) {
	list, err := c.objects.Resource(podResource).Namespace(with.Namespace).List(ctx, meta.ListOptions{})
	if err != nil {
		return nil, fmt.Errorf("failed to list pods in %s: %w", with.Namespace, err)
	}
	var out []Server
	for _, item := range list.Items {
		var pod core.Pod
		if err := runtime.DefaultUnstructuredConverter.FromUnstructured(item.Object, &pod); err != nil {
			return nil, fmt.Errorf("failed to read a pod: %w", err)
		}
		if pod.DeletionTimestamp == nil && isReady(pod) {
			out = append(out, serversOf(pod, with.Name)...)
		}
	}
	return out, nil
}

func isReady(pod core.Pod) bool {
	return slices.ContainsFunc(pod.Status.Conditions, func(c core.PodCondition) bool { return c.Type == core.PodReady && c.Status == core.ConditionTrue })
}

// serversOf is the ports of those containers of a pod that have the Secret.
func serversOf(pod core.Pod, secret string) []Server {
	var out []Server
	for _, v := range pod.Spec.Volumes {
		if v.Secret == nil || v.Secret.SecretName != secret {
			continue
		}
		for _, container := range pod.Spec.Containers {
			if !slices.ContainsFunc(container.VolumeMounts, func(m core.VolumeMount) bool { return m.Name == v.Name }) {
				continue
			}
			for _, p := range container.Ports {
				out = append(out, Server{pod.Namespace, pod.Name, pod.Spec.NodeName, net.JoinHostPort(pod.Status.PodIP, strconv.Itoa(int(p.ContainerPort)))})
			}
		}
	}
	return out
}

// Refresh has the kubelet of a pod bring it what its Secrets hold now: it looks at once when the pod changes, and else within a minute or two. mark
// is what changes: a pod that has it already is left alone.
func (c *Client) Refresh(ctx context.Context, s Server, mark string) error {
	patch := fmt.Appendf(nil, `{"metadata":{"annotations":{"hardway.io/certificate":%q}}}`, mark)
	_, err := c.objects.Resource(podResource).Namespace(s.Namespace).Patch(ctx, s.Pod, types.MergePatchType, patch, meta.PatchOptions{FieldManager: FieldManager})
	if err != nil {
		return fmt.Errorf("failed to annotate pod %s/%s: %w", s.Namespace, s.Pod, err)
	}
	return nil
}
