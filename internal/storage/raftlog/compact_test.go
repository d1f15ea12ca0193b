package raftlog

import (
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/cockroachdb/pebble/v2/vfs/errorfs"
	"github.com/stretchr/testify/require"
	"go.etcd.io/raft/v3"
	"go.etcd.io/raft/v3/raftpb"

	"raftbank/internal/storage/datadir"
	"raftbank/lab/fixtures/skip"
)

// compactionRun applies random appends, trims and compactions to a log, and keeps all of its
// entries for comparison.
type compactionRun struct {
	t         *testing.T
	rng       *rand.Rand
	fs        vfs.FS
	dir       *datadir.Dir
	log       *Log
	hs        hardState
	entries   []*raftpb.Entry // all of them, from index 1
	preparing *Preparation
	// saved is the checkpoint; the log holds everything after it.
	saved Start
}

func (r *compactionRun) open() {
	r.t.Helper()
	r.dir, r.preparing = mustDir(r.t, r.fs), nil
	var err error
	r.log, err = openLog(r.dir, Options{SegmentBytes: 4096, Voters: []uint64{1, 2, 3}, Start: r.saved, MemoryBytes: 600})
	require.NoError(r.t, err)
}

func (r *compactionRun) last() uint64 { return uint64(len(r.entries)) }

func (r *compactionRun) step() {
	switch k := r.rng.IntN(20); {
	case k < 12:
		back := uint64(0)
		if r.rng.IntN(5) == 0 {
			back = r.rng.Uint64N(min(3, r.last()-r.hs.commit) + 1)
		}
		if back > 0 {
			r.hs.term++
		}
		r.entries = r.entries[:r.last()-back]
		var add []*raftpb.Entry
		for range 1 + r.rng.IntN(3) {
			add = append(add, ent(r.last()+1, r.hs.term, fmt.Sprintf("%d %0*d", r.rng.Uint32(), r.rng.IntN(700), 0)))
			r.entries = append(r.entries[:r.last():r.last()], add[len(add)-1])
		}
		require.NoError(r.t, r.log.Append(hard(r.hs.term, 1, r.hs.commit), add, true))
	case k < 15:
		r.hs.commit += r.rng.Uint64N(r.last() - r.hs.commit + 1)
		require.NoError(r.t, r.log.Append(hard(r.hs.term, 1, r.hs.commit), nil, r.rng.IntN(2) == 0))
	case k < 16:
		require.NoError(r.t, r.log.Mark())
		if p := prepare(r.t, r.log); p != nil {
			r.preparing = p
		} else if r.preparing != nil {
			r.preparing.Run()
		}
	case k < 18:
		r.log.Trim(r.hs.commit)
	case r.hs.commit > r.saved.Index && k == 18:
		// Take a checkpoint, which records the segment where recovery starts.
		require.NoError(r.t, r.log.Append(hard(r.hs.term, 1, r.hs.commit), nil, true))
		g := r.log.SegmentFor(r.hs.commit)
		r.saved = Start{Index: r.hs.commit, Term: r.entries[r.hs.commit-1].GetTerm(), Segment: g}
	default:
		require.NoError(r.t, r.log.Compact(r.saved.Index-min(r.saved.Index, r.rng.Uint64N(20))))
	}
}

// check reads all entries of the log in batches, as Raft does, and compares them and the HardState
// with the expected ones.
func (r *compactionRun) check() {
	r.t.Helper()
	first, _ := r.log.FirstIndex()
	last, _ := r.log.LastIndex()
	require.Equal(r.t, r.last(), last)
	require.LessOrEqual(r.t, first, r.saved.Index+1)

	// Of the entry before the first, only the term is left.
	if first > 1 {
		term, err := r.log.Term(first - 1)
		require.NoError(r.t, err)
		require.Equal(r.t, r.entries[first-2].GetTerm(), term)
		_, err = r.log.Entries(first-1, first, 1)
		require.ErrorIs(r.t, err, raft.ErrCompacted)
	}
	for i := first; i <= last; {
		got, err := r.log.Entries(i, last+1, r.rng.Uint64N(3000))
		require.NoError(r.t, err, "from %d", i)
		require.NotEmpty(r.t, got, "from %d", i)
		for _, e := range got {
			require.Equal(r.t, show(r.entries[i-1]), show(e), "entry %d", i)
			i++
		}
	}

	// The commit index is at least that of the checkpoint.
	hs, _, err := r.log.InitialState()
	require.NoError(r.t, err)
	require.Equal(r.t, r.hs.term, hs.GetTerm())
	require.GreaterOrEqual(r.t, hs.GetCommit(), r.saved.Index)
	require.LessOrEqual(r.t, hs.GetCommit(), r.hs.commit)
}

