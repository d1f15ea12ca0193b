//go:build kube && linux

package kube

import (
	"crypto/tls"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"raftbank/internal/network/keys"
	"raftbank/lab/fixtures/certs"
)

const (
	repository = "registry.example/raftbank"
	admin      = "kubectl exec deploy/bank-admin -- raftbank "
	upgrade    = `helm upgrade bank "$CHART" -f bank.yaml `
)

// site is a Kubernetes cluster with its operator and an application.
type site struct {
	*operator
	nodes    *nodes
	shop     *shop
	receiver *receiver
}

// TestChartGuideKeepsEveryPayment runs the chart's guide from the installation to a restore.
func TestChartGuideKeepsEveryPayment(t *testing.T) {
	s := newSite(t)
	s.wantRefusal("kubectl run unrestricted --image "+repository, `violates PodSecurity "restricted`)
	s.install()
	s.checkNoBankWithoutFounding()
	steps := []func(){s.upgrade, s.checkFixedValues, s.evict, s.loseVolume}
	if !testing.Short() {
		steps = append(steps, s.crash, s.moveLeader, s.rotateKey, s.grow, s.reinstall)
	}
	for _, step := range steps {
		s.shop.payDuring(step)
	}
	s.run(admin + "audit")
	s.receiver.await(s.shop.acknowledged())
	s.restore()
	if !testing.Short() {
		s.shop.payDuring(s.useOwnCertificate)
	}
	s.pruneEncryptedBackups()
	s.restoreFromBucket()
	if testing.Short() {
		return
	}

	for heading, blocks := range s.blocks {
		if len(blocks) > 0 {
			t.Errorf("these blocks under %q have not run: %q", heading, blocks)
		}
	}
}

func newSite(t *testing.T) *site {
	images := map[string]*image{}
	archives := filepath.SplitList(os.Getenv(imageVariable))
	for i, tag := range []string{"old", "new"} {
		images[repository+":"+tag] = unpackImage(t, archives[i])
	}
	api := startControlPlane(t)
	s := &site{nodes: startNodes(t, api, images), shop: &shop{t: t, api: api}}
	s.operator = newOperator(t, "IMAGE="+repository, "CHART=old.tgz", "NEW_CHART=new.tgz",
		"WEBHOOK_URL=http://"+receiverAddress,
		"PATH="+images[repository+":new"].root+"/usr/bin:"+os.Getenv("PATH"))
	must(t, os.CopyFS(s.dir+"/chart", os.DirFS(chartDir)))
	s.run("for tag in old new; do helm package chart --app-version $tag; mv raftbank-*.tgz $tag.tgz; done")
	return s
}

func (s *site) install() {
	s.follow("Installing")
	if got := len(s.servers()); got != 3 {
		s.t.Fatalf("%d pods of servers have run, but turning founding off should restart none", got)
	}
	s.follow("First payment")
	s.follow("Personal tokens")
	s.logIn("bank-http")
	s.shop.openAccounts()
	s.follow("Backups")
	s.follow("Verifying and pruning backups")
	s.follow("Webhooks")
	s.receiver = startReceiver(s.t, s.read("webhooks.toml"))
}

func (s *site) logIn(service string) {
	token := s.read("shop.token")
	pinned, err := keys.ClientTLS(token)
	must(s.t, err)
	s.shop.login.Store(&login{service, token, pinned})
}

// servers returns every pod that the first cluster has had.
func (s *site) servers() []*pod {
	return slices.DeleteFunc(s.nodes.all(), func(p *pod) bool { return !strings.HasPrefix(p.Name, "bank-c1-") })
}

func (s *site) checkNoBankWithoutFounding() {
	s.run(`raftbank init --key-file other.key
		kubectl create namespace other
		kubectl -n other create secret generic key --from-file=bank.key=other.key
		helm -n other install other "$CHART" --set image.repository=$IMAGE,keySecret=key,http.enabled=false,admin.enabled=false`)
	for server := 1; server <= 3; server++ {
		s.await(fmt.Sprintf("kubectl -n other logs other-c1-%d | grep 'may not found a new bank'", server))
	}
	s.wantRefusal("kubectl -n other wait pod/other-c1-1 --for=condition=Ready --timeout=0", "condition not met")
	s.run("helm -n other uninstall other")
}

// checkFixedValues tries the changes that the chart can refuse only with an API server.
func (s *site) checkFixedValues() {
	for value, message := range map[string]string{
		"founding=true":           "founding cannot be turned on",
		"keySecret=missing":       "does not have a key of the same bank",
		"decimals.BTC=6":          "decimals.BTC cannot be changed",
		"instanceOverride=other":  "instanceOverride cannot be changed",
		"clusters=2":              "clusters cannot be changed",
		"serversPerCluster=5":     "serversPerCluster cannot be changed",
		"servers.volume.size=1Ti": "servers.volume cannot be changed",
		"restore.from=/backups/other,restore.claim=backups": "restore into a new release",
	} {
		s.wantRefusal(upgrade+"--set "+value, message)
	}
}

func (s *site) upgrade() {
	s.run("sed -i 's/^backup: {/&every: 2s, /' bank.yaml") // the restore should not wait for a minute
	s.run("echo 'decimals: {BTC: 8}' >>bank.yaml")         // for checkFixedValues
	before := s.nodes.all()
	s.follow("Rolling upgrade")
	for _, p := range before {
		await(s.t, "the old pods end", func() error {
			if !p.ended.Load() {
				return fmt.Errorf("%s still runs", p.Name)
			}
			return nil
		})
	}
	version := strings.Fields(s.run("raftbank version"))[1]
	if got := strings.Count(s.run(admin+"status -o json"), `"version":"`+version+`"`); got != 3 {
		s.t.Fatalf("%d servers run version %s, want 3", got, version)
	}
	s.follow("Rolling upgrade")
}

