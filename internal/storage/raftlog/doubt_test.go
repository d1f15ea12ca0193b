package raftlog

import (
	"bytes"
	"errors"
	"strings"
	"testing"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/cockroachdb/pebble/v2/vfs/errorfs"
	"github.com/stretchr/testify/require"
	"go.etcd.io/raft/v3/raftpb"

	"raftbank/internal/storage/datadir"
)

// crashedLog is a log of term 3 whose last block has entries.
type crashedLog struct {
	t     *testing.T
	fs    *vfs.MemFS
	log   *Log
	start Start
	last  int // offset of the last block
}

// newCrashedLog appends blocks of up to three sectors, and cuts the log, so that segments are reused.
func newCrashedLog(t *testing.T, blocks uint64) *crashedLog {
	c := &crashedLog{t: t, fs: vfs.NewCrashableMem()}
	c.log = mustLog(t, mustDir(t, c.fs), 8<<10)
	for i := uint64(1); i <= blocks; i++ {
		if i > 1 {
			c.start = Start{Index: i - 1, Term: 3, Segment: c.log.SegmentFor(i - 1)}
			require.NoError(t, c.log.Compact(i-1))
		}
		require.NoError(t, c.log.Append(hard(3, 1, i-1), []*raftpb.Entry{ent(i, 3, strings.Repeat("x", int(i*317%1200)))}, true))
		c.last = int(c.log.segment.off - blockSpace(len(c.log.buf)-blockHeaderSize))
	}
	return c
}

// changed returns a copy of the disk with a change to the last block.
func (c *crashedLog) changed(change func(block []byte)) *vfs.MemFS {
	fsys := c.fs.CrashClone(vfs.CrashCloneCfg{})
	raw := readAll(c.t, fsys, c.log.segment.name)
	change(raw[c.last:][:len(c.log.buf)])
	require.NoError(c.t, datadir.WriteAtomic(fsys, c.log.segment.name, raw))
	return fsys
}

func (c *crashedLog) open(fsys vfs.FS) (*Log, error) {
	d, err := datadir.Open(fsys, testDir, testIdentity())
	if err != nil {
		return nil, err
	}
	return Open(d, Options{SegmentBytes: 8 << 10, Start: c.start})
}

func (c *crashedLog) doubt(fsys vfs.FS) Doubt {
	c.t.Helper()
	l, err := c.open(fsys)
	require.NoError(c.t, err)
	return l.Doubt()
}

func TestDamagedLastBlockCausesDoubt(t *testing.T) {
	for _, blocks := range []uint64{4, 42} { // in a new segment, and in a reused one
		c := newCrashedLog(t, blocks)
		want := Doubt{Term: 3, Segment: c.log.segment.number, Offset: uint64(c.last)}
		for bit := range 8 * len(c.log.buf) {
			got := c.doubt(c.changed(func(b []byte) { b[bit/8] ^= 1 << (bit % 8) }))
			require.Equal(t, want, got, "%d blocks, bit %d", blocks, bit)
		}
	}
	c := newCrashedLog(t, 4)
	require.Equal(t, uint64(3), c.doubt(c.changed(func(b []byte) { copy(b, bytes.Repeat([]byte{0xa5}, len(b))) })).Term, "an overwritten block of a new segment causes no doubt")
}

// killedFile stops writing after some sectors, as a killed process does.
type killedFile struct {
	vfs.File
	sectors int
}

func (f *killedFile) WriteAt(b []byte, off int64) (int, error) {
	n, _ := f.File.WriteAt(b[:min(len(b), f.sectors*blockAlign)], off)
	f.sectors -= (n + blockAlign - 1) / blockAlign
	if n < len(b) {
		return n, errors.Join(errors.New("killed"), f.Sync()) // the page cache survives
	}
	return n, nil
}

func TestStaleBytesAndKillsCauseNoDoubt(t *testing.T) {
	stale := 0
	for blocks := uint64(1); blocks < 60; blocks++ {
		for sectors := range 3 {
			c := newCrashedLog(t, blocks)
			if readAll(t, c.fs, c.log.segment.name)[c.log.segment.off] != 0 {
				stale++
			}
			c.log.segment.file = &killedFile{c.log.segment.file, sectors}
			_ = c.log.Append(nil, []*raftpb.Entry{ent(blocks+1, 3, strings.Repeat("y", 1200))}, true)
			require.Zero(t, c.doubt(c.fs.CrashClone(vfs.CrashCloneCfg{})).Term, "%d blocks and %d sectors", blocks, sectors)
		}
	}
	require.GreaterOrEqual(t, stale, 50, "too few logs were followed by stale bytes")
}

func TestDoubtOutlastsCrashesUntilItEnds(t *testing.T) {
	c := newCrashedLog(t, 4)
	for operations := 0; ; operations++ {
		fsys := c.changed(func(b []byte) { b[len(b)-1] ^= 1 })
		left := operations
		l, err := c.open(errorfs.Wrap(fsys, errorfs.InjectorFunc(func(errorfs.Op) error {
			left--
			if left < 0 {
				return errorfs.ErrInjected
			}
			return nil
		})))
		require.Equal(t, uint64(3), c.doubt(fsys.CrashClone(vfs.CrashCloneCfg{})).Term, "no doubt after a crash at operation %d", operations)
		if err == nil {
			left = 100
			require.NoError(t, l.EndDoubt())
			require.Zero(t, c.doubt(fsys.CrashClone(vfs.CrashCloneCfg{})).Term, "the doubt has returned")
			return
		}
	}
}

func TestDamagedFirstBlockOfTheCheckpointsSegment(t *testing.T) {
	blocks := uint64(2)
	for newCrashedLog(t, blocks).last != segmentHeaderSize {
		blocks++
	}
	c := newCrashedLog(t, blocks)
	c.start = Start{Index: blocks, Term: 3, Segment: c.log.segment.number}

	// The log has lost its vote, so it must not open.
	_, err := c.open(c.changed(func(b []byte) { b[0] ^= 1 }))
	require.ErrorIs(t, err, datadir.ErrDamaged)
}
