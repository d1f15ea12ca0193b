package raftlog

import (
	"errors"
	"slices"
	"strings"
	"testing"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/cockroachdb/pebble/v2/vfs/errorfs"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// cutMany compacts away more segments than the pool keeps for reuse, and returns the job that
// removes them. removing is called before each file is deleted.
func cutMany(t *testing.T, mem vfs.FS, removing func(Start) error) (*Log, Task) {
	disk := &swappableFS{mem}
	l := mustLog(t, mustDir(t, disk), 4096)
	fill(t, l, 100)
	start, cut := Start{Index: 95, Term: 1, Segment: l.SegmentFor(95)}, false
	disk.FS = errorfs.Wrap(mem, errorfs.InjectorFunc(func(op errorfs.Op) error {
		if op.Kind != errorfs.OpRemove {
			return nil
		}
		assert.True(t, cut, "the log's goroutine deletes %s", op.Path)
		return removing(start)
	}))
	require.NoError(t, l.Compact(start.Index))
	if p := prepare(t, l); p != nil {
		p.Run()
	}
	task, err := l.NextTask()
	require.NoError(t, err)
	require.NotNil(t, task, "no removal")
	cut = true
	return l, task
}

func wantNoUnusedFiles(t *testing.T, disk vfs.FS) {
	t.Helper()
	names, err := disk.List(testDir)
	require.NoError(t, err)
	require.False(t, slices.ContainsFunc(names, func(n string) bool { return strings.HasSuffix(n, freeSuffix) }), "the directory has %v", names)
}

func TestCrashAtEveryStepOfRemoval(t *testing.T) {
	mem, images := vfs.NewCrashableMem(), 0
	_, task := cutMany(t, mem, func(start Start) error {
		for _, percent := range []int{0, 50, 100} {
			images++
			clone := mem.CrashClone(vfs.CrashCloneCfg{UnsyncedDataPercent: percent, RNG: testRNG(images)})
			l, err := openLog(mustDir(t, clone), Options{SegmentBytes: 4096, Voters: []uint64{1, 2, 3}, Start: start})
			require.NoError(t, err)
			wantFilled(t, l, start.Index+1, 100)
			wantNoUnusedFiles(t, clone)
		}
		return nil
	})
	task.Run()
	require.GreaterOrEqual(t, images, 9)
}

func TestFailedRemovalIsFatal(t *testing.T) {
	cause := errors.New("input/output error")
	l, task := cutMany(t, vfs.NewMem(), func(Start) error { return cause })
	task.Run()
	_, err := l.NextTask()
	require.ErrorIs(t, err, cause)
	require.ErrorIs(t, l.Mark(), ErrFailed)
}

func TestCloseWaitsForRemoval(t *testing.T) {
	mem, appended := vfs.NewMem(), make(chan struct{})
	l, task := cutMany(t, mem, func(Start) error {
		<-appended
		return nil
	})
	go task.Run()
	fill(t, l, 100)
	require.NoError(t, l.Compact(195))
	close(appended)
	require.NoError(t, l.Close())
	wantNoUnusedFiles(t, mem)
}
