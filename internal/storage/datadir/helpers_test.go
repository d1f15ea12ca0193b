package datadir

import (
	"testing"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/stretchr/testify/require"

	"raftbank/internal/core/txn"
)

var testBank = txn.BankID{0xaa, 1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 11, 12, 13, 14, 0xbb}

func testIdentity() Identity {
	return Identity{Bank: testBank, Shard: 1, Server: 2, Incarnation: 77}
}

const testDir = "/data/2"

func mustDir(tb testing.TB, fsys vfs.FS) *Dir {
	tb.Helper()
	d, err := Open(fsys, testDir, testIdentity())
	require.NoError(tb, err)
	return d
}

func readAll(tb testing.TB, fsys vfs.FS, name string) []byte {
	tb.Helper()
	raw, err := readSmall(fsys, name)
	require.NoError(tb, err)
	return raw
}

func overwrite(tb testing.TB, fsys vfs.FS, name string, data []byte) {
	tb.Helper()
	require.NoError(tb, writeNew(fsys, name, append([]byte(nil), data...))) // vfs may modify the buffer
}
