package jobs

import (
	_ "embed"
	"fmt"
	"io"
	"path"
	"strconv"
	"strings"

	"github.com/coreos/go-systemd/v22/unit"
	batch "k8s.io/api/batch/v1"
	core "k8s.io/api/core/v1"
	meta "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/yaml"

	"hardway/artifact"
	"hardway/cluster"
)

// Dir is where jobs stand in the work directory.
const Dir = "jobs"

// Where says on what jobs run.
type Where struct {
	// Program is the path of hardway on the machine with the timers, WorkDir and Spec those of the work directory and of the
	// spec there; all absolute.
	Program, WorkDir, Spec string
	// User is whom the files belong to there; empty is root.
	User string
	// Image is that of the CronJob, in which hardway is the entrypoint.
	Image string
	// Sealed: what signs has to open the keys of authorities first.
	Sealed bool
	// Asked: kubelets ask for their certificates, and somebody has to approve them.
	Asked bool
	// Leaf is how long certificates live.
	Leaf cluster.Duration
}

// What opens those keys comes as a credential of the service, from credentialDir, or as a Secret of the CronJob.
const (
	credentialDir = "/etc/hardway"
	credential    = "ca-keys"
	secretName    = "hardway-ca-keys"
	secretDir     = "/run/secrets/hardway"
)

// job is something that hardway does again and again.
type job struct {
	name, what string
	args       []string
	// on is when, as systemd.time(7) has it.
	on string
	// signs: it makes certificates.
	signs bool
}

// MetricsDir is where node_exporter of Debian's package looks. It has to let the user of the jobs write.
const MetricsDir = "/var/lib/prometheus/node-exporter"

// jobs have the cluster in their names, for a machine may have the work directories of several.
func jobs(cluster string, renews schedule, asked bool) []job {
	metrics := path.Join(MetricsDir, "hardway-"+cluster+".prom")
	all := []job{
		{"hardway-rotate-" + cluster, "renews certificates that end soon", []string{"rotate", "certs", "--unattended", "--within", renews.within}, renews.on, true},
		{"hardway-check-" + cluster, "checks certificates, and tells Prometheus", []string{"certs", "check", "--live", "--metrics-file", metrics}, "hourly", false},
	}
	if asked {
		all = append(all, job{"hardway-approve-" + cluster, "approves what kubelets are to serve with", []string{"pki", "approve"}, "hourly", false})
	}
	return all
}

// Timers is the units to enable.
func Timers(cluster string, asked bool) []string {
	var units []string
	for _, j := range jobs(cluster, schedule{}, asked) {
		units = append(units, j.name+".timer")
	}
	return units
}

// Credential is the file on the machine with the timers from which the jobs get what opens the keys of authorities.
func Credential(cluster string) string { return path.Join(credentialDir, cluster+"-"+credential) }

//go:embed alerts.yaml
var alerts string

// Files is everything that runs hardway on a schedule.
func Files(cluster string, where Where) ([]artifact.Local, error) {
	renews, err := scheduleFor(where.Leaf, where.Asked)
	if err != nil {
		return nil, err
	}
	rules := strings.NewReplacer("CLUSTER", cluster, "LATE", renews.late).Replace(alerts)
	files := []artifact.Local{{Path: path.Join(Dir, "alerts.yaml"), Mode: 0o644, Data: []byte(rules)}}
	all := jobs(cluster, renews, where.Asked)
	for _, j := range all {
		for suffix, options := range map[string][]*unit.UnitOption{".service": j.service(cluster, where), ".timer": j.timer(cluster)} {
			text, err := io.ReadAll(unit.Serialize(options))
			if err != nil {
				return nil, fmt.Errorf("failed to render %s%s: %w", j.name, suffix, err)
			}
			files = append(files, artifact.Local{Path: path.Join(Dir, j.name+suffix), Mode: 0o644, Data: text})
		}
	}
	cron, err := cronJobs(cluster, all, renews, where)
	return append(files, artifact.Local{Path: path.Join(Dir, "cronjob.yaml"), Mode: 0o644, Data: cron}), err
}

