package raftlog

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/cockroachdb/pebble/v2/vfs/errorfs"
	"go.etcd.io/raft/v3"
	"go.etcd.io/raft/v3/raftpb"

	"raftbank/internal/storage/datadir"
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
	must(r.t, err)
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
		must(r.t, r.log.Append(hard(r.hs.term, 1, r.hs.commit), add, true))
	case k < 15:
		r.hs.commit += r.rng.Uint64N(r.last() - r.hs.commit + 1)
		must(r.t, r.log.Append(hard(r.hs.term, 1, r.hs.commit), nil, r.rng.IntN(2) == 0))
	case k < 16:
		must(r.t, r.log.Mark())
		if p := prepare(r.t, r.log); p != nil {
			r.preparing = p
		} else if r.preparing != nil {
			r.preparing.Run()
		}
	case k < 18:
		r.log.Trim(r.hs.commit)
	case r.hs.commit > r.saved.Index && k == 18:
		// Take a checkpoint, which records the segment where recovery starts.
		must(r.t, r.log.Append(hard(r.hs.term, 1, r.hs.commit), nil, true))
		g := r.log.SegmentFor(r.hs.commit)
		r.saved = Start{Index: r.hs.commit, Term: r.entries[r.hs.commit-1].GetTerm(), Segment: g}
	default:
		must(r.t, r.log.Compact(r.saved.Index-min(r.saved.Index, r.rng.Uint64N(20))))
	}
}

// check reads all entries of the log in batches, as Raft does, and compares them and the HardState
// with the expected ones.
func (r *compactionRun) check() {
	r.t.Helper()
	first, _ := r.log.FirstIndex()
	last, _ := r.log.LastIndex()
	if last != r.last() || first > r.saved.Index+1 {
		r.t.Fatalf("entries %d to %d; want up to %d, and from the checkpoint %d on", first, last, r.last(), r.saved.Index)
	}
	if first > 1 {
		if term, err := r.log.Term(first - 1); err != nil || term != r.entries[first-2].GetTerm() {
			r.t.Fatalf("term before the first is %d, %v; want %d", term, err, r.entries[first-2].GetTerm())
		}
		if _, err := r.log.Entries(first-1, first, 1); !errors.Is(err, raft.ErrCompacted) {
			r.t.Fatalf("entry %d before the first: %v", first-1, err)
		}
	}
	for i := first; i <= last; {
		got, err := r.log.Entries(i, last+1, r.rng.Uint64N(3000))
		if err != nil || len(got) == 0 {
			r.t.Fatalf("%d entries from %d on: %v", len(got), i, err)
		}
		for _, e := range got {
			if show(e) != show(r.entries[i-1]) {
				r.t.Fatalf("entry %d is %.60s, want %.60s", i, show(e), show(r.entries[i-1]))
			}
			i++
		}
	}
	hs, _, err := r.log.InitialState()
	must(r.t, err)
	if hs.GetTerm() != r.hs.term || hs.GetCommit() < r.saved.Index || hs.GetCommit() > r.hs.commit {
		r.t.Fatalf("HardState %v, want %+v", hs, r.hs)
	}
}

// The log is trimmed, compacted, crashed and reopened at random. Every entry from FirstIndex on
// must be readable, and that range must include all entries after the checkpoint.
func TestCompactionKeepsEntriesAfterTheCheckpoint(t *testing.T) {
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
			must(t, r.log.Append(hard(r.hs.term, 1, r.hs.commit), nil, true))
			if round%2 == 0 {
				must(t, r.log.Close())
				must(t, r.dir.Close())
			} else {
				mem = mem.CrashClone(vfs.CrashCloneCfg{UnsyncedDataPercent: 50, RNG: rng})
				r.fs = mem
			}
			r.open()
			r.check()
		}
		names, err := mem.List(testDir)
		must(t, err)
		if first, _ := r.log.FirstIndex(); first == 1 || len(names) > 40 {
			t.Errorf("seed %d: first entry %d, files %v", seed, first, names)
		}
	}
}

