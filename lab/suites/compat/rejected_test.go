//go:build compat

package compat

import (
	"testing"

	"github.com/stretchr/testify/require"
)

// TestRefusedLinesOfAnOlderBatchArePaidOnce continues the batches of 0.7.0, the last release whose
// rejected files had no retry ids. Its rejected.script shows how it began them.
func TestRefusedLinesOfAnOlderBatchArePaidOnce(t *testing.T) {
	t.Parallel()
	b := storedBank(t, release07.file("rejected.tar.zst"))
	b.do("start")
	run := func(command string) string { return b.expect(0, "", command).Out }
	b.write("w2.csv", b.read("w1.csv")+"INV-2,@world,otto:eur,7\n")

	// This program offers the same lines without retry ids. A new export offers only its own line.
	run("file-transfer oct.csv --batch oct --rejected oct-new.csv")
	run("file-transfer sep.csv --batch sep --rejected sep-new.csv")
	run("file-transfer w1.csv --batch w1 --global-ids --rejected w1-new.csv")
	run("file-transfer w2.csv --batch w2 --global-ids --rejected w2-new.csv")
	require.Contains(t, b.read("oct-new.csv"), "\n@world,gus:eur,7,,,,\n")
	require.Contains(t, b.read("w1-new.csv"), "\n@world,nell:eur,7,,,,INV-1\n")
	require.Contains(t, b.read("w2-new.csv"), "\n# @world,nell:eur,7,,,,INV-1, ")

	// All rejected files together pay each line once. The release has paid its own for sep.csv.
	for _, payee := range []string{"gus:eur", "nell:eur", "otto:eur"} {
		run("account open --currency EUR " + payee)
	}
	run("file-transfer oct-old.csv --batch oct-again")
	run("file-transfer oct-new.csv --batch oct-again")
	run("file-transfer sep-new.csv --batch sep-again")
	run("file-transfer w1-new.csv --batch w1-again")
	run("file-transfer w1-old.csv --batch w1-again")
	run("file-transfer w2-new.csv --batch w2-again")
	for _, payee := range []string{"gus:eur", "nell:eur", "otto:eur", "ida:eur"} {
		var account struct{ Balance string }
		b.ask(&account, "balance", payee)
		require.Equal(t, "700", account.Balance, payee)
	}

	// The retry of the new batch is found by the id that was refused.
	require.Contains(t, run("find INV-2"), "otto:eur")
}
