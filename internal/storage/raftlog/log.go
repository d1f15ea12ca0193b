package raftlog

import (
	"errors"
	"fmt"
	"slices"

	"go.etcd.io/raft/v3/raftpb"

	"raftbank/internal/storage/datadir"
)

const (
	// defaultSegmentBytes is the size of a log segment if Options names none.
	defaultSegmentBytes = 8 << 20
	// defaultMemory is how many bytes of entries are kept in memory if Options does not say. Followers that are further
	// behind are served from the segments.
	defaultMemory = 32 << 20
)

// Options says how to open a log.
type Options struct {
	// SegmentBytes is the size of new segments, from 4 KiB to 1 GiB, rounded up to 512. Default 8 MiB. A larger block gets a
	// segment of its own size.
	SegmentBytes int64
	// Voters are the raft ids of the group, returned by InitialState. It may be empty for a log
	// that is only read.
	Voters []uint64
	// Start is the checkpoint from which the applied state is restored; the zero value says that all entries
	// are needed.
	Start Start
	// MemoryBytes is about how much of the entries' data Trim leaves in memory. Default 32 MiB.
	MemoryBytes int64
}

// Start is the end of a checkpoint, where the log goes on.
type Start struct {
	Index, Term uint64 // of the last applied entry
	// Segment is the number of the log segment that holds entry Index; entries after it are there or in later ones.
	Segment uint64
}

var (
	// ErrFailed says that an earlier write or sync failed: the log takes nothing more.
	ErrFailed = errors.New("raft log has failed")
	errClosed = errors.New("it is closed")
)

// Log is the raft log of one replica: blocks on disk, the newest entries in memory. It implements
// raft.Storage. It belongs to one goroutine. A read of old entries that fails panics with a *datadir.ReadError,
// unless it has met damage: see MovePastDamage.
type Log struct {
	dir          *datadir.Dir
	segmentBytes int64
	memoryBytes  int64
	voters       []uint64

	segment   *segment // where the next block goes
	spare     bool     // the next segment lies ready, of the usual size
	preparing *Preparation
	unused    unusedFiles
	next      uint64 // number of the next block
	lastKind  blockKind
	doubt     Doubt

	hs hardState
	// pending says that hs has not been written: a HardState without entries that needs no sync
	// waits for the next block, so that a block is never followed by another without a sync between.
	pending  bool
	said     hardState        // by the blocks that were written
	gone     Start            // the entry before the first that the log still has
	span                      // in memory; base is at least first
	segments []segmentContent // on disk, ascending; the last is the current one
	old      *scanner         // of a segment that was read back
	health   health

	written  Written
	appended uint64
	buf      []byte
	failed   error // the first failed write or sync, or errClosed
}

// Open reads the log, repairs a torn tail, and makes what it read durable. In a new directory
// it creates the first segment. A directory has one open log.
// Errors: datadir.ErrDamaged, with segment, offset, block and what to do; datadir.ErrForeignDir, datadir.ErrNewerFormat.
func Open(d *datadir.Dir, o Options) (*Log, error) {
	size := o.SegmentBytes
	if size == 0 {
		size = defaultSegmentBytes
	}
	if size < minSegmentBytes || size > maxSegmentBytes {
		return nil, fmt.Errorf("segment size is %d bytes; it must be between %d and %d", size, minSegmentBytes, maxSegmentBytes)
	}
	if o.MemoryBytes == 0 {
		o.MemoryBytes = defaultMemory
	}
	size = (size + blockAlign - 1) / blockAlign * blockAlign
	gens, err := segmentsToOpen(d, size)
	if err != nil {
		return nil, err
	}
	s, skip, err := scan(d, gens, o.Start)
	if err != nil {
		return nil, err
	}
	doubt, err := recordDoubt(d, s, gens[skip+s.endImage])
	if err != nil {
		return nil, err
	}
	for _, r := range s.repairs {
		if err := r.write(d, gens[skip+r.image]); err != nil {
			return nil, err
		}
	}
	seg, err := openSegment(d, gens[skip+s.endImage], s.capacity)
	if err != nil {
		return nil, err
	}
	seg.off, seg.syncedEnd = s.end, s.end
	l := &Log{
		dir: d, segmentBytes: size, memoryBytes: o.MemoryBytes, voters: slices.Clone(o.Voters),
		segment: seg, spare: s.spare == size, next: s.next, lastKind: s.lastKind, hs: s.hs, said: s.hs, doubt: doubt,
	}
	if err := l.takeScan(s, gens[:skip]); err != nil {
		return nil, errors.Join(err, seg.file.Close())
	}
	l.appended = uint64(l.bytes)
	return l, nil
}

// segmentsToOpen lists the segments; it creates the first in a directory that never had one.
func segmentsToOpen(d *datadir.Dir, size int64) ([]uint64, error) {
	if _, ok := d.Members(); !ok {
		return nil, fmt.Errorf("data directory %s: a raft log needs founding members: SetMembers comes first", d.Path())
	}
	gens, err := datadir.Segments.In(d.FS(), d.Path())
	if err != nil {
		return nil, err
	}
	if len(gens) == 0 {
		if d.HadLog() {
			return nil, datadir.Damaged(d.File(datadir.Segments.Name(1)), "is missing, as are all other segments of the raft log")
		}
		if err := createSegment(d, 1, size); err != nil {
			return nil, err
		}
		gens = []uint64{1}
	}
	return gens, d.SetHadLog()
}

