package httpapi

import (
	"context"
	"encoding/json"
	"errors"
	"io"
	"net/http"
	"time"

	"github.com/danielgtaylor/huma/v2"
	"github.com/danielgtaylor/huma/v2/adapters/humago"

	"raftbank/client"
)

// AuditPath names an audit.
type AuditPath struct {
	Audit uint32 `path:"audit" example:"7" doc:"The audit's number: 'epoch' in the response to POST /v1/audits."`
}

// closedAccount is an account in a closing, the list of all balances at an audit.
type closedAccount struct {
	Account    string              `json:"account" doc:"The account number."`
	Name       string              `json:"name,omitempty"`
	Currency   string              `json:"currency,omitempty"`
	Balance    string              `json:"balance" doc:"The balance at the time of the audit. The balances of each currency add up to zero."`
	CreditLine string              `json:"credit_line,omitempty" doc:"For a past time, the credit line then. For an audit with a number, the current one."`
	State      client.AccountState `json:"state" doc:"For a past time, the state then. For an audit with a number, the current one."`
	MaxBalance string              `json:"max_balance,omitempty"`
}

func closedAccountOf(a client.AccountInfo) closedAccount {
	return closedAccount{a.Account, a.Name, a.Currency, a.Balance, a.CreditLine, a.State, a.MaxBalance}
}

// closingAnswer is a page of a closing.
type closingAnswer struct {
	Accounts []closedAccount `json:"accounts" doc:"The accounts. Company accounts come last, once per currency."`
	Next     string          `json:"next,omitempty" doc:"Pass it as 'after' to get the next page. It is absent on the last page."`
}

func (a *API) closingRoutes(api huma.API) {
	problems := []string{codeNoAudit, codeConfigurations}
	route(api, huma.Operation{
		OperationID: "listClosingBalances", Method: http.MethodGet, Path: "/v1/audits/{audit}/balances", Summary: "List the closing balances of an audit",
		Description: "Returns every account's balance at the time of an audit, one page at a time, while transfers continue. The last 16 audits are available.",
	}, problems, a.listClosingBalances)
	route(api, huma.Operation{
		OperationID: "getClosing", Method: http.MethodGet, Path: "/v1/audits/{audit}/accounts", Summary: "Download the closing balances of an audit",
		Description: "Returns all accounts of listClosingBalances in one response, as newline-delimited JSON with one ClosingBalance per line. " +
			"If the connection breaks, the list is incomplete.",
	}, problems, a.getClosing)
	api.OpenAPI().Paths["/v1/audits/{audit}/accounts"].Get.Responses["200"].Content = streamContent(linesContentType)
}

func (a *API) listClosingBalances(ctx context.Context, in *struct {
	AuditPath
	After string `query:"after" maxLength:"400" doc:"The 'next' value of the previous page."`
	Limit int    `query:"limit" default:"1000" minimum:"1" maximum:"1000" doc:"The maximum number of accounts per page."`
}) (*body[closingAnswer], error) {
	accounts, next, err := a.bank.ClosingPage(ctx, in.Audit, in.After, in.Limit)
	if err != nil {
		return nil, closingProblem(err, in.Audit)
	}
	out := closingAnswer{Accounts: make([]closedAccount, len(accounts)), Next: next}
	for i := range accounts {
		out.Accounts[i] = closedAccountOf(accounts[i])
	}
	return answer(out)
}

func closingProblem(err error, audit uint32) *Problem {
	if errors.Is(err, client.ErrRefused) {
		return newProblem(codeNoAudit, "there is no completed audit %d among the last 16; run a new one with POST /v1/audits", audit)
	}
	return problemOf(err)
}

func (a *API) getClosing(ctx context.Context, in *AuditPath) (*body[func(huma.Context)], error) {
	return answer(func(c huma.Context) {
		r, w := humago.Unwrap(c)
		lines, begun := json.NewEncoder(w), false
		err := a.bank.Closing(ctx, in.Audit, func(accounts []client.AccountInfo) error {
			if !begun {
				w.Header().Set("Content-Type", streamLabel(r, linesContentType))
				begun = true
			}
			if r.Method == http.MethodHead {
				return io.EOF // the headers are known: do not read the remaining accounts
			}
			_ = http.NewResponseController(w).SetWriteDeadline(time.Now().Add(answerTimeout)) // renewed for each page of a long download
			for _, x := range accounts {
				if err := lines.Encode(closedAccountOf(x)); err != nil {
					return err
				}
			}
			return nil
		})
		switch {
		case begun && r.Method == http.MethodHead:
		case err != nil && begun:
			panic(http.ErrAbortHandler) // a truncated list must not look complete
		case err != nil:
			closingProblem(err, in.Audit).write(w)
		}
	})
}