// The log is trimmed, compacted, crashed and reopened at random. Every entry from FirstIndex on
// must be readable, and that range must include all entries after the checkpoint.
func TestCompactionKeepsEntriesAfterTheCheckpoint(t *testing.T) {
	skip.Slow(t)
	for seed := range uint64(15) {
		if testing.Short() && seed > 1 {
			break
		}
		rng := rand.New(rand.NewPCG(seed, 2))
		mem := vfs.NewCrashableMem()
		r := &compactionRun{t: t, rng: rng, fs: mem, hs: hardState{term: 1, vote: 1}}
		r.open()
		for round := range 12 {
			for range 60 {
				r.step()
				if rng.IntN(6) == 0 {
					r.check()
				}
			}
			// Sync the commit index, which is the only thing that may still be unsynced.
			require.NoError(t, r.log.Append(hard(r.hs.term, 1, r.hs.commit), nil, true))
			if round%2 == 0 {
				require.NoError(t, r.log.Close())
				require.NoError(t, r.dir.Close())
			} else {
				mem = mem.CrashClone(vfs.CrashCloneCfg{UnsyncedDataPercent: 50, RNG: rng})
				r.fs = mem
			}
			r.open()
			r.check()
		}

		// The log was compacted, and its files did not pile up.
		names, err := mem.List(testDir)
		require.NoError(t, err)
		first, _ := r.log.FirstIndex()
		require.NotEqual(t, uint64(1), first, "seed %d", seed)
		require.LessOrEqual(t, len(names), 40, "seed %d", seed)
	}
}

// Opening a log that ends before the checkpoint resets it to continue after the checkpoint. The
// test crashes at each write of that reset, and then restarts twice.
func TestResetSurvivesACrashAtEveryStep(t *testing.T) {
	for at := 1; ; at++ {
		mem := vfs.NewCrashableMem()
		l := mustLog(t, mustDir(t, mem), 4096)
		for i := range uint64(30) {
			require.NoError(t, l.Append(hard(3, 1, i), []*raftpb.Entry{ent(i+1, 3, fmt.Sprintf("%0200d", i))}, true))
		}

		// Open a log of 30 entries at checkpoint 500, and die at write number at.
		start := Start{Index: 500, Term: 4, Segment: l.segment.number}
		clone := mem.CrashClone(vfs.CrashCloneCfg{})
		disk := &swappableFS{FS: clone}
		d := mustDir(t, disk)
		left, died := at, false
		disk.FS = errorfs.Wrap(clone, errorfs.InjectorFunc(func(op errorfs.Op) error {
			if op.Kind.ReadOrWrite() == errorfs.OpIsWrite {
				if left--; left == 0 {
					panic("the process dies")
				}
			}
			return nil
		}))
		func() {
			defer func() { died = recover() != nil }()
			_, err := openLog(d, Options{SegmentBytes: 4096, Start: start})
			require.NoError(t, err)
		}()

		// After the crash, the log continues from the checkpoint, and keeps a new entry.
		rng := rand.New(rand.NewPCG(uint64(at), 3))
		clone = clone.CrashClone(vfs.CrashCloneCfg{UnsyncedDataPercent: 50, RNG: rng})
		for range 2 {
			d = mustDir(t, clone)
			l, err := openLog(d, Options{SegmentBytes: 4096, Start: start, Voters: []uint64{1, 2, 3}})
			require.NoError(t, err)
			first, _ := l.FirstIndex()
			last, _ := l.LastIndex()
			term, err := l.Term(500)
			hs, _, _ := l.InitialState()
			require.NoError(t, err, "died at %d", at)
			require.Equal(t, uint64(501), first, "died at %d", at)
			require.GreaterOrEqual(t, last, uint64(500), "died at %d", at)
			require.Equal(t, uint64(4), term, "died at %d", at)
			require.Equal(t, uint64(500), hs.GetCommit(), "died at %d", at)
			require.Equal(t, uint64(4), hs.GetTerm(), "died at %d", at)
			if last == 500 {
				require.NoError(t, l.Append(nil, []*raftpb.Entry{ent(501, 4, "next")}, true))
			} else {
				e, err := l.Entries(501, 502, 1)
				require.NoError(t, err)
				require.Equal(t, show(ent(501, 4, "next")), show(e[0]))
			}
			require.NoError(t, l.Close())
			require.NoError(t, d.Close())
		}
		if !died {
			return
		}
	}
}

