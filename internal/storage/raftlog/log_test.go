package raftlog

import (
	"errors"
	"fmt"
	"math"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/cockroachdb/pebble/v2/vfs/errorfs"
	"github.com/stretchr/testify/require"
	"go.etcd.io/raft/v3"
	"go.etcd.io/raft/v3/raftpb"
	"pgregory.net/rapid"

	"raftbank/internal/storage/datadir"
)

func testRNG(seed int) *rand.Rand { return rand.New(rand.NewPCG(uint64(seed), 1)) }

func TestEmptyLogAsRaftStorage(t *testing.T) {
	l := mustLog(t, mustDir(t, vfs.NewMem()), 4096)

	// A new log has its voters, but no HardState.
	hs, conf, err := l.InitialState()
	require.NoError(t, err)
	require.Nil(t, hs)
	require.Equal(t, []uint64{1, 2, 3}, conf.GetVoters())

	// It has neither entries nor a snapshot.
	first, _ := l.FirstIndex()
	last, _ := l.LastIndex()
	term, err := l.Term(0)
	require.NoError(t, err)
	require.Equal(t, uint64(1), first)
	require.Zero(t, last)
	require.Zero(t, term)
	_, err = l.Term(1)
	require.ErrorIs(t, err, raft.ErrUnavailable)
	_, err = l.Snapshot()
	require.ErrorIs(t, err, raft.ErrSnapshotTemporarilyUnavailable)
}

func TestReturnedEntriesAreIsolatedFromAppends(t *testing.T) {
	l := mustLog(t, mustDir(t, vfs.NewMem()), 4096)
	require.NoError(t, l.Append(hard(1, 1, 0), []*raftpb.Entry{ent(1, 1, "a"), ent(2, 1, "b"), ent(3, 1, "c")}, true))
	got, err := l.Entries(1, 3, math.MaxUint64)
	require.NoError(t, err)

	// The caller appends to its slice, and the log replaces entry 2. Neither affects the other.
	_ = append(got, ent(9, 9, "intruder"))
	require.NoError(t, l.Append(hard(2, 1, 0), []*raftpb.Entry{ent(2, 2, "B")}, true))
	require.Equal(t, show(ent(2, 1, "b")), show(got[1]), "an earlier slice changed")
	s := stateOf(t, l)
	require.Len(t, s.entries, 2)
	require.Equal(t, show(ent(2, 2, "B")), s.entries[1])

	// A read returns at least one entry, whatever its size limit.
	one, err := l.Entries(1, 3, 0)
	require.NoError(t, err)
	require.Len(t, one, 1)

	// Entries outside the log give Raft's errors.
	_, err = l.Entries(0, 1, 1)
	require.ErrorIs(t, err, raft.ErrCompacted)
	_, err = l.Entries(2, 4, 1)
	require.ErrorIs(t, err, raft.ErrUnavailable)
}

func TestEntryTypesAndLargeBlocks(t *testing.T) {
	mem := vfs.NewMem()
	d := mustDir(t, mem)
	l := mustLog(t, d, 4096)
	change := ent(1, 1, "conf")
	change.Type = new(raftpb.EntryType_EntryConfChangeV2)
	want := modelState{}
	for _, entries := range [][]*raftpb.Entry{
		{change, ent(2, 1, "")},
		{ent(3, 1, strings.Repeat("x", 8<<20))},
		{ent(4, 1, "small")},
		{ent(5, 1, strings.Repeat("y", 4096-512-512-64))},
	} {
		hs := hard(1, 2, uint64(len(want.entries)))
		require.NoError(t, l.Append(hs, entries, true))
		want = want.with(hs, entries)
	}

	// Reopen the log with another segment size.
	require.NoError(t, l.Mark())
	require.NoError(t, l.Close())
	require.NoError(t, d.Close())
	l = mustLog(t, mustDir(t, mem), 8192)
	require.True(t, stateOf(t, l).equal(want), "the log came back different")
	require.NoError(t, l.Append(hard(1, 2, 5), []*raftpb.Entry{ent(6, 1, "more")}, true))
}

func TestMarkOnlyOnce(t *testing.T) {
	l := mustLog(t, mustDir(t, vfs.NewMem()), 4096)
	require.NoError(t, l.Mark())
	require.Equal(t, uint64(1), l.next, "an empty log was marked")

	// Two marks after an append write one block.
	require.NoError(t, l.Append(hard(1, 1, 0), []*raftpb.Entry{ent(1, 1, "a")}, true))
	require.NoError(t, l.Mark())
	require.NoError(t, l.Mark())
	require.Equal(t, uint64(3), l.next)
	require.Equal(t, blockMark, l.lastKind)

	// A new commit index waits for the next mark.
	require.NoError(t, l.Append(hard(1, 1, 1), nil, false))
	require.Equal(t, uint64(3), l.next, "a commit index was written by itself")
	require.NoError(t, l.Mark())
	require.Equal(t, uint64(4), l.next)
	require.False(t, l.hsPending)
}