// cronJobs is those that can run inside of the cluster. What tells Prometheus stands beside node_exporter.
func cronJobs(cluster string, all []job, renews schedule, where Where) ([]byte, error) {
	text := cronHead
	if where.Sealed {
		text += cronSealed
	}
	for i, j := range all {
		at := map[string]string{"rotate": renews.cron, "pki": "47 * * * *"}[j.args[0]]
		if at == "" {
			continue
		}
		if i > 0 {
			text += "---\n"
		}
		data, err := yaml.Marshal(j.cronJob(cluster, at, where))
		if err != nil {
			return nil, fmt.Errorf("failed to encode the CronJob: %w", err)
		}
		text += string(data)
	}
	return []byte(text), nil
}

// service runs once. A check that has found something is no failure of the unit: Prometheus tells.
func (j job) service(cluster string, where Where) []*unit.UnitOption {
	command := word(where.Program)
	for _, a := range append(located(where.WorkDir, where.Spec), j.args...) {
		command += " " + word(a)
	}
	var opens []*unit.UnitOption
	if j.signs && where.Sealed {
		// systemd knows %d from 251 on only, and credentials from 247.
		command += " --decrypt-with file:${CREDENTIALS_DIRECTORY}/" + credential
		opens = append(opens, unit.NewUnitOption("Service", "LoadCredential", credential+":"+Credential(cluster)))
	}
	if where.User != "" {
		opens = append(opens, unit.NewUnitOption("Service", "User", where.User))
	}
	return append([]*unit.UnitOption{
		unit.NewUnitOption("Unit", "Description", "hardway "+j.what+" of the cluster "+cluster),
		unit.NewUnitOption("Unit", "Wants", "network-online.target"),
		unit.NewUnitOption("Unit", "After", "network-online.target"),
		unit.NewUnitOption("Service", "Type", "oneshot"),
		// Files that cluster.yaml names are found as they are by hand.
		unit.NewUnitOption("Service", "WorkingDirectory", strings.ReplaceAll(where.WorkDir, "%", "%%")),
		unit.NewUnitOption("Service", "ExecStart", command),
		unit.NewUnitOption("Service", "SuccessExitStatus", "3"),
		unit.NewUnitOption("Service", "UMask", "0077"),
		unit.NewUnitOption("Service", "NoNewPrivileges", "yes"),
		unit.NewUnitOption("Service", "PrivateTmp", "yes"),
	}, opens...)
}

// located is the flags that say where the work directory is, and the spec where it has a name of its own.
func located(dir, spec string) []string {
	if spec == path.Join(dir, "cluster.yaml") {
		return []string{"--dir", dir}
	}
	return []string{"--dir", dir, "--file", spec}
}

// word is one of a command line of systemd, which expands percent and dollar signs within quotes, too: systemd.service(5).
func word(text string) string {
	quoted := strings.NewReplacer("%", "%%", "$", "$$").Replace(strconv.Quote(text))
	if quoted == `"`+text+`"` && !strings.ContainsAny(text, " '") {
		return text
	}
	return quoted
}

func (j job) timer(cluster string) []*unit.UnitOption {
	return []*unit.UnitOption{
		unit.NewUnitOption("Unit", "Description", "hardway "+j.what+" of the cluster "+cluster),
		unit.NewUnitOption("Timer", "OnCalendar", j.on),
		// Not all clusters of a machine at once, and later where the machine was off.
		unit.NewUnitOption("Timer", "RandomizedDelaySec", "15min"),
		unit.NewUnitOption("Timer", "Persistent", "true"),
		unit.NewUnitOption("Install", "WantedBy", "timers.target"),
	}
}