// TestLogMustReachTheCheckpoint removes a segment that the checkpoint needs. Open must report
// damage.
func TestLogMustReachTheCheckpoint(t *testing.T) {
	mem := vfs.NewMem()
	d := mustDir(t, mem)
	l := mustLog(t, d, 4096)
	for i := range uint64(60) {
		require.NoError(t, l.Append(hard(1, 1, i), []*raftpb.Entry{ent(i+1, 1, fmt.Sprintf("%0200d", i))}, true))
	}
	g := l.SegmentFor(20)
	require.NoError(t, l.Close())
	require.NoError(t, d.Close())
	require.NoError(t, mem.Remove(d.File(datadir.Segments.Name(g))))
	for _, start := range []Start{{Index: 20, Term: 1, Segment: g}, {Index: 20, Term: 1, Segment: g + 1}, {Index: 20, Term: 1, Segment: 99}, {}} {
		d := mustDir(t, mem)
		_, err := openLog(d, Options{SegmentBytes: 4096, Start: start})
		require.ErrorIs(t, err, datadir.ErrDamaged, "%+v", start)
		require.NoError(t, d.Close())
	}
}

// The only segment with entries is removed. The empty spare segment must not be mistaken for a log
// that ends at the checkpoint.
func TestSpareSegmentDoesNotHideALostOne(t *testing.T) {
	mem := vfs.NewMem()
	d := mustDir(t, mem)
	l := mustLog(t, d, 4096)
	for i := range uint64(5) {
		require.NoError(t, l.Append(hard(1, 1, i), []*raftpb.Entry{ent(i+1, 1, fmt.Sprintf("%0100d", i))}, true))
	}
	p := prepare(t, l)
	require.NotNil(t, p, "no segment is made in advance")
	p.Run()
	require.NoError(t, l.Close())
	require.NoError(t, d.Close())

	// Leave only the spare segment.
	require.NoError(t, mem.Remove(d.File(datadir.Segments.Name(1))))
	d = mustDir(t, mem)
	gens, err := datadir.Segments.In(d.FS(), d.Path())
	require.NoError(t, err)
	require.Len(t, gens, 1)
	require.Equal(t, uint64(2), gens[0])

	// Opening the log names the missing one.
	_, err = openLog(d, Options{SegmentBytes: 4096, Start: Start{Index: 3, Term: 1, Segment: 1}})
	require.ErrorIs(t, err, datadir.ErrDamaged)
	require.ErrorContains(t, err, datadir.Segments.Name(1)+" is damaged: it is missing")
	require.NoError(t, d.Close())
}

