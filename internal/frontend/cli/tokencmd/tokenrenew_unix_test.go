//go:build unix

package tokencmd_test

import (
	"io"
	"os"
	"path/filepath"
	"syscall"
	"testing"

	"github.com/stretchr/testify/require"

	"raftbank/internal/frontend/cli/exit"
)

func TestRenewalReplacesTheFileAndKeepsItsOwnerAndMode(t *testing.T) {
	b := newProtectedBank(t)
	file := b.save(aged("http", 46))
	uid, gid := os.Getuid(), os.Getgid()
	if uid == 0 {
		uid, gid = 54321, 54322
	}
	require.NoError(t, os.Chown(file, uid, gid))
	require.NoError(t, os.Chmod(file, 0o440))
	old := b.read(file)
	reader, err := os.Open(file)
	require.NoError(t, err)
	defer reader.Close()

	b.want(exit.OK, "renewed", "renew", file)

	info, err := os.Stat(file)
	require.NoError(t, err)
	require.EqualValues(t, 0o440, info.Mode())
	require.EqualValues(t, uid, info.Sys().(*syscall.Stat_t).Uid)
	require.EqualValues(t, gid, info.Sys().(*syscall.Stat_t).Gid)
	entries, err := os.ReadDir(filepath.Dir(file))
	require.NoError(t, err)
	require.Len(t, entries, 1)

	// A reader that has opened the old file still gets the whole old token.
	text, err := io.ReadAll(reader)
	require.NoError(t, err)
	require.Equal(t, old+"\n", string(text))
}
