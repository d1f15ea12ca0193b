package datadir

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"

	"raftbank/internal/support/platform"
)

// This file is for readers that cannot or must not change a data directory. Open writes to it, so
// they open a copy.

// IsReadOnly reports whether the data directory at path is on a read-only file system.
func IsReadOnly(path string) bool {
	f, err := os.OpenFile(filepath.Join(path, identityName), os.O_WRONLY, 0)
	if err == nil {
		_ = f.Close() // nothing was written
	}
	return platform.IsReadOnly(err)
}

// LockShared keeps a server from running on the data directory at path until the lock is closed. It
// writes nothing. Errors: ErrLocked.
func LockShared(path string) (io.Closer, error) {
	f, err := os.Open(filepath.Join(path, lockName))
	if errors.Is(err, fs.ErrNotExist) { // a copy that no server has run on
		return io.NopCloser(nil), nil
	}
	if err != nil {
		return nil, err
	}
	if err := lockShared(f); err != nil {
		_ = f.Close() // it was only read
		return nil, Explain(ErrLocked, "%s is in use by a running server (%v): stop all servers of the bank first", path, err)
	}
	return f, nil
}

// Copy copies the data directory at path to a new or empty directory. The caller holds LockShared.
//
// It copies the targets of symbolic links, because a write through a copied link would change the
// original. A link to nothing that can be copied becomes a dangling link. It is not left out, so
// that a log does not appear to end before a segment that is out of reach.
func Copy(path, to string) error {
	return os.CopyFS(to, copySource{FS: os.DirFS(path), root: path, to: to})
}

// copySource is a data directory as Copy sees it.
type copySource struct {
	fs.FS
	root, to string
}

// ReadDir replaces links with their targets. It hides the lock file, because closing any descriptor
// of a file releases this process's lock on it. It also hides lost+found.
func (s copySource) ReadDir(dir string) ([]fs.DirEntry, error) {
	entries, err := fs.ReadDir(s.FS, dir)
	if err != nil {
		return nil, err
	}
	entries = slices.DeleteFunc(entries, func(e fs.DirEntry) bool { return e.Name() == lockName || platform.IsLostAndFound(e) })
	for i, e := range entries {
		if e.Type() != fs.ModeSymlink {
			continue
		}
		link := filepath.Join(dir, e.Name())
		target, err := os.Stat(filepath.Join(s.root, link))
		switch {
		case errors.Is(err, fs.ErrNotExist):
		case err != nil:
			return nil, fmt.Errorf("follow a symbolic link: %w", err)
		case target.Mode().IsRegular(), target.IsDir() && !s.loops(link, target):
			entries[i] = fs.FileInfoToDirEntry(target)
		}
	}
	return entries, nil
}

// loops reports whether a link leads to a directory whose copy would never end, because it contains
// the copy or one of the directories on the way to the link.
func (s copySource) loops(link string, target fs.FileInfo) bool {
	for dir := link; dir != "."; {
		dir = filepath.Dir(dir)
		if contains(target, filepath.Join(s.root, dir)) {
			return true
		}
	}
	return contains(target, s.to)
}

// contains reports whether the directory at path is outer, or is inside it.
func contains(outer fs.FileInfo, path string) bool {
	var last fs.FileInfo
	for ; ; path += string(filepath.Separator) + ".." { // not Join, which would not follow links
		dir, err := os.Stat(path)
		if err != nil || os.SameFile(dir, last) { // the root is its own parent
			return false
		}
		if os.SameFile(dir, outer) {
			return true
		}
		last = dir
	}
}

// ReadLink returns a target that does not exist, for the links that ReadDir has not replaced.
func (copySource) ReadLink(string) (string, error) { return filepath.Join("not", "copied"), nil }

// Lstat completes fs.ReadLinkFS.
func (s copySource) Lstat(name string) (fs.FileInfo, error) { return fs.Lstat(s.FS, name) }
