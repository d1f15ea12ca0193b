package raftlog

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/cockroachdb/pebble/v2/vfs/errorfs"
	"github.com/stretchr/testify/require"
	"go.etcd.io/raft/v3/raftpb"

	"raftbank/internal/storage/datadir"
)

// fill appends n entries of 200 bytes. Each append commits the previous entry.
func fill(t *testing.T, l *Log, n int) {
	t.Helper()
	for range n {
		i := l.last() + 1
		require.NoError(t, l.Append(hard(1, 1, i-1), []*raftpb.Entry{ent(i, 1, fmt.Sprintf("%0200d", i))}, true))
	}
}

// wantFilled checks entries that fill has written.
func wantFilled(t *testing.T, l *Log, from, to uint64) {
	t.Helper()
	for i := from; i <= to; i++ {
		got, err := l.Entries(i, i+1, 1)
		require.NoError(t, err, "entry %d", i)
		require.Equal(t, show(ent(i, 1, fmt.Sprintf("%0200d", i))), show(got[0]), "entry %d", i)
	}
}

// prepare is Prepare on a healthy disk.
func prepare(t *testing.T, l *Log) *Preparation {
	t.Helper()
	p, err := l.Prepare()
	require.NoError(t, err)
	return p
}

func TestPrepareTheNextSegment(t *testing.T) {
	l := mustLog(t, mustDir(t, vfs.NewMem()), 4096)
	require.Nil(t, prepare(t, l), "an empty segment has a successor")

	// Once the segment fills, its successor is prepared exactly once.
	fill(t, l, 2)
	p := prepare(t, l)
	require.NotNil(t, p)
	require.Nil(t, prepare(t, l))
	before := l.Written()
	p.Run()
	require.Nil(t, prepare(t, l), "a second successor is prepared")

	// The preparation has written the whole file, and synced it and its directory.
	after := l.Written()
	require.True(t, l.spare)
	require.Equal(t, uint64(4096), after.Bytes-before.Bytes)
	require.Equal(t, uint64(2), after.Syncs-before.Syncs)

	// Moving on to that segment does not write it again.
	before = l.Written()
	fill(t, l, 8)
	after = l.Written()
	require.Equal(t, uint64(2), l.segment.number)
	require.Less(t, after.Bytes-before.Bytes, uint64(4096+1024))

	// All entries survive a restart.
	require.NoError(t, l.Close())
	require.NoError(t, l.dir.Close())
	wantFilled(t, mustLog(t, mustDir(t, l.dir.FS()), 4096), 1, 10)
}

// TestAppendsOvertakeThePreparation fills a segment before the preparation of the next one has run.
// It then closes the log before another preparation has run. Running either late must be harmless.
func TestAppendsOvertakeThePreparation(t *testing.T) {
	l := mustLog(t, mustDir(t, vfs.NewMem()), 4096)
	fill(t, l, 3)
	p := prepare(t, l)
	fill(t, l, 8)
	require.Equal(t, uint64(2), l.segment.number)
	require.False(t, l.spare)

	// The overtaken preparation adds no spare segment.
	p.Run()
	p = prepare(t, l)
	require.NotNil(t, p)
	require.False(t, l.spare)

	// Nor does one that runs after Close.
	require.NoError(t, l.Close())
	p.Run()
	require.NoError(t, l.dir.Close())
	d := mustDir(t, l.dir.FS())
	gens, err := datadir.Segments.In(d.FS(), d.Path())
	require.NoError(t, err)
	require.Len(t, gens, 2)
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
	_, err := l.Prepare()
	require.ErrorIs(t, err, cause)
	require.ErrorIs(t, l.Append(nil, []*raftpb.Entry{ent(4, 1, "")}, true), ErrFailed, "append after it")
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
	require.NoError(t, err)
	grow := func() {
		for range 40 {
			fill(t, l, 1)
			if p := prepare(t, l); p != nil {
				p.Run()
			}
			require.NoError(t, l.Compact(l.last()-min(l.last(), 10)))
		}
	}

	// After the first round, the log moves through more segments without creating a file.
	grow()
	before := created
	grow()
	grow()
	require.Equal(t, before, created)
	require.GreaterOrEqual(t, l.segment.number, uint64(12))

	// A restart finds exactly the entries that were written.
	require.NoError(t, l.Close())
	require.NoError(t, d.Close())
	start := Start{Index: 115, Term: 1, Segment: l.segment.number - 1}
	again, err := openLog(mustDir(t, mem), Options{SegmentBytes: 4096, Voters: []uint64{1, 2, 3}, Start: start})
	require.NoError(t, err)
	require.Equal(t, uint64(120), again.last())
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
	require.NoError(t, err)
	l.KeepForReuse(released * segmentBytes)
	growAndCompact := func() {
		for end := l.segment.number + released; l.segment.number < end; {
			fill(t, l, 1)
		}
		require.NoError(t, l.Compact(l.last()))
	}

	// The second round needs no new file.
	growAndCompact()
	before := created
	growAndCompact()
	require.Equal(t, before, created)
	require.NoError(t, l.Close())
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
			require.NoError(t, err)
			first, _ := l.FirstIndex()
			require.LessOrEqual(t, first, saved.Index+1, "image %d", images)
			require.GreaterOrEqual(t, l.last(), synced, "image %d", images)
			require.LessOrEqual(t, l.last(), written, "image %d", images)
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

			// A second crash after recovery changes nothing.
			first := recover(clone)
			require.Equal(t, first, recover(clone.CrashClone(vfs.CrashCloneCfg{})), "image %d", images)
			return nil
		}))

		// Grow the log, and compact it after every ninth entry.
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
				require.NoError(t, l.Append(hard(1, 1, written), nil, true))
				saved = Start{Index: at, Term: 1, Segment: g}
				require.NoError(t, l.Compact(at))
			}
		}
		require.GreaterOrEqual(t, images, 200)
		require.GreaterOrEqual(t, l.segment.number, uint64(6))
	}
}

// wantOwnHeaders checks that every segment's header matches its file name, even if a start does not
// need that segment.
func wantOwnHeaders(t *testing.T, d *datadir.Dir) {
	t.Helper()
	numbers, err := datadir.Segments.In(d.FS(), testDir)
	require.NoError(t, err)
	for _, number := range numbers {
		f, err := d.FS().Open(d.File(datadir.Segments.Name(number)))
		require.NoError(t, err)
		want := segmentHeader(d, number, 4096)
		got := make([]byte, len(want))
		_, err = f.ReadAt(got, 0)
		require.NoError(t, err)
		require.NoError(t, f.Close())
		require.Equal(t, want, got, "segment %d has another one's header", number)
	}
}

// Close removes the files that were kept for reuse, including the one of a pending preparation.
func TestCloseRemovesFilesKeptForReuse(t *testing.T) {
	mem := vfs.NewMem()
	l := mustLog(t, mustDir(t, mem), 4096)
	fill(t, l, 40)
	require.NoError(t, l.Compact(35))
	for l.segment.off < 4096/prepareAt {
		fill(t, l, 1)
	}
	prepare(t, l)

	// Files are waiting for reuse, and the preparation has taken one.
	require.NotEmpty(t, l.unused.pool)
	require.NotEmpty(t, l.preparing.from)
	require.NoError(t, l.Close())
	names, err := mem.List(testDir)
	require.NoError(t, err)
	require.False(t, slices.ContainsFunc(names, func(n string) bool { return strings.HasSuffix(n, datadir.TempSuffix) }), "temporary files remain: %v", names)
}