// Opening a log that ends before the checkpoint resets it to continue after the checkpoint. The
// test crashes at each write of that reset, and then restarts twice.
func TestResetSurvivesACrashAtEveryStep(t *testing.T) {
	for at := 1; ; at++ {
		mem := vfs.NewCrashableMem()
		l := mustLog(t, mustDir(t, mem), 4096)
		for i := range uint64(30) {
			must(t, l.Append(hard(3, 1, i), []*raftpb.Entry{ent(i+1, 3, fmt.Sprintf("%0200d", i))}, true))
		}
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
			must(t, err)
		}()
		rng := rand.New(rand.NewPCG(uint64(at), 3))
		clone = clone.CrashClone(vfs.CrashCloneCfg{UnsyncedDataPercent: 50, RNG: rng})
		for range 2 {
			d = mustDir(t, clone)
			l, err := openLog(d, Options{SegmentBytes: 4096, Start: start, Voters: []uint64{1, 2, 3}})
			must(t, err)
			first, _ := l.FirstIndex()
			last, _ := l.LastIndex()
			term, err := l.Term(500)
			hs, _, _ := l.InitialState()
			if first != 501 || last < 500 || term != 4 || err != nil || hs.GetCommit() != 500 || hs.GetTerm() != 4 {
				t.Fatalf("died at %d: entries %d to %d, term %d (%v), %v", at, first, last, term, err, hs)
			}
			if last == 500 {
				must(t, l.Append(nil, []*raftpb.Entry{ent(501, 4, "next")}, true))
			} else if e, err := l.Entries(501, 502, 1); err != nil || show(e[0]) != show(ent(501, 4, "next")) {
				t.Fatalf("got %v, %v; want entry 501 of term 4", e, err)
			}
			must(t, l.Close())
			must(t, d.Close())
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
		must(t, l.Append(hard(1, 1, i), []*raftpb.Entry{ent(i+1, 1, fmt.Sprintf("%0200d", i))}, true))
	}
	g := l.SegmentFor(20)
	must(t, l.Close())
	must(t, d.Close())
	must(t, mem.Remove(d.File(datadir.Segments.Name(g))))
	for _, start := range []Start{{Index: 20, Term: 1, Segment: g}, {Index: 20, Term: 1, Segment: g + 1}, {Index: 20, Term: 1, Segment: 99}, {}} {
		d := mustDir(t, mem)
		if _, err := openLog(d, Options{SegmentBytes: 4096, Start: start}); !errors.Is(err, datadir.ErrDamaged) {
			t.Errorf("%+v: %v, want ErrDamaged", start, err)
		}
		must(t, d.Close())
	}
}

// The only segment with entries is removed. The empty spare segment must not be mistaken for a log
// that ends at the checkpoint.
func TestSpareSegmentDoesNotHideALostOne(t *testing.T) {
	mem := vfs.NewMem()
	d := mustDir(t, mem)
	l := mustLog(t, d, 4096)
	for i := range uint64(5) {
		must(t, l.Append(hard(1, 1, i), []*raftpb.Entry{ent(i+1, 1, fmt.Sprintf("%0100d", i))}, true))
	}
	p := prepare(t, l)
	if p == nil {
		t.Fatal("no segment is made in advance")
	}
	p.Run()
	must(t, l.Close())
	must(t, d.Close())
	must(t, mem.Remove(d.File(datadir.Segments.Name(1))))
	d = mustDir(t, mem)
	if gens, err := datadir.Segments.In(d.FS(), d.Path()); err != nil || len(gens) != 1 || gens[0] != 2 {
		t.Fatalf("segments %v, %v; want the unused one", gens, err)
	}
	_, err := openLog(d, Options{SegmentBytes: 4096, Start: Start{Index: 3, Term: 1, Segment: 1}})
	if !errors.Is(err, datadir.ErrDamaged) || !strings.Contains(err.Error(), datadir.Segments.Name(1)+" is damaged: it is missing") {
		t.Errorf("got %v, want ErrDamaged for the missing segment 1", err)
	}
	must(t, d.Close())
}

