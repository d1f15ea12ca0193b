package balances

import (
	"context"
	"slices"

	"raftbank/api"
	"raftbank/internal/client/conn"
	"raftbank/internal/core/shard"
)

// Reader reads balances from several clusters.
type Reader struct {
	View *conn.View
	// CompanyName returns the name of a company account, or "" if it is not known.
	CompanyName func(context.Context, api.Account) string
}

// withCurrentTable calls f with the newest placement table, and again if a split outdates that table.
func withCurrentTable[T any](r Reader, f func(Reader) (T, error)) (T, error) {
	return conn.Follow(r.View, func(v *conn.View) (T, error) { return f(Reader{v, r.CompanyName}) })
}

// WithoutHidden removes the placeholder accounts from a list. A bank that was created with --empty
// has one on each founding cluster, and does not show them.
func WithoutHidden(t *shard.Topology, infos []api.AccountInfo) []api.AccountInfo {
	return slices.DeleteFunc(infos, func(a api.AccountInfo) bool {
		return t.Hides(shard.Account(a.Number()), shard.CurrencyOf(a.Currency), a.Balance)
	})
}
