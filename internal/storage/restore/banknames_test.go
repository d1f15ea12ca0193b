package restore

import (
	"context"
	"path/filepath"
	"strings"
	"testing"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/stretchr/testify/require"

	"raftbank/internal/core/ledger"
	"raftbank/internal/core/shard"
	"raftbank/internal/storage/datadir"
)

// TestBankNamesOfSurvivors restores a bank whose upgrade was interrupted: C1 has recorded the names,
// and C2 has not. The second round restores the result of the first, and so replays its new rows.
func TestBankNamesOfSurvivors(t *testing.T) {
	if testing.Short() {
		t.Skip("writes data directories")
	}
	b, names := newGrownBank(t), []string{"@tax", "@escrow"}
	clear(b.logs)
	for _, s := range []shard.ID{1, 2} {
		b.log(s, 0, ledger.Command{Kind: ledger.CmdGenesis, Genesis: &ledger.Genesis{
			Bank: [16]byte{1}, Shard: s, Map: b.founding.Map(), Members: []uint64{raftID(s)}, OpeningBalance: 10, BankAccounts: 5,
		}})
	}
	b.log(1, 0, ledger.Command{Kind: ledger.CmdChange, Changes: append([]ledger.Change{ledger.RaiseLevel(ledger.LevelNames)}, ledger.NameBankAccounts(names)...)})
	paths := []string{b.whole(1), b.whole(2)}
	for restores := uint64(1); restores <= 2; restores++ {
		// A configuration with other names is refused, and the error has the recorded ones.
		for _, other := range [][]string{{"@escrow", "@tax"}, {"@tax"}} {
			b.founding.BankAccounts = other
			_, err := OpenSurvivors(paths, b.founding)
			require.ErrorIs(t, err, shard.ErrOtherBankAccounts, "with %q", other)
			require.True(t, strings.HasSuffix(err.Error(), `["@tax", "@escrow"]`), "with %q", other)
		}

		// With the right names, both restored clusters have them.
		b.founding.BankAccounts = names
		l, err := OpenSurvivors(paths, b.founding)
		require.NoError(t, err)
		to := filepath.Join(t.TempDir(), "new")
		_, err = l.Restore(context.Background(), to, nil)
		l.Close()
		require.NoError(t, err)
		paths = []string{filepath.Join(to, "1"), filepath.Join(to, "2")}
		for _, path := range paths {
			id, err := datadir.ReadIdentity(vfs.Default, path)
			require.NoError(t, err)
			m, err := openMember(path, id, b.founding.Map())
			require.NoError(t, err)

			// Each restore adds an ancestor, which takes one row per cluster.
			require.Equal(t, names, m.state.BankAccounts())
			require.Equal(t, 5+2*restores, m.state.RowCount())
			require.NoError(t, m.close())
		}
	}
}
