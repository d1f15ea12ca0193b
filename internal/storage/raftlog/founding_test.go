package raftlog

import (
	"errors"
	"strings"
	"testing"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/cockroachdb/pebble/v2/vfs/errorfs"

	"raftbank/internal/storage/datadir"
)

// Without MEMBERS, a directory that has a log would look new, and could found a second cluster.
func TestMissingMembersFileIsDamage(t *testing.T) {
	mem := vfs.NewMem()
	d := mustDir(t, mem)
	must(t, mustLog(t, d, 4096).Close())
	must(t, d.Close())
	must(t, mem.Remove(testDir+"/"+"MEMBERS"))
	if _, err := datadir.Open(mem, testDir, testIdentity()); !errors.Is(err, datadir.ErrDamaged) || !strings.Contains(err.Error(), "MEMBERS") {
		t.Fatalf("got %v, want ErrDamaged that names MEMBERS", err)
	}
}

// A log cannot be created until the founding members are on disk.
func TestLogNeedsMembers(t *testing.T) {
	if _, err := Open(mustDir(t, vfs.NewMem()), Options{}); err == nil || !strings.Contains(err.Error(), "SetMembers") {
		t.Fatalf("got %v, want an error that names SetMembers", err)
	}
}

// The test crashes before every disk operation of the first start, and keeps none, some or all of
// the unsynced data. The directory must always open. Its identity must be durable once datadir.Open
// has returned, and its members once SetMembers has.
func TestFirstStartSurvivesACrashAtEveryStep(t *testing.T) {
	for _, percent := range []int{0, 50, 100} {
		mem := vfs.NewCrashableMem()
		founded, withMembers := false, false
		crashes := 0
		fsys := errorfs.Wrap(mem, errorfs.InjectorFunc(func(errorfs.Op) error {
			crashes++
			clone := mem.CrashClone(vfs.CrashCloneCfg{UnsyncedDataPercent: percent, RNG: testRNG(crashes)})
			want := testIdentity()
			want.Incarnation = 99
			d, err := datadir.Open(clone, testDir, want)
			must(t, err)
			if founded && d.Identity().Incarnation != 77 {
				t.Fatalf("incarnation %d after it was founded", d.Identity().Incarnation)
			}
			if _, ok := d.Members(); withMembers && !ok {
				t.Fatal("members lost")
			}
			must(t, mustLog(t, d, 4096).Close())
			return nil
		}))
		d := mustDir(t, fsys)
		founded = true
		must(t, d.SetMembers([]uint64{7}))
		withMembers = true
		must(t, mustLog(t, d, 4096).Close())
		if crashes < 20 {
			t.Fatalf("%d crash points only", crashes)
		}
	}
}

func TestMissingIdentityFileIsDamage(t *testing.T) {
	mem := vfs.NewMem()
	d := mustDir(t, mem)
	must(t, mustLog(t, d, 4096).Close())
	must(t, d.Close())
	must(t, mem.Remove(testDir+"/"+"IDENTITY"))
	_, err := datadir.Open(mem, testDir, testIdentity())
	if !errors.Is(err, datadir.ErrDamaged) || !strings.Contains(err.Error(), "IDENTITY is damaged: it is missing, although MEMBERS exists") {
		t.Fatalf("got %v, want ErrDamaged for the missing IDENTITY", err)
	}
}
