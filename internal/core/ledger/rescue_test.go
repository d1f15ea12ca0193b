package ledger

import (
	"math/big"

	"github.com/stretchr/testify/require"

	"raftbank/internal/core/shard"
)

// rescue rebuilds the bank after each shard has lost a random number of its newest rows. A shard
// may also have cancelled ids that the others have committed. Afterwards every transfer must be
// applied on all its shards or on none, and every account must agree with its rows.
func (b *bank) rescue(pick func(n int) int) {
	b.t.Helper()
	left, lost, number := map[shard.ID]*machine{}, map[shard.ID][]Lost{}, uint32(0)
	// Truncate each history between two operations, and cancel some random ids.
	for _, id := range b.ids {
		s := b.shards[id].State
		rows := uint64(pick(int(s.RowCount()))) + 1
		for next := s.Rows(rows, 1); len(next) > 0 && next[0].Continuation; next = s.Rows(rows, 1) {
			rows++
		}
		p := replayed(b.t, s, rows)
		p.state.history = p.rows.History
		m := &machine{State: p.state, next: p.state.index + 1}
		for range pick(3) {
			m.cancel(testID(uint64(pick(int(b.last))) + 1))
		}
		left[id], number = m, max(number, m.Epoch()+1)
	}
	pairs := func(shards func(shard.ID) *State, f func(of, by shard.ID, lost []Lost)) {
		for _, of := range b.ids {
			for _, by := range b.ids {
				if of != by {
					f(of, by, lostBy(shards(of), shards(by)))
				}
			}
		}
	}
	// Find the sides that each shard has lost, and replay the shard with them.
	pairs(func(id shard.ID) *State { return left[id].State }, func(of, _ shard.ID, l []Lost) { lost[of] = append(lost[of], l...) })
	saved, votes := map[shard.ID]*Replay{}, map[shard.ID][]Vote{}
	for _, id := range b.ids {
		saved[id] = replayed(b.t, left[id].State, left[id].RowCount(), lost[id]...)
		votes[id] = saved[id].Votes()
	}
	endings := Endings(votes, func(id shard.ID, transfer TransferID) (Commit, bool) {
		o, _ := saved[id].state.Lookup(transfer)
		return Commit{o.Digest, o.CommitEpoch, o.CertifiedNs()}, o.State == Committed
	})
	// Finish the prepared transfers, and check the rescued shards.
	sums := map[shard.Currency]*big.Int{}
	for _, id := range b.ids {
		require.NoError(b.t, saved[id].End(number, endings[id]), "%s", id)
		s := saved[id].state
		for i, a := range s.accounts.All {
			if sums[a.Currency] == nil {
				sums[a.Currency] = new(big.Int)
			}
			sums[a.Currency].Add(sums[a.Currency], a.Balance())
			_, _, err := s.Statement(s.accounts.Number(i), a.Currency, nil, int(s.RowCount())+1)
			require.NoError(b.t, err, "statement of %d", s.accounts.Number(i))
		}
		back := viaCheckpoint(b.t, s)
		require.Equal(b.t, stateBytes(s), stateBytes(back), "%s differs after a restore from its checkpoint", id)
		p := replayed(b.t, s, s.RowCount())
		require.Equal(b.t, slotsOf(s), slotsOf(p.state), "a backup of %s leads to other accounts", id)
	}
	for currency, sum := range sums {
		require.Zero(b.t, sum.Sign(), "all accounts in %q together are %s", currency, sum)
	}
	pairs(func(id shard.ID) *State { return saved[id].state }, func(of, by shard.ID, l []Lost) {
		require.Empty(b.t, l, "%s has committed what %s has not", by, of)
	})
}
