package sumstore

import (
	"bytes"
	"fmt"
	"io/fs"
	"testing"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/cockroachdb/pebble/v2/vfs/errorfs"
	"github.com/stretchr/testify/require"

	"raftbank/internal/storage/datadir"
)

const (
	firstFile = "data/sums/default-0000000000000"
	// limitFiles is how many small files of patterns fit the limit of these tests.
	limitFiles = 10
)

func newDisk(t *testing.T) vfs.FS {
	disk := vfs.NewMem()
	require.NoError(t, disk.MkdirAll("data", 0o700))
	return disk
}

// start returns the store of a new process.
func start(disk vfs.FS) *Store {
	s := New(disk, "data", datadir.Identity{Incarnation: 1})
	s.budget.limitBytes = limitFiles * pageBytes
	return s
}

// report reads some blocks, stores the missing ones, and returns how many those were.
func report(s *Store, patterns string, blocks uint64) (misses int) {
	for row := range blocks {
		if s.Get(patterns, row) == nil {
			misses++
			s.Put(patterns, row, []byte("sums"))
		}
	}
	return misses
}

func TestSumsSurviveARestart(t *testing.T) {
	disk := newDisk(t)
	s := start(disk)
	s.Put("", 0, []byte("replaced by shorter ones"))
	s.Put("", 0, []byte("first"))
	s.Put("*", 0, []byte("of a pattern"))

	s = start(disk)
	require.Equal(t, "first", string(s.Get("", 0)))
	require.Equal(t, "of a pattern", string(s.Get("*", 0)))
	require.Nil(t, s.Get("", 1))
}

func TestDamagedFileCountsAsMissing(t *testing.T) {
	disk := newDisk(t)
	s := start(disk)
	s.Put("", 0, []byte("some sums"))
	intact := s.read(disk.PathBase(firstFile))
	require.NotEmpty(t, intact)
	for i := range intact {
		flipped := bytes.Clone(intact)
		flipped[i] ^= 1
		for _, damaged := range [][]byte{flipped, bytes.Clone(intact[:i]), make([]byte, i+1)} {
			require.NoError(t, datadir.WriteAtomic(disk, firstFile, damaged))
			require.Nil(t, s.Get("", 0), "the file is %q", damaged)
		}
	}
}

func TestFileOfAnotherDirectoryCountsAsMissing(t *testing.T) {
	disk := newDisk(t)
	other := New(disk, "data", datadir.Identity{Incarnation: 2})
	other.Put("", 0, []byte("sums"))
	require.NotNil(t, other.Get("", 0))
	require.Nil(t, start(disk).Get("", 0))
}

// The disk fails from each of its operations on, as it does for a process that has crashed there.
func TestFailureAtAnyOperation(t *testing.T) {
	for failAt := 0; ; failAt++ {
		// Fill the store, so that the next write evicts a file.
		disk := newDisk(t)
		report(start(disk), "old*", limitFiles)
		operations := 0
		s := start(errorfs.Wrap(disk, errorfs.InjectorFunc(func(errorfs.Op) error {
			operations++
			if operations > failAt {
				return errorfs.ErrInjected
			}
			return nil
		})))
		s.Put("new*", 0, []byte("sums"))
		if operations <= failAt {
			require.NoError(t, s.Failure())
			require.Positive(t, failAt)
			return
		}
		require.ErrorIs(t, s.Failure(), errorfs.ErrInjected)

		// The next process finds nothing, and stores the sums.
		s = start(disk)
		require.Equal(t, 1, report(s, "new*", 1))
		require.Equal(t, "sums", string(s.Get("new*", 0)))
	}
}

func TestNewPatternsStayWithinTheLimit(t *testing.T) {
	disk := newDisk(t)
	const defaultFiles = 2 * limitFiles
	report(start(disk), "", defaultFiles)
	for process := range 3 {
		// One reader keeps inventing patterns, and another repeats its own.
		s := start(disk)
		report(s, "regular*", 3)
		for i := range 20 {
			report(s, fmt.Sprint(process, "*", i), 3)
			require.Zero(t, report(s, "regular*", 3))
		}

		// Disk and memory are bounded, and the default groups have lost nothing.
		files, err := disk.List(s.path)
		require.NoError(t, err)
		require.Len(t, files, defaultFiles+limitFiles)
		require.Len(t, s.budget.fileBytes, limitFiles)
		require.Len(t, s.budget.series, 4)
		require.Zero(t, report(s, "", defaultFiles))
	}
}

func TestReportsMissOnlyWhatDoesNotFit(t *testing.T) {
	// One series is two files too long.
	s := start(newDisk(t))
	report(s, "long*", limitFiles+2)
	require.Equal(t, 2, report(s, "long*", limitFiles+2))
	require.NoError(t, s.Failure())

	// Two series that take turns are two files too long together.
	const blocks = limitFiles/2 + 1
	report(s, "a*", blocks)
	report(s, "b*", blocks)
	require.Equal(t, 2, report(s, "a*", blocks))
	require.Equal(t, 2, report(s, "b*", blocks))
}

func TestDirectoryMayBeDeleted(t *testing.T) {
	disk := newDisk(t)
	s := start(disk)
	report(s, "old*", limitFiles)

	// The store creates its own directory again.
	require.NoError(t, disk.RemoveAll(s.path))
	report(s, "new*", limitFiles)
	require.Zero(t, report(s, "new*", limitFiles))

	// It does not create the data directory.
	require.NoError(t, disk.RemoveAll("data"))
	report(s, "", 1)
	_, err := disk.Stat("data")
	require.ErrorIs(t, err, fs.ErrNotExist)
}
