package restore

import (
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"

	"raftbank/internal/core/ledger"
	"raftbank/internal/core/shard"
	"raftbank/internal/storage/backup"
)

func salvage(t *testing.T, paths []string, configured *shard.Topology, to backup.Store) error {
	l, err := OpenSurvivors(paths, configured)
	require.NoError(t, err)
	defer l.Close()
	_, err = l.Salvage(t.Context(), SalvageOptions{To: to})
	return err
}

// restoreThroughBackup writes surviving directories as a backup, and restores that.
func restoreThroughBackup(t *testing.T, paths []string, configured *shard.Topology) (dir string, r Restored) {
	store := backup.Dir(filepath.Join(t.TempDir(), "salvaged"))
	require.NoError(t, salvage(t, paths, configured, store))
	points, err := backup.Points(t.Context(), store)
	require.NoError(t, err)
	require.Len(t, points, 1)

	dir = filepath.Join(t.TempDir(), "new")
	r, err = Restore(t.Context(), Options{From: store, Point: &points[0], To: dir})
	require.NoError(t, err)
	return dir, r
}

func TestSalvageKeepsTheOldBankAsAnAncestor(t *testing.T) {
	b := newGrownBank(t)
	dir, r := restoreThroughBackup(t, []string{b.whole(1), b.whole(2), b.whole(3)}, b.grown)
	require.Equal(t, b.grown.Servers(), r.Topology.Servers())
	eachCluster(t, dir, r, func(s *ledger.State) {
		require.Len(t, s.Ancestors(), 2)
		require.Equal(t, [16]byte{1}, s.Ancestors()[0].Bank)
	})
}

func TestSalvageRefusesALocationWithBackups(t *testing.T) {
	b := newGrownBank(t)
	dir, _ := b.backUp()
	err := salvage(t, []string{b.whole(1), b.whole(2), b.whole(3)}, b.grown, backup.Dir(dir))
	require.ErrorAs(t, err, &InputError{})
}
