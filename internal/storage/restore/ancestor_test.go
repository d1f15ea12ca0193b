package restore

import (
	"bytes"
	"os"
	"path/filepath"
	"slices"
	"testing"

	"github.com/cockroachdb/pebble/v2/vfs"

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
		if err != nil {
			t.Fatal(err)
		}
		m, err := openMember(path, id, r.Topology.Map())
		if err != nil {
			t.Fatal(err)
		}
		f(m.state)
		if err := m.close(); err != nil {
			t.Fatal(err)
		}
	}
}

// A reader that resumes at the end of the shared rows must get the transfers that were in flight.
func TestTransfersInFlightFollowTheSharedRows(t *testing.T) {
	from, point := newGrownBank(t).backUp()
	to := filepath.Join(t.TempDir(), "new")
	r, err := Restore(t.Context(), Options{From: backup.Dir(from), Point: point, To: to})
	if err != nil {
		t.Fatal(err)
	}
	shared, finished := []uint64{point.Shards[0].Rows, point.Shards[1].Rows, point.Shards[2].Rows}, []byte(nil)
	eachCluster(t, to, r, func(s *ledger.State) {
		if a := s.Ancestors(); len(a) != 1 || a[0].Bank != [16]byte{1} || !slices.Equal(a[0].Rows, shared) {
			t.Errorf("%s has the ancestors %v, want bank 1 with the rows %v", s.Shard(), a, shared)
		}
		for _, row := range s.Rows(shared[s.Shard()-1], 100) {
			if row.Kind == ledger.RowCommit {
				finished = append(finished, row.Record.ID()[15])
			}
		}
	})
	if !slices.Equal(finished, []byte{3, 2}) {
		t.Errorf("the rows after the shared ones commit the transfers %v, want 3 and 2", finished)
	}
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
		if err != nil {
			t.Fatal(err)
		}
		if rows := l.books.point.Shards[1].Rows; l.books.shared[1] != rows-c.lacks {
			t.Errorf("%s: %d of %d rows are shared, want all but %d", c.name, l.books.shared[1], rows, c.lacks)
		}
		if err := l.Close(); err != nil {
			t.Fatal(err)
		}
	}
}

// A log that has discarded a block does not complete a majority.
func TestUncommittedRowsAreNotSharedDespiteAServerInDoubt(t *testing.T) {
	b := newGrownBank(t)
	paths := []string{b.whole(1), b.whole(3)}
	b.voters = []uint64{raftID(1), raftID(2), raftID(9)} // the restore gets two of these three voters
	damaged := b.dir(2, len(b.logs[2]), len(b.logs[2])-2)
	name := filepath.Join(damaged, datadir.Segments.Name(1))
	raw, err := os.ReadFile(name)
	if err != nil {
		t.Fatal(err)
	}
	raw[bytes.LastIndex(raw, []byte("RBLK"))] ^= 1
	if err := os.WriteFile(name, raw, 0o600); err != nil {
		t.Fatal(err)
	}
	l, err := OpenSurvivors(append(paths, damaged), b.grown)
	if err != nil {
		t.Fatal(err)
	}
	defer l.Close()
	if rows := l.books.point.Shards[1].Rows; l.books.shared[1] != rows-2 || !l.Clusters[1].InDoubt {
		t.Errorf("%d of %d rows are shared, want all but 2: %+v", l.books.shared[1], rows, l.Clusters[1])
	}
}
