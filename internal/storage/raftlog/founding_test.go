package raftlog

import (
	"testing"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/cockroachdb/pebble/v2/vfs/errorfs"
	"github.com/stretchr/testify/require"

	"raftbank/internal/storage/datadir"
)

// Without MEMBERS, a directory that has a log would look new, and could found a second cluster.
func TestMissingMembersFileIsDamage(t *testing.T) {
	mem := vfs.NewMem()
	d := mustDir(t, mem)
	require.NoError(t, mustLog(t, d, 4096).Close())
	require.NoError(t, d.Close())
	require.NoError(t, mem.Remove(testDir+"/"+"MEMBERS"))
	_, err := datadir.Open(mem, testDir, testIdentity())
	require.ErrorIs(t, err, datadir.ErrDamaged)
	require.ErrorContains(t, err, "MEMBERS")
}

// A log cannot be created until the founding members are on disk.
func TestLogNeedsMembers(t *testing.T) {
	_, err := Open(mustDir(t, vfs.NewMem()), Options{})
	require.ErrorContains(t, err, "SetMembers")
}

// The test crashes before every disk operation of the first start, and keeps none, some or all of
// the unsynced data. The directory must always open. Its identity must be durable once datadir.Open
// has returned, and its members once SetMembers has.
func TestFirstStartSurvivesACrashAtEveryStep(t *testing.T) {
	for _, percent := range []int{0, 50, 100} {
		mem := vfs.NewCrashableMem()
		founded, withMembers := false, false
		crashes := 0

		// Before each operation, open a crash image of the disk.
		fsys := errorfs.Wrap(mem, errorfs.InjectorFunc(func(errorfs.Op) error {
			crashes++
			clone := mem.CrashClone(vfs.CrashCloneCfg{UnsyncedDataPercent: percent, RNG: testRNG(crashes)})
			want := testIdentity()
			want.Incarnation = 99
			d, err := datadir.Open(clone, testDir, want)
			require.NoError(t, err)
			if founded {
				require.Equal(t, uint32(77), d.Identity().Incarnation)
			}
			_, ok := d.Members()
			if withMembers {
				require.True(t, ok, "members lost")
			}
			require.NoError(t, mustLog(t, d, 4096).Close())
			return nil
		}))

		// Run the first start.
		d := mustDir(t, fsys)
		founded = true
		require.NoError(t, d.SetMembers([]uint64{7}))
		withMembers = true
		require.NoError(t, mustLog(t, d, 4096).Close())
		require.GreaterOrEqual(t, crashes, 20)
	}
}

func TestMissingIdentityFileIsDamage(t *testing.T) {
	mem := vfs.NewMem()
	d := mustDir(t, mem)
	require.NoError(t, mustLog(t, d, 4096).Close())
	require.NoError(t, d.Close())
	require.NoError(t, mem.Remove(testDir+"/"+"IDENTITY"))
	_, err := datadir.Open(mem, testDir, testIdentity())
	require.ErrorIs(t, err, datadir.ErrDamaged)
	require.ErrorContains(t, err, "IDENTITY is damaged: it is missing, although MEMBERS exists")
}
