package bank

import (
	"testing"

	"github.com/stretchr/testify/require"

	"raftbank/client"
)

func TestErrorsDoNotListCompanyAccountsToAnOwner(t *testing.T) {
	m := newMarket(t, client.Options{})
	ctx, ann := t.Context(), owner("ann")
	errs := map[string]error{}
	_, errs["account"] = m.Account(ctx, ann, "@x")
	_, errs["statement"] = m.Statement(ctx, ann, "@x", client.HistoryOptions{})
	_, errs["payee"] = m.Pay(ctx, ann, order(ann, "a", "ann:eur @x 1"))
	_, errs["payer"] = m.Pay(ctx, ann, order(ann, "b", "@x ann:eur 1"))
	_, errs["hold"] = m.PlaceHold(ctx, ann, HoldOrder{Part: order(ann, "c", "ann:eur @x 1").Parts[0]})
	for name, err := range errs {
		require.EqualError(t, err, "there is no account @x", name)
	}
	_, err := m.Account(ctx, ann, "@fees")
	require.EqualError(t, err, "there is no account @fees", "an account that exists")
}
