package raftlog

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"testing"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/cockroachdb/pebble/v2/vfs/errorfs"
	"github.com/stretchr/testify/require"
	"go.etcd.io/raft/v3/raftpb"

	"raftbank/internal/storage/datadir"
	"raftbank/internal/storage/scrub"
)

// runCheck verifies the whole range that a Check covers.
func runCheck(t *testing.T, c *Check) {
	t.Helper()
	end, _, _ := c.Size()
	for span := (scrub.Span{To: end}); span.From < span.To; {
		result, err := c.Verify(span, 0)
		require.NoError(t, err)
		span.From = result.Next
	}
}

// flipDurably changes a bit of a segment in place.
func flipDurably(t *testing.T, d *datadir.Dir, segment uint64, offset int64) {
	t.Helper()
	name := d.File(datadir.Segments.Name(segment))
	f, err := d.FS().OpenReadWrite(name, vfs.WriteCategoryUnspecified)
	require.NoError(t, err)
	_, err = f.WriteAt([]byte{readAll(t, d.FS(), name)[offset] ^ 4}, offset)
	require.NoError(t, errors.Join(err, f.Sync(), f.Close()))
}

// appendAndPrepare appends entry i, and makes the next segment if that is due.
func appendAndPrepare(t *testing.T, l *Log, i, commit uint64) {
	t.Helper()
	require.NoError(t, l.Append(hard(2, 3, commit), []*raftpb.Entry{ent(i, 2, fmt.Sprint("entry ", i))}, true))
	p, err := l.Prepare()
	require.NoError(t, err)
	if p != nil {
		p.Run()
	}
}

func TestCheckRaisesNoFalseAlarmWhileSegmentsFillAndAreReused(t *testing.T) {
	l := mustLog(t, mustDir(t, vfs.NewMem()), minSegmentBytes)
	for round := range 60 {
		c := l.BeginCheck()
		for range round % 17 {
			appendAndPrepare(t, l, l.last()+1, l.last())
		}
		runCheck(t, c)
		l.EndCheck(c)
		require.NoError(t, l.Compact(l.hs.commit))
	}
	require.Empty(t, l.Damage())
}

// The log has two full segments, a current one with three blocks, and a spare one. Each header and
// each block is damaged in turn.
func TestCrashAtEveryStepOfMovingPastDamage(t *testing.T) {
	for _, commit := range []uint64{10, 15} {
		for k, sectors := range []int64{8, 8, 4, 1} {
			for sector := range sectors {
				t.Run(fmt.Sprint(commit, k+1, sector), func(t *testing.T) {
					crashWhileMoving(t, commit, uint64(k+1), sector*blockAlign+9)
				})
			}
		}
	}
}

func crashWhileMoving(t *testing.T, commit, segment uint64, offset int64) {
	const last = 15
	mem, random := vfs.NewCrashableMem(), rand.New(rand.NewPCG(segment, uint64(offset)))
	var checkpoint Start
	crash := func() {}
	d := mustDir(t, errorfs.Wrap(mem, errorfs.InjectorFunc(func(errorfs.Op) error { crash(); return nil })))
	l := mustLog(t, d, minSegmentBytes)
	for i := uint64(1); i <= last; i++ {
		appendAndPrepare(t, l, i, min(i, commit))
	}

	// Damage the log, and let a check find it.
	flipDurably(t, d, segment, offset)
	c := l.BeginCheck()
	runCheck(t, c)
	l.EndCheck(c)
	require.NotEmpty(t, l.Damage(), "the damage was not found")
	require.NoError(t, l.Mark()) // a damaged end of the log has tests of its own

	// From now on, recover from a crash image before every operation.
	crash = func() {
		disk := mem.CrashClone(vfs.CrashCloneCfg{UnsyncedDataPercent: 50, RNG: random})
		after, err := Open(mustDir(t, disk), Options{SegmentBytes: minSegmentBytes, Start: checkpoint})
		if datadir.IsDamage(err) && checkpoint.Index == 0 && l.Damage() != "" {
			return
		}
		require.NoError(t, err)
		require.Equal(t, l.hs, after.hs)
		require.Equal(t, uint64(last), after.last())
	}
	for range 3 {
		due, err := l.MovePastDamage(checkpoint)
		require.NoError(t, err)
		if due != 0 {
			checkpoint = Start{Index: due, Term: 2, Segment: l.SegmentFor(due)}
		}
		crash()
	}

	// The damage is gone, and followers can still get every entry from memory.
	got := stateOf(t, l)
	require.Empty(t, l.Damage())
	require.Len(t, got.entries, last)

	// Without that memory, the log begins after the commit index.
	l.memoryBytes = 1
	l.Trim(commit)
	first, _ := l.FirstIndex()
	require.Equal(t, commit+1, first)
}
