package httpapi

import (
	"cmp"
	"context"
	"strconv"

	"github.com/danielgtaylor/huma/v2"

	"raftbank/client"
	"raftbank/internal/bank"
	"raftbank/internal/frontend/lists"
)

// exportForm says how the pages of a route become the rows of a list.
type exportForm struct {
	lists.List
	name     string // the start of the file name
	pageSize int    // the largest limit of the route; 0: it has none
	reversed bool   // the route lists the newest first
	// needsPeriod says that the route sorts by commit time only if it is given a period.
	needsPeriod bool
	takesZone   bool // the route has a parameter time_zone of its own
	feed        bool // the list begins at the parameter after, and ends when it has caught up
	hledger     bool // the list can also be exported for hledger
	selects     bool // the route has the parameters sort and names, which return only some items
	partial     bool // the route has the parameter allow_partial
	convert     pageConverter
}

// refused returns the parameters that an export refuses, because they would select only a part of
// the list.
func (f exportForm) refused() []string {
	if f.feed {
		return []string{"limit", "wait"}
	}
	if f.selects {
		return []string{"limit", "after", "sort", "names"}
	}
	if f.partial {
		return []string{"limit", "after", "allow_partial"}
	}
	return []string{"limit", "after"}
}

// pageConverter returns the rows of a page and the next cursor. It reports a failure in e.failure.
type pageConverter func(ctx context.Context, e *export, page any) (rows []lists.Row, next string)

// exportForms has the lists that can be exported, by operation id.
var exportForms = map[string]exportForm{
	"listEntries":         {List: lists.Statement, name: "statement", pageSize: 1000, reversed: true, needsPeriod: true, convert: typed(statementRows)},
	"listAccounts":        {List: lists.Accounts, name: "accounts", pageSize: 256, selects: true, convert: typed(accountRows)},
	"listAccountChanges":  {List: lists.Changes, name: "changes", pageSize: 256, reversed: true, convert: typed(changeRows)},
	"searchTransfers":     {List: lists.Payments, name: "transfers", pageSize: 1000, reversed: true, partial: true, convert: typed(transferRows)},
	"searchHolds":         {List: lists.FoundHolds, name: "holds", pageSize: 1000, reversed: true, partial: true, convert: typed(foundHoldRows)},
	"listHolds":           {List: lists.ActiveHolds, name: "holds", reversed: true, convert: typed(holdRows)},
	"listIncomingHolds":   {List: lists.ActiveHolds, name: "incoming-holds", pageSize: 256, reversed: true, convert: typed(holdRows)},
	"listPastBalances":    {List: lists.Closing, name: "closing", convert: typed(closingRows)},
	"listClosingBalances": {List: lists.Closing, name: "closing", pageSize: 1000, convert: typed(closingRows)},
	"getTotals":           {List: lists.Totals, name: "totals", takesZone: true, partial: true, convert: typed(totalRows)},
	"listEvents":          {List: lists.Events, name: "events", pageSize: 1000, feed: true, convert: typed(eventRows)},
	"getBooks":            {List: lists.Chart, name: "chart", convert: typed(chartRows)},
	"getTrialBalance":     {List: lists.TrialBalance, name: "trial-balance", convert: typed(trialRows)},
	"getIncomeStatement":  {List: lists.IncomeStatement, name: "income-statement", convert: typed(incomeRows)},
	"getBalanceSheet":     {List: lists.BalanceSheet, name: "balance-sheet", convert: typed(balanceRows)},
	"listGroupAccounts":   {List: lists.GroupAccounts, name: "group", pageSize: client.MaxGroupPage, convert: typed(groupRows)},
	"consoleStatement":    {List: lists.Statement, name: "statement", pageSize: 1000, reversed: true, needsPeriod: true, convert: typed(selectedRows)},
	"consoleRanking":      {List: lists.Accounts, name: "ranking", pageSize: rankingSize, convert: typed(accountRows)},
	"consoleShop":         {List: lists.ShopLines, pageSize: 1000, reversed: true, partial: true, convert: typed(shopRows)},
	"consoleTransfers":    {List: lists.ShownPayments, name: "payments", pageSize: 1000, reversed: true, partial: true, convert: typed(shownPaymentRows)},
	"consoleHolds":        {List: lists.ShownHolds, name: "holds", pageSize: 1000, reversed: true, partial: true, convert: typed(shownHoldRows)},
	"consoleGroup":        {List: lists.GroupAccounts, name: "group", pageSize: client.MaxGroupPage, convert: typed(groupRows)},
	"listJournal":         {List: lists.Journal, name: "journal", pageSize: client.MaxJournalPage, hledger: true, convert: typed(journalRows)},
}