// A valid block is copied over another one, as by a misdirected write. Reading evicted entries from
// that segment must report damage rather than return wrong entries.
func TestMisplacedBlockIsDetectedWhenReadingOldEntries(t *testing.T) {
	for from := range 3 {
		for to := range 3 {
			mem := vfs.NewMem()
			dir := mustDir(t, mem)
			l, err := openLog(dir, Options{SegmentBytes: 4096, Voters: []uint64{1}, MemoryBytes: 100})
			must(t, err)
			for i := uint64(1); i <= 20; i++ {
				must(t, l.Append(hard(1, 1, i-1), []*raftpb.Entry{ent(i, 1, "content of an entry")}, true))
			}
			l.Trim(20)
			name := dir.File(datadir.Segments.Name(1))
			f, err := mem.OpenReadWrite(name, vfs.WriteCategoryUnspecified)
			must(t, err)
			block := make([]byte, blockAlign)
			_, err = f.ReadAt(block, segmentHeaderSize+int64(from)*blockAlign)
			must(t, err)
			_, err = f.WriteAt(block, segmentHeaderSize+int64(to)*blockAlign)
			must(t, err)
			must(t, f.Close())
			got, damage := readOldEntries(l, 2)
			if from == to && (damage != nil || len(got) == 0 || got[0].GetIndex() != 2) {
				t.Errorf("undamaged: got %v, %v", got, damage)
			}
			if from != to && !errors.Is(damage, datadir.ErrDamaged) {
				t.Errorf("block %d in place of block %d: got %v, %v; want damage", from, to, got, damage)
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
		must(t, l.Append(hard(3, 1, i), []*raftpb.Entry{ent(i+1, 3, "given up")}, true))
	}
	must(t, l.Reset(500, 4))
	for i := range uint64(40) {
		must(t, l.Append(hard(4, 1, 500+i), []*raftpb.Entry{ent(501+i, 4, "behind")}, true))
	}
	number := l.SegmentFor(535)
	must(t, l.Close())
	if number == 1 {
		t.Fatal("entry 535 is in the segment of the reset")
	}
	l, err := openLog(dir, Options{SegmentBytes: 4096, Start: Start{Index: 535, Term: 4, Segment: number}})
	must(t, err)
	if first, _ := l.FirstIndex(); first != 501 {
		t.Fatalf("the log begins with entry %d, want 501", first)
	}
	for i := uint64(501); i <= 540; {
		got, err := l.Entries(i, 541, 1<<20)
		must(t, err)
		for _, e := range got {
			if e.GetIndex() != i || e.GetTerm() != 4 {
				t.Fatalf("got %v for entry %d", e, i)
			}
			i++
		}
	}
	if term, err := l.Term(500); err != nil || term != 4 {
		t.Errorf("term of entry 500: %d, %v", term, err)
	}
}

// TestResetNearTheFirstEntry reopens a log whose recovery no longer reads the segment of a reset. A reset
// at index 1 must not be taken for entry 1, and a log that was never reset must keep that entry.
func TestResetNearTheFirstEntry(t *testing.T) {
	for resetAt := range uint64(3) {
		dir := mustDir(t, vfs.NewMem())
		l := mustLog(t, dir, 4096)
		if resetAt > 0 {
			must(t, l.Reset(resetAt, 1))
		}
		for l.segment.number == 1 {
			fill(t, l, 1)
		}
		fill(t, l, 1)
		start := Start{Index: l.last(), Term: 1, Segment: l.segment.number}
		must(t, l.Close())

		l, err := openLog(dir, Options{SegmentBytes: 4096, Start: start})
		must(t, err)
		if first, _ := l.FirstIndex(); first != resetAt+1 {
			t.Fatalf("reset at %d: the log begins with entry %d, want %d", resetAt, first, resetAt+1)
		}
		if term, err := l.Term(resetAt); resetAt > 0 && (err != nil || term != 1) {
			t.Errorf("reset at %d: its term is %d, %v; want 1", resetAt, term, err)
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
		for prepare(t, l) == nil {
			fill(t, l, 1)
		}
		l.preparing.Run()
		must(t, l.Close())
		l, err := openLog(d, Options{SegmentBytes: 4096, Start: Start{Index: 500, Term: 1, Segment: l.segment.number}})
		must(t, err)
		if !l.spare || len(l.segments) != 1 {
			t.Fatalf("spare %t, segments %+v", l.spare, l.segments)
		}
		for reset := l.segment.number; l.segment.number == reset; {
			fill(t, l, 1)
		}
		start := Start{Index: l.last(), Term: 1, Segment: l.segment.number}
		mem = mem.CrashClone(vfs.CrashCloneCfg{UnsyncedDataPercent: percent, RNG: testRNG(percent)})
		l, err = openLog(mustDir(t, mem), Options{SegmentBytes: 4096, Start: start})
		must(t, err)
		first, _ := l.FirstIndex()
		if first <= 500 || first > start.Index+1 || l.last() != start.Index {
			t.Errorf("%d %%: the log claims entries %d to %d; it was reset to 500 and had reached %d", percent, first, l.last(), start.Index)
		}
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
	last, first := uint64(0), l.segment.number
	for l.segment.number == first {
		last++
		must(t, l.Append(hard(1, 1, last-1), []*raftpb.Entry{ent(last, 1, strings.Repeat("x", 900))}, l.segment.off < 3000))
	}
	d = mustDir(t, mem.CrashClone(vfs.CrashCloneCfg{}))
	l = mustLog(t, d, 4096)
	empty := l.segment.number
	if empty == first || l.segment.off != segmentHeaderSize {
		t.Fatalf("segment %d goes on at %d", empty, l.segment.off)
	}
	last = l.last() + 1
	must(t, l.Append(hard(2, 3, last), []*raftpb.Entry{ent(last, 2, strings.Repeat("y", 9000))}, true))
	must(t, l.Close())
	must(t, d.Close())
	d = mustDir(t, d.FS())
	l, err := openLog(d, Options{SegmentBytes: 4096, Start: Start{Index: last - 1, Term: 1, Segment: empty}})
	if err != nil {
		t.Fatal(err)
	}
	if l.hs != (hardState{term: 2, vote: 3, commit: last}) || l.last() != last {
		t.Errorf("%+v, entry %d; want entry %d", l.hs, l.last(), last)
	}
}
