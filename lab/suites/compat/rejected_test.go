//go:build compat

package compat

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

// TestRefusedLinesOfAnOlderBatchArePaidOnce continues the batches of 0.7.0, the last release whose
// rejected files had no retry ids.
func TestRefusedLinesOfAnOlderBatchArePaidOnce(t *testing.T) {
	old := release("ffe1d50").build(t)
	b := newBank(t, current)
	b.do("start")
	run := func(p programs, command string) string {
		b.client = p.client
		o := b.run(strings.Fields(command)...)
		require.Zero(t, o.Code, "%s", o)
		return o.Out
	}
	read := func(name string) string {
		text, err := os.ReadFile(filepath.Join(b.dir, name))
		require.NoError(t, err)
		return string(text)
	}
	for name, text := range map[string]string{
		"oct.csv": "from,to,amount\n@world,gus:eur,7\n",
		"w1.csv":  "id,from,to,amount\nINV-1,@world,nell:eur,7\n",
		"w2.csv":  "id,from,to,amount\nINV-1,@world,nell:eur,7\nINV-2,@world,otto:eur,7\n",
	} {
		require.NoError(t, os.WriteFile(filepath.Join(b.dir, name), []byte(text), 0o600))
	}

	// The release refuses a line of each batch, because no payee has an account. It claims INV-1.
	run(old, "file-transfer oct.csv --batch oct --rejected oct-old.csv")
	run(old, "file-transfer w1.csv --batch w1 --global-ids --rejected w1-old.csv")

	// This program offers the same lines without retry ids. A new export offers only its own line.
	run(current, "file-transfer oct.csv --batch oct --rejected oct-new.csv")
	run(current, "file-transfer w1.csv --batch w1 --global-ids --rejected w1-new.csv")
	run(current, "file-transfer w2.csv --batch w2 --global-ids --rejected w2-new.csv")
	require.Contains(t, read("oct-new.csv"), "\n@world,gus:eur,7,,,,\n")
	require.Contains(t, read("w1-new.csv"), "\n@world,nell:eur,7,,,,INV-1\n")
	require.Contains(t, read("w2-new.csv"), "\n# @world,nell:eur,7,,,,INV-1, ")

	// All five rejected files together pay each line once.
	payees := []string{"gus:eur", "nell:eur", "otto:eur"}
	for _, payee := range payees {
		run(current, "account open --currency EUR "+payee)
	}
	run(old, "file-transfer oct-old.csv --batch oct-again")
	run(current, "file-transfer oct-new.csv --batch oct-again")
	run(current, "file-transfer w1-new.csv --batch w1-again")
	run(old, "file-transfer w1-old.csv --batch w1-again")
	run(current, "file-transfer w2-new.csv --batch w2-again")
	for _, payee := range payees {
		var account struct{ Balance string }
		b.ask(&account, "balance", payee)
		require.Equal(t, "700", account.Balance, payee)
	}

	// The retry of the new batch is found by the id that was refused.
	require.Contains(t, run(current, "find INV-2"), "otto:eur")
}
