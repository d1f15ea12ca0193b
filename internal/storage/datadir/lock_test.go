package datadir

import (
	"errors"
	"io"
	"io/fs"
	"strings"
	"syscall"
	"testing"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/stretchr/testify/require"
)

type unlockableFS struct {
	vfs.FS
	err error
}

func (u unlockableFS) Lock(string) (io.Closer, error) { return nil, u.err }

func TestLockFailureNamesItsCause(t *testing.T) {
	create := func(errno syscall.Errno) error { return &fs.PathError{Op: "open", Path: "LOCK", Err: errno} }
	for cause, held := range map[error]bool{
		create(syscall.ENOSPC): false, create(syscall.EDQUOT): false, create(syscall.EROFS): false,
		create(syscall.EIO): false, create(syscall.EMFILE): false, create(syscall.EACCES): false,
		syscall.ENOLCK: false, syscall.EAGAIN: true, syscall.EACCES: true,
	} {
		_, err := Open(unlockableFS{vfs.NewMem(), cause}, "/data/2", testIdentity())
		require.Error(t, err, "cause: %v", cause)
		require.Equal(t, held, errors.Is(err, ErrLocked), "cause: %v", cause)
		require.ErrorContains(t, err, cause.Error(), "cause: %v", cause)
		require.Equal(t, held, strings.Contains(err.Error(), "in use by another process"), "cause: %v", cause)
	}
}
