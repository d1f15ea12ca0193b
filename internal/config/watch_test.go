package config

import (
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"raftbank/internal/core/shard"
)

// watchedBank returns a bank with one split, a watcher, and a function that replaces the watched
// file.
func watchedBank(t *testing.T) (bank *shard.Topology, w *Watcher, write func(text string)) {
	bank = shard.DefaultTopology()
	bank.Place("a.example", "b.example", "c.example")
	bank, err := bank.Grow(bank.NextSplit(1, "d.example", "e.example", "f.example"))
	if err != nil {
		t.Fatal(err)
	}
	path := filepath.Join(t.TempDir(), "bank.toml")
	write = func(text string) {
		if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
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
			if got := fmt.Sprintln(w.Check(false)); !strings.Contains(got, want) {
				t.Errorf("check %d of %.30q: got %s, want %s", i, step.text, got, want)
			}
		}
	}
	if err := os.Remove(w.path); err != nil {
		t.Fatal(err)
	}
	if _, err := w.Check(true); err == nil || !maps.Equal(*w.Addresses.Load(), bank.Addresses().With(moved)) {
		t.Errorf("without the file: %v, addresses %v", err, *w.Addresses.Load())
	}
}

func TestWatcherKeepsAddressesWhereverTheFileIsCut(t *testing.T) {
	bank, w, write := watchedBank(t)
	text := Format(bank)
	for n := range len(text) {
		write(text[:n])
		if moved, _ := w.Check(true); moved != nil || !maps.Equal(*w.Addresses.Load(), bank.Addresses()) {
			t.Fatalf("%q changed the addresses to %v", text[:n], *w.Addresses.Load())
		}
	}
}

func TestWatcherNeedsARegularFile(t *testing.T) {
	for _, path := range []string{"", os.DevNull} {
		if NewWatcher(path, shard.DefaultTopology()) != nil {
			t.Errorf("%q is watched", path)
		}
	}
}
