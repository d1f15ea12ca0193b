package query

import (
	"raftbank/internal/core/ledger"
	"raftbank/internal/core/shard"
	"raftbank/internal/core/wire"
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

	Chart        = declare[AtTime, serverapi.ChartCopy](70, Quick) // the time is optional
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

// The arguments. Each travels in the field of wire.QueryRequest that has its name, or that its tag
// names. Unless noted, a Cursor is empty or the Next of an answer, and a Limit of 0 is a full page.
type (
	// ByID names a payment. Only Transfer uses the other arguments, and servers up to 0.9.0 ignore them.
	ByID struct {
		ID          ledger.TransferID
		WithRefunds uint32             `in:"Limit"` // 1 asks for serverapi.Lookup.Refunds
		Encoding    serverapi.Encoding `in:"Names"`
	}

	AtTime struct {
		At Time `in:"Text"` // the leader waits briefly for it to be final
	}
	AccountPage struct {
		Account shard.Account
		Cursor  string // the row or version below which the page begins
		Limit   uint32
	}
	StatementArgs struct {
		Account  shard.Account
		Currency shard.Currency // of a company account
		Cursor   string
		Limit    uint32
		// Encoding is ignored by servers up to 0.8.0. The answer shows which one it has.
		Encoding serverapi.Encoding `in:"Names"`
	}
	PeriodArgs struct {
		StatementArgs
		Period Interval `in:"Text"`
	}
	EventsArgs struct {
		Types    []string `in:"Names"` // default: serverapi.EventCommitted
		Cursor   string   // the first row; empty: the end of the history
		Limit    uint32
		Encoding serverapi.EventEncoding `in:"Text"`
	}
	// AccountList selects a page of accounts in the order of their names.
	AccountList struct {
		Options  wire.AccountOptions `in:"Account"`
		Currency shard.Currency
		Cursor   string
		Limit    uint32
	}
	// AccountsArgs asks for Names and Accounts, or without them for a list.
	AccountsArgs struct {
		Names    []string
		Accounts []shard.Account
		Prefix   string `in:"Text"`
		AccountList
	}
	AccountSearchArgs struct {
		Query JSON[serverapi.AccountSearch] `in:"Text"`
		AccountList
	}
	// RankingArgs asks for the Limit accounts that rank first in the slice of names after Cursor.
	RankingArgs struct {
		Query JSON[serverapi.RankingQuery] `in:"Text"`
		AccountList
	}
	// HoldsArgs asks for the hold with ID and up to Limit of its adjustments, or without an ID for
	// the active holds of a payer.
	HoldsArgs struct {
		ID ledger.TransferID
		AccountPage
	}
	// ClosingArgs asks for the accounts as an audit's cut found them.
	ClosingArgs struct {
		Only   string `in:"Text"` // empty or wire.BankOnly
		Cursor string // on the first page, the audit's number
		Limit  uint32
	}
	RowsArgs struct {
		Cursor string // the first row
		Limit  uint32 // 0: none
	}
	DecimalsArgs struct {
		InUse uint32 `in:"Limit"` // 1 also asks for the currencies in use
	}
	RelatedArgs struct {
		Query JSON[serverapi.RelatedQuery] `in:"Text"`
	}
	PastAccountsArgs struct {
		At       Time `in:"Text"`
		Accounts []shard.Account
		Cursor   string
	}
	PastTotalsArgs struct {
		At     Time `in:"Text"` // must be final
		Cursor string
	}
	SearchArgs struct {
		Query JSON[serverapi.SearchQuery] `in:"Text"`
		Limit uint32
		// Encoding is ignored by servers up to 0.9.0. The answer shows which one it has.
		Encoding serverapi.Encoding `in:"Names"`
	}
	TotalsArgs struct {
		Query JSON[serverapi.TotalsQuery] `in:"Text"`
	}
	ReportArgs struct {
		Query JSON[serverapi.ReportQuery] `in:"Text"`
	}
	DatedArgs struct {
		Query    JSON[serverapi.ReportQuery] `in:"Text"`
		Account  shard.Account
		Currency shard.Currency // of a company account
		// Servers of 0.10.0 ignore the following arguments. The leader waits briefly for At to be final.
		At       Time               `in:"Cursor"`
		Encoding serverapi.Encoding `in:"Names"`
	}
)
