package datadir

import (
	"errors"
	"slices"
	"testing"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/stretchr/testify/require"
)

func TestOpenKeepsIncarnation(t *testing.T) {
	mem := vfs.NewCrashableMem()
	d := mustDir(t, mem)
	require.Equal(t, testIdentity(), d.Identity())
	_, ok := d.Members()
	require.False(t, ok, "a new directory has members")

	// After a crash, the stored incarnation wins over a new one.
	crashed := mem.CrashClone(vfs.CrashCloneCfg{})
	want := testIdentity()
	want.Incarnation = 99
	d, err := Open(crashed, testDir, want)
	require.NoError(t, err)
	require.Equal(t, uint32(77), d.Identity().Incarnation)
}

func TestIdentityErrors(t *testing.T) {
	other := testIdentity()
	other.Server = 3
	cluster := testIdentity()
	cluster.Shard = 2
	bank := testIdentity()
	bank.Bank[0] = 0xcc
	for _, c := range []struct {
		name string
		want Identity
		kind error
		text string
	}{
		{"server", other, ErrForeignDir, "data directory /data/2 belongs to server 2 of C1, not to server 3 of C1: start that server on it, or specify another directory with --data-dir"},
		{"shard", cluster, ErrForeignDir, "data directory /data/2 belongs to server 2 of C1, not to server 2 of C2: start that server on it, or specify another directory with --data-dir"},
		{"bank", bank, ErrForeignDir, "data directory /data/2 belongs to bank aa0102030405060708090a0b0c0d0ebb, but the key file belongs to bank cc0102030405060708090a0b0c0d0ebb: specify the matching key file with --key-file, or another directory with --data-dir"},
	} {
		t.Run(c.name, func(t *testing.T) {
			mem := vfs.NewMem()
			d := mustDir(t, mem)
			require.NoError(t, d.SetMembers([]uint64{1}))
			require.NoError(t, d.Close())
			_, err := Open(mem, testDir, c.want)
			require.ErrorIs(t, err, c.kind)
			require.EqualError(t, err, c.text)
			require.NoError(t, mustDir(t, mem).Close()) // the lock was released
		})
	}
}

// A server that was started with the wrong key by mistake can still join its bank, as long as it
// has recorded no members.
func TestEmptyDirCanJoinAnotherBank(t *testing.T) {
	mem := vfs.NewMem()
	require.NoError(t, mustDir(t, mem).Close())
	want := testIdentity()
	want.Bank[0], want.Incarnation = 0xcc, 99
	d, err := Open(mem, testDir, want)
	require.NoError(t, err)
	require.Equal(t, want, d.Identity())
}

func TestNewerIdentityFormatIsRefused(t *testing.T) {
	mem := vfs.NewMem()
	require.NoError(t, mustDir(t, mem).Close())
	name := testDir + "/" + identityName
	raw := readAll(t, mem, name)
	raw[8] = 2
	overwrite(t, mem, name, raw)
	_, err := Open(mem, testDir, testIdentity())
	want := "/data/2/IDENTITY has format 2, but this raftbank reads format 1: start the newer raftbank that wrote it"
	require.ErrorIs(t, err, ErrNewerFormat)
	require.EqualError(t, err, want)
}

func TestOpenDirectoryIsLocked(t *testing.T) {
	for name, fsys := range map[string]vfs.FS{"memory": vfs.NewMem(), "disk": vfs.Default} {
		t.Run(name, func(t *testing.T) {
			path := fsys.PathJoin(t.TempDir(), "a", "b")
			d, err := Open(fsys, path, testIdentity())
			require.NoError(t, err)
			_, err = Open(fsys, path, testIdentity())
			require.ErrorIs(t, err, ErrLocked)
			require.ErrorContains(t, err, "is in use by another process")

			// Close releases the lock, and may be repeated.
			require.NoError(t, d.Close())
			d, err = Open(fsys, path, testIdentity())
			require.NoError(t, err)
			require.NoError(t, d.Close())
			require.NoError(t, d.Close())
		})
	}
}

func TestMembersAreSetOnceAndDurable(t *testing.T) {
	mem := vfs.NewCrashableMem()
	d := mustDir(t, mem)
	ids := []uint64{1<<32 | 5, 2<<32 | 77, 3<<32 | 9}
	require.Error(t, d.SetMembers(nil), "an empty list of members was accepted")

	// The same members may be set again, but no others.
	require.NoError(t, d.SetMembers(ids))
	require.NoError(t, d.SetMembers(ids))
	require.ErrorIs(t, d.SetMembers(ids[:2]), ErrMembersSet, "other members")

	// They survive a crash.
	d = mustDir(t, mem.CrashClone(vfs.CrashCloneCfg{}))
	got, ok := d.Members()
	require.True(t, ok)
	require.Equal(t, ids, got)
}

// TestDamagedIdentityOrMembersIsRefused flips every bit of both files, and truncates them at every
// byte.
func TestDamagedIdentityOrMembersIsRefused(t *testing.T) {
	mem := vfs.NewMem()
	d := mustDir(t, mem)
	require.NoError(t, d.SetMembers([]uint64{1, 2, 3}))
	require.NoError(t, d.Close())
	for _, file := range []string{identityName, membersName} {
		name := testDir + "/" + file
		good := readAll(t, mem, name)
		check := func(what string, at int, bad []byte) {
			overwrite(t, mem, name, bad)
			_, err := Open(mem, testDir, testIdentity())
			require.Error(t, err, "%s: %s at %d", file, what, at)
			if !errors.Is(err, ErrDamaged) {
				require.ErrorIs(t, err, ErrNewerFormat, "%s: %s at %d", file, what, at)
			}
		}
		for i := range good {
			check("cut", i, good[:i])
			for bit := range 8 {
				bad := slices.Clone(good)
				bad[i] ^= 1 << bit
				check("flip", i, bad)
			}
		}
		overwrite(t, mem, name, good)
	}
}
