package store

import (
	"raftbank/internal/storage/raftlog"
	"raftbank/internal/support/invariant"
)

// An erasure blanks its text in the history at once. A purge later removes the other copies: those
// in the Raft log, and those in old checkpoints. A checkpoint has the rows after the history's last
// full block, and the table keeps an overwritten value in its files until it compacts them.
//
// Each replica purges on its own, and records nothing about it. A replica that starts from a
// checkpoint cannot tell whether the erasures before it were purged, so it purges once.

// defaultPurgeTicks is the default of CheckpointerOptions.PurgeTicks: 10 minutes.
const defaultPurgeTicks = 12_000

// purgeStage is what a purge is waiting for.
type purgeStage uint8

const (
	// purgeIdle waits for an erasure, and then for the delay, so that one purge serves many
	// erasures.
	purgeIdle purgeStage = iota
	// purgeCovering waits for a checkpoint after the erasures, which has none of their text, and
	// for older ones to be unpinned. Pebble's compaction may have to keep the version before the
	// newest (see pebbleTable.Commit), and this checkpoint is that version.
	purgeCovering
	// purgeMoving waits for the log to move to a new segment.
	purgeMoving
	// purgeSaving waits for a checkpoint that names the new segment, and that compacts the table.
	purgeSaving
	// purgeRemoving waits until no member needs the old segments.
	purgeRemoving
)

// purge is the progress of a Checkpointer's purges.
type purge struct {
	stage                   purgeStage
	delayTicks, waitedTicks int
	// inherited is the index of the checkpoint from which the replica started.
	inherited uint64
	// through is the index up to which the current purge covers the erasures. In purgeIdle, it
	// belongs to the last purge.
	through uint64
	// moved is the result of Log.BeginPurge, from purgeSaving on.
	moved raftlog.Start
}

// needsCheckpoint reports whether the purge waits for a checkpoint that could begin now.
func (p *purge) needsCheckpoint(last *Checkpoint, applied uint64) bool {
	return p.stage == purgeCovering && last.Index < p.through || p.compactsTable(applied)
}

// compactsTable reports whether a checkpoint at an index is the one that purgeSaving waits for.
func (p *purge) compactsTable(index uint64) bool {
	return p.stage == purgeSaving && index >= p.moved.Index
}

// TickPurge advances the removal of erased text from the log and from old checkpoints. It should be
// called on every tick, and reports whether a purge has just ended. Any error is fatal.
//
// limit returns the index up to which the log may be purged now. It must return 0 while a
// checkpoint is pinned. It is called only during a purge.
func (k *Checkpointer) TickPurge(limit func() uint64) (ended bool, err error) {
	p := &k.purge
	switch p.stage {
	case purgeIdle:
		p.wait(max(p.inherited, k.store.state.LastErasure()))
	case purgeCovering:
		if k.store.last.Index >= p.through && limit() >= p.through {
			p.stage = purgeMoving
		}
	case purgeMoving:
		p.moved, err = k.log.BeginPurge(p.through)
		if p.moved != (raftlog.Start{}) {
			p.stage = purgeSaving
		}
	case purgeSaving: // Done ends this stage
	case purgeRemoving:
		if limit() >= p.moved.Index {
			ended, err = k.log.EndPurge(k.store.last.Start)
		}
		if ended {
			invariant.Sometimes("storage: purged erased text from the log")
			p.stage = purgeIdle
		}
	default:
		panic("unreachable: purge stage")
	}
	return ended, err
}

// wait counts a tick of the delay if the last purge has not covered the erasure at an index, and
// begins a purge when the delay is over.
func (p *purge) wait(lastErasure uint64) {
	if lastErasure <= p.through {
		return
	}
	p.waitedTicks++
	if p.waitedTicks < p.delayTicks {
		return
	}
	p.stage = purgeCovering
	p.through = lastErasure
	p.waitedTicks = 0
}
