package store

import (
	"bytes"
	"fmt"
	"io"
	"math/rand/v2"
	"testing"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/stretchr/testify/require"
	"go.etcd.io/raft/v3/raftpb"

	"raftbank/internal/core/txn"
	"raftbank/internal/storage/datadir"
	"raftbank/internal/storage/raftlog"
)

const testDir = "/data/2"

func testIdentity() datadir.Identity {
	return datadir.Identity{Bank: txn.BankID{0xaa, 1, 2, 3}, Shard: 1, Server: 2, Incarnation: 77}
}

func testRNG(seed int) *rand.Rand { return rand.New(rand.NewPCG(uint64(seed), 1)) }

func ent(index, term uint64, data string) *raftpb.Entry {
	return &raftpb.Entry{Index: new(index), Term: new(term), Data: []byte(data)}
}

func hard(term, vote, commit uint64) *raftpb.HardState {
	return &raftpb.HardState{Term: new(term), Vote: new(vote), Commit: new(commit)}
}

func show(e *raftpb.Entry) string {
	return fmt.Sprintf("%d/%d/%q", e.GetIndex(), e.GetTerm(), e.GetData())
}

func mustDir(tb testing.TB, fsys vfs.FS) *datadir.Dir {
	tb.Helper()
	d, err := datadir.Open(fsys, testDir, testIdentity())
	require.NoError(tb, err)
	return d
}

// openLog opens a log. If necessary, it first records the founding members that a log requires.
func openLog(d *datadir.Dir, o raftlog.Options) (*raftlog.Log, error) {
	if _, ok := d.Members(); !ok {
		if err := d.SetMembers([]uint64{1, 2, 3}); err != nil {
			return nil, err
		}
	}
	return raftlog.Open(d, o)
}

func mustLog(tb testing.TB, d *datadir.Dir) *raftlog.Log {
	tb.Helper()
	l, err := openLog(d, raftlog.Options{SegmentBytes: 4096, Voters: []uint64{1, 2, 3}})
	require.NoError(tb, err)
	return l
}

// swappableFS is a file system that can be replaced under an open directory.
type swappableFS struct{ vfs.FS }

func readAll(tb testing.TB, fsys vfs.FS, name string) []byte {
	tb.Helper()
	f, err := fsys.Open(name)
	require.NoError(tb, err)
	raw, err := io.ReadAll(f)
	require.NoError(tb, err)
	require.NoError(tb, f.Close())
	return raw
}

func overwrite(tb testing.TB, fsys vfs.FS, name string, data []byte) {
	tb.Helper()
	f, err := fsys.Create(name, vfs.WriteCategoryUnspecified)
	require.NoError(tb, err)
	_, err = f.Write(bytes.Clone(data)) // vfs may modify the buffer
	require.NoError(tb, err)
	require.NoError(tb, f.Sync())
	require.NoError(tb, f.Close())
}

// unlessRace returns n, or the cheaper value race if the race detector is enabled.
func unlessRace(n, race int) int {
	if underRace {
		return race
	}
	return n
}
