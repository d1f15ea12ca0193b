package ledger

import (
	"testing"

	"github.com/stretchr/testify/require"

	"raftbank/internal/core/shard"
)

// The history of a shopShard cannot be read, so everything must come from the prepared set.
func TestFinishReadsNoHistory(t *testing.T) {
	s := newShopShard(3, 2000)
	commands := s.draw()
	s.Apply(2, 1, &Entry{TimeNs: 1, Commands: commands[:1]})
	prepared := s.PreparedCount()
	s.Apply(3, 1, &Entry{TimeNs: 2, Commands: commands[2:]})
	require.NotZero(t, prepared)
	require.Zero(t, s.PreparedCount())
}

func TestIsTextShardAgreesWithRoute(t *testing.T) {
	s := newShopShard(3, 0)
	accounts := []shard.Account{shard.World, shard.Fees, shard.InSeries(1, 1), shard.InSeries(shard.Series, 1)}
	var parts []Record
	for _, from := range accounts {
		for _, to := range accounts {
			parts = append(parts, Transfer{ID: testID(1), Debit: from, Credit: to, Amount: Units(1)}.Record())
		}
	}
	for _, first := range parts {
		for _, second := range parts {
			op := Operation{first, second}.WithText("text")
			route, _ := s.Route(op)
			require.Equal(t, route.TextShard() == s.Shard(), s.IsTextShard(op), "%v and %v", first.Accounts(), second.Accounts())
		}
	}
}
