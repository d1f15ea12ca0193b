package restore

import (
	"context"
	"errors"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/cockroachdb/pebble/v2/vfs"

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
		for _, other := range [][]string{{"@escrow", "@tax"}, {"@tax"}} {
			b.founding.BankAccounts = other
			if _, err := OpenSurvivors(paths, b.founding); !errors.Is(err, shard.ErrOtherBankAccounts) || !strings.HasSuffix(err.Error(), `["@tax", "@escrow"]`) {
				t.Fatalf("with %q: %v, want ErrOtherBankAccounts with the recorded names", other, err)
			}
		}
		b.founding.BankAccounts = names
		l, err := OpenSurvivors(paths, b.founding)
		if err != nil {
			t.Fatal(err)
		}
		to := filepath.Join(t.TempDir(), "new")
		_, err = l.Restore(context.Background(), to, nil)
		l.Close()
		if err != nil {
			t.Fatal(err)
		}
		paths = []string{filepath.Join(to, "1"), filepath.Join(to, "2")}
		for _, path := range paths {
			id, err := datadir.ReadIdentity(vfs.Default, path)
			if err != nil {
				t.Fatal(err)
			}
			m, err := openMember(path, id, b.founding.Map())
			if err != nil {
				t.Fatal(err)
			}
			if got := m.state.BankAccounts(); !slices.Equal(got, names) || m.state.RowCount() != 5+2*restores { // an ancestor has a row per cluster
				t.Errorf("%s has the names %q in %d rows", id.Shard, got, m.state.RowCount())
			}
			if err := m.close(); err != nil {
				t.Fatal(err)
			}
		}
	}
}
