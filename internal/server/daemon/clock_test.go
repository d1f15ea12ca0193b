package daemon

import (
	"testing"

	"github.com/cockroachdb/pebble/v2/vfs"
)

func TestClockOffsetIsKeptUntilReboot(t *testing.T) {
	fs := vfs.NewMem()
	process := func(boot string) *hostClock { return &hostClock{fs: fs, path: clockFile, boot: boot} }
	if got := process("a").load(); got != nil {
		t.Errorf("loaded %d from an empty directory", *got)
	}
	const offset = 1_800_000_000e9
	if err := process("a").save(offset); err != nil {
		t.Fatal(err)
	}
	if got := process("a").load(); got == nil || *got != offset {
		t.Errorf("after a restart: %v, want the saved offset", got)
	}
	if got := process("b").load(); got != nil {
		t.Errorf("loaded %d after a reboot", *got)
	}
	f, err := fs.Create(clockFile, vfs.WriteCategoryUnspecified)
	if err != nil {
		t.Fatal(err)
	}
	defer f.Close()
	if _, err := f.Write([]byte("a 18000")); err != nil {
		t.Fatal(err)
	}
	if got := process("a").load(); got != nil {
		t.Errorf("loaded %d from a partly written file", *got)
	}
}
