package daemon

import (
	"encoding/json"
	"fmt"
	"regexp"
	"strings"
	"testing"

	"raftbank/internal/core/api"
	"raftbank/internal/core/ledger"
	"raftbank/internal/core/shard"
	"raftbank/internal/core/wire"
	"raftbank/internal/support/freeport"
)

// grow takes a step of a split at the leader of C1.
func (c *cluster) grow(step string, plan api.Plan) (reply api.GrowReply) {
	c.t.Helper()
	body, _ := json.Marshal(api.GrowRequest{Step: step, Plan: plan})
	_, r := c.askLeader(&wire.AdminRequest{Kind: wire.AdminGrow, Body: body})
	if err := json.Unmarshal(r.Body, &reply); err != nil {
		c.t.Fatal(err)
	}
	return reply
}

// shows waits until a server's metrics have these values. -1 stands for a metric that is absent.
func (c *cluster) shows(id shard.ServerID, want map[string]float64) {
	c.t.Helper()
	c.waitFor(fmt.Sprintf("server %s to show %v", id, want), func() (bool, string) {
		shown := values(c.t, c.monitors[id])
		for name, value := range want {
			if got, ok := shown["raftbank_server_"+name]; ok != (value >= 0) || ok && got != value {
				return false, fmt.Sprintf("%s is %v (present: %t)", name, got, ok)
			}
		}
		return true, ""
	})
}

// TestSplitWithoutReconfiguring splits C1 while the old servers have a configuration without the new
// cluster, and then restarts them with one that lacks it and one that contradicts it.
func TestSplitWithoutReconfiguring(t *testing.T) {
	t.Parallel()
	c := newBank(t, 2, 1)
	ports, err := freeport.Take(1)
	if err != nil {
		t.Fatal(err)
	}
	newServer := shard.Server{ID: 3, Addr: fmt.Sprintf("127.0.0.1:%d", ports[0])}
	grown, _ := c.topology.Grow(shard.Split{Parent: 1, Child: 3, Servers: []shard.Server{newServer}})
	wrong, _ := c.topology.Grow(shard.Split{Parent: 2, Child: 3, Servers: []shard.Server{{ID: 3, Addr: "127.0.0.1:1"}}})
	c.files = map[shard.ServerID]*shard.Topology{1: c.topology, 2: c.topology, 3: grown}
	c.monitors = map[shard.ServerID]*Monitor{1: NewMonitor(), 2: NewMonitor(), 3: NewMonitor()}
	c.start(1)
	c.start(2)
	c.transfer(1, 10)

	plan := c.grow(api.GrowOpen, api.Plan{Version: 2, Parent: 1, Child: 3, Servers: []api.PlanServer{{ID: 3, Addr: newServer.Addr}}}).Open
	c.shows(1, map[string]float64{"split planned": 1, "placement_version": 1, "accounts": 10, "learner": 0})
	c.start(3)
	c.shows(3, map[string]float64{"learner": 1, "serving": 0, "has_leader": -1})
	if err := c.monitors[3].Ready(); err == nil || !strings.Contains(err.Error(), "raftbank grow") {
		t.Errorf("the readiness of a server that waits for its split: %v", err)
	}
	c.running[3].cancel()
	if err := c.ended(3); err != nil {
		t.Fatal(err)
	}
	c.grow(api.GrowAccept, *plan)
	c.shows(1, map[string]float64{"split planned": 0, "split copying": 1, "split_progress_ratio": 0})
	c.start(3)
	c.shows(3, map[string]float64{"learner": 0, "serving": 1, "has_leader": 1, "placement_version": 2, "accounts": 5})
	c.shows(1, map[string]float64{"split copying": 0, "split handover": 0, "placement_version": 2, "accounts": 5})
	c.shows(2, map[string]float64{"placement_version": 2, "accounts": 10})
	c.waitFor("each step in the log", func() (bool, string) {
		log := c.running[1].log.String()
		return regexp.MustCompile(`(?s)split planned.*split started.*split logged.*"split finished" .* parent=C1 child=C3`).MatchString(log), log
	})

	c.stopAll()
	c.topology, c.files[2] = grown, wrong
	for id := range c.files {
		c.start(id)
	}
	// The client sends no FINISH, so C2 and C3 must reach each other to commit.
	record := ledger.Transfer{ID: ledger.TransferID{2}, Debit: 6, Credit: 11, Amount: ledger.Units(1)}.Record()
	for _, id := range []shard.ServerID{3, 2} {
		c.waitFor("a vote", func() (bool, string) {
			r, err := c.ask(id, &wire.PrepareRequest{Records: []ledger.Record{record}, Digests: []ledger.Digest{ledger.DigestOf(record)}})
			return err == nil && r.Status == wire.StatusOK && (len(r.Voted) > 0 || r.Results[0].Code == ledger.ResultState), fmt.Sprint(r, err)
		})
	}
	for _, id := range []shard.ServerID{3, 2} {
		c.shows(id, map[string]float64{"prepared_transfers": 0})
	}
	for id, p := range c.running {
		if log := p.log.String(); strings.Contains(log, "C3 from C2 (servers 3) in one, C3 from C1") != (id == 2) {
			t.Errorf("only server 2 must report its configuration; server %s has logged:\n%s", id, log)
		}
	}
}
