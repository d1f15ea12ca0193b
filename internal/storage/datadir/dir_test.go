package datadir

import (
	"errors"
	"slices"
	"strings"
	"testing"

	"github.com/cockroachdb/pebble/v2/vfs"
)

func TestOpenKeepsIncarnation(t *testing.T) {
	mem := vfs.NewCrashableMem()
	d := mustDir(t, mem)
	if d.Identity() != testIdentity() {
		t.Fatalf("identity %+v, want %+v", d.Identity(), testIdentity())
	}
	if _, ok := d.Members(); ok {
		t.Fatal("a new directory has members")
	}
	crashed := mem.CrashClone(vfs.CrashCloneCfg{})
	want := testIdentity()
	want.Incarnation = 99
	d, err := Open(crashed, testDir, want)
	must(t, err)
	if d.Identity().Incarnation != 77 {
		t.Fatalf("incarnation %d after a crash", d.Identity().Incarnation)
	}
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
			must(t, d.SetMembers([]uint64{1}))
			must(t, d.Close())
			_, err := Open(mem, testDir, c.want)
			if !errors.Is(err, c.kind) || err.Error() != c.text {
				t.Fatalf("got  %v\nwant %s", err, c.text)
			}
			must(t, mustDir(t, mem).Close()) // the lock was released
		})
	}
}

// A server that was started with the wrong key by mistake can still join its bank, as long as it
// has recorded no members.
func TestEmptyDirCanJoinAnotherBank(t *testing.T) {
	mem := vfs.NewMem()
	must(t, mustDir(t, mem).Close())
	want := testIdentity()
	want.Bank[0], want.Incarnation = 0xcc, 99
	d, err := Open(mem, testDir, want)
	must(t, err)
	if d.Identity() != want {
		t.Fatalf("identity %+v, want %+v", d.Identity(), want)
	}
}

func TestNewerIdentityFormatIsRefused(t *testing.T) {
	mem := vfs.NewMem()
	must(t, mustDir(t, mem).Close())
	name := testDir + "/" + identityName
	raw := readAll(t, mem, name)
	raw[8] = 2
	overwrite(t, mem, name, raw)
	_, err := Open(mem, testDir, testIdentity())
	want := "/data/2/IDENTITY has format 2, but this raftbank reads format 1: start the newer raftbank that wrote it"
	if !errors.Is(err, ErrNewerFormat) || err.Error() != want {
		t.Fatalf("got %v, want ErrNewerFormat with the text %q", err, want)
	}
}

func TestOpenDirectoryIsLocked(t *testing.T) {
	for name, fsys := range map[string]vfs.FS{"memory": vfs.NewMem(), "disk": vfs.Default} {
		t.Run(name, func(t *testing.T) {
			path := fsys.PathJoin(t.TempDir(), "a", "b")
			d, err := Open(fsys, path, testIdentity())
			must(t, err)
			_, err = Open(fsys, path, testIdentity())
			if !errors.Is(err, ErrLocked) || !strings.Contains(err.Error(), "is in use by another process") {
				t.Fatalf("second open: %v", err)
			}
			must(t, d.Close())
			d, err = Open(fsys, path, testIdentity())
			must(t, err)
			must(t, d.Close())
			must(t, d.Close())
		})
	}
}

func TestMembersAreSetOnceAndDurable(t *testing.T) {
	mem := vfs.NewCrashableMem()
	d := mustDir(t, mem)
	ids := []uint64{1<<32 | 5, 2<<32 | 77, 3<<32 | 9}
	if err := d.SetMembers(nil); err == nil {
		t.Fatal("an empty list of members was accepted")
	}
	must(t, d.SetMembers(ids))
	must(t, d.SetMembers(ids))
	if err := d.SetMembers(ids[:2]); !errors.Is(err, ErrMembersSet) {
		t.Fatalf("other members: %v", err)
	}
	d = mustDir(t, mem.CrashClone(vfs.CrashCloneCfg{}))
	got, ok := d.Members()
	if !ok || !slices.Equal(got, ids) {
		t.Fatalf("members %v %v after a crash", got, ok)
	}
}

// TestDamagedIdentityOrMembersIsRefused flips every bit of both files, and truncates them at every
// byte.
func TestDamagedIdentityOrMembersIsRefused(t *testing.T) {
	mem := vfs.NewMem()
	d := mustDir(t, mem)
	must(t, d.SetMembers([]uint64{1, 2, 3}))
	must(t, d.Close())
	for _, file := range []string{identityName, membersName} {
		name := testDir + "/" + file
		good := readAll(t, mem, name)
		check := func(what string, at int, bad []byte) {
			overwrite(t, mem, name, bad)
			d, err := Open(mem, testDir, testIdentity())
			if err == nil {
				t.Fatalf("%s: %s at %d: opened as %+v", file, what, at, d.Identity())
			}
			if !errors.Is(err, ErrDamaged) && !errors.Is(err, ErrNewerFormat) {
				t.Fatalf("%s: %s at %d: %v, want ErrDamaged or ErrNewerFormat", file, what, at, err)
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
