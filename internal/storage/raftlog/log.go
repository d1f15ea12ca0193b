package raftlog

import (
	"errors"
	"fmt"
	"slices"

	"go.etcd.io/raft/v3/raftpb"

	"raftbank/internal/storage/datadir"
)

const (
	// defaultSegmentBytes is the default of Options.SegmentBytes.
	defaultSegmentBytes = 8 << 20
	// defaultMemory is the default of Options.MemoryBytes. A follower that needs older entries is
	// served from the segments.
	defaultMemory = 32 << 20
)

// Options says how to open a log.
type Options struct {
	// SegmentBytes is the size of new segments, from 4 KiB to 1 GiB, rounded up to a multiple of
	// 512. A block that does not fit gets a larger segment of its own. Default 8 MiB.
	SegmentBytes int64
	// Voters are the Raft ids of the group, which InitialState returns. It may be empty for a log
	// that is only read.
	Voters []uint64
	// Start identifies the checkpoint from which the caller restores its state. The zero value
	// means that there is no checkpoint, so the log must be complete from entry 1.
	Start Start
	// MemoryBytes is the amount of entry data in memory above which Trim evicts applied entries.
	// Default 32 MiB.
	MemoryBytes int64
}

// Start is the position in the log at which a checkpoint ends. Replay begins with the entry after
// it.
type Start struct {
	Index, Term uint64 // of the checkpoint's last entry
	// Segment is the first segment that Open must scan. All entries after Index are in this segment
	// or later ones. See SegmentFor.
	Segment uint64
}

var (
	// ErrFailed means that the log accepts no more writes, because an earlier write or sync failed
	// or the log is closed.
	ErrFailed = errors.New("raft log has failed")
	errClosed = errors.New("it is closed")
)

// Log is the Raft log of one replica. It implements raft.Storage, and is not safe for concurrent
// use.
//
// Entries that have been evicted from memory are read back from their segments. If such a read
// finds damage, the entries are reported as compacted (see MovePastDamage). Any other read error
// causes a panic with a *datadir.ReadError.
type Log struct {
	dir          *datadir.Dir
	segmentBytes int64
	memoryBytes  int64
	voters       []uint64

	// segment is the current segment, to which blocks are appended.
	segment *segment
	// spare is true if the next segment already exists and has the size segmentBytes.
	spare bool
	// preparing is the task that creates the next segment, until awaitPreparation collects its
	// result.
	preparing *Preparation
	unused    unusedFiles
	next      uint64 // number of the next block
	// lastKind is the kind of the last block. Mark uses it to avoid redundant mark blocks.
	lastKind blockKind
	doubt    Doubt

	// hs is the latest HardState that was passed to Append or recovered by Open.
	hs hardState
	// hsPending is true while hs has not been written. A HardState that comes without entries and
	// needs no sync (only its commit index changed) is deferred to the next block. This avoids
	// writing a block that is followed by another with no sync in between.
	hsPending bool
	// hsWritten is the HardState as of the last block written.
	hsWritten hardState
	// compacted is the index and term of the entry before FirstIndex. Its Segment is not used.
	compacted Start
	// span holds the newest entries in memory, up to LastIndex. Its base is at least
	// compacted.Index. The entries after compacted.Index and up to base are only on disk.
	span
	// segments describes the segments on disk, in ascending order. The last is the current one.
	segments []segmentInfo
	// cached holds the entries of the segment that was last read back from disk, or is nil.
	cached *scanner
	health health

	written  Written
	appended uint64 // see Appended
	buf      []byte // reused to encode blocks
	failed   error  // the first failed write or sync, or errClosed
}

