package config

import (
	"fmt"
	"os"
	"testing"

	"github.com/stretchr/testify/require"

	"raftbank/internal/core/shard"
)

func TestRestartErrorHasOnlyWhatAStartRefuses(t *testing.T) {
	bank, w, write := watchedBank(t)
	text := Format(bank)
	added, err := bank.WithAdded([]shard.AddedServer{
		{Shard: 2, ID: 13, Addr: "g.example:9013"},
		{Shard: 2, ID: 14, Addr: "h.example:9014"},
	})
	require.NoError(t, err)
	otherSplit := bank.Founding().NextSplit(1, "d.example", "e.example", "f.example")
	otherSplit.Servers[2].ID = 20
	renumbered, err := bank.Founding().Grow(otherSplit)
	require.NoError(t, err)
	for _, test := range []struct {
		name, text string
		server     shard.ServerID
		want       string
	}{
		{"syntax error", "[[cluster", 1, "bank.toml:1"},
		{"corrected", text, 1, "<nil>"},
		{"unknown key", "colour = 1\n" + text, 1, "colour"},
		{"other currency", "currency = \"EUR\"\n" + text, 1, "cannot change (currency)"},
		{"new address", Format(bank.WithAddresses(shard.Addresses{3: "g.example:9003"})), 1, "<nil>"},
		{"added servers", Format(added), 4, "<nil>"},
		{"without the split", Format(bank.Founding()), 10, "<nil>"},
		{"other servers in its split", Format(renumbered), 10, "cannot change (servers of C4)"},
		{"other servers in another's split", Format(renumbered), 1, "<nil>"},
	} {
		write(test.text)
		_, _ = w.Check(true)
		require.Contains(t, fmt.Sprint(w.RestartError(test.server)), test.want, test.name)
	}
	require.Error(t, restartError(4, added, bank, "bank.toml"), "a file that has lost the added servers is accepted")
	require.NoError(t, os.Remove(w.path))
	_, _ = w.Check(true)
	require.Error(t, w.RestartError(1), "a missing file is accepted")
}
