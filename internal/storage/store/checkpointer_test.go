package store

import (
	"fmt"
	"testing"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/stretchr/testify/require"
)

// awaitJob writes entries and steps the checkpointer until it returns a job. No member needs the
// entries up to needless.
func (r *replicaRun) awaitJob(k *Checkpointer, needless uint64) *Job {
	r.t.Helper()
	for range 200 {
		r.write()
		j, err := k.Step(needless, needless)
		require.NoError(r.t, err)
		if j != nil {
			return j
		}
	}
	r.t.Fatal("no checkpoint in 200 entries")
	return nil
}

func newCheckpointerRun(t *testing.T) *replicaRun {
	r := newReplicaRun(t, vfs.NewMem(), 5, map[string]int{})
	r.start(&dyingFS{FS: r.fs})
	return r
}

// The log is not compacted until a checkpoint is durable, even if no member needs its entries.
// After that, it still keeps the entries that another member needs.
func TestCheckpointerCompactsOnlyAfterADurableCheckpoint(t *testing.T) {
	r := newCheckpointerRun(t)
	first := func() uint64 { i, _ := r.log.FirstIndex(); return i }

	// While a checkpoint is under way, no other begins, and the log keeps all its segments.
	j := r.awaitJob(r.checkpointer, 1<<40)
	for range 40 {
		r.write()
		again, err := r.checkpointer.Step(1<<40, 1<<40)
		require.NoError(t, err)
		require.Nil(t, again)
	}
	require.NoError(t, j.Run())
	require.Equal(t, uint64(1), first())
	require.GreaterOrEqual(t, len(r.log.Files())-1, 4)

	// Done makes it the store's last checkpoint.
	c := r.checkpointer.Done(j)
	require.Equal(t, r.store.Last(), c)
	require.NotZero(t, c.Index)
	require.Equal(t, j.Checkpoint().Index, c.Index)

	// The log is kept for a member that is halfway there.
	_, err := r.checkpointer.Step(c.Index/2, c.Index/2)
	require.NoError(t, err)
	require.LessOrEqual(t, first(), c.Index/2+1)

	// Once no member needs it, it is compacted, but not beyond the checkpoint.
	_, err = r.checkpointer.Step(1<<40, 1<<40)
	require.NoError(t, err)
	got := first()
	require.NotEqual(t, uint64(1), got)
	require.LessOrEqual(t, got, c.Index+1)
}

// After a large checkpoint, the next one waits for at least four times the usual amount of log.
func TestLargeCheckpointDelaysTheNextOne(t *testing.T) {
	r := newCheckpointerRun(t)
	j := r.awaitJob(r.checkpointer, 0)
	require.NoError(t, j.Run())
	require.NotZero(t, j.bytes, "a checkpoint wrote nothing")
	began, want := r.checkpointer.began, 4*uint64(r.checkpointer.every)
	j.bytes = largeCheckpointBytes + 1
	r.checkpointer.Done(j)
	for range 1000 {
		r.write()
		_, err := r.checkpointer.Step(0, 0)
		require.NoError(t, err)
		if r.store.Busy() {
			require.GreaterOrEqual(t, r.checkpointer.began-began, want)
			return
		}
	}
	t.Error("no other checkpoint in 1000 entries")
}

// Entries that only a silent member needs are kept until the log exceeds its size limit.
func TestLogIsKeptForASilentMemberUpToALimit(t *testing.T) {
	r := newCheckpointerRun(t)
	j := r.awaitJob(r.checkpointer, 0)
	require.NoError(t, j.Run())
	at := r.checkpointer.Done(j).Index

	// Up to the limit, the log keeps its first entry.
	for {
		r.write()
		bytes := r.log.BytesFrom(0)
		j, err := r.checkpointer.Step(0, at)
		require.NoError(t, err)
		if bytes > 3*4096 {
			break
		}
		first, _ := r.log.FirstIndex()
		require.Equal(t, uint64(1), first)
		if j != nil {
			require.NoError(t, j.Run())
			at = r.checkpointer.Done(j).Index
		}
	}

	// Beyond it, the log is compacted, but not beyond the checkpoint.
	first, _ := r.log.FirstIndex()
	require.NotEqual(t, uint64(1), first)
	require.LessOrEqual(t, first, at+1)
}

// The replicas of a shard have the same log, but must begin their checkpoints at different indexes.
func TestReplicasStaggerTheirCheckpoints(t *testing.T) {
	var at []uint64
	for place := range 3 {
		r := newCheckpointerRun(t)
		k := NewCheckpointer(r.store, r.log, CheckpointerOptions{EveryBytes: 6000, Place: place, Places: 3})
		at = append(at, r.awaitJob(k, 0).Checkpoint().Index)
	}
	require.Less(t, at[0], at[1])
	require.Less(t, at[1], at[2])

	// Without options, the defaults apply.
	k := NewCheckpointer(newCheckpointerRun(t).store, newCheckpointerRun(t).log, CheckpointerOptions{})
	require.Equal(t, int64(defaultCheckpointBytes), k.every)
	require.Equal(t, int64(defaultMaxLogBytes), k.maxLogBytes)
}

// An idle shard makes a checkpoint on all replicas at once. If it is large, they must drift apart again.
func TestLargeCheckpointsTakeTurns(t *testing.T) {
	const every = 3000

	// Each replica waits for these bytes of log after its first and its second large checkpoint.
	for place, want := range [][2]uint64{{4000, 12000}, {8000, 12000}, {12000, 12000}} {
		r := newCheckpointerRun(t)
		k := NewCheckpointer(r.store, r.log, CheckpointerOptions{EveryBytes: every, Place: place, Places: 3})
		k.Schedule(false, 1)
		var waits [2]uint64
		for i := range waits {
			j := r.awaitJob(k, 0)
			require.NoError(t, j.Run())
			j.bytes = largeCheckpointBytes + 1
			k.Done(j)
			waits[i] = k.next - k.began
		}
		require.Equal(t, want, waits, "replica %d", place)
	}
}

// A server that keeps restarting must still take checkpoints, or each start would replay a longer
// log.
func TestFrequentRestartsDoNotPreventCheckpoints(t *testing.T) {
	const every = 6000
	r := newCheckpointerRun(t)
	for r.log.Appended() < 3*every {
		k := NewCheckpointer(r.store, r.log, CheckpointerOptions{EveryBytes: every, Place: 2, Places: 3})
		for was := r.log.Appended(); r.log.Appended() < was+every/4; {
			r.write()
			if j, err := k.Step(0, 0); j != nil || err != nil {
				require.NoError(t, err)
				return
			}
		}
	}
	t.Errorf("no checkpoint after %d bytes of log; one is due after %d", r.log.Appended(), every)
}

// No checkpoint begins while a start is still replaying committed entries, because it would cover
// few of them.
func TestCheckpointerWaitsForTheReplay(t *testing.T) {
	const every = 3000
	r := newCheckpointerRun(t)
	for r.log.Appended() < 2*every {
		r.write()
	}
	applied, _ := r.store.state.Applied()
	k := NewCheckpointer(r.store, r.log, CheckpointerOptions{EveryBytes: every})
	require.NotZero(t, k.startCommit, "nothing counts as committed")
	k.startCommit = applied + 3 // as if the last three were still to be applied
	for n := 0; !r.store.Busy(); n++ {
		_, err := k.Step(0, 0)
		which := fmt.Sprintf("after %d more entries: a checkpoint is under way", n)
		require.NoError(t, err, which)
		require.Equal(t, n == 3, r.store.Busy(), which)
		require.LessOrEqual(t, n, 3, which)
		r.write()
	}
}
