package datadir

import (
	"strings"
	"testing"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/stretchr/testify/require"
)

func TestAlarmOutlivesACrash(t *testing.T) {
	mem := vfs.NewCrashableMem()
	d := mustDir(t, mem)

	// A new directory has no alarm.
	text, err := d.Alarm()
	require.NoError(t, err)
	require.Empty(t, text)

	// A text that is too long is cut, and survives a crash.
	require.NoError(t, d.SetAlarm("lost data: "+strings.Repeat("x", maxBodySize)))
	d, err = Open(mem.CrashClone(vfs.CrashCloneCfg{}), testDir, testIdentity())
	require.NoError(t, err)
	text, err = d.Alarm()
	require.NoError(t, err)
	require.True(t, strings.HasPrefix(text, "lost data: x"), text)
	require.Len(t, text, maxBodySize)
}

func TestDamagedAlarmIsNotMissed(t *testing.T) {
	mem := vfs.NewMem()
	d := mustDir(t, mem)
	require.NoError(t, d.SetAlarm("lost data"))
	name := d.File(alarmName)
	raw, err := readSmall(mem, name)
	require.NoError(t, err)
	raw[len(raw)-6] ^= 1
	require.NoError(t, WriteAtomic(mem, name, raw))
	_, err = d.Alarm()
	require.ErrorIs(t, err, ErrDamaged)
}
