package query

import (
	"math"

	"raftbank/internal/core/ledger"
	"raftbank/internal/core/shard"
	"raftbank/internal/serverapi"
)

// The kinds of query. Their numbers are wire format.
var (
	Statement      = declare[StatementArgs, serverapi.History](1, Quick)
	Transfer       = declare[ByID, serverapi.Lookup](2, Quick)
	Events         = declare[EventsArgs, serverapi.Events](3, Quick)
	Accounts       = declare[AccountsArgs, serverapi.Accounts](4, Quick)
	Holds          = declare[HoldsArgs, serverapi.Holds](5, Quick)
	Closing        = declare[ClosingArgs, serverapi.Accounts](6, Quick)
	Rows           = declare[RowsArgs, RawRows](7, Quick)
	Decimals       = declare[DecimalsArgs, serverapi.Decimals](8, Quick)
	HoldsFor       = declare[AccountPage, serverapi.Holds](20, Quick) // the active holds for a payee
	Refunds        = declare[ByID, serverapi.Refunds](30, Quick)
	AccountChanges = declare[AccountPage, serverapi.AccountChanges](40, Quick)
	Related        = declare[RelatedArgs, serverapi.RelatedPage](45, Scan)

	Finality     = declare[AtTime, serverapi.Finality](50, Quick)
	PastAccounts = declare[PastAccountsArgs, serverapi.PastAccounts](51, Scan)
	PastTotals   = declare[PastTotalsArgs, serverapi.PastTotals](52, Scan)
	Period       = declare[PeriodArgs, serverapi.Period](53, Scan)

	Search        = declare[SearchArgs, serverapi.SearchPage](60, Scan)
	PaymentTotals = declare[TotalsArgs, serverapi.PaymentTotals](61, Scan)
	AccountSearch = declare[AccountSearchArgs, serverapi.Accounts](62, Scan)
	Ranking       = declare[RankingArgs, serverapi.Accounts](65, Quick)

	Chart        = declare[AtTime, serverapi.ChartCopy](70, Quick)
	TrialBalance = declare[ReportArgs, serverapi.TrialPage](71, Report)
	Journal      = declare[ReportArgs, serverapi.JournalPage](72, Report)
	Dated        = declare[DatedArgs, serverapi.DatedPage](73, Report)
	Group        = declare[ReportArgs, serverapi.GroupPage](74, Report)
	Overdrawn    = declare[ReportArgs, serverapi.OverdrawnPage](75, Report)
	CustomerSums = declare[struct{}, []serverapi.CustomerSum](76, Report)
)

// RawRows has ledger.RowSize bytes for each row. All other answers are JSON, unless the request
// asks for another encoding.
type RawRows []byte

