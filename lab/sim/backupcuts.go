package sim

import (
	"slices"

	"raftbank/internal/client/session"
	"raftbank/internal/core/ledger"
)

// A shard remembers only a limited number of audit cuts. Every backup runs an audit, so hourly
// backups would push out the cut of an operator's audit within a day. A backup therefore marks its
// cut, and the shard prefers to drop marked cuts (docs/internals/protocol/backups.md).
//
// This file models that rule, imitates frequent backups, and compares each server's cuts with the
// model's.

const (
	// refMaxCuts is how many cuts a shard remembers at format level ledger.LevelNames or higher.
	refMaxCuts = 24
	// When the list overflows and has at least refBackupCuts backup cuts, a backup cut is dropped
	// first.
	refBackupCuts = 4
)

// markBackup marks a cut in the reference model as belonging to a backup. Both ChangeBackupCut and
// ChangeBackup have this effect.
func (s *refShard) markBackup(number uint32) {
	for i := range s.cuts {
		if s.cuts[i].number == number && s.level >= ledger.LevelNames {
			s.cuts[i].backup = true
		}
	}
}

// forgetCut drops one cut if the shard has too many: the oldest backup cut if there are at least
// refBackupCuts of them, and otherwise the oldest cut.
func (s *refShard) forgetCut() {
	// The limit is refOldMaxCuts below ledger.LevelNames, and refMaxCuts from that level on.
	if len(s.cuts) <= refOldMaxCuts || s.level >= ledger.LevelNames && len(s.cuts) <= refMaxCuts {
		return
	}
	var marked []int
	for i, c := range s.cuts {
		if c.backup {
			marked = append(marked, i)
		}
	}
	at := 0
	if len(marked) >= refBackupCuts {
		at = marked[0]
	}
	s.cuts = slices.Concat(s.cuts[:at], s.cuts[at+1:])
}

// backupEveryUs is the minimum time between backups when Options.Faults names faultBackups.
const backupEveryUs = 400 * millisecond

// beginBackup begins the audit of a backup if one is due, and reports whether it did.
func (l *workload) beginBackup(c *clientProc) bool {
	if l.w.now < l.clerks.backupAtUs || !slices.Contains(l.w.o.Faults, string(faultBackups)) {
		return false
	}
	l.clerks.backupAtUs = l.w.now + backupEveryUs
	l.track(c, c.driver.Audit(), &submission{kind: askAudit})
	return true
}

// markBackupCuts imitates frequent backups when Options.Faults names faultBackups: it asks the
// shards to mark the cuts of most audits as backup cuts. It skips a few of these requests, as if
// the backup process had been killed.
func (l *workload) markBackupCuts(c *clientProc, a *session.Audit) {
	if l.w.faultsStopped || !slices.Contains(l.w.o.Faults, string(faultBackups)) {
		return
	}
	rng := newRandom(l.w.o.Seed<<32^uint64(a.Number), "backups")
	if rng.chance(0.7) {
		l.w.countFault(faultBackups)
		for _, number := range append([]uint32{a.Number}, a.Abandoned...) {
			for _, cluster := range c.view().Clusters {
				if rng.chance(0.95) {
					l.change(c, cluster.Shard, ledger.MarkBackupCut(number))
				}
			}
		}
	}
}

// cutsAreRight checks that a server that has applied the whole log keeps the same cuts as the
// model, with the same backup marks.
func (k *checker) cutsAreRight(t *shardTruth, s *server) {
	// Cuts are numbered, and the epoch is the number of the newest cut.
	for number := range t.ref.epoch + 1 {
		at := slices.IndexFunc(t.ref.cuts, func(c refCut) bool { return c.number == number })
		cut, kept := s.machine.State().Cut(number)
		if kept != (at >= 0) || kept && cut.Backup != t.ref.cuts[at].backup {
			k.w.fail(CheckModel, "%s has %+v for cut %d, but the model has the cuts %+v", s.name(), cut, number, t.ref.cuts)
			return
		}
	}
	if len(t.ref.cuts) == refMaxCuts {
		k.w.count("audit", cutsFull, 1)
	}
}

// cutsFull names the count of servers that end the run with the maximum number of cuts.
const cutsFull = "servers with all cuts in use"