// Open recovers the log: it reads the segments, zeroes a torn tail, and makes everything that it
// read durable. In a new directory it creates the first segment. At most one Log may be open in a
// directory.
//
// Errors: datadir.ErrDamaged (the message names the segment, offset and block, and says what to
// do), datadir.ErrForeignDir, datadir.ErrNewerFormat.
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
	numbers, err := segmentsToOpen(d, size)
	if err != nil {
		return nil, err
	}
	s, skip, err := scan(d, numbers, o.Start)
	if err != nil {
		return nil, err
	}
	doubt, err := recordDoubt(d, s, numbers[skip+s.endSegmentPos])
	if err != nil {
		return nil, err
	}
	for _, r := range s.repairs {
		if err := r.write(d, numbers[skip+r.segmentPos]); err != nil {
			return nil, err
		}
	}
	seg, err := openSegment(d, numbers[skip+s.endSegmentPos], s.capacity)
	if err != nil {
		return nil, err
	}
	seg.off, seg.syncedEnd = s.end, s.end
	l := &Log{
		dir: d, segmentBytes: size, memoryBytes: o.MemoryBytes, voters: slices.Clone(o.Voters),
		segment: seg, spare: s.spare == size, next: s.next, lastKind: s.lastKind, hs: s.hs, hsWritten: s.hs, doubt: doubt,
	}
	if err := l.adoptScan(s, numbers[:skip]); err != nil {
		return nil, errors.Join(err, seg.file.Close())
	}
	l.appended = uint64(l.bytes)
	return l, nil
}

// segmentsToOpen returns the numbers of the directory's segments in ascending order. If the
// directory has never had a log, it creates the first segment.
func segmentsToOpen(d *datadir.Dir, size int64) ([]uint64, error) {
	if _, ok := d.Members(); !ok {
		return nil, fmt.Errorf("data directory %s: a raft log needs founding members: SetMembers comes first", d.Path())
	}
	numbers, err := datadir.Segments.In(d.FS(), d.Path())
	if err != nil {
		return nil, err
	}
	if len(numbers) == 0 {
		if d.HadLog() {
			return nil, datadir.Damaged(d.File(datadir.Segments.Name(1)), "is missing, as are all other segments of the raft log")
		}
		if err := createSegment(d, 1, size); err != nil {
			return nil, err
		}
		numbers = []uint64{1}
	}
	return numbers, d.SetHadLog()
}

// scan reads the log from the checkpoint's segment on. skip is the number of earlier segments,
// which it does not read.
func scan(d *datadir.Dir, numbers []uint64, start Start) (s *scanner, skip int, err error) {
	relied := max(1, start.Segment)
	start.Segment = 1
	if start.Index > 0 {
		// A reset may have released the checkpoint's segment, so begin with the oldest one that
		// exists. scanLog still checks that there is no gap after the checkpoint.
		start.Segment = max(relied, numbers[0])
	}
	for skip < len(numbers) && numbers[skip] < start.Segment {
		skip++
	}
	var sources []segmentSource
	for _, g := range numbers[skip:] {
		sources = append(sources, sourceOf(d, g))
	}
	if len(sources) > 0 {
		s, err = scanLog(sources, d.Identity().Seed(), start)
	}
	if err == nil && (s == nil || start.Segment > relied && !s.reset) {
		// Only a reset block justifies the absence of that segment. Otherwise a directory that has
		// lost everything but its empty spare segment would pass for a valid log.
		err = datadir.Damaged(datadir.Segments.Name(relied), "is missing, but the checkpoint depends on it")
	}
	if err == nil && start.Segment > 1 && s.endSegmentPos == 0 && s.end == segmentHeaderSize {
		// The scan found no block at all. The missing first block had the only copy of the term and
		// vote in the scanned segments.
		err = datadir.Damaged(s.endName, "has no valid first block, but the checkpoint depends on it")
	}
	return s, skip, err
}

