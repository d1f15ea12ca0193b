//go:build kube && linux

package kube

import (
	"flag"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

var rollouts = flag.Int("rollouts", 1, "how often every pod is restarted")

// failureHeadings are the sections of the guide that TestRestartsAndFailures runs.
var failureHeadings = []string{
	"Draining a node", "Repairing damaged history", "Enlarging the volumes", "Replacing a lost volume", "Rebuilding from surviving volumes",
}

// These bounds tell a fault of the chart from a busy machine. The log has the real times.
const (
	// staleAddressBound is less than a payment waits for an entry in a DNS cache to expire.
	staleAddressBound = 10 * time.Second
	// evictionBound is less than Kubernetes' default for pods on a failed node.
	evictionBound = 3 * time.Minute
)

// TestRestartsAndFailures restarts every pod and node, and then loses a node and volumes.
func TestRestartsAndFailures(t *testing.T) {
	s := newSite(t, "failures", newChart)
	s.install()
	for i := range *rollouts {
		longest := s.shop.payDuring(fmt.Sprint("rollout ", i+1), func() { s.rollOut(i) })
		require.Less(t, longest, staleAddressBound)
	}
	nodes := []string{"node1", "node2", "node3"}
	if testing.Short() {
		nodes = nodes[:1]
	}
	commands := s.next("Draining a node")
	for _, node := range nodes {
		longest := s.shop.payDuring("a drain of "+node, func() { s.drain(node, commands) })
		require.Less(t, longest, staleAddressBound)
	}
	s.shop.payDuring("the failure of a node", s.failNode)
	s.shop.payDuring("a crash of all servers", s.crash)
	s.shop.payDuring("enlarging the volumes", s.enlarge)
	s.shop.payDuring("the loss of a volume", s.loseVolume)
	s.loseTwoVolumes()

	for _, heading := range failureHeadings {
		require.Empty(t, s.blocks[heading], "these blocks under %q have not run", heading)
	}
}

// rollOut changes a value that restarts every pod.
func (s *site) rollOut(number int) {
	before := strings.Fields(s.serverPods())
	s.run(fmt.Sprintf("sed -i /^label:/d bank.yaml; echo 'label: rollout-%d' >>bank.yaml", number))
	s.run(upgrade + "--wait")
	s.awaitOldPods()
	for _, pod := range before {
		require.NotContains(s.t, s.serverPods(), pod)
	}
}

// drain runs the guide's commands. While the node is empty, the budget must protect a second server.
func (s *site) drain(node, commands string) {
	s.env = append(s.env, "NODE="+node)
	drain, rest, _ := strings.Cut(commands, "\n")
	s.run(drain)
	s.await("kubectl get pods -l app.kubernetes.io/component=server -o 'jsonpath={..conditions}' | grep anti-affinity")
	other := s.get("pods -l app.kubernetes.io/component=server --field-selector status.phase=Running", ".items[0].metadata.name")
	s.wantRefusal(fmt.Sprintf(`kubectl create --raw /api/v1/namespaces/%s/pods/%s/eviction -f - \
		<<<'{"apiVersion": "policy/v1", "kind": "Eviction", "metadata": {"name": "%[2]s"}}'`, s.namespace, other), "disruption budget")
	s.shop.awaitPayments()
	s.run(rest)
}

// failNode cuts the power of a node that has the admin and the backup pod.
func (s *site) failNode() {
	const both = "pods -l 'app.kubernetes.io/component in (admin,backup)'"
	s.run(`kubectl cordon node2 node3
		kubectl delete ` + both + `
		kubectl rollout status deploy/bank-admin
		kubectl rollout status deploy/bank-backup
		kubectl uncordon node2 node3`)
	require.Equal(s.t, "node1 node1", s.get(both, ".items[*].spec.nodeName"))

	must(s.t, run(clusterScript, "poweroff", "1"))
	failed := time.Now()
	s.await("kubectl get " + both + " --field-selector spec.nodeName!=node1 --no-headers | grep -cE ' (1/1|2/2) ' | grep -x 2")
	s.t.Logf("RESULT the admin and backup pods were back after %s", time.Since(failed).Round(time.Second))
	require.Less(s.t, time.Since(failed), evictionBound)
	s.run(admin + "balance ana:eur")

	must(s.t, run(clusterScript, "boot", "1"))
	s.awaitOldPods()
	s.run(admin + "status --wait")
	s.follow("Repairing damaged history")
}

// crash kills all servers at once. Their containers are restarted in the same pods. Only the cluster's
// own processes are visible here.
func (s *site) crash() {
	servers := strings.Fields(s.run("pgrep -f '^[^ ]*raftbank server'"))
	require.Len(s.t, servers, 3)
	s.run("kill -KILL " + strings.Join(servers, " "))
	s.run(admin + "status --wait")
}

func (s *site) enlarge() {
	before := s.serverPods()
	s.follow("Enlarging the volumes")
	require.Equal(s.t, "40Gi 40Gi 40Gi", s.get("pvc -l app.kubernetes.io/component=server", ".items[*].spec.resources.requests.storage"))
	require.Equal(s.t, before, s.serverPods())
}

func (s *site) loseVolume() {
	lost := s.get("pvc data-bank-c1-3", ".spec.volumeName")
	s.follow("Replacing a lost volume")
	require.NotEqual(s.t, lost, s.get("pvc data-bank-c1-3", ".spec.volumeName"))
	require.Equal(s.t, "40Gi", s.get("pvc data-bank-c1-3", ".spec.resources.requests.storage"))
	s.run(admin + "status --wait")
}

// loseTwoVolumes destroys two nodes with their volumes. The leader's remains, which has every
// acknowledged payment, also those that no backup has.
func (s *site) loseTwoVolumes() {
	s.run("kubectl delete deploy/bank-backup --cascade=foreground")
	s.shop.payDuring("a time without backups", func() {})
	leader := s.leader()
	var lost []string
	for server := 1; server <= 3; server++ {
		if server == leader {
			continue
		}
		node := s.get(fmt.Sprint("pod bank-c1-", server), ".spec.nodeName")
		lost = append(lost, node)
		must(s.t, run(clusterScript, "poweroff", strings.TrimPrefix(node, "node")))
		s.run(fmt.Sprintf("kubectl delete pvc data-bank-c1-%d --wait=false", server))
	}
	for _, node := range lost {
		s.run("kubectl delete node " + node)
		must(s.t, run(clusterScript, "replace", strings.TrimPrefix(node, "node")))
	}
	s.await("kubectl wait --for=condition=Ready --timeout=0 node/node{1,2,3}")

	s.env = append(s.env, fmt.Sprint("SURVIVORS=data-bank-c1-", leader))
	s.follow("Restoring from a backup")
	s.next("Restoring from a backup")
	require.Contains(s.t, s.follow("Rebuilding from surviving volumes"), "Servers not included")
	s.follow("Restoring from a backup")
	s.switchToRestored()
	s.shop.checkStatements(s.shop.acknowledged())

	// An old id does not pay again, and the webhooks continue.
	must(s.t, s.shop.send(s.shop.sent))
	s.shop.payDuring("an audit", func() { s.run("kubectl exec deploy/restored-admin -- raftbank audit") })
	s.receiver.await(s.shop.acknowledged())
}
