package httpapi

import (
	"context"
	"net/http"
	"time"

	"github.com/danielgtaylor/huma/v2"

	"raftbank/api"
	"raftbank/client"
	"raftbank/internal/bank"
)

// pastBank is what the API needs of a client to answer for past times.
type pastBank interface {
	AuditAt(ctx context.Context, at time.Time, o client.AuditAtOptions) (client.PastAudit, error)
	ClosingAt(ctx context.Context, at time.Time, after string) (infos []client.AccountInfo, next string, err error)
}

// pastAuditWait is how long a request waits for a time to become final before it gets 503.
const pastAuditWait = 5 * time.Second

// AtQuery names the time of a past audit.
type AtQuery struct {
	At time.Time `query:"at" required:"true" example:"2026-05-03T23:59:59.999999999Z" doc:"The time. Payments that were committed at or before it count. To close a day, pass its last instant with your time zone's offset."`
}

// pastAuditAnswer is the whole bank at a past time.
type pastAuditAnswer struct {
	OK        bool            `json:"ok" doc:"True if, in each currency, customers + bank + in_transit is zero."`
	At        time.Time       `json:"at" doc:"The time, in UTC."`
	Accounts  int64           `json:"accounts" doc:"How many customer accounts existed then."`
	Totals    []api.PastTotal `json:"totals" nullable:"false" doc:"The totals of the whole bank, by currency."`
	InTransit []inTransit     `json:"in_transit" nullable:"false" doc:"Transfers that only some of their clusters had posted. This happens only to those that were begun below format level 2."`
	Shards    []api.PastShard `json:"shards" nullable:"false" doc:"The totals of each cluster."`
	Error     *client.Error   `json:"error,omitempty" doc:"Present if ok is false."`
	bank.MissingNames
}

// inTransit is client.InTransit with the names of accounts.
type inTransit struct {
	Key       string      `json:"key" doc:"The transfer's key."`
	Parts     []bank.Part `json:"parts" nullable:"false" doc:"What the transfer moves."`
	Posted    []string    `json:"posted" nullable:"false" doc:"The clusters that had posted it."`
	NotPosted []string    `json:"not_posted" nullable:"false" doc:"The clusters that posted it later."`
}

func (a *API) pastRoutes(api huma.API) {
	problems := []string{codeBusy, codeUnavailable, codeConfigurations}
	route(api, huma.Operation{
		OperationID: "getPastAudit", Method: http.MethodGet, Path: "/v1/audit", Summary: "Audit a past time",
		Description: "Adds up all accounts as they were at a past time. The result never changes. The request waits up to 5 seconds for the time to become " +
			"final on all clusters, and otherwise gets 503 with the name of the cluster. A time in the future or before the bank existed gets 400.",
	}, problems, withMissingNames(a.getPastAudit))
	route(api, huma.Operation{
		OperationID: "listPastBalances", Method: http.MethodGet, Path: "/v1/audit/balances", Summary: "List all balances at a past time",
		Description: "Returns every account as it was at a past time, including founding accounts and company accounts, up to 256 customer accounts per page. " +
			"A page can be empty and still have 'next'. If the time is not final yet, the request gets 503.",
	}, problems, a.listPastBalances)
}

func (a *API) getPastAudit(ctx context.Context, in *AtQuery) (*body[pastAuditAnswer], error) {
	v, err := a.bank.AuditAt(ctx, in.At, client.AuditAtOptions{Wait: pastAuditWait})
	if err != nil {
		return nil, problemOf(err)
	}
	out := pastAuditAnswer{OK: v.OK, At: v.At, Accounts: v.Accounts, Totals: v.Totals, InTransit: []inTransit{}, Shards: v.Shards, Error: v.Error}
	for _, t := range v.InTransit {
		parts, err := a.accountsOf(ctx).NameParts(ctx, t.Parts)
		if err != nil {
			return nil, problemOf(err)
		}
		out.InTransit = append(out.InTransit, inTransit{t.ID, parts, t.Posted, t.NotPosted})
	}
	return answer(out)
}

func (a *API) listPastBalances(ctx context.Context, in *struct {
	AtQuery
	After string `query:"after" maxLength:"200" doc:"The 'next' value of the previous page."`
}) (*body[closingAnswer], error) {
	accounts, next, err := a.bank.ClosingAt(ctx, in.At, in.After)
	if err != nil {
		return nil, problemOf(err)
	}
	out := closingAnswer{Accounts: make([]closedAccount, len(accounts)), Next: next}
	for i := range accounts {
		out.Accounts[i] = closedAccountOf(accounts[i])
	}
	return answer(out)
}

// accountAt returns an account as it was at a time. An account that was not yet open has zero
// amounts and no state.
func (a *API) accountAt(ctx context.Context, account client.Account, at time.Time) (*body[accountAnswer], error) {
	past, err := a.accountsOf(ctx).At(ctx, account, at)
	if err != nil {
		return nil, readProblem(err)
	}
	out := accountAnswer{Account: account, At: at, Provisional: past.Provisional}
	if now := time.Now(); at.After(now) { // the balance is today's
		out.At = now.UTC()
	}
	if name := a.bank.Names(ctx, account)[account]; name != account.String() {
		out.Name = name
	}
	if account.OfBank() {
		out.Balances = map[string]string{}
		for _, share := range past.Balances {
			out.Balances[share.Currency] = share.Balance
		}
		return answer(out)
	}
	then := past.Balances[0]
	amount := func(text string) *client.Amount {
		if n, err := client.ParseAmount(text); err == nil {
			return &n
		}
		return nil // the server did not report it
	}
	out.Currency, out.Balance, out.Available, out.State = client.Currency(then.Currency), then.Balance, then.Available, then.State
	out.MaxBalance = then.MaxBalance
	out.CreditLine, out.Held, out.PendingIn, out.PendingOut = amount(then.CreditLine), amount(then.Held), amount(then.PendingIn), amount(then.PendingOut)
	return answer(out)
}
