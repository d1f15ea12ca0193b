package datadir

import (
	"bytes"
	"testing"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/cockroachdb/pebble/v2/vfs/errorfs"
	"github.com/stretchr/testify/require"
)

func wantDamagedFiles(t *testing.T, d *Dir, want ...string) {
	t.Helper()
	got, err := d.DamagedFiles(d.fs)
	require.NoError(t, err)
	require.Equal(t, want, got)
}

func TestAnyByteOfAnySmallFileIsRepaired(t *testing.T) {
	d := mustDir(t, vfs.NewMem())
	require.NoError(t, d.SetAlarm("read at the start"))
	require.NoError(t, d.Close())
	d = mustDir(t, d.fs)
	_, err := d.Alarm()
	require.NoError(t, err)
	require.NoError(t, d.Write("NEW", "RBANKNEW", []byte("written since")))
	for _, name := range []string{identityName, alarmName, "NEW"} {
		intact := readAll(t, d.fs, d.File(name))
		for i := range intact {
			content := bytes.Clone(intact)
			content[i] ^= 2
			overwrite(t, d.fs, d.File(name), content)

			// The damage does not stop the server. It is found, and repaired.
			require.Empty(t, d.Watch().Check(nil))
			wantDamagedFiles(t, d, name)
			require.NoError(t, d.Rewrite(name))
			require.Equal(t, intact, readAll(t, d.fs, d.File(name)), "byte %d of %s was not repaired", i, name)
		}
	}
}

func TestRewriteLeavesRemovedAndForeignFiles(t *testing.T) {
	d := mustDir(t, vfs.NewMem())
	require.NoError(t, d.SetAlarm("text"))
	require.NoError(t, d.fs.Remove(d.File(alarmName)))
	wantDamagedFiles(t, d)
	require.NoError(t, d.Rewrite(alarmName))
	d.Require(alarmName)
	wantDamagedFiles(t, d, alarmName)

	overwrite(t, d.fs, d.File(alarmName), appendHeader(nil, alarmMagic, Identity{Server: 9}, nil))
	require.ErrorIs(t, d.Rewrite(alarmName), ErrForeignDir, "another server's file")
}

// The event loop writes ERASING, with either of two magics, while the scrub reads the small files.
func TestWriteDoesNotWaitForACheck(t *testing.T) {
	d := mustDir(t, vfs.NewMem())
	require.NoError(t, d.Write("NEW", "RBANKOLD", nil))
	writes := 0
	hanging := errorfs.Wrap(d.fs, errorfs.InjectorFunc(func(op errorfs.Op) error {
		if op.Kind == errorfs.OpOpen && op.Path == d.File("NEW") {
			require.True(t, d.small.mu.TryLock(), "the check holds the lock while it reads")
			d.small.mu.Unlock()
			require.NoError(t, d.Write("NEW", "RBANKNEW", nil))
			writes++
		}
		return nil
	}))

	damaged, err := d.DamagedFiles(hanging)
	require.NoError(t, err)
	require.Empty(t, damaged)
	require.Equal(t, 1, writes)
}
