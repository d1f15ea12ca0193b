package raftlog

import (
	"bytes"
	"fmt"
	"testing"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/cockroachdb/pebble/v2/vfs/errorfs"
	"github.com/stretchr/testify/require"
	"go.etcd.io/raft/v3/raftpb"

	"raftbank/internal/storage/datadir"
)

// runTasks runs the log's background work.
func runTasks(t *testing.T, l *Log) {
	t.Helper()
	for {
		task, err := l.NextTask()
		require.NoError(t, err)
		if task == nil {
			return
		}
		task.Run()
	}
}

// beginPurge performs step 1, and returns the checkpoint that step 2 would write.
func beginPurge(t *testing.T, l *Log) Start {
	t.Helper()
	for range 3 {
		runTasks(t, l)
		moved, err := l.BeginPurge(l.hs.commit)
		require.NoError(t, err)
		if moved != (Start{}) {
			return Start{Index: moved.Index, Term: moved.Term, Segment: l.SegmentFor(moved.Index)}
		}
	}
	t.Fatal("the log does not move")
	return Start{}
}

func endPurge(t *testing.T, l *Log, checkpoint Start) {
	t.Helper()
	ended, err := l.EndPurge(checkpoint)
	require.NoError(t, err)
	require.True(t, ended)
	runTasks(t, l)
}

// filesWith returns the names of the log's files that contain a text.
func filesWith(t *testing.T, d *datadir.Dir, text string) (files []string) {
	t.Helper()
	names, err := d.FS().List(testDir)
	require.NoError(t, err)
	for _, name := range names {
		if bytes.Contains(readAll(t, d.FS(), d.File(name)), []byte(text)) {
			files = append(files, name)
		}
	}
	return files
}

func TestCrashAtEveryStepOfAPurge(t *testing.T) {
	const last = 15
	for _, commit := range []uint64{10, last} {
		mem, random := vfs.NewCrashableMem(), testRNG(int(commit))
		var checkpoint Start
		crash := func() {}
		d := mustDir(t, errorfs.Wrap(mem, errorfs.InjectorFunc(func(errorfs.Op) error { crash(); return nil })))
		l := mustLog(t, d, minSegmentBytes)
		for i := uint64(1); i <= last; i++ {
			appendAndPrepare(t, l, i, min(i, commit))
		}

		// From now on, recover from a crash image before every operation. Nothing is lost, and the
		// next purge removes the committed entries, whichever segments the crash has left.
		crash = func() {
			disk := mustDir(t, mem.CrashClone(vfs.CrashCloneCfg{UnsyncedDataPercent: 50, RNG: random}))
			after, err := Open(disk, Options{SegmentBytes: minSegmentBytes, Start: checkpoint})
			require.NoError(t, err)
			require.Equal(t, l.hs, after.hs)
			require.Equal(t, uint64(last), after.last())
			endPurge(t, after, beginPurge(t, after))
			for i := uint64(1); i <= commit; i++ {
				require.Empty(t, filesWith(t, disk, fmt.Sprint("entry ", i, "\x00")), "entry %d", i)
			}
		}
		checkpoint = beginPurge(t, l)
		endPurge(t, l, checkpoint)
		crash()

		// Followers can still get every entry from memory.
		require.Len(t, stateOf(t, l).entries, last)
	}
}

func TestPurgeRecyclesNoOlderFile(t *testing.T) {
	d := mustDir(t, vfs.NewMem())
	l := mustLog(t, d, minSegmentBytes)
	add := func(entries int, data string) {
		for range entries {
			require.NoError(t, l.Append(hard(1, 1, l.last()+1), []*raftpb.Entry{ent(l.last()+1, 1, data)}, true))
			runTasks(t, l)
		}
	}

	// The text is in the pool, in the spare segment and in the segments in use.
	add(30, "ERASED")
	require.NoError(t, l.Compact(l.last()))
	add(9, "ERASED")
	require.True(t, l.spare)
	require.NotEmpty(t, l.unused.pool)

	// An ordinary compaction releases the old segments before the purge ends.
	checkpoint := beginPurge(t, l)
	add(1, "kept")
	require.NoError(t, l.Compact(l.last()))
	endPurge(t, l, checkpoint)
	require.Empty(t, filesWith(t, d, "ERASED"))

	// Later segments are recycled again.
	add(20, "kept")
	require.NoError(t, l.Compact(l.last()))
	require.NotEmpty(t, l.unused.pool)
}

func TestPurgeEndsAfterAMovePastDamage(t *testing.T) {
	d := mustDir(t, vfs.NewMem())
	l := mustLog(t, d, minSegmentBytes)
	appendAndPrepare(t, l, 1, 1)
	checkpoint := beginPurge(t, l)

	// The purge waits while its new segment is damaged.
	flipDurably(t, d, checkpoint.Segment, segmentHeaderSize+9)
	c := l.BeginCheck()
	runCheck(t, c)
	l.EndCheck(c)
	ended, err := l.EndPurge(checkpoint)
	require.NoError(t, err)
	require.False(t, ended)

	// The move past that damage removes the purge's segments too.
	for range 3 {
		due, err := l.MovePastDamage(checkpoint)
		require.NoError(t, err)
		if due != 0 {
			checkpoint.Segment = l.SegmentFor(due)
		}
	}
	endPurge(t, l, checkpoint)
	require.Empty(t, filesWith(t, d, "entry 1"))
}
