//go:build amd64 || arm64

package raftlog

import (
	"bytes"
	"errors"
	"os"
	"path/filepath"
	"syscall"
	"testing"

	"github.com/cockroachdb/pebble/v2/vfs"

	"raftbank/internal/storage/datadir"
)

// TestQuickFileWritesAtTheRightOffsets mixes small and large writes with quick and slow syncs.
func TestQuickFileWritesAtTheRightOffsets(t *testing.T) {
	name := filepath.Join(t.TempDir(), "f")
	f, err := vfs.Default.Create(name, vfs.WriteCategoryUnspecified)
	if err != nil {
		t.Fatal(err)
	}
	q, ok := quick(f).(*quickFile)
	if !ok {
		t.Fatalf("a file of the disk is a %T", quick(f))
	}
	var want []byte
	for i, size := range []int{1, 512, quickBytes - 512, 600, quickBytes + 1, 7, 3 * quickBytes, 100} {
		b := bytes.Repeat([]byte{byte(i + 1)}, size)
		n, err := q.WriteAt(b, int64(len(want)))
		if n != size || err != nil {
			t.Fatalf("write of %d bytes: %d, %v", size, n, err)
		}
		want = append(want, b...)
		q.slow = i%4 == 3
		if i%2 == 1 {
			if err := q.SyncData(); err != nil {
				t.Fatal(err)
			}
			if q.unsynced != 0 {
				t.Fatalf("%d bytes count as unsynced after a sync", q.unsynced)
			}
		}
	}
	if err := q.Close(); err != nil {
		t.Fatal(err)
	}
	got, err := os.ReadFile(name)
	if err != nil || !bytes.Equal(got, want) {
		t.Fatalf("read %d bytes, wrote %d, equal: %v, %v", len(got), len(want), bytes.Equal(got, want), err)
	}
}

// Errors of system calls must be returned on both the quick and the ordinary path.
func TestQuickFileReturnsErrors(t *testing.T) {
	f, err := vfs.Default.OpenReadWrite("/dev/full", vfs.WriteCategoryUnspecified)
	if err != nil {
		t.Skip("this machine has no /dev/full: ", err)
	}
	defer f.Close()
	q := quick(f)
	for _, size := range []int{100, 2 * quickBytes} {
		if n, err := q.WriteAt(make([]byte, size), 0); n != 0 || !errors.Is(err, syscall.ENOSPC) {
			t.Errorf("write of %d bytes to a full disk: %d, %v", size, n, err)
		}
		if err := q.SyncData(); !errors.Is(err, syscall.EINVAL) {
			t.Errorf("sync of what cannot be synced, after %d bytes: %v", size, err)
		}
	}
}

// A quickFile makes system calls directly, so it would bypass a file system that wraps the disk.
func TestQuickFileIsUsedOnlyOnTheRealDisk(t *testing.T) {
	for _, c := range []struct {
		name string
		fs   vfs.FS
		want bool
	}{
		{"disk", vfs.Default, true},
		{"layer", struct{ vfs.FS }{vfs.Default}, false},
		{"memory", vfs.NewMem(), false},
	} {
		d, err := datadir.Open(c.fs, filepath.Join(t.TempDir(), "data"), testIdentity())
		if err != nil {
			t.Fatal(err)
		}
		l, err := openLog(d, Options{Voters: []uint64{1}, SegmentBytes: 4096})
		if err != nil {
			t.Fatal(err)
		}
		if _, got := l.segment.file.(*quickFile); got != c.want {
			t.Errorf("%s: quick is %v", c.name, got)
		}
		if err := errors.Join(l.Close(), d.Close()); err != nil {
			t.Error(err)
		}
	}
}