func TestAppendPanicsOnImpossibleInput(t *testing.T) {
	for name, call := range map[string]func(l *Log) error{
		"gap":        func(l *Log) error { return l.Append(nil, []*raftpb.Entry{ent(3, 1, "")}, true) },
		"committed":  func(l *Log) error { return l.Append(nil, []*raftpb.Entry{ent(1, 1, "")}, true) },
		"term":       func(l *Log) error { return l.Append(hard(0, 0, 1), nil, true) },
		"commit":     func(l *Log) error { return l.Append(hard(1, 0, 2), nil, true) },
		"index zero": func(l *Log) error { return l.Append(nil, []*raftpb.Entry{ent(0, 1, "")}, true) },
	} {
		t.Run(name, func(t *testing.T) {
			l := mustLog(t, mustDir(t, vfs.NewMem()), 4096)
			require.NoError(t, l.Append(hard(1, 1, 1), []*raftpb.Entry{ent(1, 1, "a")}, true))
			defer func() {
				require.NotNil(t, recover(), "no panic")
			}()
			_ = call(l)
		})
	}
}

// TestWriteFailureIsPermanent fails each write and sync in turn. That append and all later ones
// must fail, although the disk works again. A new process must find every acknowledged entry. What
// it recovers and appends must survive a crash, although the old process never synced its last
// bytes.
func TestWriteFailureIsPermanent(t *testing.T) {
	boom := errors.New("boom")
	for at := 0; ; at++ {
		mem := vfs.NewCrashableMem()
		calls, armed := 0, false
		fsys := errorfs.Wrap(mem, errorfs.InjectorFunc(func(op errorfs.Op) error {
			if !armed || (op.Kind.ReadOrWrite() == errorfs.OpIsRead) {
				return nil
			}
			calls++
			if calls == at+1 {
				return boom
			}
			return nil
		}))
		d := mustDir(t, fsys)
		l := mustLog(t, d, 4096)

		// Append until the failure. The test ends when twelve appends no longer reach it.
		armed = true
		var failed error
		var i uint64
		for i = 1; i <= 12 && failed == nil; i++ {
			failed = l.Append(hard(1, 1, 0), []*raftpb.Entry{ent(i, 1, "x")}, true)
		}
		if failed == nil {
			require.GreaterOrEqual(t, at, 24)
			return
		}

		// The failed append names its block, and is not in the log.
		require.ErrorIs(t, failed, boom, "operation %d", at)
		require.ErrorContains(t, failed, "block", "operation %d", at)
		last, _ := l.LastIndex()
		require.Equal(t, i-2, last, "operation %d", at)

		// Every later write fails too.
		err := l.Append(nil, []*raftpb.Entry{ent(i-1, 1, "x")}, true)
		require.ErrorIs(t, err, ErrFailed, "operation %d: append after failure", at)
		require.ErrorIs(t, err, boom, "operation %d: append after failure", at)
		require.ErrorIs(t, l.Mark(), ErrFailed, "operation %d: mark after failure", at)
		_ = l.Close()
		require.NoError(t, d.Close())
		checkNextProcess(t, mem, i-2)
	}
}

func checkNextProcess(t *testing.T, mem *vfs.MemFS, acknowledged uint64) {
	t.Helper()
	l := mustLog(t, mustDir(t, mem), 4096)
	last, err := l.LastIndex()
	require.NoError(t, err)
	require.GreaterOrEqual(t, last, acknowledged)
	require.LessOrEqual(t, last, acknowledged+1)

	// What was recovered survives a crash, and so does the next append.
	read := stateOf(t, mustLog(t, mustDir(t, mem.CrashClone(vfs.CrashCloneCfg{})), 4096))
	require.True(t, read.equal(stateOf(t, l)), "read %v, after a crash %v", stateOf(t, l), read)
	require.NoError(t, l.Append(nil, []*raftpb.Entry{ent(last+1, 1, "next")}, true))
	added := stateOf(t, mustLog(t, mustDir(t, mem.CrashClone(vfs.CrashCloneCfg{})), 4096))
	require.True(t, added.equal(stateOf(t, l)), "appended %v, after a crash %v", stateOf(t, l), added)
}

