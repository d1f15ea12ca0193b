package httpapi

import (
	"context"
	"net/http"

	"github.com/danielgtaylor/huma/v2"

	"raftbank/client"
	"raftbank/internal/bank"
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
