package store

import (
	"raftbank/internal/storage/raftlog"
	"raftbank/internal/support/invariant"
)

// defaultMaxLogBytes is how much log is kept for members that are silent, if KeeperOptions does not say.
const defaultMaxLogBytes = 1 << 30

// defaultCheckpointBytes is after how many bytes of log the next checkpoint begins, if KeeperOptions names none.
const defaultCheckpointBytes = 64 << 20

const (
	// stepPages is how many pages of accounts a step saves at least.
	stepPages = 32
	// stepRows applied since the last step let it save one page more: background work keeps pace with load.
	stepRows = 32
)

// KeeperOptions say when checkpoints are made.
type KeeperOptions struct {
	// EveryBytes of log a checkpoint begins. Default 64 MiB. If the last one wrote more than that default, the next one waits for as much log: it must not
	// cost more than what it saves. After four times EveryBytes it begins in any case, since a start reads that.
	EveryBytes int64
	// MaxLogBytes of segments on disk, the log is cut without regard to members that are silent. Default 1 GiB.
	MaxLogBytes int64
	// Place of Places spreads the replicas of a shard: they see the same log, and must not all make their
	// checkpoints at one position of it.
	Place, Places int
}

// Keeper makes checkpoints of a Store and cuts the Log, in small steps between the turns of the loop. It
// belongs to the goroutine that owns both.
type Keeper struct {
	store *Store
	log   *raftlog.Log
	every int64
	most  int64  // MaxLogBytes
	began uint64 // Log.Appended at the beginning of the last checkpoint
	next  uint64 // that at which the next one begins
	known uint64 // index that was committed at the start: what is read again up to there makes no checkpoint
	rows  uint64 // at the last step
	cutTo uint64
	// paused and due are those of Schedule.
	paused bool
	due    uint64
}

// NewKeeper returns the keeper of a store and the log that was opened at the store's checkpoint.
func NewKeeper(s *Store, l *raftlog.Log, o KeeperOptions) *Keeper {
	if o.EveryBytes == 0 {
		o.EveryBytes = defaultCheckpointBytes
	}
	if o.MaxLogBytes == 0 {
		o.MaxLogBytes = defaultMaxLogBytes
	}
	k := &Keeper{store: s, log: l, every: o.EveryBytes, most: o.MaxLogBytes, rows: s.history.Len()}
	// What was read at the start counts: it is read again at the next one.
	k.next = uint64(o.EveryBytes) + uint64(o.EveryBytes)*uint64(o.Place)/uint64(max(1, o.Places))
	if hs, _, err := l.InitialState(); err == nil {
		k.known = hs.GetCommit()
	}
	return k
}

// Schedule overrides when checkpoints begin: none does while paused is set, and otherwise one does
// at once if the last one ends before the index due. A checkpoint that has begun is completed.
func (k *Keeper) Schedule(paused bool, due uint64) { k.paused, k.due = paused, due }

// Step follows a turn, or a tick of an idle loop. If it returns a Job, the caller runs it, on whatever
// goroutine, and then calls Done. needless is the highest index that every member's checkpoint holds; live is the same
// without the members that are silent.
func (k *Keeper) Step(needless, live uint64) (*Job, error) {
	applied, _ := k.store.state.Applied()
	k.log.Trim(applied)
	if err := k.store.Health(); err != nil {
		return nil, err
	}
	if live > needless && k.log.BytesFrom(needless) > k.most {
		invariant.Sometimes("storage: cut the log without regard to a silent member")
		needless = live
	}
	if err := k.cut(min(needless, k.store.last.Index)); err != nil {
		return nil, err
	}
	due := k.log.Appended() >= k.next || k.store.last.Index < k.due || k.store.packingWaits()
	due = due && applied > k.store.last.Index
	pastDamage, err := k.log.MovePastDamage(k.store.last.Start)
	if err != nil {
		return nil, err
	}
	due = due || pastDamage != 0 && applied >= pastDamage
	if !k.store.Busy() && due && !k.paused && applied >= k.known {
		k.began = k.log.Appended()
		k.next = k.began + uint64(k.every)
		// Saving begins at the next step: this one has copied what is not paged.
		return nil, k.store.Begin(k.log.SegmentFor(applied))
	}
	rows := k.store.history.Len()
	n := stepPages + int(rows-k.rows)/stepRows
	k.rows = rows
	return k.store.Step(n), nil
}

// cut gives up what nobody needs. Segments go as a whole, so it is tried when an index has moved on.
func (k *Keeper) cut(index uint64) error {
	if index <= k.cutTo || k.log.Checking() {
		return nil
	}
	invariant.Check(index <= k.store.last.Index, "the log is cut behind a durable checkpoint alone")
	k.cutTo = index
	return k.log.Cut(index)
}

// Done takes note of a Job whose Run has returned nil, and returns the last durable checkpoint.
func (k *Keeper) Done(j *Job) Checkpoint {
	if j.bytes > defaultCheckpointBytes {
		k.next = max(k.next, k.began+min(j.bytes, 4*uint64(k.every)))
	}
	k.store.Done(j)
	return k.store.last
}
