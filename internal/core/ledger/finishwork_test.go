package ledger

import (
	"testing"

	"raftbank/internal/core/shard"
)

// The history of a shopShard cannot be read, so everything must come from the prepared set.
func TestFinishReadsNoHistory(t *testing.T) {
	s := newShopShard(3, 2000)
	commands := s.draw()
	s.Apply(2, 1, &Entry{TimeNs: 1, Commands: commands[:1]})
	prepared := s.PreparedCount()
	s.Apply(3, 1, &Entry{TimeNs: 2, Commands: commands[2:]})
	if prepared == 0 || s.PreparedCount() != 0 {
		t.Errorf("%d of %d transfers are still prepared", s.PreparedCount(), prepared)
	}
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
			if got := s.IsTextShard(op); got != (route.TextShard() == s.Shard()) {
				t.Errorf("%v and %v: got %t, but the text shard is %s", first.Accounts(), second.Accounts(), got, route.TextShard())
			}
		}
	}
}
