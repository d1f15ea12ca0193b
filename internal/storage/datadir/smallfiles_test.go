package datadir

import (
	"bytes"
	"errors"
	"slices"
	"testing"

	"github.com/cockroachdb/pebble/v2/vfs"
)

func wantDamagedFiles(t *testing.T, d *Dir, want ...string) {
	t.Helper()
	if got, err := d.DamagedFiles(d.fs); err != nil || !slices.Equal(got, want) {
		t.Fatalf("damaged files: %v, %v; want %v", got, err, want)
	}
}

func TestAnyByteOfAnySmallFileIsRepaired(t *testing.T) {
	d := mustDir(t, vfs.NewMem())
	must(t, d.SetAlarm("read at the start"))
	must(t, d.Close())
	d = mustDir(t, d.fs)
	_, err := d.Alarm()
	must(t, err)
	must(t, d.Write("NEW", "RBANKNEW", []byte("written since")))
	for _, name := range []string{identityName, alarmName, "NEW"} {
		intact := readAll(t, d.fs, d.File(name))
		for i := range intact {
			content := bytes.Clone(intact)
			content[i] ^= 2
			overwrite(t, d.fs, d.File(name), content)
			if lost := d.Watch().Check(nil); lost != "" {
				t.Fatalf("the server stops because of %s", lost)
			}
			wantDamagedFiles(t, d, name)
			must(t, d.Rewrite(name))
			if !bytes.Equal(readAll(t, d.fs, d.File(name)), intact) {
				t.Fatalf("byte %d of %s was not repaired", i, name)
			}
		}
	}
}

func TestRewriteLeavesRemovedAndForeignFiles(t *testing.T) {
	d := mustDir(t, vfs.NewMem())
	must(t, d.SetAlarm("text"))
	must(t, d.fs.Remove(d.File(alarmName)))
	wantDamagedFiles(t, d)
	must(t, d.Rewrite(alarmName))
	d.Require(alarmName)
	wantDamagedFiles(t, d, alarmName)

	overwrite(t, d.fs, d.File(alarmName), appendHeader(nil, alarmMagic, Identity{Server: 9}, nil))
	if err := d.Rewrite(alarmName); !errors.Is(err, ErrForeignDir) {
		t.Errorf("another server's file: %v", err)
	}
}