// The arguments. Their tags are as in package wire. A name has the same number in every struct, so that
// structs can embed each other. Unless noted, a Cursor is empty or the Next of an answer, and a Limit
// of 0 is a full page.
type (
	// ByID names a payment. Only Transfer uses the other arguments.
	ByID struct {
		ID          ledger.TransferID  `wire:"1"`
		WithRefunds bool               `wire:"15,skippable"` // asks for serverapi.Lookup.Refunds
		Encoding    serverapi.Encoding `wire:"6,skippable"`
	}

	AtTime struct {
		AtNs int64 `wire:"8"` // unless it is 0, the leader waits briefly for it to be final
	}
	// Interval is a period in Unix nanoseconds, which excludes its end.
	Interval struct {
		FromNs int64 `wire:"9"`
		ToNs   int64 `wire:"10"`
	}
	AccountPage struct {
		Account shard.Account `wire:"2"`
		Cursor  string        `wire:"4"` // the row or version below which the page begins
		Limit   uint32        `wire:"5"`
	}
	StatementArgs struct {
		Account  shard.Account      `wire:"2"`
		Currency shard.Currency     `wire:"3"` // of a company account
		Cursor   string             `wire:"4"`
		Limit    uint32             `wire:"5"`
		Encoding serverapi.Encoding `wire:"6,skippable"` // the answer shows which one it has
	}
	PeriodArgs struct {
		StatementArgs
		Period Interval
	}
	EventsArgs struct {
		Types    []string                `wire:"14"` // default: serverapi.EventCommitted
		Cursor   string                  `wire:"4"`  // a serverapi.EventCursor; empty: the end of the history
		Limit    uint32                  `wire:"5"`
		Encoding serverapi.EventEncoding `wire:"6,skippable"`
	}
	AccountOptions struct {
		Metadata  bool                `wire:"18"` // include the accounts' metadata
		Identity  bool                `wire:"19"` // answer with serverapi.Identities instead of serverapi.Accounts
		ByState   bool                `wire:"20"` // list only the accounts in State
		State     ledger.AccountState `wire:"21"`
		Overdrawn bool                `wire:"22"`           // list only the accounts with a negative balance
		Compact   bool                `wire:"23,skippable"` // use serverapi.Compact, except with Identity
	}
	// AccountList selects a page of accounts in the order of their names.
	AccountList struct {
		Options  AccountOptions
		Currency shard.Currency `wire:"3"`
		Cursor   string         `wire:"4"`
		Limit    uint32         `wire:"5"`
	}
	// AccountsArgs asks for Names and Accounts, or without them for a list.
	AccountsArgs struct {
		Names    []string        `wire:"11"`
		Accounts []shard.Account `wire:"12"`
		Prefix   string          `wire:"13"`
		AccountList
	}
	AccountSearchArgs struct {
		Query JSON[serverapi.AccountSearch] `wire:"7"`
		AccountList
	}
	// RankingArgs asks for the Limit accounts that rank first in the slice of names after Cursor.
	RankingArgs struct {
		Query JSON[serverapi.RankingQuery] `wire:"7"`
		AccountList
	}
	// HoldsArgs asks for the hold with ID and up to Limit of its adjustments, or without an ID for
	// the active holds of a payer.
	HoldsArgs struct {
		ID ledger.TransferID `wire:"1"`
		AccountPage
	}
	// ClosingArgs asks for the accounts as an audit's cut found them.
	ClosingArgs struct {
		BankOnly bool   `wire:"17"` // only the company accounts
		Cursor   string `wire:"4"`  // on the first page, the audit's number
		Limit    uint32 `wire:"5"`
	}
	RowsArgs struct {
		Cursor string `wire:"4"` // the first row
		Limit  uint32 `wire:"5"` // 0: none
	}
	DecimalsArgs struct {
		InUse bool `wire:"16"` // also asks for the currencies in use
	}
	RelatedArgs struct {
		Query JSON[serverapi.RelatedQuery] `wire:"7"`
	}
	PastAccountsArgs struct {
		AtNs     int64           `wire:"8"`
		Accounts []shard.Account `wire:"12"`
		Cursor   string          `wire:"4"`
	}
	PastTotalsArgs struct {
		AtNs   int64  `wire:"8"` // must be final
		Cursor string `wire:"4"`
	}
	SearchArgs struct {
		Query    JSON[serverapi.SearchQuery] `wire:"7"`
		Limit    uint32                      `wire:"5"`
		Encoding serverapi.Encoding          `wire:"6,skippable"`
	}
	TotalsArgs struct {
		Query JSON[serverapi.TotalsQuery] `wire:"7"`
	}
	ReportArgs struct {
		Query JSON[serverapi.ReportQuery] `wire:"7"`
	}
	DatedArgs struct {
		Query    JSON[serverapi.ReportQuery] `wire:"7"`
		Account  shard.Account               `wire:"2"`
		Currency shard.Currency              `wire:"3"` // of a company account
		AtNs     int64                       `wire:"8"` // as in AtTime
		Encoding serverapi.Encoding          `wire:"6,skippable"`
	}
)

// LastNs returns the last moment of the period.
func (i Interval) LastNs() int64 { return max(i.ToNs, math.MinInt64+1) - 1 }
