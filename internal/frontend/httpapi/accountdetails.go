package httpapi

import (
	"context"
	"net/http"

	"github.com/danielgtaylor/huma/v2"

	"raftbank/client"
)

// accountDetailsBank is the part of Bank for the metadata and the changes of accounts.
type accountDetailsBank interface {
	Describe(ctx context.Context, accounts ...client.Account) ([]client.AccountInfo, error)
	EraseMetadata(ctx context.Context, a client.Account) (erased bool, err error)
	Erase(ctx context.Context, q client.Erasure) (client.Erased, error)
	AccountChanges(ctx context.Context, a client.Account, q client.ChangesQuery) (changes []client.AccountChange, next string, err error)
}

// changesAnswer is a page of an account's changes.
type changesAnswer struct {
	Account client.Account         `json:"account"`
	Changes []client.AccountChange `json:"changes" nullable:"false" doc:"The account's versions, newest first."`
	Next    string                 `json:"next,omitempty" doc:"Pass it as 'after' to get the next page. It is absent on the last page."`
}

func (a *API) accountDetailRoutes(api huma.API, problems []string) {
	route(api, huma.Operation{
		OperationID: "listAccountChanges", Method: http.MethodGet, Path: "/v1/accounts/{account}/changes", Summary: "List an account's changes",
		Description: "Lists when the credit line, the state or the metadata changed, ending with the opening. Earlier metadata is not kept.",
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
	changes, next, err := a.bank.AccountChanges(ctx, account, client.ChangesQuery{After: in.After, Limit: in.Limit})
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
	if _, err := a.bank.EraseMetadata(ctx, account); err != nil {
		return nil, readProblem(err)
	}
	return a.accountNow(ctx, account)
}

// MetadataOf returns the metadata of an account whose balance was just read. An account at version 0
// has none, which saves most reads the second request. Errors: those of client.Client.Describe.
func MetadataOf(ctx context.Context, bank Bank, b *client.AccountBalance) (*client.Metadata, error) {
	if b.Version == 0 {
		return nil, nil
	}
	infos, err := bank.Describe(ctx, b.Account)
	if len(infos) == 0 {
		return nil, err
	}
	return infos[0].Metadata, nil
}
