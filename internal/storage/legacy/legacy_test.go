package legacy

import (
	"encoding/binary"
	"slices"
	"testing"

	"github.com/stretchr/testify/require"

	"raftbank/internal/core/ledger"
	"raftbank/internal/core/shard"
)

// The tests in lab/suites/compat compare this package with raftbank 0.1 itself. These cover the rules that a
// run of it rarely reaches.

// newShard returns C1, with accounts 1-10 that hold 10 each. C2 has 11-20 and C3 has 21-30.
func newShard(t testing.TB) *state {
	var ranges []shard.Assignment
	for i := range shard.Account(3) {
		ranges = append(ranges, shard.Assignment{Shard: shard.ID(i + 1), Range: shard.Range{First: 10*i + 1, Last: 10*i + 10}})
	}
	accounts, err := shard.NewMap(ranges)
	require.NoError(t, err)
	s := newState(1)
	require.NoError(t, s.applyGenesis(&genesis{shard: 1, openingBalance: 10, accounts: accounts}))
	return s
}

func pay(kind ledger.CommandKind, id byte, from, to shard.Account, amount ledger.Amount) item {
	record := ledger.Transfer{ID: ledger.TransferID{id}, Debit: from, Credit: to, Amount: amount, Currency: currency}.Record()
	return item{kind: kind, record: record, digest: ledger.DigestOf(record)}
}

func finishOf(vote item, commit bool, by shard.ID, fact ledger.Fact) item {
	return item{
		kind: ledger.CmdFinish, record: ledger.Transfer{ID: vote.record.ID()}.Record(), digest: vote.digest,
		commit: commit, reason: ledger.ReasonTimedOut, facts: []ledger.ShardFact{{Shard: by, Fact: fact}},
	}
}

func TestRules(t *testing.T) {
	n := ledger.Units
	vote, short := pay(ledger.CmdPrepare, 1, 1, 11, n(8)), pay(ledger.CmdTransfer, 2, 1, 2, n(5))
	settled := short
	settled.settled = true
	for _, c := range []struct {
		name  string
		items []item
		want  []string
	}{
		{"an id is applied once", []item{short, short}, []string{"intra committed"}},
		{"a refusal waits for prepared transfers", []item{vote, short}, []string{"prepare prepared"}},
		{"until the leader has settled them", []item{vote, settled}, []string{"prepare prepared", "intra aborted insufficient_funds"}},
		{
			"an abort frees the funds", []item{vote, finishOf(vote, false, 2, ledger.FactAborted), short},
			[]string{"prepare prepared", "abort aborted timed_out", "intra committed"},
		},
		{"a bystander cannot abort", []item{vote, finishOf(vote, false, 3, ledger.FactAborted)}, []string{"prepare prepared"}},
		{"the own vote does not commit", []item{vote, finishOf(vote, true, 1, ledger.FactYes)}, []string{"prepare prepared"}},
		{"the other vote does", []item{vote, finishOf(vote, true, 2, ledger.FactYes)}, []string{"prepare prepared", "commit committed"}},
		{"an abort before the vote", []item{finishOf(vote, false, 2, ledger.FactAborted), vote}, []string{"tombstone aborted timed_out"}},
		{"an account of another shard", []item{pay(ledger.CmdTransfer, 1, 1, 11, n(1))}, nil},
		{"an account of no shard", []item{pay(ledger.CmdTransfer, 1, 1, 99, n(1))}, []string{"intra aborted no_account"}},
		{"an amount that is invalid today", []item{pay(ledger.CmdTransfer, 1, 1, 2, ledger.MaxAmount)}, []string{"intra aborted insufficient_funds"}},
		{"a credit that does not fit", []item{pay(ledger.CmdPrepare, 1, 11, 1, ledger.MaxAmount)}, []string{"prepare aborted overflow"}},
	} {
		s := newShard(t)
		for _, it := range c.items {
			s.known[it.record.ID()] = false
		}
		require.NoError(t, s.apply(2, 1, 0, c.items), c.name)

		// Describe the rows that the items have added.
		var got []string
		for raw := range slices.Chunk(s.tail[ledger.RowSize:], ledger.RowSize) {
			var row ledger.Row
			require.NoError(t, row.Decode(raw), c.name)
			text := row.Kind.String() + " " + row.State.String()
			if row.Reason != ledger.ReasonNone {
				text += " " + row.Reason.String()
			}
			got = append(got, text)
		}
		require.Equal(t, c.want, got, c.name)
	}
}

// A converted tombstone gets the transfer's new digest if some cluster has the transfer's record.
// Otherwise it becomes a wildcard, which refuses any transfer under its id.
func TestConvertTombstone(t *testing.T) {
	old, converted := ledger.Digest{1}, ledger.Digest{2}
	b := &Bank{digests: map[ledger.Digest]ledger.Digest{old: converted}}
	for digest, want := range map[ledger.Digest]ledger.Row{old: {Digest: converted}, {3}: {Wildcard: true}} {
		row := ledger.Row{Kind: ledger.RowTombstone, Reason: ledger.ReasonTimedOut, Digest: digest}
		want.Kind, want.Reason = row.Kind, row.Reason
		b.convert(&row)
		require.Equal(t, want, row)
	}
}

// FuzzOldEntry decodes any bytes as a checkpoint and as a log entry. An entry that is accepted must
// not overdraw an account.
func FuzzOldEntry(f *testing.F) {
	for _, it := range []item{pay(ledger.CmdTransfer, 1, 1, 2, ledger.Units(3)), pay(ledger.CmdPrepare, 2, 1, 11, ledger.Units(30))} {
		entry := binary.LittleEndian.AppendUint32(append([]byte{entryVersion}, make([]byte, 24)...), 1)
		entry = append(binary.LittleEndian.AppendUint32(append(entry, byte(it.kind), 0), 1), it.record[:]...)
		if it.kind == ledger.CmdPrepare {
			entry = append(entry, it.digest[:]...)
		}
		_, items, err := decodeEntry(entry)
		require.NoError(f, err)
		require.Len(f, items, 1)
		require.Equal(f, it.record, items[0].record)
		f.Add(entry)
	}
	f.Add(append([]byte(checkpointMagic), make([]byte, 100)...))
	f.Fuzz(func(t *testing.T, data []byte) {
		_ = newShard(t).loadCheckpoint(data) // it must not panic
		timeNs, items, err := decodeEntry(data)
		if err != nil {
			return
		}
		s := newShard(t)
		for _, it := range items {
			s.known[it.record.ID()] = false
		}
		require.NoError(t, s.apply(2, 1, timeNs, items))
	})
}
