package shard

import (
	"fmt"
	"testing"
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
		if got := GroupName(c.patterns.Key(c.name)); got != c.want || !c.patterns.Has(got) {
			t.Errorf("%q is in %q by %q (a known group: %t), want %q", c.name, got, c.patterns, c.patterns.Has(got), c.want)
		}
	}
	if (Grouping{"ana:*"}).Has("*:wallet") || (Grouping{}).Has("ana:*") {
		t.Error("a grouping has a group into which it puts no name")
	}
}

func TestGroupingCheck(t *testing.T) {
	var most Grouping
	for i := range MaxPatterns {
		most = append(most, fmt.Sprintf("*:p%d", i))
	}
	if err := most.Check(); err != nil {
		t.Error(err)
	}
	for _, g := range []Grouping{{""}, {"@vat"}, {"a b"}, {GroupOther}, {GroupNumbered}, {"*:a", "*:a"}, append(most, "*")} {
		if g.Check() == nil {
			t.Errorf("%q is accepted", g)
		}
	}
}