const cronHead = `# Renews certificates from inside of the cluster. What tells Prometheus of them is hardway-check, a service beside this file. The work directory
# stands on the volume hardway-work, all of it: also known_hosts, the executables of binaries.dir, and the identity file, both of which
# cluster.yaml has to name by where they are in that directory. Whoever reads that volume has the cluster. All of it has to belong to the user
# 65532, whom the job runs as, and to be readable for nobody else (chown -R 65532:65532): an fsGroup would open keys to a group, and such keys
# are refused. Make namespace and claim first.
`

// cronSealed follows it where keys of authorities are encrypted.
const cronSealed = `# What opens the keys of authorities, an identity of age or the passphrase, comes from a Secret:
# kubectl --namespace=hardway create secret generic ` + secretName + ` --from-file=` + credential + `=FILE
`

// deadline is seconds after which a run is given up, as one whose image nobody has: the next one would wait for it for ever.
const deadline = 4 * 60 * 60

// user is that of the image: nobody on any host.
const user = 65532

func (j job) cronJob(cluster, schedule string, where Where) *batch.CronJob {
	const work = "/work"
	pod := core.PodSpec{
		// A delivery that is told to end puts its last host back first.
		TerminationGracePeriodSeconds: new(int64(5 * 60)),
		RestartPolicy:                 core.RestartPolicyNever, AutomountServiceAccountToken: new(false),
		SecurityContext: &core.PodSecurityContext{
			RunAsNonRoot: new(true), RunAsUser: new(int64(user)), RunAsGroup: new(int64(user)),
			SeccompProfile: &core.SeccompProfile{Type: core.SeccompProfileTypeRuntimeDefault},
		},
		Containers: []core.Container{{
			Name: "hardway", Image: where.Image, ImagePullPolicy: core.PullIfNotPresent, WorkingDir: work, Args: append(located(work, path.Join(work, path.Base(where.Spec))), j.args...),
			VolumeMounts: []core.VolumeMount{{Name: "work", MountPath: work}},
			SecurityContext: &core.SecurityContext{
				AllowPrivilegeEscalation: new(false), ReadOnlyRootFilesystem: new(true), Capabilities: &core.Capabilities{Drop: []core.Capability{"ALL"}},
			},
		}},
		Volumes: []core.Volume{{Name: "work", VolumeSource: core.VolumeSource{
			PersistentVolumeClaim: &core.PersistentVolumeClaimVolumeSource{ClaimName: "hardway-work"},
		}}},
	}
	if where.Sealed && j.signs {
		pod.Containers[0].Args = append(pod.Containers[0].Args, "--decrypt-with", "file:"+path.Join(secretDir, credential))
		pod.Containers[0].VolumeMounts = append(pod.Containers[0].VolumeMounts, core.VolumeMount{Name: credential, MountPath: secretDir, ReadOnly: true})
		// A Secret's files are root's, and without an fsGroup the group's too; nobody else is in this pod.
		pod.Volumes = append(pod.Volumes, core.Volume{Name: credential, VolumeSource: core.VolumeSource{
			Secret: &core.SecretVolumeSource{SecretName: secretName, DefaultMode: new(int32(0o444))},
		}})
	}
	return &batch.CronJob{
		TypeMeta:   meta.TypeMeta{APIVersion: batch.SchemeGroupVersion.String(), Kind: "CronJob"},
		ObjectMeta: meta.ObjectMeta{Name: strings.TrimSuffix(j.name, "-"+cluster), Namespace: "hardway", Labels: map[string]string{"app.kubernetes.io/part-of": cluster}},
		Spec: batch.CronJobSpec{
			Schedule: schedule, ConcurrencyPolicy: batch.ForbidConcurrent,
			JobTemplate: batch.JobTemplateSpec{Spec: batch.JobSpec{
				BackoffLimit: new(int32(0)), ActiveDeadlineSeconds: new(int64(deadline)), Template: core.PodTemplateSpec{Spec: pod}}},
		},
	}
}
