package query

import (
	"raftbank/internal/api"
	"raftbank/internal/core/ledger"
	"raftbank/internal/core/shard"
	"raftbank/internal/core/wire"
)

// The kinds of query. Their numbers are wire format.
var (
	Statement      = declare[StatementArgs, api.History](1, Quick)
	Transfer       = declare[ByID, api.ShardTransfer](2, Quick)
	Events         = declare[EventsArgs, api.Events](3, Quick)
	Accounts       = declare[AccountsArgs, api.Accounts](4, Quick)
	Holds          = declare[HoldsArgs, api.Holds](5, Quick)
	Closing        = declare[ClosingArgs, api.Accounts](6, Quick)
	Rows           = declare[RowsArgs, RawRows](7, Quick)
	Decimals       = declare[DecimalsArgs, api.Decimals](8, Quick)
	HoldsFor       = declare[AccountPage, api.Holds](20, Quick) // the active holds for a payee
	Refunds        = declare[ByID, api.Refunds](30, Quick)
	AccountChanges = declare[AccountPage, api.AccountChanges](40, Quick)
	Related        = declare[RelatedArgs, api.RelatedPage](45, Scan)

	Finality     = declare[AtTime, api.Finality](50, Quick)
	PastAccounts = declare[PastAccountsArgs, api.PastAccounts](51, Scan)
	PastTotals   = declare[PastTotalsArgs, api.PastTotals](52, Scan)
	Period       = declare[PeriodArgs, api.Period](53, Scan)

	Search        = declare[SearchArgs, api.SearchPage](60, Scan)
	PaymentTotals = declare[TotalsArgs, api.PaymentTotals](61, Scan)
	AccountSearch = declare[AccountSearchArgs, api.Accounts](62, Scan)

	Chart        = declare[AtTime, api.ChartCopy](70, Quick) // the time is optional
	TrialBalance = declare[ReportArgs, api.TrialPage](71, Report)
	Journal      = declare[ReportArgs, api.JournalPage](72, Report)
	Dated        = declare[DatedArgs, api.DatedPage](73, Report)
	Group        = declare[ReportArgs, api.GroupPage](74, Report)
	Overdrawn    = declare[ReportArgs, api.OverdrawnPage](75, Report)
	CustomerSums = declare[struct{}, []api.CustomerSum](76, Report)
)

// RawRows has ledger.RowSize bytes for each row. All other answers are JSON, except api.CompactEvents.
type RawRows []byte

// The arguments. Each travels in the field of wire.QueryRequest that has its name, or that its tag
// names. Unless noted, a Cursor is empty or the Next of an answer, and a Limit of 0 is a full page.
type (
	ByID struct{ ID ledger.TransferID }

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
	}
	PeriodArgs struct {
		StatementArgs
		Period Interval `in:"Text"`
	}
	EventsArgs struct {
		Types  []string `in:"Names"` // default: api.EventCommitted
		Cursor string   // the first row; empty: the end of the history
		Limit  uint32
		// Encoding is ignored by servers up to 0.4.0. The answer shows which one it has.
		Encoding api.EventEncoding `in:"Text"`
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
		Query JSON[api.AccountSearch] `in:"Text"`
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
		Query JSON[api.RelatedQuery] `in:"Text"`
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
		Query JSON[api.SearchQuery] `in:"Text"`
		Limit uint32
	}
	TotalsArgs struct {
		Query JSON[api.TotalsQuery] `in:"Text"`
	}
	ReportArgs struct {
		Query JSON[api.ReportQuery] `in:"Text"`
	}
	DatedArgs struct {
		Query    JSON[api.ReportQuery] `in:"Text"`
		Account  shard.Account
		Currency shard.Currency // of a company account
	}
)
