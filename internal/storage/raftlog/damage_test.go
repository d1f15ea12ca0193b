package raftlog

import (
	"bytes"
	"errors"
	"flag"
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/stretchr/testify/require"
	"go.etcd.io/raft/v3/raftpb"

	"raftbank/internal/storage/datadir"
	"raftbank/lab/fixtures/skip"
)

// damageRecords is the number of records in the logs of the exhaustive tests. The default is enough
// for two segments. The running time is quadratic, so .ci/run tests longer logs in a separate
// stage.
var damageRecords = flag.Int("damage-records", 40, "records in the logs that are damaged at every bit and byte")

// damageLog has the raw segments of a log of small records, and the content that recovery should
// find in them.
type damageLog struct {
	dir    *datadir.Dir
	images []segmentSource
	raws   [][]byte
	full   *scanner
	before *scanner // the content without the last block
	// lastStart and lastEnd bound the last block, in the last segment that holds one.
	lastSegment        int
	lastStart, lastEnd int64
}

// newDamageLog writes the records without a mark at the end, so that the last block carries content.
func newDamageLog(t *testing.T, records int) *damageLog {
	mem := vfs.NewMem()
	d := mustDir(t, mem)
	l := mustLog(t, d, 16<<10)
	out := &damageLog{dir: d, full: &scanner{}}
	for i := range uint64(records) {
		hs := hard(i/9+1, i%3, i)
		entries := []*raftpb.Entry{ent(i+1, i/9+1, fmt.Sprintf("record %d", i))}
		before := *out.full
		out.before = &before
		out.lastStart = l.segment.off
		require.NoError(t, l.Append(hs, entries, true))
		out.full.hs = hardStateOf(hs)
		out.full.put(entries)
		out.lastEnd = out.lastStart + blockHeaderSize + int64(len(l.buf)-blockHeaderSize)
	}
	gens, err := datadir.Segments.In(d.FS(), d.Path())
	require.NoError(t, err)
	for i, g := range gens {
		name := datadir.Segments.Name(g)
		out.raws = append(out.raws, readAll(t, mem, d.File(name)))
		out.images = append(out.images, segmentSource{name: name, number: g, open: func() (*segmentView, error) {
			return viewOf(d, name, out.raws[i], g)
		}})
	}
	out.lastSegment = len(gens) - 1

	// The tests need at least two segments.
	require.GreaterOrEqual(t, len(gens), 2, "records %d", records)
	require.Equal(t, gens[len(gens)-1], l.segment.number, "records %d", records)
	return out
}

// noClose is a file in memory.
type noClose struct{ *bytes.Reader }

func (noClose) Close() error { return nil }

// viewOf is viewSegment for a segment in memory.
func viewOf(d *datadir.Dir, name string, raw []byte, number uint64) (*segmentView, error) {
	v := &segmentView{file: noClose{bytes.NewReader(raw)}, name: name, size: int64(len(raw))}
	return v, checkSegment(d, v, number)
}

func (d *damageLog) inLast(segment int, off int64) bool {
	return segment == d.lastSegment && off >= d.lastStart && off < d.lastEnd
}

// check runs recovery, which must either return the full content or refuse the log. If mayCut is
// set, it may also drop the last block.
func (d *damageLog) check(t *testing.T, mayCut bool, format string, args ...any) (cut, refused bool) {
	s, err := scanLog(d.images, d.dir.Identity().Seed(), Start{Segment: 1})
	if err != nil {
		if !errors.Is(err, datadir.ErrDamaged) && !errors.Is(err, datadir.ErrNewerFormat) {
			require.ErrorIs(t, err, datadir.ErrForeignDir, "%s", fmt.Sprintf(format, args...))
		}
		return false, true
	}
	if sameContent(s, d.full) {
		return false, false
	}
	if mayCut && sameContent(s, d.before) {
		return true, false
	}
	t.Fatalf("%s: %d of %d entries, %+v", fmt.Sprintf(format, args...), len(s.entries), len(d.full.entries), s.hs)
	return false, false
}

// sameContent compares without formatting anything: it runs for every bit of a log.
func sameContent(a, b *scanner) bool {
	return a.hs == b.hs && slices.EqualFunc(a.entries, b.entries, func(x, y *raftpb.Entry) bool {
		return x.GetIndex() == y.GetIndex() && x.GetTerm() == y.GetTerm() && x.GetType() == y.GetType() && string(x.GetData()) == string(y.GetData())
	})
}

