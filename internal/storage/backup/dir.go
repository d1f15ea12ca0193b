package backup

import (
	"context"
	"errors"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"raftbank/internal/support/platform"
)

// Dir is a Store in a directory of this machine.
type Dir string

// tempSuffix ends the names of drafts.
const tempSuffix = ".tmp"

// String implements Store.
func (d Dir) String() string { return string(d) }

// Make creates the directory, readable only by its owner because it holds customers' data. It
// removes drafts that interrupted backups have left behind.
func (d Dir) Make() error {
	if err := os.MkdirAll(string(d), 0o700); err != nil {
		return err
	}
	names, err := d.names()
	for _, name := range names {
		if !isDraft(name) {
			continue
		}
		name = pathOf(d, name)
		if info, statErr := os.Stat(name); statErr == nil && time.Since(info.ModTime()) > time.Hour { // a newer one may belong to a running backup
			err = errors.Join(err, os.Remove(name))
		}
	}
	return err
}

func isDraft(name string) bool { return strings.HasSuffix(name, tempSuffix) }

func (d Dir) names() (names []string, err error) {
	entries, err := platform.Contents(string(d))
	for _, e := range entries {
		names = append(names, e.Name())
	}
	return names, err
}

// List implements Store.
func (d Dir) List(context.Context) ([]string, error) {
	names, err := d.names()
	return slices.DeleteFunc(names, isDraft), err
}

// Open implements Store.
func (d Dir) Open(_ context.Context, name string) (io.ReadCloser, error) {
	f, err := os.Open(pathOf(d, name))
	if err != nil {
		return nil, err
	}
	return f, nil
}

// Create implements Store.
func (d Dir) Create(context.Context) (Draft, error) {
	f, err := os.CreateTemp(string(d), "draft-*"+tempSuffix)
	if err != nil {
		return nil, err
	}
	return tempFile{f}, nil
}

// Remove implements Store.
func (d Dir) Remove(_ context.Context, name string) error {
	if err := os.Remove(pathOf(d, name)); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	return platform.SyncDir(string(d))
}

// tempFile is a Draft in a Dir.
type tempFile struct{ *os.File }

func (f tempFile) Commit(_ context.Context, name string) error {
	dir := filepath.Dir(f.Name())
	err := errors.Join(f.Sync(), f.Close())
	if err == nil {
		err = platform.Rename(f.Name(), filepath.Join(dir, name))
	}
	if err != nil {
		return errors.Join(err, os.Remove(f.Name()))
	}
	return platform.SyncDir(dir)
}

func (f tempFile) Discard() error { return errors.Join(f.Close(), os.Remove(f.Name())) }
