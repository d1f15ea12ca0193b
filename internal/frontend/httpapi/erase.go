package httpapi

import (
	"context"
	"net/http"
	"time"

	"github.com/danielgtaylor/huma/v2"
	"github.com/danielgtaylor/huma/v2/adapters/humago"

	"raftbank/client"
)

// erasedAnswer says what an erasure by account has covered.
type erasedAnswer struct {
	Account         client.Account `json:"account"`
	Erased          int            `json:"erased" doc:"The number of transfers and holds that name the account. None of them has text now."`
	Related         int            `json:"related" doc:"The number of their captures and refunds that do not name the account. None of them has text now."`
	AccountMetadata bool           `json:"account_metadata" doc:"True if the account had metadata, which is now erased."`
}

// maxErasedAccounts is the maximum number of accounts in one erasure request.
const maxErasedAccounts = 1000

// erasureRequest lists the accounts whose text to erase.
type erasureRequest struct {
	_        struct{} `additionalProperties:"false"`
	Accounts []string `json:"accounts" minItems:"1" maxItems:"1000" doc:"The names or numbers of customers' accounts."`
}

// erasureAnswer says what the erasure of several accounts has covered.
type erasureAnswer struct {
	Erased          int  `json:"erased" doc:"The number of transfers and holds that name any of the accounts. None of them has text now."`
	Related         int  `json:"related" doc:"The number of their captures and refunds that name none of the accounts. None of them has text now."`
	AccountMetadata bool `json:"account_metadata" doc:"True if any of the accounts had metadata, which is now erased."`
}

func (a *API) eraseAccountRoute(api huma.API, problems []string) {
	route(api, huma.Operation{
		OperationID: "eraseAccountText", Method: http.MethodDelete, Path: "/v1/accounts/{account}/text", Summary: "Erase all text about an account",
		Description: "Permanently erases the account's metadata, and the reference, date, metadata and id text of every transfer and hold that names the account, " +
			"including refused ones, and of their captures and refunds. The account's name and all amounts are kept. Earlier backups still contain the text. " +
			"It reads the whole history of every cluster, which takes long in a large bank. After an error, repeat the request.",
		Middlewares: huma.Middlewares{mayTakeLong},
	}, problems, a.eraseAccountText)
	route(api, huma.Operation{
		OperationID: "eraseAccounts", Method: http.MethodPost, Path: "/v1/erasures", Summary: "Erase all text about several accounts",
		Description: "Erases the same as DELETE /v1/accounts/{account}/text for each account, but searches the history for all of them at once. " +
			"If an account does not exist or is a company account, nothing is erased. After any other error, repeat the request.",
		SkipValidateBody: true, MaxBodyBytes: maxBodyBytes, BodyReadTimeout: bodyReadTimeout,
		Middlewares: huma.Middlewares{mayTakeLong},
	}, append([]string{codeTooLarge, codeMediaType, codeSlow}, problems...), a.eraseAccounts)
}

// mayTakeLong is the middleware of an erasure, which reads the history and so may need more than
// answerTimeout. It still ends when the caller disconnects.
func mayTakeLong(c huma.Context, next func(huma.Context)) {
	_, w := humago.Unwrap(c)
	_ = http.NewResponseController(w).SetWriteDeadline(time.Now().Add(eraseTimeout)) // not every writer supports deadlines
	next(c)
}

// eraseTimeout is answerTimeout for an erasure.
const eraseTimeout = 6 * time.Hour

func (a *API) eraseAccountText(ctx context.Context, in *AccountPath) (*body[erasedAnswer], error) {
	account, err := a.account(ctx, in.Account)
	if err != nil {
		return nil, err
	}
	done, err := a.accountsOf(ctx).Erase(ctx, client.Erasure{Account: account})
	return answerRead(erasedAnswer{account, done.Operations, done.Related, done.AccountMetadata}, err)
}

func (a *API) eraseAccounts(ctx context.Context, in *struct{ Body erasureRequest }) (*body[erasureAnswer], error) {
	if n := len(in.Body.Accounts); n == 0 || n > maxErasedAccounts {
		return nil, invalid("accounts has %d items: it must have 1 to %d", n, maxErasedAccounts)
	}
	var q client.Erasure
	for _, name := range in.Body.Accounts {
		account, err := a.account(ctx, name)
		if err != nil {
			return nil, err
		}
		q.Accounts = append(q.Accounts, account)
	}
	done, err := a.accountsOf(ctx).Erase(ctx, q)
	return answerRead(erasureAnswer{done.Operations, done.Related, done.AccountMetadata}, err)
}
