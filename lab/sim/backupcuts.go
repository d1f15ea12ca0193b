package sim

import (
	"slices"

	"raftbank/internal/client/session"
	"raftbank/internal/core/ledger"
)

// From ledger.LevelNames on, a shard remembers refAllCuts cuts, and refBackupCuts of them are for backups.
const (
	refAllCuts    = 24
	refBackupCuts = 4
)

// markBackup is the reference for ChangeBackupCut, and for that part of ChangeBackup.
func (s *refShard) markBackup(number uint32) {
	for i := range s.cuts {
		if s.cuts[i].number == number && s.level >= ledger.LevelNames {
			s.cuts[i].backup = true
		}
	}
}

// forgetCut drops a cut if there is one too many.
func (s *refShard) forgetCut() {
	if len(s.cuts) <= refCuts || s.level >= ledger.LevelNames && len(s.cuts) <= refAllCuts {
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

// backupEveryUs is the time between two backups, if that fault is named.
const backupEveryUs = 400 * millisecond

// beginBackup begins the audit of a backup if one is due, and reports whether it did.
func (l *workload) beginBackup(c *clientProc) bool {
	if l.w.now < l.clerks.backupAtUs || !slices.Contains(l.w.o.Faults, string(faultBackups)) {
		return false
	}
	l.clerks.backupAtUs = l.w.now + backupEveryUs
	l.begun(c, c.driver.Audit(), &submission{kind: askAudit})
	return true
}

// backUp treats most audits as backups if that fault is named, and marks their cuts. Some marks are
// left out, as if the backup was killed.
func (l *workload) backUp(c *clientProc, a *session.Audit) {
	if l.w.calm || !slices.Contains(l.w.o.Faults, string(faultBackups)) {
		return
	}
	rng := newRandom(l.w.o.Seed<<32^uint64(a.Number), "backups")
	if rng.chance(0.7) {
		l.w.struck(faultBackups)
		for _, number := range append([]uint32{a.Number}, a.Abandoned...) {
			for _, cluster := range c.view().Clusters {
				if rng.chance(0.95) {
					l.change(c, cluster.Shard, ledger.MarkBackupCut(number))
				}
			}
		}
	}
}

// cutsAreRight checks the cuts of a server that is at the end of its log.
func (k *checker) cutsAreRight(t *shardTruth, s *server) {
	for number := range t.ref.epoch + 1 {
		at := slices.IndexFunc(t.ref.cuts, func(c refCut) bool { return c.number == number })
		cut, kept := s.machine.State().Cut(number)
		if kept != (at >= 0) || kept && cut.Backup != t.ref.cuts[at].backup {
			k.w.fail(CheckModel, "%s has %+v for cut %d, but the cuts must be %+v", s.name(), cut, number, t.ref.cuts)
			return
		}
	}
	if len(t.ref.cuts) == refAllCuts {
		k.w.count("audit", cutsFull, 1)
	}
}

// cutsFull counts the servers that end with as many cuts as they may keep.
const cutsFull = "servers with all cuts in use"
