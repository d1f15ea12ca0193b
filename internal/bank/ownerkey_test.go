package bank

import (
	"testing"

	"github.com/stretchr/testify/require"

	"raftbank/client"
	"raftbank/lab/fixtures/clienttest"
)

func TestOwnerReadsByKeyDuringAnOutage(t *testing.T) {
	m := clienttest.NewMarket(t)
	b := New(m.Client, nil)
	shop := owner(m.Shop.Owner)
	pay := func(who Caller, id string, from, to clienttest.Customer) client.ID {
		p, err := b.Pay(t.Context(), who, order(who, id, from.Name+" "+to.Name+" 100"))
		require.NoError(t, err)
		return p.Key
	}

	// The shop receives two payments within C1, and uses the second one's key as an id of its own.
	sale := pay(operator, "sale", m.Local, m.Shop)
	reused := pay(operator, "reused", m.Local, m.Shop)
	own := pay(shop, reused.String(), m.Shop, m.Local)

	// The customer on C2 has paid the shop too.
	across := pay(operator, "across", m.Remote, m.Shop)
	_, err := m.Client.Balance(t.Context(), m.Shop.Account) // finishes that payment on C1
	require.NoError(t, err)
	m.Isolate(2)

	// A payment within C1 does not need C2.
	read, err := b.Payment(t.Context(), shop, sale.String())
	require.NoError(t, err)
	require.Equal(t, sale, read.Key)
	require.Equal(t, client.Committed, read.Status)

	// The owner's own id still takes precedence over a key.
	read, err = b.Payment(t.Context(), shop, reused.String())
	require.NoError(t, err)
	require.Equal(t, own, read.Key)

	// An owner on C2 may have used the text as an id there.
	_, err = b.Payment(t.Context(), owner(m.Remote.Owner), across.String())
	require.ErrorIs(t, err, client.ErrUnavailable)

	// Another owner's payment looks the same as a key that does not exist.
	_, err = b.Payment(t.Context(), owner(m.Remote.Owner), sale.String())
	require.ErrorIs(t, err, client.ErrUnavailable)
	_, err = b.Payment(t.Context(), shop, client.ID{9}.String())
	require.ErrorIs(t, err, client.ErrUnavailable)

	// A cancellation must know for certain which payment the text names.
	_, err = b.Cancel(t.Context(), shop, sale.String())
	require.ErrorIs(t, err, client.ErrUnavailable)
}