// evict evicts one server, which anti-affinity then keeps off the other nodes, and tries a second.
func (s *site) evict() {
	const eviction = `kubectl create --raw /api/v1/namespaces/default/pods/%s/eviction -f - \
		<<<'{"apiVersion": "policy/v1", "kind": "Eviction", "metadata": {"name": "%[1]s"}}'`
	node := s.nodes.find("default", "bank-c1-1").spec.NodeName
	s.run("kubectl cordon " + node)
	s.await(fmt.Sprintf(eviction, "bank-c1-1"))
	s.await("kubectl get pod bank-c1-1 -o 'jsonpath={.status.conditions}' | grep anti-affinity")
	s.wantRefusal(fmt.Sprintf(eviction, "bank-c1-2"), "disruption budget")
	s.shop.awaitPayments()
	s.run("kubectl uncordon " + node)
	s.run(admin + "status --wait")
}

func (s *site) loseVolume() {
	const volume = "kubectl get pvc data-bank-c1-3 -o 'jsonpath={.spec.volumeName}'"
	lost := s.run(volume)
	s.follow("Replacing a lost volume")
	if s.run(volume) == lost {
		s.t.Fatal("server 3 still has its old volume")
	}
	s.run(admin + "status --wait")
}

// crash kills all servers at once. Their containers are restarted in the same pods.
func (s *site) crash() {
	for _, name := range []string{"bank-c1-1", "bank-c1-2", "bank-c1-3"} {
		s.nodes.find("default", name).instance("server").kill()
	}
	s.run(admin + "status --wait")
}

func (s *site) moveLeader() {
	leader := func() int {
		var status struct{ Shards []struct{ Leader int } }
		must(s.t, json.Unmarshal([]byte(s.run(admin+"status -o json 2>/dev/null")), &status))
		return status.Shards[0].Leader
	}
	before := leader()
	s.env = append(s.env, fmt.Sprint("POD=bank-c1-", before))
	s.follow("Moving a leader")
	if leader() == before {
		s.t.Fatalf("server %d still leads", before)
	}
}

func (s *site) rotateKey() {
	old := &shop{t: s.t, api: s.shop.api}
	old.login.Store(s.shop.login.Load())
	read := func() error { return old.request(http.MethodGet, "accounts/ana:eur", "", new(any)) }
	s.follow("Rotating the key")
	s.follow("Rotating the key")
	s.logIn("bank-http")
	await(s.t, "the old token still works", read)
	s.follow("Rotating the key")
	await(s.t, "the old token no longer matches the bank's key", func() error {
		if err := read(); !errors.Is(err, keys.ErrUnknownServer) {
			return fmt.Errorf("the request returned %v", err)
		}
		return nil
	})
}

func (s *site) grow() {
	before := len(s.servers())
	s.follow("Adding a cluster")
	if len(s.servers()) != before {
		s.t.Fatal("adding a cluster has restarted existing servers")
	}
	s.wantRefusal(upgrade+"--set-json 'splits=[]'", "splits must begin with")
}

func (s *site) reinstall() {
	s.run(`helm uninstall bank --cascade foreground --wait
		helm install bank "$CHART" -f bank.yaml --wait`)
}

// restore restores a backup that lacks the last payments, and then sends them again,
// together with some that the backup has.
func (s *site) restore() {
	saved := s.shop.acknowledged()
	s.awaitBackup()
	s.run("kubectl delete deploy/bank-backup --cascade=foreground")
	s.shop.payDuring(func() {})

	s.follow("Restoring from a backup")
	s.wantRefusal(`helm upgrade restored "$CHART" -f bank.yaml -f restored.yaml`, "the restore is not complete")
	s.follow("Restoring from a backup")
	s.run("raftbank token create shop --rights accounts --key-file restored.key >shop.token")
	s.logIn("restored-http")
	s.shop.checkStatements(saved)

	for _, payment := range s.shop.acknowledged()[len(saved)-customers:] {
		await(s.t, "a payment is repeated", func() error { return s.shop.send(payment) })
	}
	s.shop.payDuring(func() { s.run("kubectl exec deploy/restored-admin -- raftbank audit") })
	s.receiver.await(s.shop.acknowledged())
}

func (s *site) useOwnCertificate() {
	authority := certs.New(s.t)
	s.run("kubectl create secret tls certificate --cert " + authority.CertFile + " --key " + authority.KeyFile)
	s.run(`helm upgrade restored "$CHART" --reuse-values --set http.tlsSecret=certificate --wait`)
	verified := &tls.Config{RootCAs: authority.Roots, ServerName: "localhost"}
	s.shop.login.Store(&login{"restored-http", s.read("shop.token"), verified})
}

// awaitBackup waits until the backup Deployment reports a backup of the present state.
func (s *site) awaitBackup() {
	s.await(fmt.Sprintf(`pod=$(kubectl get pods -l app.kubernetes.io/component=backup -o 'jsonpath={.items[0].metadata.name}')
		kubectl get --raw /api/v1/namespaces/default/pods/$pod:9100/proxy/metrics |
		awk '$1 == "raftbank_backup_last_success_timestamp_seconds" && $2 >= %d' | grep .`, time.Now().Unix()+1))
}
