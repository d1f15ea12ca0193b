package bank

import (
	"errors"
	"testing"

	"raftbank/client"
)

func TestSupportOnlyFreezes(t *testing.T) {
	m, ctx := newMarket(t, client.Options{}), t.Context()
	ann, err := m.Account(ctx, operator, "ann:eur")
	if err != nil {
		t.Fatal(err)
	}
	staff := m.Accounts(Caller{Name: "staff", Rights: []string{rightRead, rightSupport}})
	for range 2 {
		if err := staff.Update(ctx, ann, AccountUpdate{State: new(client.AccountNoDebits)}); err != nil {
			t.Fatal(err)
		}
	}
	frozen, one := new(client.AccountFrozen), new(client.Units(1))
	for i, u := range []AccountUpdate{
		{State: new(client.AccountOpen)}, {State: new(client.AccountNoCredits)}, {State: new(client.AccountClosed)},
		{State: frozen, CreditLine: one}, {State: frozen, MaxBalance: one}, {State: frozen, RemoveMaxBalance: true},
		{State: frozen, Metadata: &client.Metadata{}},
	} {
		u.Version = 1
		if err := staff.Update(ctx, ann, u); !errors.As(err, new(*ForbiddenError)) {
			t.Errorf("update %d: %v", i, err)
		}
	}
	if err := staff.Patch(ctx, ann, client.AccountPatch{State: new(client.AccountOpen)}); !errors.As(err, new(*ForbiddenError)) {
		t.Errorf("a patch that unfreezes: %v", err)
	}
	if now, err := staff.Get(ctx, ann); err != nil || now.State != client.AccountNoDebits || now.Version != 1 {
		t.Errorf("the account is %+v, %v", now, err)
	}
}
