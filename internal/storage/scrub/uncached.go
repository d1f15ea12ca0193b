package scrub

import "github.com/cockroachdb/pebble/v2/vfs"

// Uncached is a file system that evicts a file from the page cache when it is opened for reading.
type Uncached struct{ vfs.FS }

// Open implements vfs.FS.
func (u Uncached) Open(name string, options ...vfs.OpenOption) (vfs.File, error) {
	f, err := u.FS.Open(name, options...)
	if err == nil {
		DropCache(f)
	}
	return f, err
}

// Unwrap implements vfs.FS.
func (u Uncached) Unwrap() vfs.FS { return u.FS }
