package shard

import "testing"

func TestNamesThatBeginWithADigit(t *testing.T) {
	for _, c := range []struct {
		word               string
		valid, name, owner bool
	}{
		{"550e8400-e29b-41d4-a716-446655440000:eur", true, true, false},
		{"550e8400-e29b-41d4-a716-446655440000", true, true, true},
		{"42:eur", true, true, false},
		{"42:1", true, true, false},
		{"1e5", true, true, true},
		{"0x1f", true, true, true},
		{"42", false, false, true},
		{"12.50", false, false, true},
		{"1_000", false, false, true},
		{"2026-12-31", false, false, true},
		{"1E5", false, false, false},
		{"42:", false, false, false},
		{"-1a", false, false, false},
		{":1", false, false, false},
		{"aB", false, true, false},
		{"@fees", false, true, false},
		{"", false, false, false},
	} {
		if valid, name, owner := CheckName(c.word) == nil, IsName(c.word), IsOwner(c.word); valid != c.valid || name != c.name || owner != c.owner {
			t.Errorf("%q: valid %t, name %t, owner %t; want %t, %t, %t", c.word, valid, name, owner, c.valid, c.name, c.owner)
		}
	}
}
