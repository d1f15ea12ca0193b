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

	// A new export has a line that the release refused, and one that this program refuses.
	run("file-transfer w2.csv --batch w2 --global-ids")
	for _, payee := range []string{"gus:eur", "nell:eur", "otto:eur"} {
		run("account open --currency EUR " + payee)
	}
	retryAll := func() {
		run("file-transfer oct.csv --batch oct --retry")
		run("file-transfer sep.csv --batch sep --retry")
		run("file-transfer w1.csv --batch w1 --global-ids --retry")
		run("file-transfer w2.csv --batch w2 --global-ids --retry")
	}
	balances := func() map[string]string {
		all := map[string]string{}
		for _, payee := range []string{"gus", "ida", "nell", "otto"} {
			var account struct{ Balance string }
			b.ask(&account, "balance", payee+":eur")
			all[payee] = account.Balance
		}
		return all
	}

	// --retry leaves the release's lines to their rejected files. That of sep.csv has paid Ida.
	retryAll()
	require.Equal(t, map[string]string{"gus": "0", "ida": "700", "nell": "0", "otto": "700"}, balances())

	// Such a file runs only under the batch name that it gives, and pays each line once.
	b.expect(2, "nothing was sent", "file-transfer sep-old.csv --batch other")
	run("file-transfer oct-old.csv --batch oct-again")
	run("file-transfer sep-old.csv --batch sep-again")
	run("file-transfer w1-old.csv --batch w1-again")
	retryAll()
	require.Equal(t, map[string]string{"gus": "700", "ida": "700", "nell": "700", "otto": "700"}, balances())

	// The retry of the new batch is found by the id that was refused.
	require.Contains(t, run("find INV-2"), "otto:eur")
}
