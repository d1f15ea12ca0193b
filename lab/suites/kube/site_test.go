//go:build kube && linux

package kube

import (
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"raftbank/internal/network/keys"
)

const (
	admin   = "kubectl exec deploy/bank-admin -- raftbank "
	upgrade = `helm upgrade bank "$CHART" -f bank.yaml `
)

// site is a namespace of the cluster, with its operator and an application.
type site struct {
	*operator
	namespace string
	shop      *shop
	receiver  *receiver
}

// newSite prepares a namespace, in which the operator will install chart first.
func newSite(t *testing.T, namespace, chart string) *site {
	s := &site{namespace: namespace, shop: &shop{t: t}}
	s.operator = newOperator(t, "IMAGE="+repository, "CHART="+chart, "NEW_CHART="+newChart,
		"WEBHOOK_URL=http://"+receiverAddress, "PATH="+programDir+":"+os.Getenv("PATH"),
		"KUBECONFIG="+filepath.Join(t.TempDir(), "kubeconfig"))
	s.run(fmt.Sprintf(`cp %s "$KUBECONFIG"
		kubectl create namespace %s
		kubectl config set-context --current --namespace %[2]s`, os.Getenv("KUBECONFIG"), namespace))
	s.await("kubectl get serviceaccount default")
	t.Cleanup(func() { must(t, run("kubectl", "delete", "namespace", namespace, "--wait=false")) })
	return s
}

// install follows the guide up to a bank with backups and webhooks.
func (s *site) install() {
	s.follow("Installing")
	require.Equal(s.t, "1", s.get("statefulset bank-c1", ".metadata.generation"), "turning founding off should restart no server")
	s.follow("First payment")
	s.logIn("bank-http")
	s.shop.openAccounts()
	s.follow("Backups")
	s.follow("Webhooks")
	s.receiver = startReceiver(s.t, s.read("webhooks.toml"))
	s.run("sed -i 's/^backup: {/&every: 2s, /' bank.yaml") // after the next upgrade, a restore need not wait for a minute
}

// host returns the address of a Service's HTTP port.
func (s *site) host(service string) string {
	return service + "." + s.namespace + ".svc.cluster.local:9000"
}

func (s *site) logIn(service string) {
	token := s.read("shop.token")
	verified, err := keys.ClientTLS(token)
	must(s.t, err)
	s.shop.login.Store(&login{s.host(service), token, verified})
}

// get returns a field of some resources.
func (s *site) get(resources, path string) string {
	s.t.Helper()
	out, err := s.try(fmt.Sprintf("kubectl get %s -o 'jsonpath={%s}'", resources, path))
	require.NoError(s.t, err, out)
	return out
}

// serverPods identifies the pods of the first cluster. The result changes if any is replaced.
func (s *site) serverPods() string {
	return s.get("pods -l raftbank/cluster=C1,app.kubernetes.io/component=server", ".items[*].metadata.uid")
}

// leader returns the leader of the first cluster.
func (s *site) leader() int {
	var status struct{ Shards []struct{ Leader int } }
	must(s.t, json.Unmarshal([]byte(s.run(admin+"status --wait -o json 2>/dev/null")), &status))
	return status.Shards[0].Leader
}

// awaitBackup waits until the backup Deployment reports a backup of the present state.
func (s *site) awaitBackup() {
	s.await(fmt.Sprintf(`pod=$(kubectl get pods -l app.kubernetes.io/component=backup -o 'jsonpath={.items[0].metadata.name}')
		kubectl get --raw /api/v1/namespaces/%s/pods/$pod:9100/proxy/metrics |
		awk '$1 == "raftbank_backup_last_success_timestamp_seconds" && $2 >= %d' | grep .`, s.namespace, time.Now().Unix()+1))
}

// awaitOldPods waits until no pod is terminating.
func (s *site) awaitOldPods() {
	s.await(`[ -z "$(kubectl get pods -o 'jsonpath={.items[*].metadata.deletionTimestamp}')" ]`)
}

// switchToRestored gives the shop the address and a token of the release "restored".
func (s *site) switchToRestored() {
	s.run("raftbank token create shop --rights accounts --key-file restored.key >shop.token")
	s.logIn("restored-http")
}

// wantVersion checks that the three servers run the version of the installed chart's image.
func (s *site) wantVersion() {
	_, tag, _ := strings.Cut(s.get("statefulset bank-c1", ".spec.template.spec.containers[0].image"), ":")
	version := strings.ReplaceAll(tag, "_", "+")
	require.Equal(s.t, 3, strings.Count(s.run(admin+"status -o json"), `"version":"`+version+`"`))
}
