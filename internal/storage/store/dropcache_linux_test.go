package store

import (
	"math"
	"testing"
	"unsafe"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/stretchr/testify/require"
	"golang.org/x/sys/unix"
)

// TestOldHistoryLeavesTheCache writes back a file, and then asks the kernel which of its pages are in memory: the newest
// keptBytes, and not the older ones.
func TestOldHistoryLeavesTheCache(t *testing.T) {
	const size, page = keptBytes + 8<<20, 4096
	dir := t.TempDir()
	var on unix.Statfs_t
	require.NoError(t, unix.Statfs(dir, &on))
	if on.Type == unix.TMPFS_MAGIC {
		t.Skip("a file of tmpfs has no disk that its pages could go to: set TMPDIR to a directory on a disk")
	}
	f, err := vfs.Default.Create(vfs.Default.PathJoin(dir, "history"), vfs.WriteCategoryUnspecified)
	require.NoError(t, err)
	defer f.Close()
	_, err = f.WriteAt(make([]byte, size), 0)
	require.NoError(t, err)
	require.NoError(t, f.Sync())

	resident := func(from, to int) (pages int) {
		b, err := unix.Mmap(int(f.Fd()), int64(from), to-from, unix.PROT_READ, unix.MAP_SHARED)
		require.NoError(t, err)
		defer func() { require.NoError(t, unix.Munmap(b)) }()
		in := make([]byte, len(b)/page)
		_, _, e := unix.Syscall(unix.SYS_MINCORE, uintptr(unsafe.Pointer(&b[0])), uintptr(len(b)), uintptr(unsafe.Pointer(&in[0])))
		require.Zero(t, e, "mincore")
		for _, x := range in {
			pages += int(x & 1)
		}
		return pages
	}

	// At first, most of the file is in memory.
	require.GreaterOrEqual(t, resident(0, size), size/page/2)

	// After a write-back, only the newest part is.
	var w writeBack
	w.step(math.MaxUint64, f, size)
	require.NoError(t, w.wait())
	require.LessOrEqual(t, resident(0, size-keptBytes), 1)
	require.GreaterOrEqual(t, resident(size-keptBytes, size), keptBytes/page/2)
}
