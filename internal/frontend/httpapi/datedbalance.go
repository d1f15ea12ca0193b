package httpapi

import (
	"context"
	"net/http"
	"time"

	"github.com/danielgtaylor/huma/v2"

	"raftbank/client"
)

// datedBalanceRequest names an account and a day.
type datedBalanceRequest struct {
	AccountPath
	EffectiveDate string `query:"effective_date" format:"date" example:"2026-04-30" doc:"The day at whose end the balance is taken. The default is today, or the day of known_at."`
	KnownAtQuery
}

// datedBalanceAnswer has its amounts in the same fields as accountAnswer.
type datedBalanceAnswer struct {
	Account       client.Account    `json:"account"`
	Name          string            `json:"name,omitempty"`
	EffectiveDate string            `json:"effective_date" doc:"The day at whose end the balance is taken."`
	TimeZone      string            `json:"time_zone"`
	KnownAt       time.Time         `json:"known_at" doc:"The balance has the payments that were committed up to this time."`
	Closed        bool              `json:"closed" doc:"True if the books are closed through this day, and the balance has all of its payments."`
	Currency      client.Currency   `json:"currency,omitempty"`
	Balance       string            `json:"balance,omitempty" doc:"What the account received minus what it paid, through this day. Only for a customer's account."`
	Balances      map[string]string `json:"balances,omitzero" doc:"The balance in each currency. Only for a company account."`
}

func (a *API) datedBalanceRoute(api huma.API, problems []string) {
	route(api, huma.Operation{
		OperationID: "getDatedBalance", Method: http.MethodGet, Path: "/v1/accounts/{account}/balance", Summary: "Get a balance by effective date",
		Description: "Returns the balance at the end of a day. A payment counts on its effective date, or else on the day of its commit in the bank's time zone.",
		Middlewares: huma.Middlewares{readsHistory},
	}, problems, a.getDatedBalance)
}

func (a *API) getDatedBalance(ctx context.Context, in *datedBalanceRequest) (*body[datedBalanceAnswer], error) {
	account, err := a.account(ctx, in.Account) // a token with an owner finds only that owner's accounts
	if err != nil {
		return nil, err
	}
	head, balances, err := a.accountsOf(ctx).DatedBalance(ctx, account, client.Period{To: in.EffectiveDate, KnownAt: in.KnownAt})
	if err != nil {
		return nil, readProblem(err)
	}
	out := datedBalanceAnswer{Account: account, EffectiveDate: head.To, TimeZone: head.TimeZone, KnownAt: head.KnownAt, Closed: head.Closed}
	if name := a.bank.Names(ctx, account)[account]; name != account.String() {
		out.Name = name
	}
	if account.OfBank() {
		out.Balances = map[string]string{}
	}
	for _, b := range balances {
		if account.OfBank() {
			out.Balances[string(b.Currency)] = b.Balance
		} else {
			out.Currency, out.Balance = b.Currency, b.Balance
		}
	}
	return answer(out)
}
