package sim

import (
	"slices"

	"raftbank/internal/core/ledger"
)

// In a rolling upgrade, an operator first replaces the programs, and then raises each shard's
// format level with a log entry. Until that entry, the new program must log nothing that the old
// release cannot read. Otherwise old followers would stop, and the operator could not roll back
// (docs/internals/formats/changing.md).
//
// All simulated servers run the current code. Some runs start the bank at an older level and raise
// it under load, and a checker works out which level each logged command needs.

// upgrade describes a bank that is founded at the format level of an earlier release, and whose
// clusters are raised one by one while it runs. The zero value is a bank founded at the newest
// level.
type upgrade struct {
	from uint32 // the format level at which the bank is founded
	atUs int64  // when clerks begin to request the newest level
}

func drawUpgrade(w *world) upgrade {
	if rng := newRandom(w.o.Seed, "upgrade"); rng.chance(0.4) {
		u := upgrade{from: ledger.LevelMarks, atUs: rng.between(0, w.plan.durationUs*3/4)}
		if len(w.plan.bankAccounts) > 0 && rng.chance(0.7) {
			u.from = ledger.LevelFacts
		}
		if rng.chance(0.35) {
			u.from = pick(rng, []uint32{ledger.LevelNames, ledger.LevelCorrections, ledger.LevelControls, ledger.LevelSafeguards, ledger.LevelBlocks})
		}
		return u
	}
	return upgrade{}
}

// raiseLevel may ask a cluster that is still at the old format level to move to the newest level,
// once upgrade.atUs has passed. It reports whether it sent the request.
func (l *workload) raiseLevel(c *clientProc) bool {
	k := &l.clerks
	if k.upgrade.from == 0 || l.w.now < k.upgrade.atUs || !k.rng.chance(0.2) {
		return false
	}
	t := pick(k.rng, l.w.check.shards)
	if t.ref.level == ledger.Level {
		return false
	}
	l.change(c, t.id, ledger.RaiseLevel(ledger.Level))
	return true
}

// entryFitsFormatLevel checks the promise that an upgrade can be rolled back until it is finished:
// a log contains nothing that a release of the shard's format level cannot read. It is called
// before the entry is applied.
func (k *checker) entryFitsFormatLevel(t *shardTruth, e *ledger.Entry) {
	for i := range e.Commands {
		c := &e.Commands[i]
		// need is the highest format level of any feature that the command uses.
		need := ledger.Operation(c.Records).Level()
		for _, digest := range c.Digests {
			if known := k.w.load.contents[digest]; known != nil && known.refusalBelowLevelFacts() != ledger.ReasonNone {
				need = max(need, ledger.LevelFacts)
			}
		}
		if hasTimedFacts(c) || slices.ContainsFunc(c.Votes, func(v ledger.FinishVotes) bool { return v.TextElsewhere }) {
			need = max(need, ledger.LevelFacts)
		}
		if slices.ContainsFunc(c.Votes, func(v ledger.FinishVotes) bool { return v.SameFacts }) {
			need = max(need, ledger.LevelCorrections)
		}
		if c.Actors != nil {
			need = max(need, ledger.LevelControls)
		}
		for _, change := range c.Changes {
			if level, ok := change.Raises(); ok && level >= ledger.LevelNames {
				// Older releases stop here, so the rest of the command may have the new level.
				break
			}
			need = max(need, change.Level())
		}
		if need > t.ref.level && t.ref.opened {
			k.w.fail(CheckModel, "%s is at format level %d, but its log has a command of level %d", t.id, t.ref.level, need)
		}
	}
}
