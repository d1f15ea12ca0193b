package restore

import (
	"errors"
	"fmt"
	"io"
	"os"

	"raftbank/internal/storage/datadir"
	"raftbank/internal/support/platform"
)

// A workingCopy is a writable copy of a data directory that is on a read-only file system. It is in
// the directory for temporary files.
type workingCopy struct {
	path string
	lock io.Closer // of the original, whose server may see it through another mount
}

func newWorkingCopy(original string) (*workingCopy, error) {
	lock, err := datadir.LockShared(original)
	if err != nil {
		return nil, err
	}
	c := &workingCopy{lock: lock}
	if c.path, err = os.MkdirTemp("", "raftbank-copy-"); err != nil {
		return nil, errors.Join(platform.TempDirError(err), lock.Close())
	}
	if err := datadir.Copy(original, c.path); err != nil {
		return nil, errors.Join(inTempDir(err), c.remove())
	}
	return c, nil
}

func (c *workingCopy) remove() error { return errors.Join(os.RemoveAll(c.path), c.lock.Close()) }

// inTempDir adds the remedy if work that writes only temporary files has run out of space.
func inTempDir(err error) error {
	if platform.IsDiskFull(err) {
		return platform.TempDirError(err)
	}
	return err
}

// openDir opens the member's directory, or a working copy of it if it is read-only.
func (m *member) openDir(id datadir.Identity) (err error) {
	if !datadir.IsReadOnly(m.path) {
		m.dir, err = datadir.Open(datadir.Disk(), m.path, id)
		return err
	}
	if m.copy, err = newWorkingCopy(m.path); err != nil {
		return fmt.Errorf("%s is read-only, and cannot be copied: %w", m.path, err)
	}
	if m.dir, err = datadir.Open(datadir.Disk(), m.copy.path, id); err != nil {
		return errors.Join(inTempDir(err), m.copy.remove())
	}
	return nil
}
