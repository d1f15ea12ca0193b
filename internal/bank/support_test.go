package bank

import (
	"testing"

	"github.com/stretchr/testify/require"

	"raftbank/client"
)

func TestSupportOnlyFreezes(t *testing.T) {
	m, ctx := newMarket(t, client.Options{}), t.Context()
	ann, err := m.Account(ctx, operator, "ann:eur")
	require.NoError(t, err)
	staff := m.Accounts(Caller{Name: "staff", Rights: []string{rightRead, rightSupport}})

	// Support may restrict an account, and may repeat that.
	for range 2 {
		require.NoError(t, staff.Update(ctx, ann, AccountUpdate{State: new(client.AccountNoDebits)}))
	}

	// It may not lift the restriction, or change any other setting.
	frozen, one := new(client.AccountFrozen), new(client.Units(1))
	for i, u := range []AccountUpdate{
		{State: new(client.AccountOpen)}, {State: new(client.AccountNoCredits)}, {State: new(client.AccountClosed)},
		{State: frozen, CreditLine: one}, {State: frozen, MaxBalance: one}, {State: frozen, RemoveMaxBalance: true},
		{State: frozen, Metadata: &client.Metadata{}},
	} {
		u.Version = 1
		require.ErrorAs(t, staff.Update(ctx, ann, u), new(*ForbiddenError), "update %d", i)
	}
	err = staff.Patch(ctx, ann, client.AccountPatch{State: new(client.AccountOpen)})
	require.ErrorAs(t, err, new(*ForbiddenError), "a patch that unfreezes")

	// Only the first update has taken effect.
	now, err := staff.Get(ctx, ann)
	require.NoError(t, err)
	require.Equal(t, client.AccountNoDebits, now.State)
	require.Equal(t, uint32(1), now.Version)
}
