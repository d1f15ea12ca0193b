package store

import (
	"testing"

	"github.com/cockroachdb/pebble/v2/vfs"
)

// awaitJob writes entries and steps the checkpointer until it returns a job. No member needs the
// entries up to needless.
func (r *replicaRun) awaitJob(k *Checkpointer, needless uint64) *Job {
	r.t.Helper()
	for range 200 {
		r.write()
		j, err := k.Step(needless, needless)
		must(r.t, err)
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
	j := r.awaitJob(r.checkpointer, 1<<40)
	for range 40 {
		r.write()
		if again, err := r.checkpointer.Step(1<<40, 1<<40); err != nil || again != nil {
			t.Fatalf("a second checkpoint, %v, while one is under way (%v)", again, err)
		}
	}
	must(t, j.Run())
	if first() != 1 || len(r.log.Files())-1 < 4 {
		t.Fatalf("the log begins with entry %d in %d segments, before a checkpoint counts", first(), len(r.log.Files())-1)
	}
	c := r.checkpointer.Done(j)
	if c != r.store.Last() || c.Index == 0 || c.Index != j.Checkpoint().Index {
		t.Fatalf("the checkpoint is at %+v, the store's last at %+v", c, r.store.Last())
	}
	_, err := r.checkpointer.Step(c.Index/2, c.Index/2)
	must(t, err)
	if got := first(); got > c.Index/2+1 {
		t.Errorf("the log begins with entry %d, and a member needs it from %d on", got, c.Index/2+1)
	}
	_, err = r.checkpointer.Step(1<<40, 1<<40)
	must(t, err)
	if got := first(); got == 1 || got > c.Index+1 {
		t.Errorf("the log begins with entry %d, behind a checkpoint at %d that every member has", got, c.Index)
	}
}

// After a large checkpoint, the next one waits for at least four times the usual amount of log.
func TestLargeCheckpointDelaysTheNextOne(t *testing.T) {
	r := newCheckpointerRun(t)
	j := r.awaitJob(r.checkpointer, 0)
	must(t, j.Run())
	if j.bytes == 0 {
		t.Fatal("a checkpoint wrote nothing")
	}
	began, want := r.checkpointer.began, 4*uint64(r.checkpointer.every)
	j.bytes = largeCheckpointBytes + 1
	r.checkpointer.Done(j)
	for range 1000 {
		r.write()
		_, err := r.checkpointer.Step(0, 0)
		must(t, err)
		if r.store.Busy() {
			if log := r.checkpointer.began - began; log < want {
				t.Errorf("the next one began after %d bytes of log, want %d", log, want)
			}
			return
		}
	}
	t.Error("no other checkpoint in 1000 entries")
}

// Entries that only a silent member needs are kept until the log exceeds its size limit.
func TestLogIsKeptForASilentMemberUpToALimit(t *testing.T) {
	r := newCheckpointerRun(t)
	j := r.awaitJob(r.checkpointer, 0)
	must(t, j.Run())
	at := r.checkpointer.Done(j).Index
	for {
		r.write()
		bytes := r.log.BytesFrom(0)
		j, err := r.checkpointer.Step(0, at)
		must(t, err)
		if bytes > 3*4096 {
			break
		}
		if first, _ := r.log.FirstIndex(); first != 1 {
			t.Fatalf("cut at %d bytes", bytes)
		}
		if j != nil {
			must(t, j.Run())
			at = r.checkpointer.Done(j).Index
		}
	}
	if first, _ := r.log.FirstIndex(); first == 1 || first > at+1 {
		t.Errorf("the log begins with entry %d; the checkpoint is at %d, and the log was too long", first, at)
	}
}

// The replicas of a shard have the same log, but must begin their checkpoints at different indexes.
func TestReplicasStaggerTheirCheckpoints(t *testing.T) {
	var at []uint64
	for place := range 3 {
		r := newCheckpointerRun(t)
		k := NewCheckpointer(r.store, r.log, CheckpointerOptions{EveryBytes: 6000, Place: place, Places: 3})
		at = append(at, r.awaitJob(k, 0).Checkpoint().Index)
	}
	if at[0] >= at[1] || at[1] >= at[2] {
		t.Errorf("checkpoints at %v, want one after the other", at)
	}
	if k := NewCheckpointer(newCheckpointerRun(t).store, newCheckpointerRun(t).log, CheckpointerOptions{}); k.every != defaultCheckpointBytes || k.maxLogBytes != defaultMaxLogBytes {
		t.Errorf("without options: every %d bytes, at most %d", k.every, k.maxLogBytes)
	}
}

// An idle shard makes a checkpoint on all replicas at once. If it is large, they must drift apart again.
func TestLargeCheckpointsTakeTurns(t *testing.T) {
	const every = 3000
	for place, want := range [][2]uint64{{4000, 12000}, {8000, 12000}, {12000, 12000}} {
		r := newCheckpointerRun(t)
		k := NewCheckpointer(r.store, r.log, CheckpointerOptions{EveryBytes: every, Place: place, Places: 3})
		k.Schedule(false, 1)
		var waits [2]uint64
		for i := range waits {
			j := r.awaitJob(k, 0)
			must(t, j.Run())
			j.bytes = largeCheckpointBytes + 1
			k.Done(j)
			waits[i] = k.next - k.began
		}
		if waits != want {
			t.Errorf("replica %d waits for %v bytes of log, want %v", place, waits, want)
		}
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
				must(t, err)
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
	if k.startCommit == 0 {
		t.Fatal("nothing counts as committed")
	}
	k.startCommit = applied + 3 // as if the last three were still to be applied
	for n := 0; !r.store.Busy(); n++ {
		if _, err := k.Step(0, 0); err != nil || r.store.Busy() != (n == 3) || n > 3 {
			t.Fatalf("after %d more entries: a checkpoint is under way: %t, %v", n, r.store.Busy(), err)
		}
		r.write()
	}
}
