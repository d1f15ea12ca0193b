package store

import (
	"strings"
	"syscall"
	"testing"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/stretchr/testify/require"

	"raftbank/internal/core/ledger"
)

// lossyFS makes history files whose SyncTo waits for its result. Their other syncs succeed, as they
// do once the kernel has reported an error.
type lossyFS struct {
	vfs.FS
	calls   chan int64
	results chan error
}

func (l lossyFS) Create(name string, c vfs.DiskWriteCategory) (vfs.File, error) {
	f, err := l.FS.Create(name, c)
	if err != nil || !strings.HasPrefix(l.PathBase(name), historyFiles.Prefix) {
		return f, err
	}
	return &slowFile{f, l.calls, l.results}, nil
}

func TestFailedWriteBackFailsLaterSyncs(t *testing.T) {
	for name, sync := range map[string]func(*Store) error{
		"checkpoint": func(s *Store) error {
			j := &Job{store: s, rest: []pendingKeys{}} // the last job of a checkpoint
			j.files, j.newFiles = s.history.takeUnsynced()
			return j.Run()
		},
		"erasure": func(s *Store) error { return s.history.writeInPlace(make([]byte, erasingSize)) },
	} {
		t.Run(name, func(t *testing.T) {
			disk := lossyFS{vfs.NewMem(), make(chan int64), make(chan error)}
			s, err := Open(mustDir(t, disk), Options{})
			require.NoError(t, err)
			defer s.Close()
			for s.history.written < writeBackBytes {
				require.NoError(t, s.history.appendRaw(make([]byte, ledger.RowSize)))
			}
			s.Step(1)
			<-disk.calls // the write-back is under way
			done := make(chan error)
			go func() { done <- sync(s) }()
			disk.results <- syscall.EIO
			require.ErrorIs(t, <-done, syscall.EIO)
		})
	}
}
