package replica

import (
	"testing"

	"github.com/stretchr/testify/require"

	"raftbank/internal/core/ledger"
	"raftbank/internal/core/shard"
	"raftbank/internal/core/wire"
)

// shardBelowTheLevel starts only C1, from logs whose format level is too low for a table.
func shardBelowTheLevel(t *testing.T) (*bank, *Replica) {
	b := newBank(t)
	b.startFromOldLogs(1)
	b.waitLeaders(1)
	return b, b.replicas[b.leader(1)]
}

// TestLostEntryIsNoticedBelowTheLevel: C1 was rolled back to before its upgrade, and C2 has split.
// C1 cannot log the table of C2, but must still look for the entry that C2 knows.
func TestLostEntryIsNoticedBelowTheLevel(t *testing.T) {
	for _, typ := range []wire.Type{wire.TypeGreet, wire.TypeGreetReply} {
		for _, lost := range []bool{true, false} {
			b, leader := shardBelowTheLevel(t)

			// A greeting of C2, or its reply to one, has the new table and an entry of C1.
			table := b.keys.SignTable([]shard.Split{b.topology.NextSplit(2, "a")})
			known := leader.newestEntry()
			if lost {
				known.Index += 100
			}
			var m wire.Message = &wire.Greet{Shard: 2, Term: 1, Known: known, Table: table}
			if typ == wire.TypeGreetReply {
				m = &wire.GreetReply{
					Shard: 2, Term: leader.lead.term, State: wire.GreetAnswered,
					Witness: ledger.Witness{Newest: known}, Table: table,
				}
			}
			leader.StepPeer(4, b.copied(m))
			b.tick(10)
			require.Equal(t, lost, leader.Group.Alarm() != "", "%s: alarm %q", typ, leader.Group.Alarm())
		}
	}
}

// TestLostSplitIsNoticedBelowTheLevel: a parent was rolled back to before its upgrade.
func TestLostSplitIsNoticedBelowTheLevel(t *testing.T) {
	b, leader := shardBelowTheLevel(t)
	table := b.keys.SignTable([]shard.Split{b.topology.NextSplit(1, "a")})
	b.ask(b.leader(1), &wire.TableRequest{Table: table})
	require.Contains(t, leader.Group.Alarm(), "C4 was split from C1")
}
