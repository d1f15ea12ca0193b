package store

import (
	"raftbank/internal/storage/raftlog"
	"raftbank/internal/support/invariant"
)

// defaultMaxLogBytes is the default of CheckpointerOptions.MaxLogBytes.
const defaultMaxLogBytes = 1 << 30

// defaultCheckpointBytes is the default of CheckpointerOptions.EveryBytes.
const defaultCheckpointBytes = 64 << 20

// largeCheckpointBytes is the size of the pages from which a checkpoint delays the next one.
const largeCheckpointBytes = defaultCheckpointBytes / 2

const (
	// stepPages is how many pages of accounts a step encodes if there is no load.
	stepPages = 32
	// A step encodes one more page for every stepRows rows applied since the last step, so that the
	// checkpoint keeps pace with the load.
	stepRows = 32
)

// CheckpointerOptions control when checkpoints are made and how much log is retained.
type CheckpointerOptions struct {
	// EveryBytes is the amount of log between the beginnings of two checkpoints. Default 64 MiB.
	//
	// If the pages of a checkpoint have more than 32 MiB before compression, the next one waits until
	// the log has grown by twice their size, so that checkpoints remain a small share of the work.
	// The wait is capped at four times EveryBytes, because a restart has to replay that log.
	EveryBytes int64
	// MaxLogBytes limits the log that is retained for unresponsive members. Beyond it, compaction
	// ignores them. Default 1 GiB.
	MaxLogBytes int64
	// PurgeTicks is the time from an erasure to the purge that removes its text from the log and
	// from old checkpoints. Place adds up to half as much again. Default 12,000, which is 10
	// minutes.
	PurgeTicks int
	// Place is this replica's position among the Places replicas of its shard. All of them see the
	// same log, and Place keeps them from making their checkpoints at the same time.
	Place, Places int
}

// Checkpointer makes checkpoints of a Store and compacts the Raft log, in small steps between the
// turns of the event loop. It must be used only by the goroutine that owns both.
type Checkpointer struct {
	store *Store
	log   *raftlog.Log
	// every and maxLogBytes are EveryBytes and MaxLogBytes of the options.
	every       int64
	maxLogBytes int64
	// began and next are the values of Log.Appended at which the last checkpoint began and at which
	// the next one is due.
	began uint64
	next  uint64
	// place and places are Place and Places of the options; places is at least 1.
	place, places uint64
	// delayed is set if the last checkpoint was large. staggered is set if the current one began at
	// the end of such a delay, and so not at the same time as those of the other replicas.
	delayed, staggered bool
	// startCommit is the commit index at startup. No checkpoint begins until the log has been
	// replayed up to it.
	startCommit uint64
	// rows is the length of the history at the last step.
	rows uint64
	// compactedTo is the highest index that was passed to Log.Compact.
	compactedTo uint64
	// paused and due are set by Schedule.
	paused bool
	due    uint64
	purge  purge
}

// NewCheckpointer returns a Checkpointer for s and for l, which must have been opened at the
// checkpoint of s.
func NewCheckpointer(s *Store, l *raftlog.Log, o CheckpointerOptions) *Checkpointer {
	if o.EveryBytes == 0 {
		o.EveryBytes = defaultCheckpointBytes
	}
	if o.MaxLogBytes == 0 {
		o.MaxLogBytes = defaultMaxLogBytes
	}
	if o.PurgeTicks == 0 {
		o.PurgeTicks = defaultPurgeTicks
	}
	k := &Checkpointer{store: s, log: l, every: o.EveryBytes, maxLogBytes: o.MaxLogBytes, rows: s.history.Len()}
	k.place, k.places = uint64(o.Place), uint64(max(1, o.Places))
	// Log.Appended includes the log that was loaded at startup. That counts toward the first
	// checkpoint, because the next restart would replay it again.
	k.next = uint64(o.EveryBytes) + uint64(o.EveryBytes)*k.place/k.places
	k.purge = purge{delayTicks: o.PurgeTicks + o.PurgeTicks/2*o.Place/int(k.places), inherited: s.last.Index}
	if hs, _, err := l.InitialState(); err == nil {
		k.startCommit = hs.GetCommit()
	}
	return k
}

// Schedule overrides when checkpoints begin. None begins while paused is true. Otherwise one begins
// immediately if the last checkpoint ends before the index due. A checkpoint that has already begun
// is always completed.
func (k *Checkpointer) Schedule(paused bool, due uint64) { k.paused, k.due = paused, due }

// Step should be called after every turn, and on every tick while the loop is idle. If it returns a
// Job, the caller runs it on any goroutine and then calls Done.
//
// all is the highest index that the checkpoints of all members cover, so no member needs the log up
// to it. live is the same index without the unresponsive members.
func (k *Checkpointer) Step(all, live uint64) (*Job, error) {
	applied, _ := k.store.state.Applied()
	k.log.Trim(applied)
	if err := k.store.Health(); err != nil {
		return nil, err
	}
	if live > all && k.log.BytesFrom(all) > k.maxLogBytes {
		invariant.Sometimes("storage: cut the log without regard to a silent member")
		all = live
	}
	if err := k.compact(min(all, k.store.last.Index)); err != nil {
		return nil, err
	}
	due := k.log.Appended() >= k.next || k.store.last.Index < k.due || k.store.packingWaits()
	due = due && applied > k.store.last.Index
	pastDamage, err := k.log.MovePastDamage(k.store.last.Start)
	if err != nil {
		return nil, err
	}
	due = due || pastDamage != 0 && applied >= pastDamage
	due = due || k.purge.needsCheckpoint(&k.store.last, applied)
	if !k.store.Busy() && due && !k.paused && applied >= k.startCommit {
		k.began = k.log.Appended()
		k.staggered = k.delayed && k.began >= k.next
		k.next = k.began + uint64(k.every)
		// Begin has just copied all state that is not in pages. To keep the step short, pages are
		// encoded from the next step on.
		return nil, k.begin(applied)
	}
	rows := k.store.history.Len()
	n := stepPages + int(rows-k.rows)/stepRows
	k.rows = rows
	return k.store.Step(n), nil
}

// begin begins a checkpoint of the state, which has applied that index.
func (k *Checkpointer) begin(applied uint64) error {
	if err := k.store.Begin(k.log.SegmentFor(applied)); err != nil {
		return err
	}
	k.store.running.compactsTable = k.purge.compactsTable(applied)
	return nil
}

// compact compacts the log up to index, unless it has done so already or the scrub is reading the
// log.
func (k *Checkpointer) compact(index uint64) error {
	if index <= k.compactedTo || k.log.Checking() {
		return nil
	}
	invariant.Check(index <= k.store.last.Index, "the log is cut behind a durable checkpoint alone")
	k.compactedTo = index
	return k.log.Compact(index)
}

// Done records that a Job's Run has returned nil, and returns the last durable checkpoint.
func (k *Checkpointer) Done(j *Job) Checkpoint {
	k.delayed = j.bytes > largeCheckpointBytes
	if k.delayed {
		k.delayNext(j.bytes)
	}
	k.store.Done(j)
	if j.compactsTable {
		k.purge.stage = purgeRemoving
	}
	return k.store.last
}

// delayNext puts off the checkpoint that follows a large one with that many bytes of pages.
func (k *Checkpointer) delayNext(bytes uint64) {
	wait := min(2*bytes, 4*uint64(k.every))
	k.log.KeepForReuse(int64(wait))
	if !k.staggered {
		// Each replica waits for another share of the interval once, and they take turns from then on.
		wait = wait * (k.place + 1) / k.places
	}
	k.next = max(k.next, k.began+wait)
}