// adoptScan initializes the log's entries and its first index from a scan. earlier are the numbers
// of the segments before the checkpoint's, which the scan skipped. They are kept for followers that
// lag behind.
func (l *Log) adoptScan(s *scanner, earlier []uint64) error {
	l.segments = s.segments
	// Keep only those that are contiguous with the scanned ones. Segments before a gap are left
	// over from an interrupted compaction.
	for i := len(earlier) - 1; i >= 0 && earlier[i]+1 == l.segments[0].number; i-- {
		l.segments = slices.Insert(l.segments, 0, segmentInfo{number: earlier[i]})
	}
	for k := range l.segments {
		// Find the oldest entry on disk. Raft needs the term of the entry before FirstIndex, so
		// unless the log is complete from entry 1, the oldest entry counts as compacted and only
		// supplies that term.
		c, err := l.segmentInfoAt(k)
		if datadir.IsDamage(err) {
			return l.skipDamagedSegments(s)
		}
		if err != nil {
			return err
		}
		if c.first > 1 || c.reset {
			l.compacted.Index, l.compacted.Term = c.first, c.term
		}
		if c.first > 0 {
			break
		}
	}
	// The log ends before the checkpoint or contradicts it, because the checkpoint was fetched from
	// another replica.
	if !s.anchored || s.last() < s.start.Index || s.conflicts() {
		return l.Reset(s.start.Index, s.start.Term)
	}
	l.span = s.span
	// Determine baseTerm. It is already correct after a reset, and in a log that begins with entry
	// 1.
	switch {
	case s.reset, s.base == 0:
	case s.base == s.start.Index:
		l.baseTerm = s.start.Term
	default:
		l.dropFirst(1) // the base's term is unknown, so the first entry becomes the base
	}
	if s.reset || s.base == s.start.Index {
		l.compacted.Index, l.compacted.Term = l.base, l.baseTerm
	}
	l.hs.advanceTo(s.start)
	if s.reset {
		// Release any segments before the reset block that a crash has left.
		return l.Compact(l.compacted.Index)
	}
	return nil
}

// advanceTo raises the commit index and the term to those of a checkpoint, if they are lower.
// Raising the term clears the vote.
func (h *hardState) advanceTo(start Start) {
	h.commit = max(h.commit, start.Index)
	if h.term < start.Term {
		*h = hardState{term: start.Term, commit: h.commit}
	}
}

// Append stores a HardState, entries, or both as one block, and calls fdatasync once if sync is
// set. The entries replace any existing ones at the same or higher indexes. The log retains them,
// so the caller must not modify them. A HardState without entries and without sync is not written
// until the next block is.
//
// Any error is fatal for the process, because it is unknown what reached the disk. Every later call
// fails with ErrFailed. Append panics on arguments that Raft cannot produce, such as a gap, the
// replacement of a committed entry, or a term that decreases.
func (l *Log) Append(hs *raftpb.HardState, entries []*raftpb.Entry, sync bool) error {
	if err := l.usable(); err != nil {
		return err
	}
	state := l.hs
	if hs != nil {
		state = hardStateOf(hs)
	}
	if err := checkAppend(l.hs, l.last(), state, entries); err != nil {
		panic(fmt.Sprintf("raftlog: append to %s: %v", l.segment.name, err))
	}
	l.hs, l.hsPending = state, l.hsPending || state != l.hs
	if len(entries) == 0 && (!sync || !l.hsPending) {
		if sync && l.segment.syncedEnd < l.segment.off {
			return l.sync()
		}
		return nil
	}
	if len(entries) > 0 && entries[0].GetIndex() <= l.base {
		// Only applied entries are evicted from memory, and Raft never replaces those.
		panic(fmt.Sprintf("raftlog: entry %d replaces one that was trimmed up to %d", entries[0].GetIndex(), l.base))
	}
	if err := l.write(blockData, entries, sync); err != nil {
		return err
	}
	if len(entries) > 0 {
		if l.cached != nil && l.cached.holds(entries[0].GetIndex()) {
			l.cached = nil // some of the cached entries have just been replaced
		}
		l.put(entries)
		l.segments[len(l.segments)-1].note(entries[0])
	}
	return nil
}

// Mark writes and syncs a mark block if the last block is a data block, or if a deferred HardState
// has not been written yet. Recovery can then distinguish damage to the previous block from a torn
// tail.
func (l *Log) Mark() error {
	if err := l.usable(); err != nil {
		return err
	}
	if !l.hsPending && l.lastKind != blockData {
		return nil
	}
	return l.write(blockMark, nil, true)
}

