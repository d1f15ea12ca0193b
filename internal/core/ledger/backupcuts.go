package ledger

import (
	"encoding/binary"
	"slices"

	"raftbank/internal/support/codec"
)

// This file decides which cuts a shard keeps
// (docs/internals/protocol/backups.md, "Which cuts are kept").
//
// A backup begins as an ordinary audit. Once that audit is over, the backup no longer needs the
// cut, and marks it (Cut.Backup). A shard can therefore forget a marked cut without making a backup
// fail.

const (
	// keptCuts is how many audits a shard remembers. Below LevelNames, backups count among them.
	keptCuts = 16
	// backupCuts is the extra capacity for marked cuts, from LevelNames on.
	backupCuts = 4
	// runningCuts is the extra capacity for the cuts of backups that have not marked them yet.
	runningCuts = 4
)

// backupMark is set in the stage of an encoded cut that is marked.
const backupMark = 0x80

// maxCuts bounds the cuts of a shard at a format level.
func maxCuts(level uint32) int {
	if level < LevelNames {
		return keptCuts
	}
	return keptCuts + backupCuts + runningCuts
}

// MarkBackupCut returns the change that sets Cut.Backup in the cut of the given audit.
func MarkBackupCut(number uint32) Change {
	return binary.LittleEndian.AppendUint32([]byte{byte(ChangeBackupCut)}, number)
}

// applyBackupCut applies a ChangeBackupCut. A cut that is unknown needs no mark, so that succeeds
// too.
func (s *State) applyBackupCut(r *codec.Reader) Result {
	number := r.Uint32()
	if r.End() != nil || s.marks.Level < LevelNames {
		return Result{Code: ResultNoEffect, Reason: ReasonSettings}
	}
	s.markBackupCut(number)
	return Result{Code: ResultChanged}
}

func (s *State) markBackupCut(number uint32) {
	if c := s.audit.find(number); c != nil && s.marks.Level >= LevelNames {
		c.Backup = true
	}
}

// forgetCut drops one cut: the oldest marked one if at least backupCuts are marked, and otherwise
// the oldest of all.
func (a *audit) forgetCut() {
	at, marked := 0, 0
	for i, c := range slices.Backward(a.cuts) {
		if c.Backup {
			at, marked = i, marked+1
		}
	}
	if marked < backupCuts {
		at = 0
	}
	a.cuts = slices.Delete(a.cuts, at, at+1)
}

// stageByte returns the stage and the mark as they are encoded and hashed.
func (c *Cut) stageByte() byte { return byte(c.Stage) | backupMark*flag(c.Backup) }
