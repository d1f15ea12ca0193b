package restore

import (
	"os"
	"path/filepath"
	"testing"
	"time"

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

func TestSalvageRecordsWhereEachClustersDataEnds(t *testing.T) {
	// C1 and C3 have a payment an hour and two hours after the last one of C2.
	b := newGrownBank(t)
	began := b.now
	b.now = began.Add(time.Hour)
	b.log(1, 2, ledger.Command{Kind: ledger.CmdTransfer, Records: pay(testPayment{id: 8, from: 10, to: 11, amount: 1})})
	b.now = began.Add(2 * time.Hour)
	b.log(3, 2, ledger.Command{Kind: ledger.CmdTransfer, Records: pay(testPayment{id: 9, from: 810, to: 811, amount: 1})})

	store := backup.Dir(t.TempDir())
	require.NoError(t, salvage(t, []string{b.whole(1), b.whole(2), b.whole(3)}, b.grown, store))
	points, err := backup.Points(t.Context(), store)
	require.NoError(t, err)
	p := &points[0]
	require.WithinDuration(t, began.Add(time.Hour), p.Shard(1).DataEnd, time.Millisecond)
	require.WithinDuration(t, began, p.Shard(2).DataEnd, time.Millisecond)
	require.WithinDuration(t, began.Add(2*time.Hour), p.Shard(3).DataEnd, time.Millisecond)

	r, err := Restore(t.Context(), Options{From: store, Point: p, To: t.TempDir()})
	require.NoError(t, err)
	require.Equal(t, p.Shard(2).DataEnd, r.ResendFrom)
}

func TestSalvageIntoANewVolume(t *testing.T) {
	b := newGrownBank(t)
	volume := t.TempDir()
	require.NoError(t, os.Mkdir(filepath.Join(volume, "lost+found"), 0o700))
	require.NoError(t, salvage(t, []string{b.whole(1), b.whole(2), b.whole(3)}, b.grown, backup.Dir(volume)))
}

func TestSalvageRefusesALocationWithBackups(t *testing.T) {
	b := newGrownBank(t)
	dir, _ := b.backUp()
	err := salvage(t, []string{b.whole(1), b.whole(2), b.whole(3)}, b.grown, backup.Dir(dir))
	require.ErrorAs(t, err, &InputError{})
}