// Written counts the disk writes of a log since it was opened.
type Written struct {
	Bytes uint64 // of blocks, and of the zeros of new segments
	Syncs uint64 // fsync and fdatasync calls, those of new segments included
}

func (w *Written) add(bytes, syncs uint64) { w.Bytes, w.Syncs = w.Bytes+bytes, w.Syncs+syncs }

// Written returns what the log has written since it was opened. Only the log's goroutine may call it.
func (l *Log) Written() Written { return l.written }

// Appended returns the size in bytes of the entries that Open loaded, plus that of all blocks
// written since. The difference between two results estimates how much more log a restart would
// have to replay.
func (l *Log) Appended() uint64 { return l.appended }

// Files returns the files that must not disappear or be replaced while the log is open.
func (l *Log) Files() []datadir.Watched {
	files := []datadir.Watched{l.dir.Watched()}
	for _, s := range l.segments {
		files = append(files, datadir.Watched{Name: l.dir.File(datadir.Segments.Name(s.number)), Open: s.number == l.segment.number})
	}
	return files
}

// Close writes a final mark unless the log has failed, waits for background tasks, and closes the
// current segment. It does not close the Dir.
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

// fail puts the log into the failed state, in which it refuses all writes. It returns the first
// failure, annotated with the position at which it happened.
func (l *Log) fail(action string, err error) error {
	if l.failed == nil {
		l.failed = fmt.Errorf("raft log %s: block %d at offset %d: %s: %w (this server must stop, because it cannot know how much was written to disk)",
			l.segment.name, l.next, l.segment.off, action, err)
	}
	return l.failed
}

// write appends one block, which includes the HardState if that is pending. If the current segment
// cannot fit both the block and a seal, write first rolls over to the next segment.
func (l *Log) write(kind blockKind, entries []*raftpb.Entry, sync bool) error {
	// The first block of a segment always carries the HardState, because earlier segments may be
	// compacted. So the payload is encoded again after a rollover.
	for rolled := false; ; rolled = true {
		var hs *hardState
		if l.hsPending || l.segment.off == segmentHeaderSize {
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
		if err := l.rollover(space + blockAlign); err != nil { // the block may grow by a HardState
			return err
		}
	}
	l.hsPending, l.hsWritten = false, l.hs
	l.buf = slices.Grow(l.buf, blockAlign) // so that the padding needs no copy
	return l.putBlock(l.buf, kind, sync)
}

// putBlock writes b as a block at the current offset. b consists of blockHeaderSize bytes for the
// header, which putBlock fills in, followed by the payload.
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

// rollover seals the current segment and switches to the next, which will have at least space bytes
// for blocks besides its seal. The next segment is made durable first, because recovery treats a
// seal without a next segment as damage.
func (l *Log) rollover(space int64) error {
	next, err := l.nextSegment(max(l.segmentBytes, segmentHeaderSize+space+blockAlign))
	if err != nil {
		return l.fail("open the next segment", err)
	}
	// A purge may leave most of the segment unused, and deletes its file anyway.
	if l.unused.recycleFrom != noRecycling {
		if err := l.segment.clearEnd(); err != nil { // the seal's sync covers it
			return errors.Join(l.fail("clear the end of the full segment", err), next.file.Close())
		}
	}
	var hs *hardState
	// The segment is still empty, for example because the new block is too large for it. The seal
	// is then its first block, and must carry a HardState. It cannot be l.hs, whose commit index
	// may refer to entries that have not been written yet.
	if l.segment.off == segmentHeaderSize {
		hs = &l.hsWritten
	}
	if err := l.putBlock(appendPayload(make([]byte, blockHeaderSize), hs, nil), blockSeal, true); err != nil {
		return errors.Join(err, next.file.Close())
	}
	if err := l.segment.file.Close(); err != nil {
		return errors.Join(l.fail("close the full segment", err), next.file.Close())
	}
	l.segment = next
	l.segments = append(l.segments, segmentInfo{number: next.number, known: true})
	return nil
}
