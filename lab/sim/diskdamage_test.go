package sim

import (
	"bytes"
	"encoding/binary"
	"hash/crc32"
	"slices"
	"testing"

	"github.com/cockroachdb/pebble/v2/vfs"
)

// diskWith returns a disk with one durable file.
func diskWith(t *testing.T, name string, data []byte) (*disk, vfs.File) {
	t.Helper()
	d := newDisk(newRandom(1, "disk"), func(byte, string, int64, int) {})
	if err := d.MkdirAll(dataDir, 0); err != nil {
		t.Fatal(err)
	}
	f, err := d.Create(name, vfs.WriteCategoryUnspecified)
	if err != nil {
		t.Fatal(err)
	}
	if _, err := f.Write(data); err != nil {
		t.Fatal(err)
	}
	dir, err := d.OpenDir(dataDir)
	if err != nil {
		t.Fatal(err)
	}
	for _, s := range []vfs.File{f, dir} {
		if err := s.Sync(); err != nil {
			t.Fatal(err)
		}
	}
	return d, f
}

// Truncating an empty file or zeroing a file of zeros changes nothing.
func TestUnchangedFileIsNotDamaged(t *testing.T) {
	for f, data := range map[fault][]byte{faultTruncate: nil, faultZero: make([]byte, 600)} {
		d, _ := diskWith(t, dataDir+"/MEMBERS", data)
		d.damageFile(f, 0)
		if d.damaged() != nil || d.fatal() != nil {
			t.Errorf("%s of %d zeros counts as damage, want none because the file is unchanged", f, len(data))
		}
	}
}

// Overwriting ends the damage only once the write is synced.
func TestDamageEndsWhenItIsWrittenAgain(t *testing.T) {
	data := []byte("what the checksum covers")
	d, f := diskWith(t, dataDir+"/history", data)
	d.damageFile(faultZero, 0)
	if d.damaged() == nil || d.fatal() != nil {
		t.Fatalf("damage %+v, fatal %+v: want damage that is not fatal", d.damaged(), d.fatal())
	}
	if _, err := f.WriteAt(data, 0); err != nil {
		t.Fatal(err)
	}
	if d.damaged() == nil {
		t.Error("the disk reports no damage, but a power failure could undo the unsynced overwrite")
	}
	if err := f.Sync(); err != nil {
		t.Fatal(err)
	}
	if x := d.damaged(); x != nil {
		t.Errorf("the file was overwritten and synced, but the disk still reports %s", x.fault)
	}
}

func TestDurableRemovalEndsDamage(t *testing.T) {
	d, _ := diskWith(t, dataDir+"/MEMBERS", []byte("members"))
	d.damageFile(faultTruncate, 0)
	if d.fatal() == nil {
		t.Fatal("a truncated MEMBERS file does not count as fatal damage")
	}
	if err := d.Remove(dataDir + "/MEMBERS"); err != nil {
		t.Fatal(err)
	}
	if d.damaged() == nil {
		t.Error("the disk reports no damage before the removal is durable")
	}
	dir, err := d.OpenDir(dataDir)
	if err != nil {
		t.Fatal(err)
	}
	if err := dir.Sync(); err != nil {
		t.Fatal(err)
	}
	if x := d.damaged(); x != nil {
		t.Errorf("the removal is durable, but the disk still reports %s", x.fault)
	}
}

func TestWipeEndsDamage(t *testing.T) {
	d, _ := diskWith(t, dataDir+"/MEMBERS", []byte("members"))
	d.damageFile(faultTruncate, 0)
	if d.damaged() == nil {
		t.Fatal("a truncated file does not count as damaged")
	}
	d.crash()
	d.wipe()
	if d.damaged() != nil {
		t.Error("a wiped disk still reports its earlier damage")
	}
}

func TestServersRefuseDamagedLogs(t *testing.T) {
	found, fatal := 0, 0
	for seed := range uint64(4) {
		w := Run(Options{Seed: seed, DurationMs: shortMs, Faults: []string{"bit-flip", "misdirect", "stale", "replace"}}, nil)
		if v := w.Violation; v != nil {
			t.Errorf("seed %d: %s: %s", seed, v.Check, v.Text)
		}
		for _, f := range []string{"bit-flip", "misdirect", "stale"} {
			found += w.Counts["fault"][f]
			fatal += w.Counts["recovery"]["refused a disk: "+f]
		}
	}
	if found == 0 || fatal == 0 {
		t.Errorf("%d disks were damaged and %d were refused, want at least one of each", found, fatal)
	}
}

