package ledger

import (
	"encoding/binary"
	"fmt"

	"raftbank/internal/support/codec"
)

// Marks are bank-wide values that every shard stores. At LevelFirst they are all zero.
type Marks struct {
	// Level is the format level, which limits what the shard's log and checkpoints may contain.
	// `raftbank upgrade finish` raises it, so no server receives data that it cannot read. Clusters
	// are raised one at a time, and anything that involves several must obey the lowest of their
	// levels.
	Level uint32
	// Backup is the newest completed backup.
	Backup Backup
	// NumbersFrom is a lower bound for new accounts: in each series, they get numbers above it. A
	// restore sets it so as not to reuse a number that the old bank may have assigned after the
	// backup.
	NumbersFrom uint64
	// HoldsUntil is the Unix second before which no hold expires. A restore sets it so that
	// captures that were made after the backup can be repeated.
	HoldsUntil int64
}

// Format levels. Level is the highest one that this program supports.
const (
	LevelFirst uint32 = 0 // a shard before its first upgrade
	LevelMarks uint32 = 1 // 0.2: backups are recorded, and text can be erased
	LevelFacts uint32 = 2 // everything that 0.2.0 cannot read or decides differently; see docs/reference/formats.md
	LevelNames uint32 = 3 // everything that the 0.3.0 preview cannot read or decides differently

	// LevelCorrections has everything that 0.3.0 cannot read or decides differently.
	LevelCorrections uint32 = 4
	// LevelControls has everything that 0.4.0 cannot read or decides differently.
	LevelControls uint32 = 5
	// LevelSafeguards has everything that 0.5.0 cannot read or decides differently.
	LevelSafeguards uint32 = 6
	// LevelBlocks has everything that 0.6.0 and 0.7.0 cannot read or decide differently.
	LevelBlocks uint32 = 7
	// LevelConditions has everything that 0.8.0 to 0.11.0 cannot read or decide differently.
	LevelConditions uint32 = 8

	Level = LevelConditions
)

// NewerError reports data that requires a higher format level than this program supports.
type NewerError struct{ Level uint32 }

// Error names both levels, and advises the operator what to do.
func (e NewerError) Error() string {
	return fmt.Sprintf("requires format level %d, but this program supports only up to level %d: %s", e.Level, Level, newerAdvice)
}

// Unwrap returns ErrFormat.
func (NewerError) Unwrap() error { return ErrFormat }

// Backup identifies a completed backup.
type Backup struct {
	Cut    uint32 // number of the audit at whose cut it was taken
	TimeNs int64  // time of the cut, in Unix nanoseconds
}

// Marks returns the shard's marks.
func (s *State) Marks() Marks { return s.marks }

// levelSize is the size in bytes of a ChangeLevel.
const levelSize = 5

// RaiseLevel returns the change that raises a shard's format level.
func RaiseLevel(level uint32) Change {
	return binary.LittleEndian.AppendUint32([]byte{byte(ChangeLevel)}, level)
}

// Raises returns the level that a change of RaiseLevel asks for. ok is false for any other change.
func (c Change) Raises() (level uint32, ok bool) {
	if c.Kind() != ChangeLevel || len(c) != levelSize {
		return 0, false
	}
	return binary.LittleEndian.Uint32(c[1:]), true
}

// Change returns the change that records the backup.
func (v Backup) Change() Change {
	b := binary.LittleEndian.AppendUint32([]byte{byte(ChangeBackup)}, v.Cut)
	return binary.LittleEndian.AppendUint64(b, uint64(v.TimeNs))
}

// Level returns the lowest format level whose log may contain the change.
func (c Change) Level() uint32 {
	switch c.Kind() {
	case ChangeBackup, ChangeErase:
		return LevelMarks
	case ChangeRefuse, ChangeConfirmDecimals, ChangeAddDecimals, ChangeOpenWithMetadata, ChangeSetWithMetadata, ChangeEraseMetadata:
		return LevelFacts
	case ChangeChart:
		e, _, _ := c.ChartEntry()
		return e.Kind.List().Level()
	case ChangeName, ChangeBackupCut:
		return LevelNames
	case ChangeCap, ChangeFreeze:
		return LevelCorrections
	case ChangeRevokeName:
		return LevelControls
	case ChangeRevokeRecordedName, ChangeKeys:
		return LevelSafeguards
	}
	// This includes ChangeLevel itself: a replica that does not support the new level must stop.
	return LevelFirst
}

// Check returns an error if this program cannot read the change. If a newer program wrote it, the
// error is a NewerError or another one that wraps ErrFormat. Any other error means that the change
// is malformed.
func (c Change) Check() error {
	if c.Kind() != 0 && !c.Known() {
		return unknownKind("change kind", uint8(c.Kind()))
	}
	if len(c) > MaxChangeBytes || !c.Known() {
		return fmt.Errorf("invalid change of kind %d with %d bytes", c.Kind(), len(c))
	}
	if level, ok := c.Raises(); ok && level > Level {
		return NewerError{level}
	}
	return nil
}

func (s *State) raiseLevel(r *codec.Reader) Result {
	level := r.Uint32()
	if r.End() != nil {
		return Result{Code: ResultNoEffect, Reason: ReasonSettings}
	}
	s.marks.Level = max(s.marks.Level, level)
	s.scheduleEmptyHolds()
	return Result{Code: ResultChanged}
}

func (s *State) noteBackup(r *codec.Reader) Result {
	v := Backup{Cut: r.Uint32(), TimeNs: int64(r.Uint64())}
	if r.End() != nil || v.Cut == 0 {
		return Result{Code: ResultNoEffect, Reason: ReasonSettings}
	}
	if v.Cut > s.marks.Backup.Cut {
		s.marks.Backup = v
	}
	s.markBackupCut(v.Cut) // old logs have no ChangeBackupCut
	return Result{Code: ResultChanged}
}

// appendTo encodes, with sizes in bytes: Level 4, the backup's cut 4 and time 8, NumbersFrom 8,
// HoldsUntil 8.
func (m *Marks) appendTo(b []byte) []byte {
	b = binary.LittleEndian.AppendUint32(b, m.Level)
	b = binary.LittleEndian.AppendUint32(b, m.Backup.Cut)
	b = binary.LittleEndian.AppendUint64(b, uint64(m.Backup.TimeNs))
	b = binary.LittleEndian.AppendUint64(b, m.NumbersFrom)
	return binary.LittleEndian.AppendUint64(b, uint64(m.HoldsUntil))
}

func (s *State) decodeMarks(r *codec.Reader) {
	s.marks = Marks{Level: r.Uint32(), Backup: Backup{Cut: r.Uint32(), TimeNs: int64(r.Uint64())}, NumbersFrom: r.Uint64(), HoldsUntil: int64(r.Uint64())}
}
