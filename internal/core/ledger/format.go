package ledger

import (
	"errors"
	"fmt"
)

// ErrFormat is wrapped by every error about data in a format that this version does not know. Such
// data is not damaged: another version can read it, so callers must never advise discarding it.
var ErrFormat = errors.New("unsupported data format")

// What to do about data in an unknown format.
const (
	newerAdvice = "it was written by a newer version. Keep the data as it is, and start the newer raftbank"
	olderAdvice = "it was written by an older version of raftbank. Keep the data as it is: that version can still read it"
	// migrateAdvice is for the formats of raftbank 0.1.
	migrateAdvice = "it was written by raftbank 0.1. Keep the data as it is, and migrate it with raftbank restore OLD --to NEW (see docs/releases/migrate-from-0.1.0.md)"
)

// The format versions that raftbank 0.1 wrote.
const (
	entryVersion01      = 1
	checkpointVersion01 = 2
)

// FormatError reports data whose format version is outside the range that this version reads. It
// wraps ErrFormat.
type FormatError struct {
	What           string // the kind of data, such as "log entry"
	Version        uint32 // found in the data
	Oldest, Newest uint32 // the range that this version reads

	migratable bool // raftbank restore can read it
}

// Older reports whether the data was written by an older version, as opposed to a newer one.
func (e FormatError) Older() bool { return e.Version < e.Oldest }

// Error names the versions and says what to do.
func (e FormatError) Error() string {
	supported := fmt.Sprintf("version %d", e.Newest)
	if e.Oldest != e.Newest {
		supported = fmt.Sprintf("versions %d to %d", e.Oldest, e.Newest)
	}
	advice := newerAdvice
	switch {
	case e.migratable:
		advice = migrateAdvice
	case e.Older():
		advice = olderAdvice
	}
	return fmt.Sprintf("the %s has format version %d, but this program reads only %s: %s", e.What, e.Version, supported, advice)
}

// Unwrap returns ErrFormat.
func (FormatError) Unwrap() error { return ErrFormat }

// unknownKind returns the error for a kind of command, record, change or row that this version
// does not know. Kinds are only ever added, so a newer version wrote it.
func unknownKind(what string, kind uint8) error {
	return fmt.Errorf("%w: unknown %s %d: %s", ErrFormat, what, kind, newerAdvice)
}

// checkSavedFormat returns a FormatError if head begins a checkpoint in a format that this version
// does not read. head has the magic and at least one more byte.
func checkSavedFormat(head []byte) error {
	const oldest, newest = checkpointVersion, checkpointVersion + Level
	if v := uint32(head[len(checkpointMagic)]); v < oldest || v > newest {
		return FormatError{What: "ledger checkpoint", Version: v, Oldest: oldest, Newest: newest, migratable: v == checkpointVersion01}
	}
	return nil
}
