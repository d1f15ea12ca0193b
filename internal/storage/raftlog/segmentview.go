package raftlog

import (
	"encoding/binary"
	"errors"
	"fmt"
	"io"

	"raftbank/internal/storage/datadir"
)

// viewBytes is the size of a segmentView's read buffer. The buffer grows for a larger block.
const viewBytes = 256 << 10

// segmentView reads a segment through a buffer, so that the memory needed for reading depends on
// the largest block and not on the size of the file. The caller must close it.
type segmentView struct {
	file interface {
		io.ReaderAt
		io.Closer
	}
	name string
	size int64
	part []byte // the buffered bytes
	from int64  // file offset of part
}

// sourceOf returns the segmentSource for the directory's segment with the given number.
func sourceOf(d *datadir.Dir, number uint64) segmentSource {
	return segmentSource{name: d.File(datadir.Segments.Name(number)), number: number, open: func() (*segmentView, error) {
		return viewSegment(d, number)
	}}
}

// viewSegment opens a segment for reading, and checks that it belongs to this directory and has its
// full size.
//
// Errors: datadir.ErrDamaged, datadir.ErrForeignDir, datadir.ErrNewerFormat.
func viewSegment(d *datadir.Dir, number uint64) (*segmentView, error) {
	name := d.File(datadir.Segments.Name(number))
	f, err := d.FS().Open(name)
	if err != nil {
		return nil, fmt.Errorf("open %s: %w", name, err)
	}
	v := &segmentView{file: f, name: name}
	info, err := f.Stat()
	if err != nil {
		return nil, errors.Join(fmt.Errorf("stat %s: %w", name, err), v.Close())
	}
	v.size = info.Size()
	if v.size > maxSegmentBytes {
		return nil, errors.Join(datadir.Damaged(name, "is %d bytes long, which exceeds the maximum segment size", v.size), v.Close())
	}
	if err := checkSegment(d, v, number); err != nil {
		return nil, errors.Join(err, v.Close())
	}
	return v, nil
}

// checkSegment verifies a segment's header, and that it matches the file's name and size.
func checkSegment(d *datadir.Dir, v *segmentView, number uint64) error {
	raw, err := v.bytes(0, segmentHeaderSize)
	if err != nil {
		return err
	}
	body, err := d.CheckHeader(v.name, raw, segmentMagic)
	if err != nil {
		return err
	}
	if len(body) != 16 {
		return datadir.Damaged(v.name, "has an invalid header")
	}
	if g := binary.LittleEndian.Uint64(body); g != number {
		return datadir.Damaged(v.name, "has segment number %d in its header, but %d in its name", g, number)
	}
	if c := binary.LittleEndian.Uint64(body[8:]); c != uint64(v.size) {
		return datadir.Damaged(v.name, "is %d bytes long, not %d", v.size, c)
	}
	return nil
}

// Close closes the file.
func (v *segmentView) Close() error { return v.file.Close() }

// bytes returns n bytes at off, or fewer at the end of the file. They are valid until the next read
// from v.
func (v *segmentView) bytes(off, n int64) ([]byte, error) {
	n = max(0, min(n, v.size-off))
	if off < v.from || off+n > v.from+int64(len(v.part)) {
		if err := v.read(off, max(n, min(viewBytes, v.size-off))); err != nil {
			return nil, err
		}
	}
	return v.part[off-v.from : off-v.from+n : off-v.from+n], nil
}

func (v *segmentView) read(off, n int64) error {
	if int64(cap(v.part)) < n {
		v.part = make([]byte, n)
	}
	v.part, v.from = v.part[:n], off
	if _, err := io.ReadFull(io.NewSectionReader(v.file, off, n), v.part); err != nil {
		v.part = v.part[:0]
		return fmt.Errorf("read %s: %w", v.name, err)
	}
	return nil
}

// block reads the block at off. ok is false if there is no intact block of segment number at that
// offset. The payload is valid until the next read from v.
//
// Errors: datadir.ErrNewerFormat, and I/O errors.
func (v *segmentView) block(off int64, seed uint32, number uint64) (m blockMeta, payload []byte, ok bool, err error) {
	raw, err := v.bytes(off, blockHeaderSize)
	if err != nil {
		return m, nil, false, err
	}
	length, ok := blockLength(raw, number)
	if !ok {
		return m, nil, false, nil
	}
	if raw, err = v.bytes(off, blockHeaderSize+int64(length)); err != nil {
		return m, nil, false, err
	}
	if m, payload, ok, err = decodeBlock(raw, seed, number); err != nil {
		return m, nil, false, formatError(v.name, off, err)
	}
	return m, payload, ok, nil
}

// write performs the repair on the segment with the given number, and syncs the segment.
func (r *repair) write(d *datadir.Dir, number uint64) error {
	seg, err := openSegment(d, number, 0)
	if err != nil {
		return err
	}
	if len(r.data) > 0 {
		_, err = seg.file.WriteAt(r.data, r.offset)
	}
	zeros := make([]byte, min(r.zeros, viewBytes))
	for at, end := r.offset+int64(len(r.data)), r.offset+int64(len(r.data))+r.zeros; at < end && err == nil; at += int64(len(zeros)) {
		clear(zeros) // vfs allows WriteAt to modify its argument
		_, err = seg.file.WriteAt(zeros[:min(int64(len(zeros)), end-at)], at)
	}
	if err == nil {
		err = seg.file.SyncData()
	}
	if err = errors.Join(err, seg.file.Close()); err != nil {
		return fmt.Errorf("repair %s at offset %d: %w", seg.name, r.offset, err)
	}
	return nil
}
