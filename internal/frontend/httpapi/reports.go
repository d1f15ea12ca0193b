package httpapi

import (
	"context"
	"net/http"
	"strings"
	"time"

	"github.com/danielgtaylor/huma/v2"
	"github.com/danielgtaylor/huma/v2/adapters/humago"

	"raftbank/client"
	"raftbank/internal/bank"
)

// KnownAtQuery fixes the moment of a read by effective date.
type KnownAtQuery struct {
	KnownAt time.Time `query:"known_at" doc:"Leave out the payments that were committed after this time, so that the amounts are as they stood then."`
}

// PeriodQuery selects the payments of a report.
type PeriodQuery struct {
	From string `query:"from" format:"date" example:"2026-04-01" doc:"The first day, by effective date. The default is the beginning."`
	To   string `query:"to" format:"date" example:"2026-04-30" doc:"The last day, which is included. The default is today, or the day of known_at."`
	KnownAtQuery
}

func (in *PeriodQuery) period() client.Period {
	return client.Period{From: in.From, To: in.To, KnownAt: in.KnownAt}
}

// ReportRequest asks for a report that has the customers' accounts in groups.
type ReportRequest struct {
	PeriodQuery
	Groups string `query:"groups" maxLength:"2080" example:"*:wallet,*:promo" doc:"Patterns for the names of customers' accounts, separated by commas; * stands for any characters. An account is in the first group that matches, or else in 'other'. By default, accounts are in the chart's groups, or else grouped by what follows their owner. Patterns never change an account's type."`
}

func (in *ReportRequest) query() client.ReportQuery {
	q := client.ReportQuery{Period: in.period()}
	if in.Groups != "" {
		q.Groups = strings.Split(in.Groups, ",")
	}
	return q
}

// SumsRequest asks for a trial balance or a report that is derived from one.
type SumsRequest struct {
	ReportRequest
	YearStart string `query:"year_start" pattern:"^[0-9]{2}-[0-9]{2}$" patternDescription:"MM-DD" example:"01-01" doc:"The month and day on which financial years begin. Revenue and expenses of earlier years then count as retained earnings, and 'from' defaults to the start of the year."`
	Subtotals bool   `query:"subtotals" doc:"Add lines of the kind subtotal, such as @expense:*, for company accounts whose names begin alike."`
}

func (in *SumsRequest) query() client.ReportQuery {
	q := in.ReportRequest.query()
	q.YearStart = in.YearStart
	q.Subtotals = in.Subtotals
	return q
}

type balanceSheetRequest struct {
	SumsRequest
	Gross bool `query:"gross" doc:"Show overdrawn customers' accounts as assets, instead of deducting them from the liabilities, and overpaid accounts in a group of assets as liabilities."`
}

// GroupRequest chooses a page of a group's accounts.
type GroupRequest struct {
	Name string `query:"name" maxLength:"66" example:"*:wallet" doc:"The name of a group's line in the trial balance with the same groups. Without groups, any other name with * is its own pattern. It is required on the first page."`
	ReportRequest
	Overdrawn bool   `query:"overdrawn" doc:"Return only the accounts that are overdrawn at the end of the period."`
	After     string `query:"after" maxLength:"16000" doc:"The 'next' value of the previous page. It keeps that page's group and period."`
	Limit     int    `query:"limit" default:"100" minimum:"1" maximum:"256" doc:"The maximum number of accounts per page."`
}

// journalRequest chooses a page of the journal.
type journalRequest struct {
	PeriodQuery
	After string `query:"after" maxLength:"16000" doc:"The 'next' value of the previous page. It keeps that page's period."`
	Limit int    `query:"limit" default:"100" minimum:"1" maximum:"1000" doc:"The maximum number of payments per page."`
}

// reportRoutes adds the reports. Reports that may add up the whole history count against the
// limiter named running.
func (b books) reportRoutes(api huma.API, running *limiter) {
	page := func(id, path, summary, description string) huma.Operation {
		return huma.Operation{OperationID: id, Method: http.MethodGet, Path: path, Summary: summary, Description: description, Middlewares: huma.Middlewares{readsHistory}}
	}
	sums := func(id, path, summary, description string) huma.Operation {
		op := page(id, path, summary, description+" It can take minutes in a large bank if the servers have no stored sums for it, as with new group patterns.")
		op.Middlewares = append(op.Middlewares, running.middleware)
		return op
	}
	problems := []string{codeConfigurations, codeMoneyIsMissing}
	route(api, sums("getTrialBalance", "/v1/books/trial-balance", "Get the trial balance",
		"Returns, per currency, the opening balance, debits, credits and closing balance of each company account and of each group of customers."),
		problems, onBooks(b, trialBalance))
	route(api, sums("getIncomeStatement", "/v1/books/income-statement", "Get the income statement",
		"Returns, per currency, the revenue and the expenses of a period. Groups do not change it."),
		problems, onBooks(b, incomeStatement))
	route(api, sums("getBalanceSheet", "/v1/books/balance-sheet", "Get the balance sheet",
		"Returns, per currency, the assets, liabilities and equity at the end of the day 'to'. The first day does not change it."),
		problems, onBooks(b, balanceSheet))
	route(api, page("listGroupAccounts", "/v1/books/group", "List the accounts of a group",
		"Returns the customers' accounts behind a group's line of the trial balance. With that report's known_at, the lines of all pages add up to the group's line."),
		problems, onBooks(b, groupAccounts))
	route(api, page("listJournal", "/v1/books/journal", "Get the journal",
		"Returns the payments of a period with their postings, in the order in which the bank recorded them. All pages together have each payment once."),
		problems, onBooks(b, journal))
}

func trialBalance(ctx context.Context, b bank.Books, in *SumsRequest) (client.TrialBalance, error) {
	return b.TrialBalance(ctx, in.query())
}

func incomeStatement(ctx context.Context, b bank.Books, in *SumsRequest) (client.IncomeStatement, error) {
	return b.IncomeStatement(ctx, in.query())
}

func balanceSheet(ctx context.Context, b bank.Books, in *balanceSheetRequest) (client.BalanceSheet, error) {
	return b.BalanceSheet(ctx, client.BalanceSheetQuery{ReportQuery: in.query(), Gross: in.Gross})
}

func groupAccounts(ctx context.Context, b bank.Books, in *GroupRequest) (client.GroupPage, error) {
	if in.Name == "" && in.After == "" {
		return client.GroupPage{}, invalid("query.name is missing: give the name of a group's line in the trial balance, such as *:wallet")
	}
	return b.GroupAccounts(ctx, client.GroupQuery{ReportQuery: in.query(), Group: in.Name, Overdrawn: in.Overdrawn, After: in.After, Limit: in.Limit})
}

func journal(ctx context.Context, b bank.Books, in *journalRequest) (client.JournalPage, error) {
	return b.Journal(ctx, client.JournalQuery{Period: in.period(), After: in.After, Limit: in.Limit})
}

// readsHistory is the middleware of a read that may need more than answerTimeout. That limit then
// begins with the response. The read still ends when the caller disconnects.
func readsHistory(c huma.Context, next func(huma.Context)) {
	r, w := humago.Unwrap(c)
	allowWorkTime(w)
	next(humago.NewContext(c.Operation(), r.WithContext(c.Context()), timedResponse{w}))
}

// timedResponse gives the caller answerTimeout from the start of the response.
type timedResponse struct{ http.ResponseWriter }

func (w timedResponse) WriteHeader(status int) {
	extendWriteDeadline(w.ResponseWriter)
	w.ResponseWriter.WriteHeader(status)
}
