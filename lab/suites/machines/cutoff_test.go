//go:build machines && linux

package machines

import (
	"encoding/json"
	"fmt"
	"os"
	"strings"
	"testing"
	"time"

	"raftbank/client"
	"raftbank/internal/config"
	"raftbank/internal/core/shard"
	"raftbank/internal/serverapi/opsapi"
	"raftbank/lab/fixtures/process"
)

// namingBound is the time within which status must name a cut link.
const namingBound = 10 * time.Second

// TestStatusNamesAClusterThatIsCutOff puts C1 on one machine and C2 on another. A firewall then drops
// the packets from C1 to the port of C2's leader, while the bank is idle. All other connections
// work, including those from that leader to C1.
func TestStatusNamesAClusterThatIsCutOff(t *testing.T) {
	r := newTrial(t)
	defer r.end()
	first, second := r.network.machines[0], r.network.machines[2]
	r.openApart(first, second)
	r.run(0, "transfer", "1", "1001", "1")
	var status opsapi.Status
	r.must(json.Unmarshal([]byte(r.run(0, "status", "-o", "json")), &status))
	leader, logged := *status.Cluster(2).Leader, len(r.servers[1].Log())

	r.network.firewall.Store(&rule{from: first, port: uint16(9000 + leader)})
	defer r.network.firewall.Store(nil)
	line := fmt.Sprintf("servers 1, 2 and 3 cannot reach server %d (leader of C2) at %s:%d: no response", leader, second.name, 9000+leader)
	took := r.awaitStatus(4, line)
	t.Logf("status named the cut after %.1f s: %s", took.Seconds(), line)
	if took > namingBound {
		t.Errorf("status must name it within %s", namingBound)
	}
	if out := r.run(4, "status", "-o", "table"); strings.Count(out, "cannot reach") != 2 || !strings.Contains(out, "may be stopped now: no") {
		t.Errorf("want one line for the cut, and its mention in the last line:\n%s", out)
	}

	// The client crashes before it sends FINISH, and the leaders cannot ask each other.
	id := client.NewID().String()
	r.ask("transfer", "1", "1001", "1", "--id", id, "--crash-point", "4")
	r.awaitStatus(4, "transfer "+id+" between C1 and C2 has been in doubt for ")
	// The end of the connection and the attempts to reconnect can have two different causes.
	if log := r.servers[1].Log()[logged:]; strings.Count(log, "no connection to peer") > 2 {
		t.Errorf("server 1 logs every attempt to reconnect:\n%s", log)
	}

	r.network.firewall.Store(nil)
	t.Logf("status was clean %.1f s after the repair", r.awaitStatus(0, "C2").Seconds())
	r.soon("the transfer is finished", `"transfers":[]`, "in-doubt", "-o", "json")
}

// openApart starts a bank that has one whole cluster on each machine.
func (r *trial) openApart(machines ...*machine) {
	r.initFiles()
	bank := &shard.Topology{OpeningBalance: 10, Clusters: shard.NewClusters(len(machines))}
	bank.Place(hosts...)
	for i, m := range machines {
		for j, s := range bank.Clusters[i].Servers {
			bank.Clusters[i].Servers[j].Addr = fmt.Sprintf("%s:%d", m.name, 9000+s.ID)
		}
	}
	r.must(os.WriteFile(r.made("bank.toml"), []byte(config.Format(bank)), 0o600))
	for i, m := range machines {
		r.startServers(m, process.ServersOf(bank.Clusters[i].Shard)...)
	}
	r.run(0, "status", "--wait=1m")
}

// awaitStatus runs status until it prints a text and exits with a code, and returns how long that took.
func (r *trial) awaitStatus(code int, text string) time.Duration {
	r.t.Helper()
	took, err := process.Await(bound, "status prints "+text, func() (bool, string) {
		o := r.ask("status", "-o", "table")
		return o.Code == code && strings.Contains(o.Out, text), o.String()
	})
	r.must(err)
	return took
}
