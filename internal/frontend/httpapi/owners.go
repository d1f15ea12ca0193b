package httpapi

import (
	"context"

	"raftbank/client"
	"raftbank/internal/bank"
)

// callerKey finds the caller's token in a request's context. An open bank has none.
type callerKey struct{}

func callerOf(ctx context.Context) bank.Caller {
	h, _ := ctx.Value(callerKey{}).(client.Holder)
	return bank.Caller{Name: h.Name, Rights: h.Rights, Owner: h.Owner}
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