// TestEveryBitFlip flips every bit of all records, one at a time.
func TestEveryBitFlip(t *testing.T) {
	skip.Slow(t)
	d := newDamageLog(t, *damageRecords)
	var cuts, refusals int
	for seg, raw := range d.raws {
		for i := range raw {
			bits := 8
			if raw[i] == 0 && i%blockAlign > 100 { // padding: all blocks of this log are shorter
				bits = 1
				if testing.Short() && i%16 != 0 {
					continue
				}
			}
			if testing.Short() {
				bits = 1
			}
			for bit := range bits {
				raw[i] ^= 1 << bit
				cut, refused := d.check(t, d.inLast(seg, int64(i)), "segment %d byte %d bit %d", seg, i, bit)
				raw[i] ^= 1 << bit
				if cut {
					cuts++
				}
				if refused {
					refusals++
				}
			}
		}
	}
	t.Logf("%d records: %d refused, %d cut back by the last one, the rest without effect", *damageRecords, refusals, cuts)

	// Both reactions have occurred.
	require.NotZero(t, cuts)
	require.GreaterOrEqual(t, refusals, *damageRecords*30)
}

// TestEveryTruncationIsRefused truncates each segment at every byte. A crash never shortens a
// segment, so a short one is always damage.
func TestEveryTruncationIsRefused(t *testing.T) {
	if testing.Short() {
		t.Skip("exhaustive")
	}
	d := newDamageLog(t, *damageRecords)
	for seg, raw := range d.raws {
		for i := range raw {
			d.raws[seg] = raw[:i]
			_, refused := d.check(t, false, "segment %d cut at %d", seg, i)
			require.True(t, refused, "segment %d cut at %d was accepted", seg, i)
		}
		d.raws[seg] = raw
	}
}

// TestEveryTornTailIsRecovered zeroes every prefix and every suffix of the last block. Recovery
// must keep the whole block or drop it, and never refuse the log.
func TestEveryTornTailIsRecovered(t *testing.T) {
	d := newDamageLog(t, *damageRecords)
	raw := d.raws[d.lastSegment]
	for i := d.lastStart; i <= d.lastEnd; i++ {
		for _, half := range [][2]int64{{i, d.lastEnd}, {d.lastStart, i}} {
			torn := slices.Clone(raw)
			clear(torn[half[0]:half[1]])
			d.raws[d.lastSegment] = torn
			_, refused := d.check(t, true, "zero from %d to %d", half[0], half[1])
			require.False(t, refused, "zero from %d to %d: a torn tail was refused", half[0], half[1])
		}
	}
}

// TestMissingSegmentsAndSwappedSectorsAreRefused removes and zeroes each segment, and swaps each
// pair of adjacent sectors.
func TestMissingSegmentsAndSwappedSectorsAreRefused(t *testing.T) {
	d := newDamageLog(t, *damageRecords)
	refuse := func(what string, images []segmentSource) {
		t.Helper()
		good := d.images
		d.images = images
		_, refused := d.check(t, false, "%s", what)
		require.True(t, refused, "%s: accepted, want a refusal", what)
		d.images = good
	}
	for i := range d.images {
		refuse(fmt.Sprintf("without segment %d", i+1), slices.Delete(slices.Clone(d.images), i, i+1))
		zero := slices.Clone(d.images)
		zero[i].open = func() (*segmentView, error) {
			return viewOf(d.dir, zero[i].name, make([]byte, len(d.raws[i])), zero[i].number)
		}
		refuse(fmt.Sprintf("with segment %d zeroed", i+1), zero)
	}
	for seg, raw := range d.raws {
		for off := segmentHeaderSize; off+2*blockAlign <= len(raw); off += blockAlign {
			swapped := slices.Clone(raw)
			copy(swapped[off:], raw[off+blockAlign:off+2*blockAlign])
			copy(swapped[off+blockAlign:], raw[off:off+blockAlign])
			d.raws[seg] = swapped
			// A swap is harmless only if the sectors are equal, as they are after the end of the
			// log.
			_, refused := d.check(t, false, "segment %d: sectors at %d exchanged", seg, off)
			if !refused {
				require.Equal(t, raw, swapped, "segment %d: sectors at %d exchanged: accepted", seg, off)
			}
		}
		d.raws[seg] = raw
	}
}