// scan reads the segments from the checkpoint's on. It returns how many before that were not read.
func scan(d *datadir.Dir, gens []uint64, start Start) (s *scanner, skip int, err error) {
	relied := max(1, start.Segment)
	start.Segment = 1
	if start.Index > 0 {
		// A log that was begun anew has given up the checkpoint's segment. Whether what is there reaches back to the
		// checkpoint is checked in any case.
		start.Segment = max(relied, gens[0])
	}
	for skip < len(gens) && gens[skip] < start.Segment {
		skip++
	}
	var images []segmentImage
	for _, g := range gens[skip:] {
		images = append(images, imageOf(d, g))
	}
	if len(images) > 0 {
		s, err = scanLog(images, d.Identity().Seed(), start)
	}
	if err == nil && (s == nil || start.Segment > relied && !s.reset) {
		// Nothing but a log that was begun anew may lack that segment: not one of which an unused segment is left.
		err = datadir.Damaged(datadir.Segments.Name(relied), "is missing, but the checkpoint depends on it")
	}
	if err == nil && start.Segment > 1 && s.endImage == 0 && s.end == segmentHeaderSize {
		// That block had the only copy of the term and vote that a start reads.
		err = datadir.Damaged(s.endName, "has no valid first block, but the checkpoint depends on it")
	}
	return s, skip, err
}

// takeScan takes over the entries that were read. earlier are the segments that were not.
func (l *Log) takeScan(s *scanner, earlier []uint64) error {
	l.segments = s.segments
	for i := len(earlier) - 1; i >= 0 && earlier[i]+1 == l.segments[0].number; i-- { // what lies before a gap was being cut
		l.segments = slices.Insert(l.segments, 0, segmentContent{number: earlier[i]})
	}
	for k := range l.segments {
		// The first entry stands for what was cut or given up: its term is known, what comes before it is not.
		c, err := l.content(k)
		if datadir.IsDamage(err) {
			return l.skipDamagedSegments(s)
		}
		if err != nil {
			return err
		}
		if c.first > 1 || c.reset {
			l.gone.Index, l.gone.Term = c.first, c.term
		}
		if c.first > 0 {
			break
		}
	}
	if !s.joined || s.last() < s.start.Index || s.conflicts() {
		return l.Reset(s.start.Index, s.start.Term)
	}
	l.span = s.span
	switch {
	case s.reset, s.base == 0:
	case s.base == s.start.Index:
		l.baseTerm = s.start.Term
	default:
		l.forget(1) // the term of the entry before it is not known
	}
	if s.reset || s.base == s.start.Index {
		l.gone.Index, l.gone.Term = l.base, l.baseTerm
	}
	l.hs.atLeast(s.start)
	if s.reset {
		return l.Cut(l.gone.Index)
	}
	return nil
}

// atLeast raises what the log says to what a checkpoint knows.
func (h *hardState) atLeast(start Start) {
	h.commit = max(h.commit, start.Index)
	if h.term < start.Term {
		*h = hardState{term: start.Term, commit: h.commit}
	}
}

// Append stores a HardState, entries, or both, as one block: one write, and one fdatasync if sync
// is set. Entries replace what stood at their indexes and behind. The log keeps the entries: nobody
// may change them. A HardState alone that needs no sync is written with the next block.
//
// Any error is fatal for the process: what reached the disk is unknown, and every later call
// fails with ErrFailed. Arguments that raft cannot produce (a gap, a change of a committed entry, a
// term that goes back) panic.
func (l *Log) Append(hs *raftpb.HardState, entries []*raftpb.Entry, sync bool) error {
	if err := l.usable(); err != nil {
		return err
	}
	state := l.hs
	if hs != nil {
		state = hardStateOf(hs)
	}
	if err := checkStep(l.hs, l.last(), state, entries); err != nil {
		panic(fmt.Sprintf("raftlog: append to %s: %v", l.segment.name, err))
	}
	l.hs, l.pending = state, l.pending || state != l.hs
	if len(entries) == 0 && (!sync || !l.pending) {
		if sync && l.segment.syncedEnd < l.segment.off {
			return l.sync()
		}
		return nil
	}
	if len(entries) > 0 && entries[0].GetIndex() <= l.base {
		// Only entries that are applied leave memory, and those are never replaced.
		panic(fmt.Sprintf("raftlog: entry %d replaces one that was trimmed up to %d", entries[0].GetIndex(), l.base))
	}
	if err := l.write(blockData, entries, sync); err != nil {
		return err
	}
	if len(entries) > 0 {
		if l.old != nil && l.old.holds(entries[0].GetIndex()) {
			l.old = nil // what was read back is replaced
		}
		l.put(entries)
		l.segments[len(l.segments)-1].note(entries[0])
	}
	return nil
}

