package daemon

import (
	"testing"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/stretchr/testify/require"
)

func TestClockOffsetIsKeptUntilReboot(t *testing.T) {
	fs := vfs.NewMem()
	process := func(boot string) *hostClock { return &hostClock{fs: fs, path: clockFile, boot: boot} }

	// An empty directory has no offset.
	require.Nil(t, process("a").load())

	// A saved offset survives a restart, but not a reboot.
	const offset = 1_800_000_000e9
	require.NoError(t, process("a").save(offset))
	got := process("a").load()
	require.NotNil(t, got)
	require.Equal(t, int64(offset), *got)
	require.Nil(t, process("b").load())

	// A partly written file is ignored.
	f, err := fs.Create(clockFile, vfs.WriteCategoryUnspecified)
	require.NoError(t, err)
	defer f.Close()
	_, err = f.Write([]byte("a 18000"))
	require.NoError(t, err)
	require.Nil(t, process("a").load())
}
