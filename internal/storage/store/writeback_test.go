package store

import (
	"errors"
	"testing"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/stretchr/testify/require"
)

// slowFile is a file whose SyncTo waits for its result.
type slowFile struct {
	vfs.File
	calls   chan int64
	results chan error
}

func (f *slowFile) SyncTo(offset int64) (bool, error) {
	f.calls <- offset
	return false, <-f.results
}

// A write-back starts after every writeBackBytes, and only one runs at a time. Its first error is
// permanent.
func TestWriteBackIsPacedAndKeepsItsError(t *testing.T) {
	f := &slowFile{calls: make(chan int64, 9), results: make(chan error)}
	var w writeBack

	// The first write-back begins at the threshold.
	w.step(writeBackBytes-1, f, 1)
	require.Nil(t, w.done, "begins too early")
	w.step(writeBackBytes, f, 2)
	require.Equal(t, int64(2), <-f.calls)

	// The next one begins only after it has ended.
	w.step(9*writeBackBytes, f, 3) // still under way
	f.results <- nil
	require.NoError(t, w.wait())
	w.step(9*writeBackBytes, f, 4)
	require.Equal(t, int64(4), <-f.calls)

	// After an error, no more begin.
	f.results <- errors.New("broken disk")
	for range 2 {
		require.ErrorContains(t, w.wait(), "broken disk", "the error is lost")
		w.step(99*writeBackBytes, f, 5)
	}
	require.Empty(t, f.calls, "goes on after an error")
}