// exportFormOf returns the form for a request, if its route has one.
func exportFormOf(c huma.Context) (exportForm, bool) {
	id := c.Operation().OperationID
	form, ok := exportForms[id]
	declined, _ := strconv.ParseBool(c.Query("declined")) // the route refuses an invalid value
	switch {
	case declined && id == "searchHolds":
		form.List, form.name = lists.DeclinedHolds, "declined-holds"
	case declined && id == "searchTransfers":
		form.List, form.name = lists.DeclinedTransfers, "declined-transfers"
	case declined && id == "consoleHolds":
		form.List, form.name = lists.ShownDeclinedHolds, "declined-holds"
	case declined && id == "consoleTransfers":
		form.List, form.name = lists.ShownDeclinedPayments, "declined-payments"
	case id == "consoleShop":
		form.name = c.Param("list") // the route refuses an invalid value
	case id == "consoleStatement" && c.Query("kind") == string(bank.PendingEntries):
		form.List = lists.PendingEntries
	}
	return form, ok
}

// typed adapts a function that takes the route's response type.
func typed[T any](convert func(context.Context, *export, *T) ([]lists.Row, string)) pageConverter {
	return func(ctx context.Context, e *export, page any) ([]lists.Row, string) {
		return convert(ctx, e, &page.(*body[T]).Body)
	}
}

// rowsOf converts each item to one row.
func rowsOf[T any](items []T, convert func(*T) lists.Row) []lists.Row {
	rows := make([]lists.Row, len(items))
	for i := range items {
		rows[i] = convert(&items[i])
	}
	return rows
}

// statementRows keeps only the entries that moved money, at their commit times, so that each payment
// has one line and the amounts add up to the balance.
func statementRows(ctx context.Context, e *export, page *bank.Statement) (rows []lists.Row, next string) {
	page.Select(bank.EntryFilter{})
	return selectedRows(ctx, e, page)
}

func selectedRows(_ context.Context, e *export, page *bank.Statement) (rows []lists.Row, next string) {
	e.provisional = e.provisional || page.Provisional
	for _, x := range page.Entries {
		x.Time, x.Counterparty = cmp.Or(x.CommittedAt, x.Time), cmp.Or(lists.Counterparties(page.Name, x.Parts), x.Counterparty)
		rows = append(rows, e.format.Entry(&x, page.Currency))
	}
	return rows, page.Next
}

func shopRows(_ context.Context, e *export, page *shopAnswer) ([]lists.Row, string) {
	return rowsOf(page.Lines, e.format.ShopLine), page.Next
}

func shownPaymentRows(_ context.Context, e *export, page *transfersAnswer) ([]lists.Row, string) {
	return rowsOf(page.Transfers, e.format.ShownPayment), page.Next
}

func shownHoldRows(_ context.Context, e *export, page *foundHoldsAnswer) ([]lists.Row, string) {
	return rowsOf(page.Holds, e.format.ShownHold), page.Next
}

func accountRows(_ context.Context, e *export, page *accountsAnswer) ([]lists.Row, string) {
	for i := range page.Accounts {
		e.provisional = e.provisional || page.Accounts[i].Provisional
	}
	return rowsOf(page.Accounts, e.format.Account), page.Next
}

func changeRows(ctx context.Context, e *export, page *changesAnswer) ([]lists.Row, string) {
	currency, err := e.bank.CurrencyOf(ctx, page.Account)
	if err != nil {
		e.failure = problemOf(err)
	}
	return rowsOf(page.Changes, func(x *client.AccountChange) lists.Row { return e.format.Change(x, currency) }), page.Next
}

func holdRows(_ context.Context, e *export, page *holdsAnswer) ([]lists.Row, string) {
	return rowsOf(page.Holds, e.format.Hold), page.Next
}

func foundHoldRows(_ context.Context, e *export, page *foundHoldsAnswer) ([]lists.Row, string) {
	return rowsOf(page.Holds, e.format.Hold), page.Next
}

func transferRows(_ context.Context, e *export, page *transfersAnswer) ([]lists.Row, string) {
	return rowsOf(page.Transfers, e.format.Payment), page.Next
}

func closingRows(_ context.Context, e *export, page *closingAnswer) ([]lists.Row, string) {
	return rowsOf(page.Accounts, func(x *closedAccount) lists.Row {
		return e.format.ClosingBalance(&client.AccountInfo{Account: x.Account, Name: x.Name, Currency: x.Currency, Balance: x.Balance,
			CreditLine: x.CreditLine, MaxBalance: x.MaxBalance, State: x.State})
	}), page.Next
}

func totalRows(_ context.Context, e *export, page *totalsAnswer) ([]lists.Row, string) {
	interval := cmp.Or(client.Interval(e.request.URL.Query().Get("interval")), client.ByDay)
	return rowsOf(page.Totals, func(x *client.PeriodTotal) lists.Row { return e.format.Total(x, interval) }), ""
}

// eventRows ends the list once it has caught up. A cluster that was silent for an earlier page does
// no harm, because its events follow that page's position.
func eventRows(ctx context.Context, e *export, page *bank.Events) (rows []lists.Row, next string) {
	for i := range page.Events {
		rows = append(rows, e.format.Event(&page.Events[i])...)
	}
	if page.More {
		return rows, page.Next
	}
	if page.Silent != nil {
		e.failure = incompleteProblem(ctx, client.Coverage{Silent: page.Silent, Obstacles: page.Obstacles})
	}
	return rows, ""
}
