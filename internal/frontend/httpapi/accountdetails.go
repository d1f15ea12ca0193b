package httpapi

import (
	"context"
	"net/http"

	"github.com/danielgtaylor/huma/v2"

	"raftbank/client"
)

// changesAnswer is a page of an account's changes.
type changesAnswer struct {
	Account client.Account         `json:"account"`
	Changes []client.AccountChange `json:"changes" nullable:"false" doc:"The account's versions, newest first."`
	Next    string                 `json:"next,omitempty" doc:"Pass it as 'after' to get the next page. It is absent on the last page."`
}

func (a *API) accountDetailRoutes(api huma.API, problems []string) {
	route(api, huma.Operation{
		OperationID: "listAccountChanges", Method: http.MethodGet, Path: "/v1/accounts/{account}/changes", Summary: "List an account's changes",
		Description: "Lists when the credit line, the maximum balance, the state or the metadata changed, ending with the opening. Earlier metadata is not kept.",
	}, problems, a.listAccountChanges)
	route(api, huma.Operation{
		OperationID: "eraseAccountMetadata", Method: http.MethodDelete, Path: "/v1/accounts/{account}/metadata", Summary: "Erase an account's metadata",
		Description: "Permanently erases the metadata, also that of a closed account. Earlier backups still contain it.",
	}, append([]string{string(client.ReasonOtherSettings)}, problems...), a.eraseAccountMetadata)
	a.eraseAccountRoute(api, append([]string{string(client.ReasonOtherSettings)}, problems...))
}

func (a *API) listAccountChanges(ctx context.Context, in *struct {
	AccountPath
	After string `query:"after" pattern:"^([1-9][0-9]{0,8})?$" doc:"The 'next' value of the previous page."`
	Limit int    `query:"limit" default:"100" minimum:"1" maximum:"256" doc:"The maximum number of changes per page."`
}) (*body[changesAnswer], error) {
	account, err := a.account(ctx, in.Account)
	if err != nil {
		return nil, err
	}
	changes, next, err := a.accountsOf(ctx).Changes(ctx, account, client.ChangesQuery{After: in.After, Limit: in.Limit})
	if err != nil {
		return nil, readProblem(err)
	}
	return answer(changesAnswer{Account: account, Changes: changes, Next: next})
}

func (a *API) eraseAccountMetadata(ctx context.Context, in *AccountPath) (*body[accountAnswer], error) {
	ctx = context.WithoutCancel(ctx)
	account, err := a.account(ctx, in.Account)
	if err != nil {
		return nil, err
	}
	if err := a.accountsOf(ctx).EraseMetadata(ctx, account); err != nil {
		return nil, readProblem(err)
	}
	return answerAccount(a.accountsOf(ctx).GetOrSettled(ctx, account))
}
