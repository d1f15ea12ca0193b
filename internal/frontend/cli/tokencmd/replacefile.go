package tokencmd

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"

	"raftbank/internal/storage/datadir"
)

// replaceFile atomically and durably replaces the file that old describes. The new file has the old
// one's owner, group and mode before it gets the name, so a service can read it at any moment.
func replaceFile(name string, old fs.FileInfo, text string) error {
	dir := filepath.Dir(name)
	f, err := os.CreateTemp(dir, filepath.Base(name)+".*"+datadir.TempSuffix)
	if err != nil {
		return err
	}
	err = errors.Join(fill(f, old, text), f.Close())
	if err == nil {
		err = datadir.Disk().Rename(f.Name(), name)
	}
	if err != nil {
		return errors.Join(err, os.Remove(f.Name()))
	}
	return datadir.SyncDir(datadir.Disk(), dir)
}

// fill writes the secret only once the file has its final owner and mode.
func fill(f *os.File, old fs.FileInfo, text string) error {
	if err := copyOwner(f, old); err != nil {
		return err
	}
	if err := f.Chmod(old.Mode().Perm()); err != nil {
		return err
	}
	if _, err := f.WriteString(text); err != nil {
		return err
	}
	return f.Sync()
}
