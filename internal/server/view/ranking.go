package view

import (
	"fmt"

	"raftbank/internal/core/ledger"
	"raftbank/internal/serverapi"
	"raftbank/internal/serverapi/query"
)

// Ranking returns the accounts that rank first in one slice of the names, without their metadata.
// The server keeps nothing between slices: the client asks for each one and merges them, so it can
// continue with a new leader.
func (v *View) Ranking(m query.RankingArgs) (*serverapi.Accounts, error) {
	q, err := m.Query.Decode()
	if err != nil {
		return nil, fmt.Errorf("invalid ranking: %w", err)
	}
	ranking := ledger.Ranking{
		Prefix: q.Prefix, After: m.Cursor, Limit: Lines(m.Limit), Descending: q.Descending,
		Keep: v.countingFilter(m.AccountList),
	}
	best, next := ranking.Slice(v.State)
	out := &serverapi.Accounts{Accounts: make([]serverapi.Account, len(best)), Next: next}
	for i := range best {
		out.Accounts[i] = accountOf(&best[i])
	}
	return out, nil
}