// A valid block is copied over another one, as by a misdirected write. Reading evicted entries from
// that segment must report damage rather than return wrong entries.
func TestMisplacedBlockIsDetectedWhenReadingOldEntries(t *testing.T) {
	for from := range 3 {
		for to := range 3 {
			mem := vfs.NewMem()
			dir := mustDir(t, mem)
			l, err := openLog(dir, Options{SegmentBytes: 4096, Voters: []uint64{1}, MemoryBytes: 100})
			require.NoError(t, err)
			for i := uint64(1); i <= 20; i++ {
				require.NoError(t, l.Append(hard(1, 1, i-1), []*raftpb.Entry{ent(i, 1, "content of an entry")}, true))
			}
			l.Trim(20)

			// Copy one block of the first segment over another.
			name := dir.File(datadir.Segments.Name(1))
			f, err := mem.OpenReadWrite(name, vfs.WriteCategoryUnspecified)
			require.NoError(t, err)
			block := make([]byte, blockAlign)
			_, err = f.ReadAt(block, segmentHeaderSize+int64(from)*blockAlign)
			require.NoError(t, err)
			_, err = f.WriteAt(block, segmentHeaderSize+int64(to)*blockAlign)
			require.NoError(t, err)
			require.NoError(t, f.Close())
			got, damage := readOldEntries(l, 2)
			if from == to {
				require.NoError(t, damage, "undamaged")
				require.NotEmpty(t, got, "undamaged")
				require.Equal(t, uint64(2), got[0].GetIndex(), "undamaged")
			} else {
				require.ErrorIs(t, damage, datadir.ErrDamaged, "block %d in place of block %d", from, to)
			}
		}
	}
}

func readOldEntries(l *Log, lo uint64) ([]*raftpb.Entry, error) {
	got, err := l.Entries(lo, 8, 1<<20)
	if err == raft.ErrCompacted && l.Damage() != "" {
		return got, datadir.ErrDamaged
	}
	return got, err
}

// The log is opened at a checkpoint in a later segment than its reset. The entries from before the
// reset must stay discarded.
func TestCheckpointAfterAResetExcludesDiscardedEntries(t *testing.T) {
	dir := mustDir(t, vfs.NewMem())
	l := mustLog(t, dir, 4096)
	for i := range uint64(3) {
		require.NoError(t, l.Append(hard(3, 1, i), []*raftpb.Entry{ent(i+1, 3, "given up")}, true))
	}
	require.NoError(t, l.Reset(500, 4))
	for i := range uint64(40) {
		require.NoError(t, l.Append(hard(4, 1, 500+i), []*raftpb.Entry{ent(501+i, 4, "behind")}, true))
	}
	number := l.SegmentFor(535)
	require.NoError(t, l.Close())
	require.NotEqual(t, uint64(1), number, "entry 535 is in the segment of the reset")

	// After reopening, the log has exactly the entries since the reset.
	l, err := openLog(dir, Options{SegmentBytes: 4096, Start: Start{Index: 535, Term: 4, Segment: number}})
	require.NoError(t, err)
	first, _ := l.FirstIndex()
	require.Equal(t, uint64(501), first)
	for i := uint64(501); i <= 540; {
		got, err := l.Entries(i, 541, 1<<20)
		require.NoError(t, err)
		for _, e := range got {
			require.Equal(t, i, e.GetIndex(), "%v", e)
			require.Equal(t, uint64(4), e.GetTerm(), "%v", e)
			i++
		}
	}

	// It still knows the term of the reset.
	term, err := l.Term(500)
	require.NoError(t, err)
	require.Equal(t, uint64(4), term)
}

// TestResetNearTheFirstEntry reopens a log whose recovery no longer reads the segment of a reset. A reset
// at index 1 must not be taken for entry 1, and a log that was never reset must keep that entry.
func TestResetNearTheFirstEntry(t *testing.T) {
	for resetAt := range uint64(3) {
		dir := mustDir(t, vfs.NewMem())
		l := mustLog(t, dir, 4096)
		if resetAt > 0 {
			require.NoError(t, l.Reset(resetAt, 1))
		}
		for l.segment.number == 1 {
			fill(t, l, 1)
		}
		fill(t, l, 1)
		start := Start{Index: l.last(), Term: 1, Segment: l.segment.number}
		require.NoError(t, l.Close())

		l, err := openLog(dir, Options{SegmentBytes: 4096, Start: start})
		require.NoError(t, err)
		first, _ := l.FirstIndex()
		require.Equal(t, resetAt+1, first, "reset at %d", resetAt)
		term, err := l.Term(resetAt)
		if resetAt > 0 {
			require.NoError(t, err, "reset at %d", resetAt)
			require.Equal(t, uint64(1), term, "reset at %d", resetAt)
		}
		wantFilled(t, l, resetAt+1, start.Index)
	}
}

