package query

import (
	"reflect"
	"slices"
	"testing"

	"raftbank/internal/core/ledger"
	"raftbank/internal/core/shard"
	"raftbank/internal/core/wire"
	"raftbank/internal/serverapi"
)

// pin checks that some arguments and a request convert into each other, and returns the kind.
func pin[A, R any](t *testing.T, k Kind[A, R], args A, want wire.QueryRequest) wire.QueryKind {
	t.Helper()
	if got := k.With(args).Message(wire.Header{}, false); !reflect.DeepEqual(*got, want) {
		t.Errorf("%+v is sent as %+v, want %+v", args, *got, want)
	}
	if got := k.Args(&want); !reflect.DeepEqual(got, args) {
		t.Errorf("%+v is read as %+v, want %+v", want, got, args)
	}
	return want.Kind
}

// Servers up to 0.8.0 ignore the names in these requests.
func TestStatementsAskForTheirEncodingInNames(t *testing.T) {
	args := StatementArgs{Encoding: serverapi.Compact}
	names := []string{"c1"}
	pin(t, Statement, args, wire.QueryRequest{Kind: 1, Names: names})
	pin(t, Period, PeriodArgs{args, Between(1, 2)}, wire.QueryRequest{Kind: 53, Names: names, Text: "1 2"})
}

// Servers up to 0.9.0 ignore this bit.
func TestAccountsAskForTheirEncodingInTheOptions(t *testing.T) {
	list := AccountList{Options: wire.AccountOptions{Compact: true}}
	pin(t, Accounts, AccountsArgs{AccountList: list}, wire.QueryRequest{Kind: 4, Account: 4096})
}

// Released clients and servers rely on these numbers and fields.
func TestEveryKindKeepsItsRequest(t *testing.T) {
	type m = wire.QueryRequest
	var (
		id        = ledger.TransferID{9}
		names     = []string{"n"}
		accounts  = []shard.Account{8}
		page      = AccountPage{7, "c", 5}
		statement = StatementArgs{7, 3, "c", 5, ""}
		list      = AccountList{wire.AccountOptions{Metadata: true}, 3, "c", 5}
	)
	pinned := []wire.QueryKind{
		pin(t, Statement, statement, m{Kind: 1, Account: 7, Currency: 3, Cursor: "c", Limit: 5}),
		pin(t, Transfer, ByID{id, 1, "n"}, m{Kind: 2, ID: id, Limit: 1, Names: names}),
		pin(t, Events, EventsArgs{names, "c", 5, "compact"}, m{Kind: 3, Text: "compact", Names: names, Cursor: "c", Limit: 5}),
		pin(t, Accounts, AccountsArgs{names, accounts, "p", list},
			m{Kind: 4, Names: names, Accounts: accounts, Text: "p", Account: 512, Currency: 3, Cursor: "c", Limit: 5}),
		pin(t, Holds, HoldsArgs{id, page}, m{Kind: 5, ID: id, Account: 7, Cursor: "c", Limit: 5}),
		pin(t, Closing, ClosingArgs{wire.BankOnly, "c", 5}, m{Kind: 6, Text: "@", Cursor: "c", Limit: 5}),
		pin(t, Rows, RowsArgs{"c", 5}, m{Kind: 7, Cursor: "c", Limit: 5}),
		pin(t, Decimals, DecimalsArgs{1}, m{Kind: 8, Limit: 1}),
		pin(t, HoldsFor, page, m{Kind: 20, Account: 7, Cursor: "c", Limit: 5}),
		pin(t, Refunds, ByID{ID: id}, m{Kind: 30, ID: id}),
		pin(t, AccountChanges, page, m{Kind: 40, Account: 7, Cursor: "c", Limit: 5}),
		pin(t, Related, RelatedArgs{"{}"}, m{Kind: 45, Text: "{}"}),
		pin(t, Finality, AtTime{At(0)}, m{Kind: 50, Text: "0"}),
		pin(t, PastAccounts, PastAccountsArgs{At(12), accounts, "c"}, m{Kind: 51, Text: "12", Accounts: accounts, Cursor: "c"}),
		pin(t, PastTotals, PastTotalsArgs{At(12), "c"}, m{Kind: 52, Text: "12", Cursor: "c"}),
		pin(t, Period, PeriodArgs{statement, Between(-1, 12)}, m{Kind: 53, Account: 7, Currency: 3, Cursor: "c", Limit: 5, Text: "-1 12"}),
		pin(t, Search, SearchArgs{Encode(serverapi.SearchQuery{Account: 7}), 5, "n"}, m{Kind: 60, Text: `{"account":7}`, Limit: 5, Names: names}),
		pin(t, PaymentTotals, TotalsArgs{"{}"}, m{Kind: 61, Text: "{}"}),
		pin(t, AccountSearch, AccountSearchArgs{"{}", list}, m{Kind: 62, Text: "{}", Account: 512, Currency: 3, Cursor: "c", Limit: 5}),
		pin(t, Ranking, RankingArgs{Encode(serverapi.RankingQuery{Prefix: "p", Descending: true}), list},
			m{Kind: 65, Text: `{"prefix":"p","descending":true}`, Account: 512, Currency: 3, Cursor: "c", Limit: 5}),
		pin(t, Chart, AtTime{At(12)}, m{Kind: 70, Text: "12"}),
		pin(t, TrialBalance, ReportArgs{"{}"}, m{Kind: 71, Text: "{}"}),
		pin(t, Journal, ReportArgs{"{}"}, m{Kind: 72, Text: "{}"}),
		pin(t, Dated, DatedArgs{"{}", 7, 3, At(12), "n"}, m{Kind: 73, Text: "{}", Account: 7, Currency: 3, Cursor: "12", Names: names}),
		pin(t, Group, ReportArgs{"{}"}, m{Kind: 74, Text: "{}"}),
		pin(t, Overdrawn, ReportArgs{"{}"}, m{Kind: 75, Text: "{}"}),
		pin(t, CustomerSums, struct{}{}, m{Kind: 76}),
	}
	if !slices.Equal(pinned, Numbers()) {
		t.Errorf("the kinds %d are declared, but %d are pinned", Numbers(), pinned)
	}
}
