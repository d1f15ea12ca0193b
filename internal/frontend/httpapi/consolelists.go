package httpapi

import (
	"context"
	"net/http"
	"slices"

	"github.com/danielgtaylor/huma/v2"

	"raftbank/client"
	"raftbank/internal/bank"
	"raftbank/internal/core/shard"
	"raftbank/internal/text/human"
)

// rankingSize is how many accounts the console ranks.
const rankingSize = 50

// consoleListRoutes adds the console's lists that no public route returns. A page and its download
// use the same route, so they have the same rows.
func (a *API) consoleListRoutes(api huma.API) {
	list := func(id, path string) huma.Operation {
		return huma.Operation{OperationID: id, Method: http.MethodGet, Path: path, Middlewares: huma.Middlewares{readsHistory}}
	}
	route(api, list("consoleStatement", "/console/statement/{account}"), nil, a.selectEntries)
	route(api, list("consoleRanking", "/console/ranking"), nil, a.listAccounts)
	route(api, list("consoleShop", "/console/shop/{list}"), nil, withMissingNames(a.listShop))
	route(api, list("consoleTransfers", "/console/transfers"), nil, withMissingNames(a.selectTransfers))
	route(api, list("consoleHolds", "/console/holds"), nil, withMissingNames(a.selectHolds))
	route(api, list("consoleGroup", "/console/group"), nil, a.selectGroupAccounts)
}

// PayeeFilter keeps those results of a search that pay an account or an owner. No index has the payee
// of a decline, so it filters each page.
type PayeeFilter struct {
	Payee string `query:"payee" maxLength:"64"`
}

func (f PayeeFilter) matches(account string) bool {
	return f.Payee == "" || f.Payee == account || f.Payee == shard.OwnerOf(account)
}

func (a *API) selectTransfers(ctx context.Context, in *struct {
	TransferSearch
	PayeeFilter
}) (*body[transfersAnswer], error) {
	page, err := a.searchTransfers(ctx, &in.TransferSearch)
	if err != nil || in.Payee == "" {
		return page, err
	}
	page.Body.Transfers = slices.DeleteFunc(page.Body.Transfers, func(p bank.Payment) bool {
		return !slices.ContainsFunc(p.Parts, func(part bank.Part) bool { return in.matches(part.To) })
	})
	return page, nil
}

func (a *API) selectHolds(ctx context.Context, in *struct {
	HoldSearch
	PayeeFilter
}) (*body[foundHoldsAnswer], error) {
	page, err := a.searchHolds(ctx, &in.HoldSearch)
	if err != nil {
		return nil, err
	}
	page.Body.Holds = slices.DeleteFunc(page.Body.Holds, func(h bank.Hold) bool { return !in.matches(h.To) })
	return page, nil
}

// selectGroupAccounts returns the accounts behind one line of a report, which has one currency and one type.
func (a *API) selectGroupAccounts(ctx context.Context, in *struct {
	GroupRequest
	Currency string `query:"currency" maxLength:"4"`
	InCredit bool   `query:"in_credit"`
	Type     string `query:"account_type" maxLength:"9"`
}) (*body[client.GroupPage], error) {
	page, err := groupAccounts(ctx, a.payments.Books(callerOf(ctx)), &in.GroupRequest)
	page.Lines = slices.DeleteFunc(page.Lines, func(l client.TrialLine) bool {
		otherType := in.Type != "" && string(l.Type) != in.Type
		return string(l.Currency) != in.Currency || otherType || (in.InCredit && l.ClosingCredit == "0")
	})
	return answerRead(page, err)
}

// selectionRequest chooses a page of a statement, and some of its entries.
type selectionRequest struct {
	EntriesRequest
	Kind string `query:"kind" enum:"payment,refund,world,pending"`
	Text string `query:"text" maxLength:"256"`
}

func (a *API) selectEntries(ctx context.Context, in *selectionRequest) (*body[bank.Statement], error) {
	page, err := a.getEntries(ctx, &in.EntriesRequest)
	if err != nil {
		return nil, err
	}
	places, err := a.bank.DecimalPlaces(ctx, client.Currency(page.Body.Currency))
	if err != nil {
		return nil, problemOf(err)
	}
	decimal := func(minorUnits string) string { return human.Decimal(minorUnits, places) }
	page.Body.Select(bank.EntryFilter{Kind: bank.EntryKind(in.Kind), Text: in.Text, Decimal: decimal})
	return page, nil
}

// shopRequest chooses a page of a shop's list.
type shopRequest struct {
	List  string `path:"list" enum:"payments,payouts,refunds"`
	Limit int    `query:"limit" default:"50" minimum:"1" maximum:"1000"`
	After string `query:"after" maxLength:"16000"`
	PartialOption
}

// shopAnswer is a page of a shop's list.
type shopAnswer struct {
	Lines []bank.ShopLine `json:"lines"`
	Next  string          `json:"next,omitempty"`
	client.Coverage
	bank.MissingNames
}

func (a *API) listShop(ctx context.Context, in *shopRequest) (*body[shopAnswer], error) {
	q := bank.ShopQuery{List: bank.ShopList(in.List), Limit: in.Limit, Cursor: in.After, AllowPartial: in.AllowPartial}
	found, err := a.payments.Shop(callerOf(ctx)).List(ctx, q)
	if err != nil && found.Incomplete() != nil {
		return nil, incompleteProblem(ctx, found.Coverage)
	}
	return answerRead(shopAnswer{Lines: found.Items, Next: found.Next, Coverage: found.Coverage}, err)
}