// Mark writes and syncs a mark block if the last block is not one, or if a HardState waits to be
// written. From then on, damage to the block before it can be told from a torn tail.
func (l *Log) Mark() error {
	if err := l.usable(); err != nil {
		return err
	}
	if !l.pending && l.lastKind != blockData {
		return nil
	}
	return l.write(blockMark, nil, true)
}

// Written counts what a log has given to its disk since it was opened.
type Written struct {
	Bytes uint64 // of blocks, and of the zeros of new segments
	Syncs uint64 // fsync and fdatasync calls, those of new segments included
}

func (w *Written) add(bytes, syncs uint64) { w.Bytes, w.Syncs = w.Bytes+bytes, w.Syncs+syncs }

// Written returns what the log has written since it was opened. Only the log's goroutine may call it.
func (l *Log) Written() Written { return l.written }

// Appended returns how many bytes of entries a start would have to read that begins where this one did.
func (l *Log) Appended() uint64 { return l.appended }

// Files returns the files that the log counts on.
func (l *Log) Files() []datadir.Watched {
	files := []datadir.Watched{l.dir.Watched()}
	for _, s := range l.segments {
		files = append(files, datadir.Watched{Name: l.dir.File(datadir.Segments.Name(s.number)), Open: s.number == l.segment.number})
	}
	return files
}

// Close marks the end of a healthy log, waits for its tasks, and closes its file. It does not close the Dir.
func (l *Log) Close() error {
	if l.failed == errClosed {
		return nil
	}
	var err error
	if l.failed == nil {
		err = l.Mark()
	}
	l.failed = errClosed
	l.abandonPreparation()
	return errors.Join(err, l.unused.close(l.dir), l.segment.file.Close())
}

func (l *Log) usable() error {
	if l.failed != nil {
		return fmt.Errorf("%w: %w", ErrFailed, l.failed)
	}
	return nil
}

// fail remembers the first failure and says where it happened.
func (l *Log) fail(action string, err error) error {
	if l.failed == nil {
		l.failed = fmt.Errorf("raft log %s: block %d at offset %d: %s: %w (this server must stop, because it cannot know how much was written to disk)",
			l.segment.name, l.next, l.segment.off, action, err)
	}
	return l.failed
}

// write puts one block behind the last, with the HardState if that waits to be written. It goes to the next segment if this one has no
// room for it and the seal.
func (l *Log) write(kind blockKind, entries []*raftpb.Entry, sync bool) error {
	// The first block of a segment carries the HardState: earlier segments may be cut.
	for rolled := false; ; rolled = true {
		var hs *hardState
		if l.pending || l.segment.off == segmentHeaderSize {
			hs = &l.hs
		}
		var head [blockHeaderSize]byte
		l.buf = appendPayload(append(l.buf[:0], head[:]...), hs, entries)
		payload := len(l.buf) - blockHeaderSize
		if payload > maxBlockBytes {
			return l.fail("write", fmt.Errorf("%d bytes exceed the maximum block size", payload))
		}
		space := blockSpace(payload)
		if rolled || l.segment.off+space+blockAlign <= l.segment.capacity {
			break
		}
		if err := l.rollover(space + blockAlign); err != nil { // with a HardState
			return err
		}
	}
	l.pending, l.said = false, l.hs
	return l.putBlock(l.buf, kind, sync)
}

// putBlock writes a block, whose payload is in b behind room for the header, at the current offset.
func (l *Log) putBlock(b []byte, kind blockKind, sync bool) error {
	s := l.segment
	finishBlock(b, l.dir.Identity().Seed(), blockMeta{kind: kind, segment: s.number, number: l.next, syncedEnd: s.syncedEnd})
	if err := s.writeBlock(b); err != nil {
		return l.fail("write", err)
	}
	l.written.add(uint64(len(b)), 0)
	l.appended += uint64(len(b))
	s.off += blockSpace(len(b) - blockHeaderSize)
	l.next++
	l.lastKind = kind
	if sync {
		return l.sync()
	}
	return nil
}

func (l *Log) sync() error {
	err := l.segment.file.SyncData()
	if err != nil {
		return l.fail("sync", err)
	}
	l.written.add(0, 1)
	l.segment.syncedEnd = l.segment.off
	return nil
}

// rollover seals the segment and goes on in the next one, with room for a block of that many bytes.
// The next segment is durable before the seal that promises it.
func (l *Log) rollover(space int64) error {
	next, err := l.nextSegment(max(l.segmentBytes, segmentHeaderSize+space+blockAlign))
	if err != nil {
		return l.fail("open the next segment", err)
	}
	var hs *hardState
	if l.segment.off == segmentHeaderSize { // a block is too large for a segment in which nothing stands yet. What hs says may be true with it alone
		hs = &l.said
	}
	if err := l.putBlock(appendPayload(make([]byte, blockHeaderSize), hs, nil), blockSeal, true); err != nil {
		return errors.Join(err, next.file.Close())
	}
	if err := l.segment.file.Close(); err != nil {
		return errors.Join(l.fail("close the full segment", err), next.file.Close())
	}
	l.segment = next
	l.segments = append(l.segments, segmentContent{number: next.number, known: true})
	return nil
}
