package backup

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"time"
)

// AccessError is a failure to use a store that says nothing about the state of its files.
type AccessError struct {
	Err error
	// Temporary is true for an outage, and false if the settings or credentials are wrong.
	Temporary bool
}

// Error implements error.
func (e *AccessError) Error() string { return e.Err.Error() }

// Unwrap returns the cause.
func (e *AccessError) Unwrap() error { return e.Err }

// MustReplace adds advice to an error if it is a store's refusal to write the named file, which may
// already exist. It returns other errors, and nil, unchanged.
func MustReplace(err error, name string) error {
	if access, ok := errors.AsType[*AccessError](err); !ok || access.Temporary {
		return err
	}
	return &AccessError{Err: fmt.Errorf("%w (the object %s must stay replaceable: allow writing it, and exempt it from any rule against overwrites)", err, name)}
}

// ErrEncrypted says that a store's files cannot be read without an identity.
var ErrEncrypted = errors.New("is encrypted")

// EncryptedSuffix ends the names of encrypted files.
const EncryptedSuffix = ".age"

// IsData reports whether a name is that of a point or of a file of rows.
func IsData(name string) bool {
	if strings.HasSuffix(name, rowsSuffix) {
		return strings.HasPrefix(name, "C")
	}
	_, err := time.Parse(timeLayout+pointSuffix, name)
	return err == nil
}

// CheckEncryption returns an AccessError unless the named backup files are all encrypted, or all
// plain, as wantEncrypted says. It ignores an encrypted copy of a plain file.
func CheckEncryption(s Store, names []string, wantEncrypted bool) error {
	plain, encrypted := map[string]bool{}, false
	for _, name := range names {
		if IsData(name) {
			plain[name] = true
		}
	}
	for _, name := range names {
		name, ok := strings.CutSuffix(name, EncryptedSuffix)
		encrypted = encrypted || ok && !plain[name] && IsData(name)
	}
	var err error
	switch {
	case encrypted && len(plain) > 0:
		err = fmt.Errorf("%s contains both encrypted and unencrypted backups: move the files that end in %s to a separate location", s, EncryptedSuffix)
	case encrypted && !wantEncrypted:
		err = fmt.Errorf("%s %w: use --identity to read it, and --recipient to write to it", s, ErrEncrypted)
	case len(plain) > 0 && wantEncrypted:
		err = fmt.Errorf("%s contains unencrypted backups: omit --identity and --recipient, or use a new location for encrypted ones", s)
	default:
		return nil
	}
	return &AccessError{Err: err}
}

// Plain returns a store that refuses to list encrypted backups, which would otherwise look absent.
func Plain(s Store) Store { return plainStore{s} }

type plainStore struct{ Store }

func (p plainStore) Make() error { return Prepare(p.Store) }

func (p plainStore) List(ctx context.Context) ([]string, error) {
	names, err := p.Store.List(ctx)
	if err != nil {
		return nil, err
	}
	return names, CheckEncryption(p, names, false)
}

// Prepare makes a store ready for writing, if it has a Make method as Dir does.
func Prepare(s Store) error {
	if m, ok := s.(interface{ Make() error }); ok {
		return m.Make()
	}
	return nil
}

// Empty reports whether the store has no rows.
func (r *Rows) Empty() bool { return len(r.spans) == 0 }
