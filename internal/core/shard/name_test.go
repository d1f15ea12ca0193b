package shard

import (
	"testing"

	"github.com/stretchr/testify/require"
)

func TestNamesThatBeginWithADigit(t *testing.T) {
	for _, c := range []struct {
		word               string
		valid, name, owner bool
	}{
		{word: "550e8400-e29b-41d4-a716-446655440000:eur", valid: true, name: true},
		{word: "550e8400-e29b-41d4-a716-446655440000", valid: true, name: true, owner: true},
		{word: "42:eur", valid: true, name: true},
		{word: "42:1", valid: true, name: true},
		{word: "1e5", valid: true, name: true, owner: true},
		{word: "0x1f", valid: true, name: true, owner: true},
		{word: "42", owner: true},
		{word: "12.50", owner: true},
		{word: "1_000", owner: true},
		{word: "2026-12-31", owner: true},
		{word: "1E5"},
		{word: "42:"},
		{word: "-1a"},
		{word: ":1"},
		{word: "aB", name: true},
		{word: "@fees", name: true},
		{word: ""},
	} {
		require.Equal(t, c.valid, CheckName(c.word) == nil, "CheckName(%q)", c.word)
		require.Equal(t, c.name, IsName(c.word), "IsName(%q)", c.word)
		require.Equal(t, c.owner, IsOwner(c.word), "IsOwner(%q)", c.word)
	}
}
