package httpapi

import (
	"context"
	"net/http"

	"github.com/danielgtaylor/huma/v2"

	"raftbank/client"
)

func (a *API) incomingHoldsRoute(api huma.API) {
	route(api, huma.Operation{
		OperationID: "listIncomingHolds", Method: http.MethodGet, Path: "/v1/accounts/{account}/incoming-holds", Summary: "List the holds for a payee",
		Description: "Lists the active holds of which the account is the payee, from payers on all clusters. " +
			"It fails if a cluster does not answer, so the list is never incomplete.",
	}, []string{codeNoAccount, codeBusy, codeUnavailable, codeConfigurations}, withMissingNames(a.listIncomingHolds))
}

func (a *API) listIncomingHolds(ctx context.Context, in *struct {
	AccountPath
	After string `query:"after" pattern:"^[0-9.]*$" doc:"The 'next' value of the previous page."`
	Limit int    `query:"limit" minimum:"1" maximum:"256" default:"100" doc:"The maximum number of holds to return."`
}) (*body[holdsAnswer], error) {
	holds, next, err := a.payments.IncomingHolds(ctx, callerOf(ctx), in.Account, client.IncomingQuery{After: in.After, Limit: in.Limit})
	return answerRead(holdsAnswer{Holds: holds, Next: next}, err)
}
