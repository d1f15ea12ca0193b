package config

import (
	"fmt"
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"

	"raftbank/internal/core/shard"
)

// watchedBank returns a bank with one split, a watcher, and a function that replaces the watched
// file.
func watchedBank(t *testing.T) (bank *shard.Topology, w *Watcher, write func(text string)) {
	bank = shard.DefaultTopology()
	bank.Place("a.example", "b.example", "c.example")
	bank, err := bank.Grow(bank.NextSplit(1, "d.example", "e.example", "f.example"))
	require.NoError(t, err)
	path := filepath.Join(t.TempDir(), "bank.toml")
	write = func(text string) {
		require.NoError(t, os.WriteFile(path, []byte(text), 0o600))
	}
	write(Format(bank))
	return bank, NewWatcher(path, bank), write
}

func TestWatcherReportsEachContentOnce(t *testing.T) {
	bank, w, write := watchedBank(t)
	moved := shard.Addresses{3: "g.example:9003", 11: "g.example:9011"}
	text := Format(bank.WithAddresses(moved))
	for _, step := range []struct{ text, want string }{
		{Format(bank), "[] <nil>"},
		{text, "[{3 g.example:9003} {11 g.example:9011}] <nil>"},
		{"", "seems to be incomplete"},
		{"[[cluster", "bank.toml:1"},
		{`currency = "EUR"` + "\n" + Format(bank), "in more than addresses (currency)"},
		{text, "[] <nil>"},
	} {
		write(step.text)
		// "[] <nil>" means no moved servers and no error. The first check ignores new content,
		// because the file may be half written. The second check reports it, and the third must not
		// report it again.
		for i, want := range []string{"[] <nil>", step.want, "[] <nil>"} {
			require.Contains(t, fmt.Sprintln(w.Check(false)), want, "check %d of %.30q", i, step.text)
		}
	}

	// A missing file is reported, and the last good addresses remain.
	require.NoError(t, os.Remove(w.path))
	_, err := w.Check(true)
	require.Error(t, err)
	require.Equal(t, bank.Addresses().With(moved), *w.Addresses.Load())
}

func TestWatcherKeepsAddressesWhereverTheFileIsCut(t *testing.T) {
	bank, w, write := watchedBank(t)
	text := Format(bank)
	for n := range len(text) {
		write(text[:n])
		moved, _ := w.Check(true)
		require.Nil(t, moved, "the first %d bytes", n)
		require.Equal(t, bank.Addresses(), *w.Addresses.Load(), "the first %d bytes", n)
	}
}

func TestWatcherNeedsARegularFile(t *testing.T) {
	for _, path := range []string{"", os.DevNull} {
		require.Nil(t, NewWatcher(path, shard.DefaultTopology()), "%q is watched", path)
	}
}
