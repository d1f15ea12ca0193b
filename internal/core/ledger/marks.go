package ledger

import (
	"encoding/binary"
	"fmt"

	"raftbank/internal/support/codec"
)

// Marks are what a shard keeps of the bank as a whole.
type Marks struct {
	// Level says what the shard's log and checkpoints may hold. It grows with `raftbank upgrade finish`, so that no program meets what it does
	// not know. Clusters are raised one after the other: whatever crosses them keeps to the lowest level among them. At LevelFirst there are no marks.
	Level uint32
	// Backup is the newest one that was complete.
	Backup Backup
	// NumbersFrom is the number in each series behind which accounts are opened. A restored bank gives out none that the former one may have given out
	// after the backup.
	NumbersFrom uint64
	// HoldsUntil is the Unix second before which no hold ends by its time. So what was captured after a backup can be captured again when it is
	// restored.
	HoldsUntil int64
}

// Levels.
const (
	LevelFirst uint32 = 0 // a shard before its first upgrade
	LevelMarks uint32 = 1 // 0.2: backups are noted, text can be erased
	LevelFacts uint32 = 2 // everything that 0.2.0 cannot read or decides differently; see docs/reference/formats.md
	LevelNames uint32 = 3 // everything that release 718673ab cannot read or decides differently

	// LevelCorrections has everything that release 4514a136 cannot read or decides differently.
	LevelCorrections uint32 = 4
	// LevelControls has everything that release 27d0dd9a cannot read or decides differently.
	LevelControls uint32 = 5

	Level = LevelControls
)

// NewerError says that a newer program wrote what is read.
type NewerError struct{ Level uint32 }

// Error says what to do, too.
func (e NewerError) Error() string {
	return fmt.Sprintf("requires format level %d, but this program supports only up to level %d: %s", e.Level, Level, newerAdvice)
}

// Unwrap returns ErrFormat.
func (NewerError) Unwrap() error { return ErrFormat }

// Backup says that a backup was taken.
type Backup struct {
	Cut    uint32 // number of the audit at whose cut it stands
	TimeNs int64  // of the cut, Unix nanoseconds
}

// Marks returns what the shard keeps of the bank as a whole.
func (s *State) Marks() Marks { return s.marks }

// levelSize is the length of a change of the level.
const levelSize = 5

// RaiseLevel returns the change that lets a shard's log hold what belongs to a level.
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

// Change returns the note of a backup as a change.
func (v Backup) Change() Change {
	b := binary.LittleEndian.AppendUint32([]byte{byte(ChangeBackup)}, v.Cut)
	return binary.LittleEndian.AppendUint64(b, uint64(v.TimeNs))
}

// Level returns from which level on a shard's log may hold the change.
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
	}
	return LevelFirst // the change of the level itself, too: whoever does not know it must stop
}

// Check returns why this program cannot read the change; nil: it can. Errors: NewerError and others that wrap
// ErrFormat; one for what no program wrote.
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
	s.markBackupCut(v.Cut) // older clients do not send ChangeBackupCut
	return Result{Code: ResultChanged}
}

// appendTo encodes level 4, cut 4, time 8, numbers 8, holds 8.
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
