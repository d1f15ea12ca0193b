//go:build unix

package datadir

import (
	"io/fs"
	"os"
	"path/filepath"
	"testing"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/stretchr/testify/require"
)

func TestKeyFileAccess(t *testing.T) {
	for _, x := range []struct {
		mode         fs.FileMode
		owner        uint32
		ownGroup, ok bool
	}{
		{0o600, 1000, false, true},
		{0o440, 0, true, true},
		{0o640, 0, true, true},
		{0o440, 0, false, false},
		{0o440, 1000, true, false},
		{0o460, 0, true, false},
		{0o444, 0, true, false},
	} {
		err := checkAccess("bank.key", x.mode, x.owner, x.ownGroup)
		require.Equal(t, x.ok, err == nil, "mode %#o, owner %d, own group %t: %v", x.mode, x.owner, x.ownGroup, err)
	}
}

func TestKeyFileMountedAsASecret(t *testing.T) {
	if os.Geteuid() != 0 {
		t.Skip("only root can create a file that root owns")
	}
	dir := t.TempDir()
	file, link := filepath.Join(dir, "..data"), filepath.Join(dir, "bank.key")
	require.NoError(t, os.WriteFile(file, encodeKeyFile(testRing()), 0o600))
	require.NoError(t, os.Chmod(file, 0o440))
	require.NoError(t, os.Symlink(file, link))
	_, err := KeyFile(vfs.Default, link, "")
	require.NoError(t, err)
	require.NoError(t, os.Chown(file, 0, 54321))
	_, err = KeyFile(vfs.Default, link, "")
	require.Error(t, err, "a key that another group can read was accepted")
}
