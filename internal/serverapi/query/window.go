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
func (r Request[R]) Window() Window { return r.window }

// windowOf returns the window of a query. args points to its arguments.
func windowOf(kind wire.QueryKind, args any) Window {
	w := Window{Kind: kind, Size: listWindow}
	switch args := args.(type) {
	case *PeriodArgs:
		return windowOf(kind, &args.StatementArgs)
	case *StatementArgs:
		if args.Limit == 0 || args.Limit > ShortPageLines {
			w.Size = longPageWindow
		}
		return w
	case *AccountsArgs:
		if len(args.Names)+len(args.Accounts) == 0 {
			return w
		}
	case *HoldsArgs:
		if args.ID.IsZero() {
			return w
		}
	case *AccountPage, *PastAccountsArgs, *DatedArgs, *SearchArgs, *TotalsArgs, *AccountSearchArgs, *RankingArgs:
		return w
	}
	return Window{}
}
