//go:build e2e

package test

import (
	"bytes"
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
)

// jobImage is what `make image` makes, under a name that no registry has.
const jobImage = "lab.local/hardway:test"

// jobVolume is the work directory on one node, for the claim that the CronJob names.
const jobVolume = `apiVersion: v1
kind: Namespace
metadata: {name: hardway}
---
apiVersion: v1
kind: PersistentVolume
metadata: {name: hardway-work}
spec:
  capacity: {storage: 1Gi}
  accessModes: [ReadWriteOnce]
  storageClassName: ""
  local: {path: /srv/hardway}
  nodeAffinity: {required: {nodeSelectorTerms: [{matchExpressions: [{key: kubernetes.io/hostname, operator: In, values: [kworker1]}]}]}}
---
apiVersion: v1
kind: PersistentVolumeClaim
metadata: {name: hardway-work, namespace: hardway}
spec: {accessModes: [ReadWriteOnce], storageClassName: "", volumeName: hardway-work, resources: {requests: {storage: 1Gi}}}
`

// renewedWithin is the argument of the job that says what is due.
var renewedWithin = regexp.MustCompile(`(?m)(- --within\n\s*- ).*$`)

// piped gives what one command prints to another.
func piped(t *testing.T, from, to *exec.Cmd) {
	t.Helper()
	var errs bytes.Buffer
	out, err := from.StdoutPipe()
	must(t, err)
	from.Stderr, to.Stderr, to.Stdin = &errs, &errs, out
	must(t, from.Start())
	if err := errors.Join(to.Run(), from.Wait()); err != nil {
		t.Fatalf("%s | %s: %v: %s", from, to, err, errs.String())
	}
}

// jobRenewsFromInside runs the CronJob of `render jobs` in the cluster that it sees to, first with nothing due, then with everything.
func jobRenewsFromInside(t *testing.T, m *machines, c *controlPlane) {
	context := t.TempDir()
	must(t, os.Mkdir(filepath.Join(context, "bin"), 0o755))
	must(t, os.Link(hardwayBinary, filepath.Join(context, "bin/hardway")))
	built, err := exec.Command("docker", "build", "--quiet", "--tag", jobImage, "--file", "../Dockerfile", context).CombinedOutput()
	if err != nil {
		t.Fatalf("%v: %s", err, built)
	}
	piped(t, exec.Command("docker", "save", jobImage), m.command("kworker1", "ctr --namespace k8s.io images import -"))
	c.exits(0, "render", "jobs", "--image", jobImage)
	// The lab's spec names files of the work directory by where that is here, and its executables are links.
	piped(t, exec.Command("tar", "-C", c.work, "--dereference", "--exclude=./machines", "-cf", "-", "."),
		m.command("kworker1", "mkdir -p /srv/hardway && cd /srv/hardway && tar -xf - && sed -i s#"+c.work+"/##g cluster.yaml && chown -R 65532:65532 ."))
	c.write("volume.yaml", jobVolume)
	c.kubectl("admin", "apply", "-f", filepath.Join(c.work, "volume.yaml"))

	file := filepath.Join(c.work, "jobs/cronjob.yaml")
	text, err := os.ReadFile(file)
	must(t, err)
	runs := func(name, within, want string) {
		must(t, os.WriteFile(file, renewedWithin.ReplaceAll(text, []byte("${1}"+within)), 0o600))
		c.kubectl("admin", "apply", "-f", file)
		c.kubectl("admin", "-n", "hardway", "create", "job", name, "--from=cronjob/hardway-rotate")
		out, err := c.tryKubectl("admin", "-n", "hardway", "wait", "job/"+name, "--for=condition=complete", "--timeout=120s")
		if said := c.kubectl("admin", "-n", "hardway", "logs", "job/"+name); err != nil || !strings.Contains(said, want) {
			t.Errorf("%s ends with %v %s, and says %s", name, err, out, said)
		}
	}
	runs("nothing", "2d", "nothing is due")
	runs("all", "8760h", "changes made")
	// The work directory is the one on the volume now.
	piped(t, m.command("kworker1", "tar -C /srv/hardway -cf - pki kubeconfig hosts manifests"), exec.Command("tar", "-C", c.work, "--no-same-owner", "-xf", "-"))
	c.exits(0, "certs", "check", "--live")
	secondUpChangesNothing(t, c)
}