func TestDamageMessage(t *testing.T) {
	mem := vfs.NewMem()
	d := mustDir(t, mem)
	l := mustLog(t, d, 4096)
	for i := range uint64(3) {
		require.NoError(t, l.Append(nil, []*raftpb.Entry{ent(i+1, 1, "x")}, true))
	}
	require.NoError(t, l.Close())
	require.NoError(t, d.Close())

	// Damage the second block. The error names it and the evidence, and the file is left alone.
	name := d.File(datadir.Segments.Name(1))
	raw := readAll(t, mem, name)
	raw[1024+45] ^= 1
	overwrite(t, mem, name, raw)
	d = mustDir(t, mem)
	_, err := openLog(d, Options{})
	want := "raft log is damaged: /data/2/log-0000000001.seg: block 2 at offset 1024 is missing or unreadable, " +
		"but block 3 at offset 1536 of /data/2/log-0000000001.seg shows that it was written: "
	require.ErrorIs(t, err, datadir.ErrDamaged)
	require.True(t, strings.HasPrefix(err.Error(), want), err.Error())
	require.Equal(t, raw, readAll(t, mem, name), "a damaged log was changed")

	// The mark that follows the last data block shows that this is damage, not a torn tail.
	raw[1024+45] ^= 1
	raw[1536+45] ^= 1
	overwrite(t, mem, name, raw)
	_, err = openLog(d, Options{})
	require.ErrorIs(t, err, datadir.ErrDamaged, "damage before the mark")
}

func TestLosingAllSegmentsIsDamage(t *testing.T) {
	mem := vfs.NewMem()
	d := mustDir(t, mem)
	require.NoError(t, mustLog(t, d, 4096).Close())
	require.NoError(t, d.Close())
	require.NoError(t, mem.Remove(d.File(datadir.Segments.Name(1))))
	_, err := openLog(mustDir(t, mem), Options{})
	require.ErrorIs(t, err, datadir.ErrDamaged)
}

func TestSegmentOfAnotherServerIsRefused(t *testing.T) {
	mem := vfs.NewMem()
	other := testIdentity()
	other.Server, other.Incarnation = 3, 5
	d3, err := datadir.Open(mem, "/data/3", other)
	require.NoError(t, err)
	require.NoError(t, mustLog(t, d3, 4096).Close())
	d := mustDir(t, mem)
	require.NoError(t, mustLog(t, d, 4096).Close())
	require.NoError(t, d.Close())
	overwrite(t, mem, d.File(datadir.Segments.Name(1)), readAll(t, mem, d3.File(datadir.Segments.Name(1))))
	_, err = openLog(mustDir(t, mem), Options{})
	require.ErrorIs(t, err, datadir.ErrForeignDir)
	require.ErrorContains(t, err, "belongs to server 3 of C1 (incarnation 5)")
}

// Of two unsynced blocks, only the second reaches the disk. After recovery, a new block exactly
// fills the gap before it. The next recovery must not take the stale block for part of the log.
func TestTornTailNeverComesBack(t *testing.T) {
	mem := vfs.NewMem()
	d := mustDir(t, mem)
	l := mustLog(t, d, 4096)
	require.NoError(t, l.Append(nil, []*raftpb.Entry{ent(1, 1, "kept")}, true))
	require.NoError(t, l.Append(nil, []*raftpb.Entry{ent(2, 1, "lost")}, false))
	require.NoError(t, l.Append(nil, []*raftpb.Entry{ent(3, 1, "ghost")}, false))
	require.NoError(t, d.Close())

	// The block of entry 2 never reached the disk.
	name := d.File(datadir.Segments.Name(1))
	raw := readAll(t, mem, name)
	clear(raw[1024:1536])
	overwrite(t, mem, name, raw)

	// Write a new entry 2, and recover again. The old entry 3 stays away.
	d = mustDir(t, mem)
	l = mustLog(t, d, 4096)
	require.NoError(t, l.Append(nil, []*raftpb.Entry{ent(2, 2, "new")}, true))
	require.NoError(t, d.Close())
	l = mustLog(t, mustDir(t, mem), 4096)
	s := stateOf(t, l)
	require.Len(t, s.entries, 2)
	require.Equal(t, show(ent(2, 2, "new")), s.entries[1])
}
