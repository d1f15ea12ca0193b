package raftlog

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/cockroachdb/pebble/v2/vfs/errorfs"
	"go.etcd.io/raft/v3/raftpb"

	"raftbank/internal/storage/datadir"
)

// fill appends n entries of 200 bytes. Each append commits the previous entry.
func fill(t *testing.T, l *Log, n int) {
	t.Helper()
	for range n {
		i := l.last() + 1
		must(t, l.Append(hard(1, 1, i-1), []*raftpb.Entry{ent(i, 1, fmt.Sprintf("%0200d", i))}, true))
	}
}

// wantFilled checks entries that fill has written.
func wantFilled(t *testing.T, l *Log, from, to uint64) {
	t.Helper()
	for i := from; i <= to; i++ {
		got, err := l.Entries(i, i+1, 1)
		if err != nil || show(got[0]) != show(ent(i, 1, fmt.Sprintf("%0200d", i))) {
			t.Fatalf("entry %d: %v, %v", i, got, err)
		}
	}
}

// prepare is Prepare on a healthy disk.
func prepare(t *testing.T, l *Log) *Preparation {
	t.Helper()
	p, err := l.Prepare()
	must(t, err)
	return p
}

func TestPrepareTheNextSegment(t *testing.T) {
	l := mustLog(t, mustDir(t, vfs.NewMem()), 4096)
	if prepare(t, l) != nil {
		t.Error("an empty segment has a successor")
	}
	fill(t, l, 2)
	p := prepare(t, l)
	if p == nil || prepare(t, l) != nil {
		t.Fatal("want one preparation")
	}
	before := l.Written()
	p.Run()
	if prepare(t, l) != nil {
		t.Error("a second successor is prepared")
	}
	if after := l.Written(); !l.spare || after.Bytes-before.Bytes != 4096 || after.Syncs-before.Syncs != 2 {
		t.Errorf("spare %t, written %+v, then %+v", l.spare, before, after)
	}
	before = l.Written()
	fill(t, l, 8)
	if after := l.Written(); l.segment.number != 2 || after.Bytes-before.Bytes >= 4096+1024 {
		t.Errorf("number %d, written %+v, then %+v", l.segment.number, before, after)
	}
	must(t, l.Close())
	must(t, l.dir.Close())
	wantFilled(t, mustLog(t, mustDir(t, l.dir.FS()), 4096), 1, 10)
}

// TestAppendsOvertakeThePreparation fills a segment before the preparation of the next one has run.
// It then closes the log before another preparation has run. Running either late must be harmless.
func TestAppendsOvertakeThePreparation(t *testing.T) {
	l := mustLog(t, mustDir(t, vfs.NewMem()), 4096)
	fill(t, l, 3)
	p := prepare(t, l)
	fill(t, l, 8)
	if l.segment.number != 2 || l.spare {
		t.Fatalf("number %d, spare %t", l.segment.number, l.spare)
	}
	p.Run()
	if p = prepare(t, l); p == nil || l.spare {
		t.Fatal("nothing is prepared in the second segment")
	}
	must(t, l.Close())
	p.Run()
	must(t, l.dir.Close())
	d := mustDir(t, l.dir.FS())
	if gens, err := datadir.Segments.In(d.FS(), d.Path()); err != nil || len(gens) != 2 {
		t.Errorf("segments %v, %v; want 2 segments", gens, err)
	}
	wantFilled(t, mustLog(t, d, 4096), 1, 11)
}

func TestFailedPreparationIsFatal(t *testing.T) {
	mem := vfs.NewMem()
	disk := &swappableFS{mem}
	l := mustLog(t, mustDir(t, disk), 4096)
	fill(t, l, 3)
	cause := errors.New("no space left")
	disk.FS = errorfs.Wrap(mem, errorfs.InjectorFunc(func(op errorfs.Op) error {
		if op.Kind == errorfs.OpCreate {
			return cause
		}
		return nil
	}))
	prepare(t, l).Run()
	if _, err := l.Prepare(); !errors.Is(err, cause) {
		t.Errorf("got %v, want %v", err, cause)
	}
	if err := l.Append(nil, []*raftpb.Entry{ent(4, 1, "")}, true); !errors.Is(err, ErrFailed) {
		t.Errorf("append after it: %v", err)
	}
}

// A log that is compacted as it grows stops creating files. Recovery must ignore the stale bytes in
// the reused segments.
func TestSegmentsAreReused(t *testing.T) {
	mem := vfs.NewMem()
	created := 0
	fsys := errorfs.Wrap(mem, errorfs.InjectorFunc(func(op errorfs.Op) error {
		if op.Kind == errorfs.OpCreate {
			created++
		}
		return nil
	}))
	d := mustDir(t, fsys)
	l, err := openLog(d, Options{SegmentBytes: 4096, Voters: []uint64{1, 2, 3}})
	must(t, err)
	grow := func() {
		for range 40 {
			fill(t, l, 1)
			if p := prepare(t, l); p != nil {
				p.Run()
			}
			must(t, l.Compact(l.last()-min(l.last(), 10)))
		}
	}
	grow()
	before := created
	grow()
	grow()
	if created != before || l.segment.number < 12 {
		t.Errorf("%d segments were created instead of reused, up to number %d", created-before, l.segment.number)
	}
	must(t, l.Close())
	must(t, d.Close())
	start := Start{Index: 115, Term: 1, Segment: l.segment.number - 1}
	again, err := openLog(mustDir(t, mem), Options{SegmentBytes: 4096, Voters: []uint64{1, 2, 3}, Start: start})
	must(t, err)
	if again.last() != 120 {
		t.Errorf("the log ends with entry %d, want 120", again.last())
	}
	wantFilled(t, again, 116, 120)
}