// logMachine drives a log and the model with the same random appends; it remembers every state since
// the last one known to be durable.
type logMachine struct {
	model   modelState
	durable modelState
	since   []modelState // states after durable, oldest first
}

func (m *logMachine) step(t *rapid.T, l *Log) {
	var hs *raftpb.HardState
	var entries []*raftpb.Entry
	term := m.model.hs.term
	sync := rapid.IntRange(0, 3).Draw(t, "sync") > 0
	if n := rapid.IntRange(-2, 3).Draw(t, "entries"); n > 0 {
		back := rapid.IntRange(0, min(3, len(m.model.entries)-int(m.model.hs.commit))).Draw(t, "conflict")
		if back > 0 || term == 0 {
			term++
		}
		first := uint64(len(m.model.entries)-back) + 1
		for i := range n {
			data := strings.Repeat("d", rapid.SampledFrom([]int{0, 1, 100, 460, 700, 3000, 9000}).Draw(t, "size"))
			entries = append(entries, ent(first+uint64(i), term, data))
		}
	}
	last := uint64(len(m.model.with(nil, entries).entries))
	if len(entries) == 0 || term != m.model.hs.term || rapid.Bool().Draw(t, "hard state") {
		hs = hard(term, rapid.Uint64Range(0, 3).Draw(t, "vote"), rapid.Uint64Range(m.model.hs.commit, min(last, m.model.hs.commit+3)).Draw(t, "commit"))
	}
	next := m.model.with(hs, entries)
	m.since = append(m.since, next) // it may be durable before Append returns
	require.NoError(t, l.Append(hs, entries, sync))
	m.model = next
	if sync {
		m.settle()
	}
}

func (m *logMachine) settle() { m.durable, m.since = m.model, nil }

// allows reports whether a crash may leave the log in state s.
func (m *logMachine) allows(s modelState) bool {
	return s.equal(m.durable) || slices.ContainsFunc(m.since, s.equal)
}

// recovered checks the state that recovery found, and makes it the model's durable state.
func (m *logMachine) recovered(t *rapid.T, got modelState) {
	require.True(t, m.allows(got), "after a crash: %v\ndurable: %v\nlater: %v", got, m.durable, m.since)
	m.model = got
	m.settle()
}

// TestLogAgainstModel appends, marks, closes and crashes at random, and compares with a slice.
func TestLogAgainstModel(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		mem := vfs.NewCrashableMem()
		d, l := reopen(t, mem)
		m := &logMachine{}
		for range rapid.IntRange(1, 40).Draw(t, "steps") {
			switch rapid.IntRange(0, 9).Draw(t, "step") {
			case 0:
				require.NoError(t, l.Mark())
				m.settle()
			case 1:
				require.NoError(t, errors.Join(l.Close(), d.Close()))
				m.settle()
				d, l = reopen(t, mem)
			case 2: // kill -9: what was written stays in the page cache, unsynced
				require.NoError(t, d.Close())
				d, l = reopen(t, mem)
				m.recovered(t, rapidState(t, l))
			case 3: // power loss
				mem = mem.CrashClone(vfs.CrashCloneCfg{
					UnsyncedDataPercent: rapid.SampledFrom([]int{0, 30, 70, 100}).Draw(t, "kept"),
					RNG:                 testRNG(rapid.IntRange(0, 1000).Draw(t, "seed")),
				})
				d, l = reopen(t, mem)
				m.recovered(t, rapidState(t, l))
			default:
				m.step(t, l)
			}
			got := rapidState(t, l)
			require.True(t, got.equal(m.model), "log %v\nmodel %v", got, m.model)
		}
	})
}

func reopen(t *rapid.T, mem *vfs.MemFS) (*datadir.Dir, *Log) {
	d, err := datadir.Open(mem, testDir, testIdentity())
	require.NoError(t, err)
	l, err := openLog(d, Options{SegmentBytes: 8192, Voters: []uint64{1, 2, 3}})
	require.NoError(t, err)
	return d, l
}

func rapidState(t *rapid.T, l *Log) modelState {
	hs, _, _ := l.InitialState()
	last, _ := l.LastIndex()
	entries, err := l.Entries(1, last+1, math.MaxUint64)
	require.NoError(t, err)
	m := modelState{hs: hardStateOf(hs)}
	for _, e := range entries {
		m.entries = append(m.entries, show(e))
	}
	return m
}

