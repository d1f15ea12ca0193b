package daemon

import (
	"encoding/binary"
	"encoding/json"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"raftbank/internal/core/ledger"
	"raftbank/internal/core/shard"
	"raftbank/internal/core/wire"
	"raftbank/internal/serverapi"
)

// load grows the log without changing any balance. It sends n requests of 1,000 transfers that go
// back and forth between accounts 3 and 4. The requests are numbered from first, and each number
// gives a distinct set of ids.
func (c *cluster) load(first, n int) {
	c.t.Helper()
	for k := range n {
		var records []ledger.Record
		for i := range 1000 {
			from := shard.Account(3 + i%2)
			r := ledger.Transfer{Debit: from, Credit: 7 - from, Amount: ledger.Units(1)}.Record()
			binary.BigEndian.PutUint64(r[:], uint64(first+k))
			binary.BigEndian.PutUint64(r[8:], uint64(i)+1)
			records = append(records, r)
		}
		c.askLeader(&wire.TransferRequest{Records: records})
	}
}

// A server stays down until the others have compacted their logs. When it returns, it fetches a
// checkpoint while they keep serving. It then counts towards the majority again, so the cluster
// survives the loss of another server.
func TestLaggingServerFetchesACheckpoint(t *testing.T) {
	t.Parallel()
	c := newCluster(t)
	c.storage, c.silentAfter = Storage{SegmentSize: 128 << 10, CheckpointSize: 128 << 10, MaxLogSize: 1}, 200*time.Millisecond
	for _, s := range c.topology.Clusters[0].Servers {
		c.start(s.ID)
	}
	leader := c.transfer(payment{id: 1, amount: 10})

	// A follower stops, and payments continue until the others have cut their logs.
	away := leader%3 + 1
	c.load(1, 1)
	c.running[away].cancel()
	require.NoError(t, c.waitForExit(away))
	other := 6 - leader - away
	next := 2
	c.waitFor("both have cut their logs", func() (bool, string) {
		c.load(next, 8)
		next += 8
		var names []string
		for _, id := range []string{leader.String(), other.String()} {
			found, _ := filepath.Glob(filepath.Join(c.dir, id, "log-0000000001.seg"))
			names = append(names, found...)
		}
		return len(names) == 0, strings.Join(names, ", ")
	})

	// It returns, and catches up from a checkpoint.
	s := c.start(away)
	c.load(next, 4)
	c.transfer(payment{id: 2, amount: 10})
	c.wantBalance(away, 20)
	require.Contains(t, s.log.String(), "resumed from another replica's checkpoint")

	// The cluster now needs it for the majority.
	c.running[leader].cancel()
	require.NoError(t, c.waitForExit(leader))
	c.transfer(payment{id: 3, amount: 10})
	c.wantBalance(away, 30)

	// The fetched state survives a restart, and equals that of the other running server.
	c.running[away].cancel()
	require.NoError(t, c.waitForExit(away))
	c.start(away)
	c.waitFor("the same hash at one index", func() (bool, string) {
		a, aText := c.status(away)
		b, bText := c.status(other)
		return a == b && a.hash != "", aText + bText
	})
	c.wantBalance(away, 30)
}

type atIndex struct {
	applied uint64
	hash    string
}

func (c *cluster) status(id shard.ServerID) (atIndex, string) {
	reply, err := c.ask(id, &wire.AdminRequest{Kind: wire.AdminStatus})
	if err != nil {
		return atIndex{}, err.Error()
	}
	var s serverapi.ServerStatus
	if err := json.Unmarshal(reply.Body, &s); err != nil {
		return atIndex{}, err.Error()
	}
	return atIndex{s.Applied, s.Hash}, string(reply.Body)
}
