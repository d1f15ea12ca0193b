package shard

import (
	"testing"

	"github.com/stretchr/testify/require"
)

func TestEmpty(t *testing.T) {
	bank := DefaultTopology()
	bank.MakeEmpty()

	// An empty bank is valid, and stays empty after a split.
	grown, err := bank.Grow(Split{Parent: 1, Child: 4, Servers: []Server{defaultServer(10, "127.0.0.1")}})
	require.NoError(t, err)
	require.NoError(t, bank.Validate())
	require.True(t, bank.Empty())
	require.True(t, grown.Empty())
	require.Equal(t, "only named accounts", grown.Accounts())

	// A founding cluster has a placeholder account, but a child has none.
	placeholder, ok := grown.Placeholder(1)
	_, child := grown.Placeholder(4)
	require.True(t, ok)
	require.Equal(t, Account(999_999_990_001), placeholder)
	require.False(t, child)

	// The bank hides the placeholder and @world without a currency, while their balances are 0.
	require.True(t, bank.Hides(placeholder, 0, "0"))
	require.True(t, bank.Hides(World, 0, "0"))
	require.False(t, bank.Hides(placeholder, 0, "5"))
	require.False(t, bank.Hides(World, 0, "-5"))
	require.False(t, bank.Hides(World, CurrencyOf("EUR"), "0"))
	require.False(t, bank.Hides(InSeries(1, 1), 0, "0"))

	// After any of these changes, a bank no longer counts as empty.
	for name, change := range map[string]func(*Topology){
		"opening balance":  func(t *Topology) { t.OpeningBalance = 1 },
		"a second account": func(t *Topology) { t.Clusters[2].Range.Last++ },
		"small numbers": func(t *Topology) {
			for i := range t.Clusters {
				t.Clusters[i].Range = Range{Account(i + 1), Account(i + 1)}
			}
		},
	} {
		other := DefaultTopology()
		other.MakeEmpty()
		change(other)
		require.False(t, other.Empty(), name)
		require.False(t, other.Hides(World, 0, "0"), name)
	}
}
