package query

import "raftbank/internal/core/wire"

// Window is a group of lists of which a client sends only Size to a cluster at a time. The others
// wait in the client, where they delay no payment and can still be dropped. Each kind has its own
// windows, so that slow lists delay no others. The zero Window has no limit.
type Window struct {
	Kind wire.QueryKind
	Size int
}

// ShortPageLines is the length of the longest page that counts as short.
const ShortPageLines = 64

const (
	// listWindow keeps a server busy, and leaves the other lists where they can be dropped.
	listWindow = 20
	// longPageWindow is enough for the two workers that build long pages.
	longPageWindow = 8
)

// Window returns the request's window. Only lists have one. Payments depend on lookups by name,
// number or id, and events and backups have guaranteed rates, so none of those ever waits. The
// company's reports have a quota in the client server.
func (r Request[R]) Window() Window {
	m := &r.m
	w := Window{Kind: m.Kind, Size: listWindow}
	switch m.Kind {
	case Statement.Number, Period.Number:
		if m.Limit == 0 || m.Limit > ShortPageLines {
			w.Size = longPageWindow
		}
		return w
	case Accounts.Number:
		if len(m.Names)+len(m.Accounts) == 0 {
			return w
		}
	case Holds.Number:
		if m.ID.IsZero() {
			return w
		}
	case HoldsFor.Number, AccountChanges.Number, PastAccounts.Number, Dated.Number,
		Search.Number, PaymentTotals.Number, AccountSearch.Number, Ranking.Number:
		return w
	}
	return Window{}
}
