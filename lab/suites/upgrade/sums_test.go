//go:build upgrade

package upgrade

import (
	"fmt"
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"

	"raftbank/client"
	"raftbank/internal/storage/sumstore"
)

// A block of sums has 131,072 rows, and a plain transfer takes one.
const blockTransfers = 135_000

// TestStoredSumsAcrossARollback compares reports with those of 0.7.0, which stores no sums.
func TestStoredSumsAcrossARollback(t *testing.T) {
	fromReleases(t, []release{lastOfLevel6}, func(t *testing.T, u *upgrade) {
		// This version stores the sums of a block.
		u.restartAll(u.new)
		u.fillBlock()
		u.trialLines()
		files, err := filepath.Glob(filepath.Join(u.Dir, "*", sumstore.DirName, "*"))
		require.NoError(t, err)
		require.NotEmpty(t, files)
		fromSums := u.trialLines()

		// The release starts beside them, and reports the same.
		u.restartAll(u.old)
		require.Equal(t, fromSums, u.trialLines())

		// It fills another block, which has a backdated payment.
		u.runOld(0, "transfer 901 902 3 --effective-date "+daysAgo(5))
		u.fillBlock()
		want := u.trialLines()
		require.NotEqual(t, fromSums, want)

		// After the second upgrade, the first block's sums are used as they are.
		before, err := os.Stat(files[0])
		require.NoError(t, err)
		u.restartAll(u.new)
		require.Equal(t, want, u.trialLines())
		after, err := os.Stat(files[0])
		require.NoError(t, err)
		require.Equal(t, before.ModTime(), after.ModTime())
	})
}

// fillBlock passes money around among the first accounts of the first cluster.
func (u *upgrade) fillBlock() {
	const batch, accounts = 5000, 500
	for range blockTransfers / batch {
		var transfers []client.Transfer
		for i := range client.Account(batch) {
			transfers = append(transfers, client.Transfer{ID: client.NewID(), From: 1 + i%accounts, To: 1 + (i+1)%accounts, Amount: client.Units(1)})
		}
		_, err := u.Client.TransferBatch(u.t.Context(), transfers)
		require.NoError(u.t, err)
	}
}

func (u *upgrade) trialLines() string {
	trial, err := u.Client.Books().TrialBalance(u.t.Context(), client.ReportQuery{})
	require.NoError(u.t, err)
	return fmt.Sprint(trial.Currencies)
}
