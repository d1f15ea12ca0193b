package httpapi

import (
	"context"
	"slices"
	"strings"

	"raftbank/client"
)

// A token may have an owner. It pays then from this owner's accounts alone, and sees them and what touched them. For everything else it is as if it
// were not there.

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

// sees reports whether the caller may look at an account.
func (a *API) sees(ctx context.Context, account client.Account) (bool, error) {
	owner := callerOf(ctx).Owner
	if owner == "" {
		return true, nil
	}
	own, err := a.bank.OwnerOf(ctx, account)
	return own == owner && err == nil, err
}

// touches keeps of the parts of a transfer those that the caller may see.
func (a *API) touches(ctx context.Context, parts []client.Part) ([]client.Part, error) {
	if callerOf(ctx).Owner == "" {
		return parts, nil
	}
	var out []client.Part
	for _, p := range parts {
		from, err := a.sees(ctx, p.From)
		to := false
		if err == nil && !from {
			to, err = a.sees(ctx, p.To)
		}
		if err != nil {
			return nil, err
		}
		if from || to {
			out = append(out, p)
		}
	}
	return out, nil
}

// account finds an account that the caller may look at, by name or number.
func (a *API) account(ctx context.Context, text string) (client.Account, error) {
	found, err := a.bank.FindAll(ctx, text)
	if err != nil {
		return 0, readProblem(err)
	}
	switch ok, err := a.sees(ctx, found[0]); {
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
		ok, err := a.sees(ctx, account)
		if err != nil && !isNoAccount(err) {
			return problemOf(err)
		}
		if !ok {
			return newProblem(codeForbidden, "token %s can pay only from the accounts of %s", h.Name, h.Owner)
		}
	}
	return nil
}
