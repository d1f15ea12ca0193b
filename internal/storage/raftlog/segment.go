package raftlog

import (
	"encoding/binary"
	"errors"
	"fmt"

	"github.com/cockroachdb/pebble/v2/vfs"

	"raftbank/internal/storage/datadir"
	"raftbank/internal/support/invariant"
)

const (
	segmentMagic datadir.Magic = "RBANKLOG"
	// segmentHeaderSize is the room of the header: a whole sector, so that no block shares it.
	segmentHeaderSize = blockAlign
	// minSegmentBytes leaves room for the header, a few blocks and the seal.
	minSegmentBytes = 8 * blockAlign
	// maxSegmentBytes bounds the size of a file of the log.
	maxSegmentBytes = 1 << 30
)

// segment is one open file of the log.
type segment struct {
	file      vfs.File
	name      string
	number    uint64
	capacity  int64 // the file's size, header included
	off       int64 // of the next block
	syncedEnd int64 // everything below it is synced
}

// writeBlock writes a block at the current offset, its first sector last. A kill can interrupt a
// long write, and without a header the remains cause no doubt.
func (s *segment) writeBlock(b []byte) error {
	if len(b) > blockAlign {
		if _, err := s.file.WriteAt(b[blockAlign:], s.off+blockAlign); err != nil {
			return err
		}
	}
	_, err := s.file.WriteAt(b[:min(len(b), blockAlign)], s.off)
	return err
}

// segmentHeader returns the first bytes of a segment.
func segmentHeader(d *datadir.Dir, number uint64, capacity int64) []byte {
	body := binary.LittleEndian.AppendUint64(nil, number)
	return d.Header(segmentMagic, binary.LittleEndian.AppendUint64(body, uint64(capacity)))
}

// createSegment makes a zero-filled segment, durable under its final name. The zeros are written and
// not only reserved: a later fdatasync then has no file system metadata to write.
func createSegment(d *datadir.Dir, number uint64, capacity int64) error {
	tmp := d.File(datadir.Segments.Name(number)) + datadir.TempSuffix
	if err := fillSegment(d, tmp, number, capacity); err != nil {
		return fmt.Errorf("fill segment %s: %w", tmp, err)
	}
	return nameSegment(d, tmp, number)
}

// fillSyncBytes are synced at a time: the disk must not be kept busy for long while appends wait for it.
const fillSyncBytes = 2 << 20

func fillSegment(d *datadir.Dir, name string, number uint64, capacity int64) error {
	f, err := d.FS().Create(name, vfs.WriteCategoryUnspecified)
	if err != nil {
		return err
	}
	chunk := make([]byte, min(capacity, 256<<10))
	copy(chunk, segmentHeader(d, number, capacity))
	for left := capacity; left > 0 && err == nil; {
		n := min(left, int64(len(chunk)))
		_, err = f.Write(chunk[:n])
		clear(chunk) // of the header, and of what Write did to it: vfs allows that
		if left -= n; err == nil && left > 0 && left%fillSyncBytes == 0 {
			err = f.SyncData()
		}
	}
	if err == nil {
		err = f.Sync()
	}
	return errors.Join(err, f.Close())
}

// reuseSegment makes a new segment out of a file that was one.
func reuseSegment(d *datadir.Dir, old string, number uint64, capacity int64) error {
	// From here on the file must not come back under its former name: its header says what it is now.
	if err := d.Sync(); err != nil {
		return err
	}
	f, err := d.FS().OpenReadWrite(old, vfs.WriteCategoryUnspecified)
	if err != nil {
		return fmt.Errorf("open %s: %w", old, err)
	}
	head := make([]byte, segmentHeaderSize)
	copy(head, segmentHeader(d, number, capacity))
	if _, err = f.WriteAt(head, 0); err == nil {
		err = f.Sync()
	}
	if err = errors.Join(err, f.Close()); err != nil {
		return fmt.Errorf("reuse segment %s: %w", old, err)
	}
	invariant.Sometimes("storage: used a segment again")
	return nameSegment(d, old, number)
}

// nameSegment puts a complete file under a segment's name, durably.
func nameSegment(d *datadir.Dir, file string, number uint64) error {
	name := d.File(datadir.Segments.Name(number))
	if err := d.FS().Rename(file, name); err != nil {
		return fmt.Errorf("rename %s to %s: %w", file, name, err)
	}
	return d.Sync()
}

func openSegment(d *datadir.Dir, number uint64, capacity int64) (*segment, error) {
	name := d.File(datadir.Segments.Name(number))
	f, err := d.FS().OpenReadWrite(name, vfs.WriteCategoryUnspecified)
	if err != nil {
		return nil, fmt.Errorf("open %s: %w", name, err)
	}
	if d.FS() == vfs.Default { // and no layer of a test, which must see every call
		f = quick(f)
	}
	return &segment{file: f, name: name, number: number, capacity: capacity, off: segmentHeaderSize, syncedEnd: segmentHeaderSize}, nil
}