// Power fails after a log was reset and has moved on to a spare segment that was prepared before
// the reset. The discarded entries must not reappear, even though recovery no longer reads the
// segment of the reset.
func TestNothingComesBackFromBeforeAReset(t *testing.T) {
	for _, percent := range []int{0, 50, 100} {
		mem := vfs.NewCrashableMem()
		d := mustDir(t, mem)
		l := mustLog(t, d, 4096)
		for fill(t, l, 30); l.segment.off > 4096/2; { // leave room for the reset's block
			fill(t, l, 1)
		}

		// Prepare a spare segment, and then reset the log to index 500.
		for prepare(t, l) == nil {
			fill(t, l, 1)
		}
		l.preparing.Run()
		require.NoError(t, l.Close())
		l, err := openLog(d, Options{SegmentBytes: 4096, Start: Start{Index: 500, Term: 1, Segment: l.segment.number}})
		require.NoError(t, err)
		require.True(t, l.spare)
		require.Len(t, l.segments, 1)

		// Move on to the spare segment, and cut the power.
		for reset := l.segment.number; l.segment.number == reset; {
			fill(t, l, 1)
		}
		start := Start{Index: l.last(), Term: 1, Segment: l.segment.number}
		mem = mem.CrashClone(vfs.CrashCloneCfg{UnsyncedDataPercent: percent, RNG: testRNG(percent)})
		l, err = openLog(mustDir(t, mem), Options{SegmentBytes: 4096, Start: start})
		require.NoError(t, err)

		// The log has only entries from after the reset.
		first, _ := l.FirstIndex()
		require.Greater(t, first, uint64(500), "%d %%", percent)
		require.LessOrEqual(t, first, start.Index+1, "%d %%", percent)
		require.Equal(t, start.Index, l.last(), "%d %%", percent)
		wantFilled(t, l, first, start.Index)
	}
}

// A power failure leaves the current segment empty, and the next block is too large for it, so the
// seal becomes the segment's first block. Recovery that starts there needs a HardState. The seal
// must carry the one from before the large block, whose entries are in the next segment.
func TestSealOfAnEmptySegmentKeepsTheHardState(t *testing.T) {
	mem := vfs.NewCrashableMem()
	d := mustDir(t, mem)
	l := mustLog(t, d, 4096)

	// Crash before the first block of a new segment is synced.
	last, first := uint64(0), l.segment.number
	for l.segment.number == first {
		last++
		require.NoError(t, l.Append(hard(1, 1, last-1), []*raftpb.Entry{ent(last, 1, strings.Repeat("x", 900))}, l.segment.off < 3000))
	}
	d = mustDir(t, mem.CrashClone(vfs.CrashCloneCfg{}))
	l = mustLog(t, d, 4096)
	empty := l.segment.number
	require.NotEqual(t, first, empty)
	require.Equal(t, int64(segmentHeaderSize), l.segment.off)

	// Append the large block, and recover from the empty segment.
	last = l.last() + 1
	require.NoError(t, l.Append(hard(2, 3, last), []*raftpb.Entry{ent(last, 2, strings.Repeat("y", 9000))}, true))
	require.NoError(t, l.Close())
	require.NoError(t, d.Close())
	d = mustDir(t, d.FS())
	l, err := openLog(d, Options{SegmentBytes: 4096, Start: Start{Index: last - 1, Term: 1, Segment: empty}})
	require.NoError(t, err)
	require.Equal(t, hardState{term: 2, vote: 3, commit: last}, l.hs)
	require.Equal(t, last, l.last())
}
