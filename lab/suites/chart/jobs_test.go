//go:build chart

package chart

import (
	"fmt"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

const restorePoint = `point: p, time: "2026-12-26T13:30:00Z"`

func TestOnlyThePruneHasTheIdentityAndItsCredentials(t *testing.T) {
	resources := render(t, allServices)
	job := resources["CronJob/bank-prune"]
	job.want(t, "spec.concurrencyPolicy", "Forbid")
	job.pod().want(t, "containers.prune.args", "[backup prune s3://a/b --keep-last=1000000 --keep-within=2d "+
		"--recipient=age1a --recipient=age1b --identity=/etc/raftbank/identity/backup.identity]")
	job.pod().want(t, "containers.prune.envFrom", "[map[secretRef:map[name:deleter]]]")
	job.pod().want(t, "volumes.identity.secret.secretName", "identity")
	if job.pod().has("volumes.key") || job.pod().has("volumes.token") {
		t.Error("the prune has access to the bank")
	}
	backup := resources["Deployment/bank-backup"].text("spec")
	if strings.Contains(backup, "identity") || strings.Contains(backup, "deleter") {
		t.Errorf("the backup pod has the Secrets of the prune: %s", backup)
	}
}

func TestPruneHasADeadline(t *testing.T) {
	for deadline, want := range map[string]string{"": "43200", "deadlineSeconds: null": "43200", "deadlineSeconds: 1000000": "1000000"} {
		resources := render(t, `{backup: {to: "s3://a/b"}, prune: {schedule: "@daily", `+deadline+`}}`)
		resources["CronJob/bank-prune"].want(t, "spec.jobTemplate.spec.activeDeadlineSeconds", want)
	}
}

// With --reuse-values, an upgrade lacks the defaults that the installed chart did not have.
func TestValuesWithoutNewerDefaultsRender(t *testing.T) {
	resources := render(t, `{backup: {to: "s3://a/b"}, prune: null, instanceOverride: null, restore: {nodes: null}}`)
	if resources["CronJob/bank-prune"].has("spec") {
		t.Error("backups are pruned by default")
	}
}

// access lists a Job's service account, and its sources of variables in rising precedence.
func access(resources map[string]node, job string) string {
	pod := resources[job].pod()
	var parts []string
	if pod.has("serviceAccountName") {
		parts = append(parts, pod.text("serviceAccountName"))
	}
	for _, source := range pod.at("containers.0.envFrom").items() {
		if source.has("secretRef") {
			parts = append(parts, source.text("secretRef.name"))
		} else {
			parts = append(parts, resources["ConfigMap/"+source.text("configMapRef.name")].text("data"))
		}
	}
	return strings.Join(parts, " ")
}

func TestRestoreDefaultsToTheAccessOfTheBackup(t *testing.T) {
	const (
		backup = `backup: {to: "s3://a/new", serviceAccountName: role, envSecret: keys,
  env: {AWS_REGION: r, RAFTBANK_S3_ENDPOINT: e, RAFTBANK_CHECKPOINTS: /signed}}`
		address = "map[AWS_REGION:r RAFTBANK_S3_ENDPOINT:e]"
	)
	for restore, want := range map[string]string{
		`from: "s3://a/old"`:                               "role keys " + address,
		`from: "s3://b/old"`:                               "role keys " + address,
		`from: "s3://b/old", envSecret: keys`:              "role " + address + " keys",
		`from: "s3://a/old", envSecret: own`:               "role " + address + " own",
		`from: "s3://a/old", serviceAccountName: own`:      "own " + address,
		`from: "s3://a/old", env: {AWS_PROFILE: own}`:      "role " + address,
		`from: "s3://a/old", env: {AWS_ENDPOINT_URL: own}`: "role keys map[AWS_REGION:r]",
		`from: "s3://b/old", envSecret: own`:               "own",
		`from: "s3://b/old", env: {AWS_REGION: own}`:       "",
		`from: /backups/old, claim: old`:                   "",
	} {
		t.Run(restore, func(t *testing.T) {
			t.Parallel()
			for job, point := range map[string]string{"Job/bank-restore-list": "", "Job/bank-restore-3": restorePoint} {
				resources := render(t, fmt.Sprintf("%s\nrestore: {%s, %s}", backup, restore, point))
				if got := access(resources, job); got != want {
					t.Errorf("%s has %q, want %q", job, got, want)
				}
			}
		})
	}
}

func TestJobsGetOnlyTheVolumesThatTheirDefaultsName(t *testing.T) {
	const values = `
prune: {schedule: "@daily"}
backup:
  to: s3://a/new
  env: {AWS_CA_BUNDLE: /s3/ca.pem, AWS_SHARED_CREDENTIALS_FILE: /s3/keys, RAFTBANK_SIGNING_KEY: /s/key}
  volumes: [{name: s3, secret: {secretName: s3}}, {name: signing, secret: {secretName: signing}}]
  volumeMounts: [{name: s3, mountPath: /s3/}, {name: signing, mountPath: /s}]
`
	const ownVolume = `restore: {from: "s3://a/old", volumes: [{name: own, secret: {secretName: own}}], volumeMounts: [{name: own, mountPath: /s3}]}`
	for volume, pod := range map[string]node{
		"s3":  render(t, values)["CronJob/bank-prune"].pod(),
		"own": render(t, values+ownVolume)["Job/bank-restore-list"].pod(),
	} {
		pod.want(t, "volumes.2.secret.secretName", volume)
		pod.want(t, "containers.0.volumeMounts.2.name", pod.text("volumes.2.name"))
		if pod.has("volumes.3") || pod.has("containers.0.volumeMounts.3") {
			t.Errorf("the pod has too many volumes: %v", pod.value)
		}
	}
}

func TestRestoreNodesSeparateTheServersOfEachCluster(t *testing.T) {
	resources := render(t, `{clusters: 2, servers: {nodeSelector: {disk: ssd}},
  restore: {from: "s3://a/b", nodes: [a, b, c, d], `+restorePoint+"}}")
	for i, name := range []string{"a", "b", "c", "d", "a", "b"} {
		pod := resources[fmt.Sprint("Job/bank-restore-", i+1)].pod()
		pod.want(t, "nodeSelector", "map[disk:ssd kubernetes.io/hostname:"+name+"]")
	}
}

func TestOnlyTheListingJobMountsTheSurvivors(t *testing.T) {
	const values = `{backup: {to: "s3://a/new", recipients: [age1a]},
		restore: {from: /backups/salvaged, claim: backups, identitySecret: identity, survivors: [data-a, data-b]%s}}`
	list := render(t, fmt.Sprintf(values, ""))["Job/bank-restore-list"].pod()
	list.want(t, "initContainers.salvage.args", "[backup /backups/salvaged --from-data=/survivors/data-a --from-data=/survivors/data-b --recipient=age1a]")
	list.want(t, "volumes.survivor-1.persistentVolumeClaim.claimName", "data-b")
	list.want(t, "volumes.backups.persistentVolumeClaim.readOnly", "false")

	// The Jobs of the servers run on other nodes, and only read the backup.
	server := render(t, fmt.Sprintf(values, `, point: a, time: "2026-12-26T13:30:00Z"`))["Job/bank-restore-1"].pod()
	require.False(t, server.has("initContainers"))
	require.False(t, server.has("volumes.survivor-0"))
	server.want(t, "volumes.backups.persistentVolumeClaim.readOnly", "true")
}
