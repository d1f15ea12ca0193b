package raftlog

import (
	"bytes"
	"fmt"
	"testing"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/stretchr/testify/require"
	"go.etcd.io/raft/v3/raftpb"

	"raftbank/internal/core/txn"
	"raftbank/internal/storage/datadir"
)

var testBank = txn.BankID{0xaa, 1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 11, 12, 13, 14, 0xbb}

func testIdentity() datadir.Identity {
	return datadir.Identity{Bank: testBank, Shard: 1, Server: 2, Incarnation: 77}
}

const testDir = "/data/2"

func ent(index, term uint64, data string) *raftpb.Entry {
	e := &raftpb.Entry{Index: new(index), Term: new(term)}
	if data != "" {
		e.Data = []byte(data)
	}
	return e
}

func hard(term, vote, commit uint64) *raftpb.HardState {
	return &raftpb.HardState{Term: new(term), Vote: new(vote), Commit: new(commit)}
}

func mustDir(tb testing.TB, fsys vfs.FS) *datadir.Dir {
	tb.Helper()
	d, err := datadir.Open(fsys, testDir, testIdentity())
	require.NoError(tb, err)
	return d
}

func mustLog(tb testing.TB, d *datadir.Dir, segmentBytes int64) *Log {
	tb.Helper()
	l, err := openLog(d, Options{SegmentBytes: segmentBytes, Voters: []uint64{1, 2, 3}})
	require.NoError(tb, err)
	return l
}

// openLog opens a log. If necessary, it first records the founding members that a log requires.
func openLog(d *datadir.Dir, o Options) (*Log, error) {
	if _, ok := d.Members(); !ok {
		if err := d.SetMembers([]uint64{1, 2, 3}); err != nil {
			return nil, err
		}
	}
	return Open(d, o)
}

// modelState is the reference model of the tests: the expected content of a log.
type modelState struct {
	hs      hardState
	entries []string // "index/term/type/data"
}

func show(e *raftpb.Entry) string {
	return fmt.Sprintf("%d/%d/%v/%q", e.GetIndex(), e.GetTerm(), e.GetType(), e.GetData())
}

// with returns the model after an append; it shares nothing with m.
func (m modelState) with(hs *raftpb.HardState, entries []*raftpb.Entry) modelState {
	out := modelState{hs: m.hs, entries: append([]string(nil), m.entries...)}
	if hs != nil {
		out.hs = hardStateOf(hs)
	}
	if len(entries) > 0 {
		out.entries = out.entries[:entries[0].GetIndex()-1]
	}
	for _, e := range entries {
		out.entries = append(out.entries, show(e))
	}
	return out
}

func (m modelState) equal(o modelState) bool {
	if m.hs != o.hs || len(m.entries) != len(o.entries) {
		return false
	}
	for i := range m.entries {
		if m.entries[i] != o.entries[i] {
			return false
		}
	}
	return true
}

// stateOf reads a log through raft.Storage.
func stateOf(tb testing.TB, l *Log) modelState {
	tb.Helper()
	hs, conf, err := l.InitialState()
	require.NoError(tb, err)
	require.NotNil(tb, conf)
	require.Len(tb, conf.Voters, 3)
	m := modelState{hs: hardStateOf(hs)}
	last, err := l.LastIndex()
	require.NoError(tb, err)
	entries, err := l.Entries(1, last+1, 1<<40)
	require.NoError(tb, err)
	for i, e := range entries {
		term, err := l.Term(uint64(i) + 1)
		require.NoError(tb, err, "entry %d", i+1)
		require.Equal(tb, e.GetTerm(), term, "entry %d", i+1)
		m.entries = append(m.entries, show(e))
	}
	return m
}

func readAll(tb testing.TB, fsys vfs.FS, name string) []byte {
	tb.Helper()
	f, err := fsys.Open(name)
	require.NoError(tb, err)
	var b bytes.Buffer
	_, err = b.ReadFrom(f)
	require.NoError(tb, err)
	require.NoError(tb, f.Close())
	return b.Bytes()
}

func overwrite(tb testing.TB, fsys vfs.FS, name string, data []byte) {
	tb.Helper()
	f, err := fsys.Create(name, vfs.WriteCategoryUnspecified)
	require.NoError(tb, err)
	_, err = f.Write(bytes.Clone(data)) // vfs may modify the buffer
	require.NoError(tb, err)
	require.NoError(tb, f.Close())
}

// swappableFS is a file system that can be replaced under an open directory.
type swappableFS struct{ vfs.FS }
