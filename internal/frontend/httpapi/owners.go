package httpapi

import (
	"context"
	"slices"
	"strings"

	"raftbank/client"
)

// callerKey finds the caller's token in a request's context. An open bank has none.
type callerKey struct{}

func callerOf(ctx context.Context) client.Holder {
	h, _ := ctx.Value(callerKey{}).(client.Holder)
	return h
}

// idOf returns the id that a text stands for with this caller: the texts of two owners never meet.
func idOf(ctx context.Context, kind, text string) (client.ID, error) {
	id, err := client.TextID(kind, callerOf(ctx).Owner, text)
	if err != nil {
		return id, invalid("id: %v", err)
	}
	return id, nil
}

// gateway returns the bank's rules for the caller of a request.
func (a *API) gateway(ctx context.Context) client.Gateway {
	return client.Gateway{Bank: a.bank, Owner: callerOf(ctx).Owner}
}

// account finds an account that the caller may look at, by name or number.
func (a *API) account(ctx context.Context, text string) (client.Account, error) {
	found, err := a.bank.FindAll(ctx, text)
	if err != nil {
		return 0, readProblem(err)
	}
	switch ok, err := a.gateway(ctx).Owns(ctx, found[0]); {
	case err != nil:
		return 0, readProblem(err)
	case !ok:
		return 0, newProblem(codeNoAccount, "there is no account %s", text)
	}
	return found[0], nil
}

// mayPay says why the caller may not pay from accounts: they are not his, or the bank's own, out of which money is made.
func (a *API) mayPay(ctx context.Context, from ...client.Account) error {
	h := callerOf(ctx)
	for _, account := range from {
		if account.OfBank() && a.verify != nil && !slices.Contains(h.Rights, string(accounts)) {
			return newProblem(codeForbidden, "token %s has the rights %s, but paying from one of the bank's own accounts, such as @world, requires the right %s",
				h.Name, strings.Join(h.Rights, ","), accounts)
		}
		ok, err := a.gateway(ctx).Owns(ctx, account)
		if err != nil && !isNoAccount(err) {
			return problemOf(err)
		}
		if !ok {
			return newProblem(codeForbidden, "token %s can pay only from the accounts of %s", h.Name, h.Owner)
		}
	}
	return nil
}
