package datadir

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"slices"

	"raftbank/internal/support/platform"
)

// Sentinel errors for use with errors.Is. The errors that are returned wrap them, and name the
// file, the actual and expected values, and what to do.
var (
	// ErrForeignDir says that a directory or a file in it belongs to another bank, shard or server.
	ErrForeignDir = errors.New("data directory is foreign")
	// ErrNewerFormat says that a newer raftbank wrote the file.
	ErrNewerFormat = errors.New("data directory has a newer format")
	// ErrOlderFormat says that raftbank 0.1 wrote the file: the directory must be migrated.
	ErrOlderFormat = errors.New("data directory has an older format")
	// ErrLocked says that another process uses the directory.
	ErrLocked = errors.New("data directory is in use")
	// ErrDamaged says that bytes that were once synced are wrong or missing.
	ErrDamaged = errors.New("data is damaged")
	// ErrGone says that the directory, or a file in it, was removed or replaced while it was open.
	ErrGone = errors.New("data directory is gone")
	// ErrMembersSet says that the founding members are recorded already and differ.
	ErrMembersSet = errors.New("founding members cannot be set")
	// ErrKeyFile says that the key file is missing, unreadable, corrupt or accessible to other
	// users.
	ErrKeyFile = errors.New("key file is unusable")
	// ErrNoKey says that there is no key file, and that no data directory next to it belongs to a
	// bank. It wraps ErrKeyFile.
	ErrNoKey = fmt.Errorf("%w: it is missing", ErrKeyFile)
	// ErrKeyLost says that a directory belongs to a bank whose key file is missing. It wraps
	// ErrKeyFile.
	ErrKeyLost = fmt.Errorf("%w: it is lost", ErrKeyFile)
)

// restoreHint is the advice that follows a report of damage.
const restoreHint = "keep the directory, and leave this server stopped; its cluster continues if a majority of its servers is healthy." +
	" Either restore the whole directory from a copy made while the server was stopped, or replace the server:" +
	" move the directory aside, start the server with a new one, and run raftbank replace with its number." +
	" If the cluster has no other server, or a majority is damaged, do not replace servers: see raftbank restore --help"

// DamageText returns the description of the damage that err wraps, without the advice that follows
// it, for callers that give different advice. For any other error it returns the whole message.
func DamageText(err error) string {
	if damage, ok := errors.AsType[*damageError](err); ok {
		return damage.what
	}
	return err.Error()
}

// IsDamage reports whether an error from reading a once valid file shows that the file is corrupt,
// missing or unreadable. Other errors, such as a lack of file descriptors, say nothing about the
// file.
func IsDamage(err error) bool {
	kinds := []error{ErrDamaged, ErrForeignDir, ErrNewerFormat, fs.ErrNotExist, io.ErrUnexpectedEOF}
	return platform.IsUnreadable(err) || slices.ContainsFunc(kinds, func(kind error) bool { return errors.Is(err, kind) })
}

// damageError is an ErrDamaged whose message ends with restoreHint.
type damageError struct{ what string }

func (e *damageError) Error() string { return e.what + ": " + restoreHint }

func (e *damageError) Unwrap() error { return ErrDamaged }

// ReadError is the panic value for a failed access to the log, the history or the id index, in
// places where Raft or the ledger cannot handle an error. The process must exit, unless Err is a
// *store.HistoryDamage, which can be repaired.
type ReadError struct{ Err error }

// Error says what could not be read.
func (e *ReadError) Error() string { return e.Err.Error() }

// Unwrap returns the cause.
func (e *ReadError) Unwrap() error { return e.Err }

// explained is an error with a message of its own that errors.Is matches with a sentinel. Wrapping
// with %w would add the sentinel's text to the message.
type explained struct {
	text string
	kind error
}

func (e *explained) Error() string { return e.text }

func (e *explained) Unwrap() error { return e.kind }

// Explain returns an error that wraps kind, but whose message is only the formatted text.
func Explain(kind error, format string, args ...any) error {
	return &explained{kind: kind, text: fmt.Sprintf(format, args...)}
}

// Damaged returns an ErrDamaged for a file. The formatted text completes the sentence "FILE is
// damaged: it ...".
func Damaged(file, format string, args ...any) error {
	return DamagedAt("%s is damaged: it %s", file, fmt.Sprintf(format, args...))
}

// DamagedAt is like Damaged, but the formatted text is the whole description. It suits damage to a
// part of a file.
func DamagedAt(format string, args ...any) error {
	return &damageError{what: fmt.Sprintf(format, args...)}
}
