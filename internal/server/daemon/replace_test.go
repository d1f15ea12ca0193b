package daemon

import (
	"encoding/json"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"raftbank/internal/core/shard"
	"raftbank/internal/core/wire"
	"raftbank/internal/server/raftgroup"
	"raftbank/internal/serverapi"
	"raftbank/lab/fixtures/skip"
)

// replaceStep asks the other running servers to take the next step of replacing server id. It
// returns the first reply that has a phase, or the first refusal.
func (c *cluster) replaceStep(id shard.ServerID, force bool) (reply serverapi.ReplaceReply, refusal string) {
	c.t.Helper()
	body, err := json.Marshal(serverapi.ReplaceRequest{Server: int(id), Attempt: c.attempt, Force: force})
	require.NoError(c.t, err)
	for _, s := range c.topology.Clusters[0].Servers {
		if s.ID == id || c.running[s.ID] == nil {
			continue
		}
		r, err := c.ask(s.ID, &wire.AdminRequest{Kind: wire.AdminReplace, Body: body})
		if err != nil {
			continue
		}
		if r.Status == wire.StatusBadRequest {
			return reply, r.Text
		}
		reply = serverapi.ReplaceReply{}
		if err := json.Unmarshal(r.Body, &reply); err == nil && reply.Phase != "" {
			return reply, ""
		}
	}
	return reply, ""
}

// wipe stops a server and empties its directory.
func (c *cluster) wipe(id shard.ServerID) {
	c.t.Helper()
	if c.running[id] != nil {
		c.running[id].cancel()
		require.NoError(c.t, c.waitForExit(id))
	}
	c.attempt++ // replacing the server is now a new attempt
	require.NoError(c.t, os.RemoveAll(filepath.Join(c.dir, id.String())))
}

func (c *cluster) runReplacement(id shard.ServerID) (phases []string) {
	c.t.Helper()
	c.replace = map[shard.ServerID]bool{id: true}
	c.start(id)
	c.waitFor("replaced", func() (bool, string) {
		r, refusal := c.replaceStep(id, false)
		if strings.Contains(refusal, "nothing to replace") {
			return false, refusal // the leader has not yet noticed that the server is down
		}
		require.Empty(c.t, refusal, "refused")
		if n := len(phases); n == 0 || phases[n-1] != r.Phase {
			phases = append(phases, r.Phase)
		}
		return r.Phase == raftgroup.Promoted, r.Phase
	})
	return phases
}

// TestAllFoundingServersCanBeReplaced wipes and replaces each server in turn. The first replacement
// catches up from the log, and the second needs a checkpoint because the logs have been compacted.
// The resulting cluster must survive a full restart and the loss of its leader.
func TestAllFoundingServersCanBeReplaced(t *testing.T) {
	skip.Slow(t)
	t.Parallel()
	c := newCluster(t)
	c.storage, c.silentAfter = Storage{SegmentSize: 128 << 10, CheckpointSize: 128 << 10, MaxLogSize: 1}, 200*time.Millisecond
	for _, s := range c.topology.Clusters[0].Servers {
		c.start(s.ID)
	}
	leader := c.transfer(payment{id: 1, amount: 10})
	c.waitFor("a healthy server is not replaced", func() (bool, string) {
		r, refusal := c.replaceStep(leader%3+1, false)
		return strings.Contains(refusal, "nothing to replace"), r.Phase
	})

	// Server 3 is wiped. A normal start is refused, and a replacement catches up from the log.
	c.wipe(3)
	s := c.start(3)
	err := c.waitForExit(3)
	require.ErrorIs(t, err, raftgroup.ErrEmptied, s.log.String())
	require.ErrorContains(t, err, "raftbank replace 3")
	c.waitFor("it waits for the process", func() (bool, string) {
		r, refusal := c.replaceStep(3, false)
		return r.Phase == raftgroup.Waiting, refusal
	})
	t.Logf("from the log: %v", c.runReplacement(3))
	c.transfer(payment{id: 2, amount: 10})
	c.wantBalance(3, 20)

	// Server 1 is replaced after the others have cut their logs, so it needs a checkpoint.
	c.wipe(1)
	next := 1
	c.waitFor("the others have cut their logs", func() (bool, string) {
		c.load(next, 8)
		next += 8
		a, _ := filepath.Glob(filepath.Join(c.dir, "2", "log-0000000001.seg"))
		b, _ := filepath.Glob(filepath.Join(c.dir, "3", "log-0000000001.seg"))
		return len(a)+len(b) == 0, strings.Join(append(a, b...), " ")
	})
	t.Logf("by a checkpoint: %v", c.runReplacement(1))
	require.Contains(t, c.running[1].log.String(), "resumed from another replica's checkpoint", "no checkpoint was fetched")

	// Server 2 is the last founder.
	c.wipe(2)
	t.Logf("the last founder: %v", c.runReplacement(2))
	c.transfer(payment{id: 3, amount: 10})

	// The new servers survive a full restart.
	for _, id := range []shard.ServerID{1, 2, 3} {
		c.running[id].cancel()
		require.NoError(t, c.waitForExit(id))
	}
	c.replace = nil
	for _, id := range []shard.ServerID{1, 2, 3} {
		c.start(id)
	}

	// They also survive the loss of their leader.
	leader = c.transfer(payment{id: 4, amount: 10})
	c.running[leader].cancel()
	require.NoError(t, c.waitForExit(leader))
	c.transfer(payment{id: 5, amount: 10})
	c.start(leader)
	for _, id := range []shard.ServerID{1, 2, 3} {
		c.wantBalance(id, 50)
	}
}

// Two of five servers are wiped. While one is being replaced, replacing the other is refused. It
// succeeds afterwards.
func TestReplacementsRunOneAtATime(t *testing.T) {
	skip.Slow(t)
	t.Parallel()
	c := newBank(t, bankSize{clusters: 1, replicas: 5})
	for _, s := range c.topology.Clusters[0].Servers {
		c.start(s.ID)
	}
	c.transfer(payment{id: 1, amount: 10})
	c.wipe(4)
	c.wipe(5)
	c.replace = map[shard.ServerID]bool{4: true, 5: true}
	c.start(4)

	// While the replacement of server 5 is under way, that of server 4 is refused.
	c.waitFor("5 is removed and does not come", func() (bool, string) {
		if c.running[5] == nil {
			c.start(5)
		}
		r, refusal := c.replaceStep(5, false)
		return r.Phase == raftgroup.Removed || r.Phase == raftgroup.Learner, r.Phase + refusal
	})
	c.waitFor("the other one is refused or has to wait", func() (bool, string) {
		r, refusal := c.replaceStep(4, false)
		return strings.Contains(refusal, "raftbank replace 5"), r.Phase + refusal
	})

	// They succeed one after the other.
	c.waitFor("5 is replaced", func() (bool, string) {
		r, refusal := c.replaceStep(5, false)
		return r.Phase == raftgroup.Promoted, r.Phase + refusal
	})
	c.waitFor("4 is replaced", func() (bool, string) {
		r, refusal := c.replaceStep(4, false)
		return r.Phase == raftgroup.Promoted, r.Phase + refusal
	})
	c.transfer(payment{id: 2, amount: 10})
	c.wantBalance(4, 20)
	c.wantBalance(5, 20)
}
