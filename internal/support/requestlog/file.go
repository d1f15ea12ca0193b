package requestlog

import (
	"errors"
	"fmt"
	"io/fs"
	"os"

	"raftbank/internal/support/platform"
)

// FileName is the name of the request log in a data directory.
const FileName = "requests.log"

// files is how many files share the size limit: PATH, and the older PATH.1 to PATH.3.
const files = 4

// File is a destination that rotates. Only one process may write to it.
type File struct {
	path     string
	maxBytes int64 // of one file
	file     *os.File
	size     int64
	regular  bool // a pipe or a device is not rotated
}

// NewFile returns a destination whose files together take about maxBytes. The first write opens it.
func NewFile(path string, maxBytes int64) *File { return &File{path: path, maxBytes: maxBytes / files} }

// Open opens or creates the file, unless it is open.
func (f *File) Open() error {
	if f.file != nil {
		return nil
	}
	file, err := os.OpenFile(f.path, os.O_WRONLY|os.O_APPEND|os.O_CREATE, 0o600)
	if err != nil {
		return err
	}
	info, err := file.Stat()
	if err != nil {
		return errors.Join(err, file.Close())
	}
	name, err := os.Lstat(f.path) // a link such as /dev/stdout must not be renamed
	f.file, f.size, f.regular = file, info.Size(), err == nil && name.Mode().IsRegular()
	return nil
}

// Write implements io.Writer. It does not sync.
func (f *File) Write(lines []byte) (int, error) {
	err := f.Open()
	if err == nil && f.regular && f.size > 0 && f.size+int64(len(lines)) > f.maxBytes {
		err = f.rotate()
	}
	if err != nil {
		return 0, err
	}
	n, err := f.file.Write(lines)
	f.size += int64(n)
	return n, err
}

func (f *File) rotate() error {
	f.close()
	for i := files - 1; i > 0; i-- {
		newer := f.path
		if i > 1 {
			newer = fmt.Sprintf("%s.%d", f.path, i-1)
		}
		if err := platform.Rename(newer, fmt.Sprintf("%s.%d", f.path, i)); err != nil && !errors.Is(err, fs.ErrNotExist) {
			return err
		}
	}
	return f.Open()
}

func (f *File) close() {
	if f.file != nil {
		_ = f.file.Close() // every write has reported its own error
		f.file = nil
	}
}
