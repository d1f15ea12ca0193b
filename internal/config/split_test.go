package config

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"raftbank/internal/core/shard"
)

func TestASplitIsAppendedToTheFile(t *testing.T) {
	founded := shard.DefaultTopology()
	split := founded.NextSplit(1, "d.example", "e.example", "f.example")
	want, err := founded.Grow(split)
	require.NoError(t, err)
	for _, text := range []string{Format(want), Format(founded) + FormatSplit(split), FormatSplit(split)} {
		got, _, err := Parse([]byte(text), "f")
		require.NoError(t, err, "%s", text)
		require.Equal(t, want, got, "%s", text)
	}
	for message, edit := range map[string]string{
		"remove the key accounts": "split_from = 1\naccounts = \"501-1000\"",
		"no such cluster":         "split_from = 7",
	} {
		text := strings.Replace(Format(want), "split_from = 1", edit, 1)
		_, _, err := Parse([]byte(text), "f")
		require.ErrorContains(t, err, message, edit)
	}
}
