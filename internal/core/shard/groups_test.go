package shard

import (
	"fmt"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestGroupOfAName(t *testing.T) {
	for _, c := range []struct {
		patterns   Grouping
		name, want string
	}{
		{nil, "ana:wallet", "*:wallet"},
		{nil, "ana:promo:2026", "*:promo:2026"},
		{nil, "ana", GroupOther},
		{nil, "", GroupNumbered},
		{Grouping{"*"}, "", GroupNumbered},
		{Grouping{"*:wallet"}, "ana:promo", GroupOther},
		{Grouping{"*:wallet"}, "ana:wallet:eur", GroupOther},
		{Grouping{"ana:*", "*:wallet"}, "ana:wallet", "ana:*"},
		{Grouping{"ana"}, "ana:wallet", GroupOther},
		{Grouping{"ana:wallet"}, "ana:wallet", "ana:wallet"},
		{Grouping{"shop-*:*:eur"}, "shop-1:a:b:eur", "shop-*:*:eur"},
		{Grouping{"ab*ba"}, "aba", GroupOther}, // the two ends must not overlap
		{Grouping{"*a*a"}, "ba", GroupOther},
	} {
		got := GroupName(c.patterns.Key(c.name))
		require.Equal(t, c.want, got, "%q by %q", c.name, c.patterns)
		require.True(t, c.patterns.Has(got), "%q by %q", c.name, c.patterns)
	}

	// A grouping has no group into which it puts no name.
	require.False(t, (Grouping{"ana:*"}).Has("*:wallet"))
	require.False(t, (Grouping{}).Has("ana:*"))
}

func TestGroupingCheck(t *testing.T) {
	var most Grouping
	for i := range MaxPatterns {
		most = append(most, fmt.Sprintf("*:p%d", i))
	}
	require.NoError(t, most.Check())
	for _, g := range []Grouping{{""}, {"@vat"}, {"a b"}, {GroupOther}, {GroupNumbered}, {"*:a", "*:a"}, append(most, "*")} {
		require.Error(t, g.Check(), "%q is accepted", g)
	}
}
