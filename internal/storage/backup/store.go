package backup

import (
	"context"
	"io"
	"path/filepath"
	"strings"
)

// Store keeps the files of backups under flat names. It is safe for concurrent use.
type Store interface {
	// String returns the store's location, as the user gave it.
	String() string
	// List returns the names of all complete files. Errors: fs.ErrNotExist if the store is missing.
	List(ctx context.Context) ([]string, error)
	// Open reads a file. Errors: fs.ErrNotExist.
	Open(ctx context.Context, name string) (io.ReadCloser, error)
	// Create begins a file, which no reader sees until it is committed.
	Create(ctx context.Context) (Draft, error)
	// Remove deletes a file. A missing file is no error.
	Remove(ctx context.Context, name string) error
}

// Draft is a file that is being written. It must end with one call of Commit or Discard.
type Draft interface {
	io.Writer
	// Commit makes the file durable, and replaces any other of that name atomically. After an error
	// the name has the old file or the whole new one.
	Commit(ctx context.Context, name string) error
	Discard() error
}

// pathOf returns how a message names a file.
func pathOf(s Store, name string) string {
	if !strings.Contains(s.String(), "://") {
		return filepath.Join(s.String(), name)
	}
	return strings.TrimSuffix(s.String(), "/") + "/" + name
}

// storedPath is pathOf for a point or a file of rows, whose name has a suffix if it is encrypted.
func storedPath(s Store, name string) string {
	if _, ok := s.(Encrypted); ok {
		name += EncryptedSuffix
	}
	return pathOf(s, name)
}

// ReadFile returns the content of a small file.
func ReadFile(ctx context.Context, s Store, name string) ([]byte, error) {
	f, err := s.Open(ctx, name)
	if err != nil {
		return nil, err
	}
	defer func() { _ = f.Close() }() // it was only read
	return io.ReadAll(f)
}

// WriteFile writes a small file atomically and durably.
func WriteFile(ctx context.Context, s Store, name string, data []byte) error {
	f, err := s.Create(ctx)
	if err != nil {
		return err
	}
	if _, err := f.Write(data); err != nil {
		_ = f.Discard() // the first error is the cause
		return err
	}
	return f.Commit(ctx, name)
}