// A starting server reads only the CHECKPOINT file in the state directory that CURRENT names.
func TestOnlyDamageToTheCurrentCheckpointIsFatal(t *testing.T) {
	current := append(make([]byte, generationAt), 3, 0, 0, 0, 0, 0, 0, 0)
	for _, c := range []struct {
		name    string
		current []byte
		fault   fault
		fatal   bool
	}{
		{"state/CHECKPOINT", nil, faultTruncate, true},
		{"state/CHECKPOINT", nil, faultZero, true},
		{"state/CHECKPOINT", nil, faultMissing, false},
		{"state/CHECKPOINT", current, faultZero, false},
		{"state-0000000003/CHECKPOINT", current, faultZero, true},
		{"state-0000000004/CHECKPOINT", current, faultZero, false},
	} {
		d := newDisk(newRandom(1, "disk"), func(byte, string, int64, int) {})
		if c.current != nil {
			d.names[dataDir+"/CURRENT"] = &inode{data: c.current}
		}
		if got := d.fatalIn(dataDir+"/"+c.name, c.fault, 0); got != c.fatal {
			t.Errorf("%s of %s: fatal %v, want %v", c.fault, c.name, got, c.fatal)
		}
	}
}

// A fault counts as damage only if it changes a block. It may instead change only the padding,
// which is never read, or clear a sector that was all zeros.
func TestChangedPaddingIsNotDamage(t *testing.T) {
	missed := 0
	for seed := range uint64(20) {
		d, f := diskWith(t, dataDir+"/log-0000000001.seg", segmentWith(t, 300, 700, 100))
		d.rng = newRandom(seed, "disk")
		n := d.names[dataDir+"/log-0000000001.seg"]
		blocks := provenBlocks(n.data, n)
		if len(blocks) != 2 {
			t.Fatalf("%d blocks are proven, want 2", len(blocks))
		}
		before := bytes.Clone(n.data)
		changed := false
		d.damageLog(pick(d.rng, []fault{faultMisdirect, faultStale}), 1)
		for _, b := range blocks {
			changed = changed || !bytes.Equal(before[b.from:b.to], n.data[b.from:b.to])
		}
		if (d.damaged() != nil) != changed || (d.fatal() != nil) != changed {
			t.Errorf("seed %d: a block changed: %v, damage: %v, fatal: %v; want fatal damage if a block changed, and otherwise no damage", seed, changed, d.damaged(), d.fatal())
		}
		if !changed {
			missed++
		}
		_ = f.Close()
	}
	if missed == 0 {
		t.Error("every seed changed a block, so the harmless case was not tested")
	}
}

// segmentWith returns a segment of generation 1 with zero-filled blocks of the given lengths. Each
// block records that all earlier ones were synced.
func segmentWith(t *testing.T, lengths ...int) []byte {
	t.Helper()
	le, table := binary.LittleEndian, crc32.MakeTable(crc32.Castagnoli)
	segment := make([]byte, 16*sectorBytes)
	le.PutUint64(segment[generationAt:], 1)
	seed := crc32.Checksum(segment[identityAt:identityEnd], table)
	at := sectorBytes
	for _, length := range lengths {
		b := segment[at:]
		copy(b, blockMagic)
		le.PutUint64(b[8:], 1)
		le.PutUint64(b[blockSyncedAt:], uint64(at))
		le.PutUint32(b[blockLengthAt:], uint32(length))
		end := blockHeadBytes + length
		le.PutUint32(b[4:], crc32.Update(seed, table, b[8:end]))
		at += (end + sectorBytes - 1) / sectorBytes * sectorBytes
	}
	return segment
}

// A server that has opened its state and its log does not need the files that were missing, except
// in a state that it is still fetching.
func TestSuccessfulStartForgetsMissingFiles(t *testing.T) {
	for name, ended := range map[string]bool{
		"log-0000000001.seg": true, "state/history-0000000000.seg": true, "state-0000000002/history-0000000000.seg": false,
	} {
		d, _ := diskWith(t, dataDir+"/IDENTITY", []byte("identity"))
		for _, dir := range []string{dataDir + "/state", dataDir + "/state-0000000002"} {
			_ = d.MkdirAll(dir, 0) // it never fails
		}
		d.damages = []*damage{{fault: faultMissing, name: dataDir + "/" + name}}
		if d.damaged() == nil {
			t.Errorf("%s is missing, but the disk reports no damage", name)
		}
		d.forgetHarmlessDamage()
		if (d.damaged() == nil) != ended {
			t.Errorf("%s is missing after a start: got the damage %v, want it forgotten: %t", name, d.damaged(), ended)
		}
	}
}

// The first state directory may have no files yet. If a copy left it out, a server that fetches
// another state would report a missing file.
func TestCopyKeepsEmptyDirectories(t *testing.T) {
	d, _ := diskWith(t, dataDir+"/IDENTITY", []byte("identity"))
	_ = d.MkdirAll(dataDir+"/state", 0) // it never fails
	c := d.copy()
	d.wipe()
	d.restore(c)
	names, err := d.List(dataDir)
	if err != nil || !slices.Equal(names, []string{"IDENTITY", "state"}) {
		t.Errorf("a restored copy contains %v (error: %v), want IDENTITY and state", names, err)
	}
}
