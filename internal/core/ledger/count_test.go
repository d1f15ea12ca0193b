package ledger

import (
	"fmt"
	"math/rand/v2"
	"testing"

	"github.com/stretchr/testify/require"

	"raftbank/internal/core/shard"
)

// Counting the accounts in slices must give the same result as counting them all at the moment when
// the count began, whatever is applied in between: payments, votes, holds, refunds, new accounts,
// checkpoints and splits.
func TestSlicedCountEqualsWholeCount(t *testing.T) {
	for seed := range uint64(30) {
		b := &twins{t: t, rng: rand.New(rand.NewPCG(seed, 56)), whole: newWorld(t), grown: newWorld(t), metadata: map[shard.Account]string{}}
		b.customers = []shard.Account{1, 2, 4, 5, 6, 8, 9, 10, 11, 15, 16, 20}
		b.both(func(w *world) { w.everywhere(RaiseLevel(LevelFacts)) })
		for number := uint32(1); number <= 6; number++ {
			b.both(func(w *world) { w.cut(number) })
			for range 10 {
				b.step()
			}

			// Count a random shard at once.
			id := pickFrom(b.rng, b.grown.table.Shards())
			s := b.grown.shard(id).State
			want := s.Count()
			wantSnapshot, _ := s.Snapshot(number)

			// Count it in slices, while the bank keeps changing.
			got, walk := s.BeginCount()
			splits := number%3 == 0
			for step := 0; !walk.Step(b.rng.IntN(2)); step++ {
				b.step()
				if step == 2 {
					viaCheckpoint(t, s)
				}
				if step == 4 && splits {
					b.grown.split(id)
				}
			}

			// The counts are equal, as are the audit's snapshots.
			got.last, want.last = nil, nil
			require.Equal(t, want, got, "seed %d", seed)
			snapshot := s.Archive().Snapshot(wantSnapshot.Cut, got) // a server discards it after a split
			if !splits {
				require.Equal(t, fmt.Sprint(wantSnapshot), fmt.Sprint(snapshot), "seed %d", seed)
			}
		}
	}
}

func TestCountFindsOverdrawnAccount(t *testing.T) {
	m := open(1, 10)
	m.accounts.At(3).DebitsPosted = Units(11)
	require.Equal(t, 1, m.Count().Negative)
}
