package httpapi

import (
	"context"
	"net/http"

	"raftbank/client"
	"raftbank/internal/bank"
	"raftbank/internal/client/clienthook"
	"raftbank/internal/client/ownership"
	"raftbank/internal/client/tokens"
)

// callerKey finds the bank.Caller in the context of a request that has been admitted.
type callerKey struct{}

// callerOf returns the caller of a request. On a route that needs no token, it has no rights.
func callerOf(ctx context.Context) bank.Caller {
	who, _ := ctx.Value(callerKey{}).(bank.Caller)
	return who
}

// withCaller returns a request that has been admitted with a token, or without one by an open bank.
func (a *API) withCaller(r *http.Request, h tokens.Holder) *http.Request {
	who := bank.Caller{Name: h.Name, Rights: h.Rights, Owner: h.Owner, PaysFrom: h.PaysFrom, UpTo: h.UpTo}
	if a.verify == nil {
		who = bank.Unrestricted()
	}
	ctx := context.WithValue(r.Context(), callerKey{}, who)
	actor := h.Name
	if h.Owner != "" {
		actor = ownership.ActorName
		ctx = clienthook.ReadingFor(ctx, h.Name) // all owners are one actor
	}
	if actor != "" {
		ctx, _ = client.ActingFor(ctx, actor) // the name of a verified token is valid
	}
	return r.WithContext(ctx)
}

// accountsOf returns the accounts as the caller of a request may use them.
func (a *API) accountsOf(ctx context.Context) bank.Accounts {
	return a.payments.Accounts(callerOf(ctx))
}

// validID returns the problem of an id that is malformed.
func validID(id bank.ID, err error) (bank.ID, error) {
	if err != nil {
		return id, invalid("id: %v", err)
	}
	return id, nil
}

// account finds an account that the caller may look at, by name or number.
func (a *API) account(ctx context.Context, text string) (client.Account, error) {
	account, err := a.payments.Account(ctx, callerOf(ctx), text)
	if err != nil {
		return 0, readProblem(err)
	}
	return account, nil
}