// TestCrashAtEveryOperation takes a crash image before every single operation on the disk, also in the
// middle of an append, a rollover and a recovery, and recovers from it.
func TestCrashAtEveryOperation(t *testing.T) {
	for _, percent := range []int{0, 40, 100} {
		mem := vfs.NewCrashableMem()
		m := &logMachine{}
		images := 0
		fsys := errorfs.Wrap(mem, errorfs.InjectorFunc(func(op errorfs.Op) error {
			if op.Kind.ReadOrWrite() == errorfs.OpIsRead {
				return nil
			}
			images++
			clone := mem.CrashClone(vfs.CrashCloneCfg{UnsyncedDataPercent: percent, RNG: testRNG(images)})
			first := stateOf(t, mustLog(t, mustDir(t, clone), 4096))
			require.True(t, m.allows(first), "image %d (%v): %v\ndurable %v\nlater %v", images, op.Kind, first, m.durable, m.since)

			// A recovered state must be durable: recovery after a second crash must return the same
			// one.
			again := clone.CrashClone(vfs.CrashCloneCfg{})
			second := stateOf(t, mustLog(t, mustDir(t, again), 4096))
			require.True(t, second.equal(first), "image %d: recovered twice: %v, then %v", images, first, second)
			return nil
		}))

		// Append 40 entries, a third of them without a sync.
		l := mustLog(t, mustDir(t, fsys), 4096)
		for i := range uint64(40) {
			hs := hard(i/5+1, 1, i/2)
			entries := []*raftpb.Entry{ent(i+1, i/5+1, strings.Repeat("e", int(i*37%700)))}
			m.since = append(m.since, m.model.with(hs, entries))
			m.model = m.model.with(hs, entries)
			require.NoError(t, l.Append(hs, entries, i%3 != 0))
			if i%3 != 0 {
				m.settle()
			}
			if i%10 == 9 {
				require.NoError(t, l.Mark())
				m.settle()
			}
		}
		require.GreaterOrEqual(t, images, 100)
	}
}

func BenchmarkAppend(b *testing.B) {
	for _, size := range []int{64, 4096, 65536} {
		b.Run(map[int]string{64: "64B", 4096: "4KiB", 65536: "64KiB"}[size], func(b *testing.B) {
			d, err := datadir.Open(vfs.Default, b.TempDir(), testIdentity())
			require.NoError(b, err)
			l := mustLog(b, d, 0)
			data := strings.Repeat("b", size)
			b.SetBytes(int64(size))
			b.ReportAllocs()
			i := uint64(0)
			for b.Loop() {
				i++
				require.NoError(b, l.Append(hard(1, 1, i-1), []*raftpb.Entry{ent(i, 1, data)}, true))
			}
			require.NoError(b, l.Close())
			require.NoError(b, d.Close())
		})
	}
}

// Reading an evicted entry caches the current segment. Entries of that segment that are replaced
// afterwards must not be read from the stale cache.
func TestReplacedEntryIsNotServedFromTheCache(t *testing.T) {
	d := mustDir(t, vfs.NewMem())
	l, err := openLog(d, Options{SegmentBytes: 64 << 10, Voters: []uint64{1, 2, 3}, MemoryBytes: 200})
	require.NoError(t, err)
	pad := fmt.Sprintf("%0100d", 0)
	for i := uint64(1); i <= 10; i++ {
		require.NoError(t, l.Append(hard(1, 1, 0), []*raftpb.Entry{ent(i, 1, "old"+pad)}, true))
	}
	require.NoError(t, l.Append(hard(1, 1, 8), nil, true)) // 9 and 10 are not committed
	l.Trim(8)

	// Read old entries, as for a lagging follower.
	_, err = l.Entries(2, 4, 1<<20)
	require.NoError(t, err)

	// Another leader replaces 9 and 10.
	require.NoError(t, l.Append(hard(2, 2, 8), []*raftpb.Entry{ent(9, 2, "new"+pad), ent(10, 2, "new"+pad)}, true))
	for i := uint64(11); i <= 20; i++ {
		require.NoError(t, l.Append(hard(2, 2, i-1), []*raftpb.Entry{ent(i, 2, "new"+pad)}, true))
	}

	// Once they are evicted too, they are read with the new term.
	l.Trim(19)
	for i := uint64(9); i <= 10; i++ {
		got, err := l.Entries(i, i+1, 1<<20)
		require.NoError(t, err)
		term, _ := l.Term(i)
		require.Equal(t, uint64(2), got[0].GetTerm(), "entry %d", i)
		require.Equal(t, uint64(2), term, "entry %d", i)
	}
}
