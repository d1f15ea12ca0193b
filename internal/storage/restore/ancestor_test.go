package restore

import (
	"bytes"
	"os"
	"path/filepath"
	"testing"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/stretchr/testify/require"

	"raftbank/internal/core/ledger"
	"raftbank/internal/storage/backup"
	"raftbank/internal/storage/datadir"
)

// eachCluster calls f with the state of every cluster of a restored bank.
func eachCluster(t *testing.T, dir string, r Restored, f func(*ledger.State)) {
	t.Helper()
	for _, c := range r.Topology.Clusters {
		path := filepath.Join(dir, c.Servers[0].ID.String())
		id, err := datadir.ReadIdentity(vfs.Default, path)
		require.NoError(t, err)
		m, err := openMember(path, id, r.Topology.Map())
		require.NoError(t, err)
		f(m.state)
		require.NoError(t, m.close())
	}
}

// A reader that resumes at the end of the shared rows must get the transfers that were in flight.
func TestTransfersInFlightFollowTheSharedRows(t *testing.T) {
	from, point := newGrownBank(t).backUp()
	to := filepath.Join(t.TempDir(), "new")
	r, err := Restore(t.Context(), Options{From: backup.Dir(from), Point: point, To: to})
	require.NoError(t, err)

	// Every cluster records the old bank, and how many rows it shares with it.
	shared, finished := []uint64{point.Shards[0].Rows, point.Shards[1].Rows, point.Shards[2].Rows}, []byte(nil)
	eachCluster(t, to, r, func(s *ledger.State) {
		a := s.Ancestors()
		require.Len(t, a, 1)
		require.Equal(t, [16]byte{1}, a[0].Bank)
		require.Equal(t, shared, a[0].Rows)
		for _, row := range s.Rows(shared[s.Shard()-1], 100) {
			if row.Kind == ledger.RowCommit {
				finished = append(finished, row.Record.ID()[15])
			}
		}
	})

	// The rows after those commit the transfers 3 and 2.
	require.Equal(t, []byte{3, 2}, finished)
}

// The end of a minority's log may have been replaced, so the old bank's positions there mean nothing.
func TestUncommittedRowsOfAMinorityAreNotShared(t *testing.T) {
	b := newGrownBank(t)
	for _, c := range []struct {
		name   string
		voters []uint64
		lacks  uint64
	}{{"one server of one", []uint64{raftID(2)}, 0}, {"one server of three", []uint64{raftID(2), raftID(8), raftID(9)}, 2}} {
		b.voters = nil
		paths := []string{b.whole(1), b.whole(3)}
		b.voters = c.voters
		l, err := OpenSurvivors(append(paths, b.dir(2, len(b.logs[2]), len(b.logs[2])-2)), b.grown)
		require.NoError(t, err)
		require.Equal(t, l.books.point.Shards[1].Rows-c.lacks, l.books.shared[1], c.name)
		require.NoError(t, l.Close())
	}
}

// A log that has discarded a block does not complete a majority.
func TestUncommittedRowsAreNotSharedDespiteAServerInDoubt(t *testing.T) {
	b := newGrownBank(t)
	paths := []string{b.whole(1), b.whole(3)}
	b.voters = []uint64{raftID(1), raftID(2), raftID(9)} // the restore gets two of these three voters

	// Damage the last block of a log whose last two entries are not committed.
	damaged := b.dir(2, len(b.logs[2]), len(b.logs[2])-2)
	name := filepath.Join(damaged, datadir.Segments.Name(1))
	raw, err := os.ReadFile(name)
	require.NoError(t, err)
	raw[bytes.LastIndex(raw, []byte("RBLK"))] ^= 1
	require.NoError(t, os.WriteFile(name, raw, 0o600))

	// Their rows are not shared.
	l, err := OpenSurvivors(append(paths, damaged), b.grown)
	require.NoError(t, err)
	defer l.Close()
	require.Equal(t, l.books.point.Shards[1].Rows-2, l.books.shared[1])
	require.True(t, l.Clusters[1].InDoubt)
}