// A large bank compacts its log seldom, and each time releases more files than the usual pool holds.
func TestKeepForReuse(t *testing.T) {
	const segmentBytes, released = 4096, 3 * poolSegments
	created := 0
	fsys := errorfs.Wrap(vfs.NewMem(), errorfs.InjectorFunc(func(op errorfs.Op) error {
		if op.Kind == errorfs.OpCreate {
			created++
		}
		return nil
	}))
	l, err := openLog(mustDir(t, fsys), Options{SegmentBytes: segmentBytes, Voters: []uint64{1, 2, 3}})
	must(t, err)
	l.KeepForReuse(released * segmentBytes)
	growAndCompact := func() {
		for end := l.segment.number + released; l.segment.number < end; {
			fill(t, l, 1)
		}
		must(t, l.Compact(l.last()))
	}
	growAndCompact()
	before := created
	growAndCompact()
	if created != before {
		t.Errorf("%d segments were filled with zeros, want none", created-before)
	}
	must(t, l.Close())
}

// TestCrashAtEveryStepOfReuse takes a crash image before every write operation while a log grows,
// is compacted and reuses its segments. Recovery from each image must find every synced entry and
// no stale one.
func TestCrashAtEveryStepOfReuse(t *testing.T) {
	for _, percent := range []int{0, 40, 100} {
		mem := vfs.NewCrashableMem()
		var saved Start
		synced, written, images := uint64(0), uint64(0), 0
		recover := func(fs vfs.FS) uint64 {
			l, err := openLog(mustDir(t, fs), Options{SegmentBytes: 4096, Voters: []uint64{1, 2, 3}, Start: saved})
			if err != nil {
				t.Fatalf("image %d: %v", images, err)
			}
			first, _ := l.FirstIndex()
			if first > saved.Index+1 || l.last() < synced || l.last() > written {
				t.Fatalf("image %d: entries %d to %d, want from %d on to %d or %d", images, first, l.last(), saved.Index+1, synced, written)
			}
			wantFilled(t, l, saved.Index+1, l.last())
			return l.last()
		}
		fsys := errorfs.Wrap(mem, errorfs.InjectorFunc(func(op errorfs.Op) error {
			if op.Kind.ReadOrWrite() == errorfs.OpIsRead {
				return nil
			}
			images++
			clone := mem.CrashClone(vfs.CrashCloneCfg{UnsyncedDataPercent: percent, RNG: testRNG(images)})
			wantOwnHeaders(t, mustDir(t, clone.CrashClone(vfs.CrashCloneCfg{})))
			first := recover(clone)
			if second := recover(clone.CrashClone(vfs.CrashCloneCfg{})); second != first {
				t.Fatalf("image %d: the log ended with %d, then with %d", images, first, second)
			}
			return nil
		}))
		l := mustLog(t, mustDir(t, fsys), 4096)
		for range 60 {
			written++
			fill(t, l, 1)
			synced = written
			if p := prepare(t, l); p != nil && written%7 != 0 {
				p.Run()
			}
			if written%9 == 0 {
				at := written - 3
				g := l.SegmentFor(at)
				must(t, l.Append(hard(1, 1, written), nil, true))
				saved = Start{Index: at, Term: 1, Segment: g}
				must(t, l.Compact(at))
			}
		}
		if images < 200 || l.segment.number < 6 {
			t.Fatalf("%d images, %d segments", images, l.segment.number)
		}
	}
}

// wantOwnHeaders checks that every segment's header matches its file name, even if a start does not
// need that segment.
func wantOwnHeaders(t *testing.T, d *datadir.Dir) {
	t.Helper()
	numbers, err := datadir.Segments.In(d.FS(), testDir)
	must(t, err)
	for _, number := range numbers {
		f, err := d.FS().Open(d.File(datadir.Segments.Name(number)))
		must(t, err)
		want := segmentHeader(d, number, 4096)
		got := make([]byte, len(want))
		_, err = f.ReadAt(got, 0)
		must(t, err)
		must(t, f.Close())
		if !slices.Equal(got, want) {
			t.Fatalf("segment %d has another one's header", number)
		}
	}
}

// Close removes the files that were kept for reuse, including the one of a pending preparation.
func TestCloseRemovesFilesKeptForReuse(t *testing.T) {
	mem := vfs.NewMem()
	l := mustLog(t, mustDir(t, mem), 4096)
	fill(t, l, 40)
	must(t, l.Compact(35))
	for l.segment.off < 4096/prepareAt {
		fill(t, l, 1)
	}
	prepare(t, l)
	if len(l.unused.pool) == 0 || l.preparing.from == "" {
		t.Fatalf("pool %v, preparing out of %q", l.unused.pool, l.preparing.from)
	}
	must(t, l.Close())
	names, err := mem.List(testDir)
	must(t, err)
	if slices.ContainsFunc(names, func(n string) bool { return strings.HasSuffix(n, datadir.TempSuffix) }) {
		t.Errorf("temporary files remain: %v", names)
	}
}
