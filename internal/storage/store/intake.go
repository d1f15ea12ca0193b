package store

import (
	"crypto/sha256"
	"encoding/binary"
	"errors"
	"io/fs"
	"slices"

	"raftbank/internal/core/ledger"
	"raftbank/internal/core/wire"
	"raftbank/internal/storage/datadir"
	"raftbank/internal/storage/raftlog"
	"raftbank/internal/support/codec"
	"raftbank/internal/support/invariant"
)

const progressMagic datadir.Magic = "RBANKPRG"

const (
	progressName = "PROGRESS" // in the directory of a generation that is being filled
	// defaultProgressRows is the default of IntakeOptions.ProgressRows: 16 MiB of rows.
	defaultProgressRows = 128 << 10
	// intakeWindow is Options.Window for the index that is being filled. It can be small, because
	// that index serves no lookups.
	intakeWindow = 1 << 16
	// maxHeadBytes limits the size of a checkpoint's head. It is enough for 4,000,000 prepared
	// transfers.
	maxHeadBytes = 1 << 30
)

// IntakeOptions say how a checkpoint is fetched.
type IntakeOptions struct {
	// ProgressRows is the number of rows after which progress is made durable, so that a restart
	// can resume from there. Default 131,072.
	ProgressRows uint64
}

// Intake receives another replica's checkpoint into a new generation. It first fills the history,
// copying the rows that this replica already has, and then takes the pages of accounts and the
// head. The current generation is not changed until Install. An Intake must be used only by the
// goroutine that owns the Store.
//
// A shard's rows are the same on every replica and in every checkpoint. Rows that have been
// received are therefore kept if the target checkpoint changes, and across restarts. The file
// PROGRESS records how many are durable. It is written after the rows and their ids are synced, and
// removed before any of them are deleted.
type Intake struct {
	store  *Store // the current generation
	o      IntakeOptions
	next   *Store // the generation being filled, or nil before the fetch begins
	target wire.Manifest
	pages  uint32     // number of pages received
	head   []byte     // the part of the head received so far
	saved  uint64     // number of rows recorded in PROGRESS
	index  uint64     // log index of the last row received; it must never decrease
	row    ledger.Row // buffer for decoding
	// unflushed is set while the table has refund keys that are not durable.
	unflushed bool
	// damagedEnd is the end of the last damaged block found in this replica's own history. The rows
	// of that block are fetched instead of copied.
	damagedEnd uint64
}

// NewIntake returns an Intake for the generation after that of s. It does not touch the disk before
// Aim is called.
func (s *Store) NewIntake(o IntakeOptions) *Intake {
	if o.ProgressRows == 0 {
		o.ProgressRows = defaultProgressRows
	}
	return &Intake{store: s, o: o}
}

// Aim sets the checkpoint to fetch. If the target changes, the pages and head received so far are
// discarded. The rows are kept, unless there are more than m has. ok is false if m is not a valid
// manifest. It returns only I/O errors.
func (in *Intake) Aim(m wire.Manifest) (ok bool, err error) {
	if m.Index == 0 || m.Term == 0 || m.HeadBytes == 0 || m.HeadBytes > maxHeadBytes {
		return false, nil
	}
	if in.next == nil {
		if err := in.begin(); err != nil {
			return false, err
		}
	}
	if in.next.history.Len() > m.Rows {
		if err := in.restart(); err != nil {
			return false, err
		}
	}
	if m != in.target {
		in.target = m
		in.pages = 0
		in.head = nil
	}
	return true, nil
}

// begin opens the next generation, resuming from the progress of an earlier process if possible.
func (in *Intake) begin() error {
	err := in.open()
	if errors.Is(err, datadir.ErrDamaged) {
		return in.restart()
	}
	if err == nil && in.saved > 0 {
		invariant.Sometimes("storage: went on with a checkpoint that was half fetched")
	}
	return err
}

// options are those of the live store, but with less memory.
func (in *Intake) options() Options {
	o := in.store.options
	o.Window = intakeWindow
	if w := in.store.options.Window; w > 0 {
		o.Window = min(w, intakeWindow)
	}
	o.CacheBytes = historyBlock
	o.FilterBytes = 1 // no id is looked up
	return o
}

func (in *Intake) open() error {
	d := in.store.dir
	generation := in.store.generation + 1
	name := d.FS().PathJoin(generationName(generation), progressName)
	end, ids, err := in.readProgress(name)
	if err != nil {
		if !errors.Is(err, fs.ErrNotExist) && !errors.Is(err, datadir.ErrDamaged) && !errors.Is(err, datadir.ErrForeignDir) {
			return err
		}
		if err := removeGeneration(d, generation); err != nil {
			return err
		}
		end, ids = historyEnd{}, indexState{}
	}
	o := in.options()
	if in.next, err = openTables(d, generation, o); err != nil {
		in.next = nil
		return err
	}
	if err := in.openNext(end, ids, o); err != nil {
		return errors.Join(err, in.closeNext())
	}
	in.saved, in.index = end.rows, 0
	return nil
}

// openNext opens the parts of the next generation. A block of its history that cannot be verified is damage.
func (in *Intake) openNext(end historyEnd, ids indexState, o Options) error {
	in.next.options.FilterBytes = o.FilterBytes // for State, which verify calls
	err := in.next.openParts(end, ids, o)
	if err == nil && len(in.next.Damage()) > 0 {
		return datadir.Damaged(in.next.path, "lacks rows that were fetched")
	}
	return err
}

// readProgress reads PROGRESS: rows 8, groupState.indexed 8, groupState.ranges, indexState.appendTo.
// A file that 0.2.0 wrote lacks the last part.
func (in *Intake) readProgress(name string) (end historyEnd, ids indexState, err error) {
	body, err := in.store.dir.Read(name, progressMagic)
	if err != nil {
		return end, ids, err
	}
	r := codec.NewReader(body)
	var groups groupState
	end.rows, groups.indexed = r.Uint64(), r.Uint64()
	groups.ranges, err = decodeRanges(r)
	ids = adoptGroups(groups)
	if err == nil && r.Len() > 0 {
		ids, err = decodeIndexState(r, groups)
	}
	if err != nil || r.End() != nil || end.rows%blockRows != 0 || max(ids.indexed, groups.indexed) > end.rows {
		return historyEnd{}, indexState{}, datadir.Damaged(in.store.dir.File(name), "cannot be decoded")
	}
	return end, ids, nil
}

// restart discards everything that was fetched, and opens an empty generation.
func (in *Intake) restart() error {
	if err := in.Drop(); err != nil {
		return err
	}
	return in.open()
}

// restartIfDamaged fetches the same target again if err is damage in the rows that were fetched.
func (in *Intake) restartIfDamaged(err error) error {
	if !isHistoryDamage(err) {
		return err
	}
	target := in.target
	err = in.restart()
	in.target = target
	return err
}

// Drop removes what was fetched.
func (in *Intake) Drop() error {
	if err := in.closeNext(); err != nil {
		return err
	}
	in.target = wire.Manifest{}
	in.pages = 0
	in.head = nil
	d := in.store.dir
	name := generationName(in.store.generation + 1)
	if _, err := d.FS().Stat(d.File(name)); errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	// Remove PROGRESS first. Without it, anything that a crash leaves of the rest is ignored.
	progress := d.FS().PathJoin(d.File(name), progressName)
	if err := d.FS().Remove(progress); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	if err := datadir.SyncDir(d.FS(), d.File(name)); err != nil {
		return err
	}
	return removeGeneration(d, in.store.generation+1)
}

func (in *Intake) closeNext() error {
	if in.next == nil {
		return nil
	}
	next := in.next
	in.next = nil
	return next.Close()
}

// Close closes the files. The rows that were fetched remain on disk for a later process.
func (in *Intake) Close() error { return in.closeNext() }

// Target returns the manifest of the checkpoint being fetched.
func (in *Intake) Target() wire.Manifest { return in.target }

// local returns the position up to which rows can be copied from this replica's own history.
func (in *Intake) local() uint64 {
	if rows := in.next.history.Len(); rows < in.damagedEnd && rows+blockRows >= in.damagedEnd {
		return rows
	}
	return min(in.store.history.Len(), in.target.Rows)
}

// Work copies up to n rows from this replica's own history. Wants asks for no part while there are
// rows to copy.
func (in *Intake) Work(n int) error {
	if in.next == nil {
		return nil
	}
	for h := in.next.history; n > 0 && h.Len() < in.local(); {
		var raw []byte
		err := tryReading(func() { raw = in.store.history.Raw(nil, h.Len(), int(min(uint64(n), in.local()-h.Len()))) })
		if damage, ok := AsHistoryDamage(err); ok {
			in.damagedEnd = damage.Rows.End
			return nil
		}
		if err != nil {
			return err
		}
		n -= len(raw) / ledger.RowSize
		ok, err := in.takeRows(raw)
		if err != nil {
			return in.restartIfDamaged(err)
		}
		invariant.Check(ok, "this replica's own rows are those of the shard")
	}
	return nil
}

// Wants returns the next part to fetch. It returns wire.PartNone if no part can be accepted now, or
// if the checkpoint is complete.
func (in *Intake) Wants() (kind wire.PartKind, position uint64) {
	switch m := &in.target; {
	case in.next == nil || in.next.history.Len() < in.local():
		return wire.PartNone, 0
	case in.needsLevel():
		return wire.PartHead, uint64(len(in.head))
	case in.next.history.Len() < m.Rows:
		return wire.PartRows, in.next.history.Len()
	case in.pages < m.Pages:
		return wire.PartPages, uint64(in.pages)
	case uint64(len(in.head)) < m.HeadBytes:
		return wire.PartHead, uint64(len(in.head))
	}
	return wire.PartNone, 0
}

// level returns the shard's format level, as far as it is known.
func (in *Intake) level() uint32 {
	return max(in.store.packer.level, in.next.packer.level, ledger.SavedLevel(in.head))
}

// needsLevel reports whether the head is to be fetched before the rows, because its format level
// says whether they may be packed as they arrive.
func (in *Intake) needsLevel() bool {
	return in.mayPack() && in.level() < packLevel && uint64(len(in.head)) < in.target.HeadBytes
}

// mayPack reports whether the target fills a file that could be packed.
func (in *Intake) mayPack() bool {
	return !in.next.packer.off && in.next.history.fullFiles(in.target.Rows) > 0
}

// Complete reports whether every part of the target has been received.
func (in *Intake) Complete() bool {
	m := &in.target
	return in.next != nil && m.Index > 0 && in.next.history.Len() == m.Rows && in.pages == m.Pages && uint64(len(in.head)) == m.HeadBytes
}

// Done estimates the disk space in bytes that the target uses so far, and that it will use when it
// is complete.
func (in *Intake) Done() (have, of uint64) {
	if in.next == nil {
		return 0, 0
	}
	const page = pageBytes
	row := uint64(ledger.RowSize)
	if in.needsLevel() || in.mayPack() && in.level() >= packLevel {
		row = in.next.packer.rowBytes()
	}
	have = in.next.history.Len()*row + uint64(in.pages)*page + uint64(len(in.head))
	return have, in.target.Rows*row + uint64(in.target.Pages)*page + in.target.HeadBytes
}

// pageBytes is the approximate size of a page of accounts.
const pageBytes = 6 << 10

// Take stores the part that Wants asked for. ok is false if p is a different part, is invalid, or
// was damaged in transit. The caller should then request the part again. It returns only I/O
// errors.
func (in *Intake) Take(p *wire.CheckpointPart) (ok bool, err error) {
	kind, position := in.Wants()
	if kind == wire.PartNone || p.Kind != kind || p.Position != position || p.Manifest != in.target || len(p.Data) == 0 {
		return false, nil
	}
	if wire.PartChecksum(p.Data) != p.Sum {
		invariant.Sometimes("storage: refused a damaged part of a checkpoint")
		return false, nil
	}
	switch kind {
	case wire.PartRows:
		ok, err := in.takeRows(p.Data)
		return ok, in.restartIfDamaged(err)
	case wire.PartPages:
		return in.takePages(p.Data)
	case wire.PartHead:
		if uint64(len(in.head)+len(p.Data)) > in.target.HeadBytes {
			return false, nil
		}
		in.head = append(in.head, p.Data...)
		return true, nil
	case wire.PartNone:
	}
	return false, nil
}

// takeRows validates rows and appends them to the history and the index. If any row is invalid, it
// returns false and adds none.
func (in *Intake) takeRows(raw []byte) (bool, error) {
	h := in.next.history
	if len(raw)%ledger.RowSize != 0 || uint64(len(raw)/ledger.RowSize) > in.target.Rows-h.Len() {
		return false, nil
	}
	last := in.index
	for rest := raw; len(rest) > 0; rest = rest[ledger.RowSize:] {
		if in.row.Decode(rest[:ledger.RowSize]) != nil || in.row.Index < last || in.row.Index > in.target.Index || in.handsOver(&in.row) {
			return false, nil
		}
		last = in.row.Index
	}
	in.index = last
	var refunds Batch
	for rest := raw; len(rest) > 0; rest = rest[ledger.RowSize:] {
		if erased := ledger.ErasedBy(rest[:ledger.RowSize]); erased != nil { // the rows to erase may have been received before this erasure happened
			if err := tryReading(func() { h.EraseText(erased) }); err != nil {
				return false, err
			}
		}
		position := h.Len()
		if err := h.appendRaw(rest[:ledger.RowSize]); err != nil {
			return false, err
		}
		if id, ok := ledger.RowOutcome(rest[:ledger.RowSize]); ok {
			in.next.index.Put(id, position)
		}
		if key, ok := ledger.RowRefundKey(rest[:ledger.RowSize], position); ok {
			refunds.Set(refundKey(key), nil)
		}
	}
	if len(refunds) > 0 {
		if err := in.next.table.Apply(refunds); err != nil {
			return false, err
		}
		in.unflushed = true
	}
	if h.Len()/blockRows*blockRows >= in.saved+in.o.ProgressRows {
		return true, in.save()
	}
	return true, nil
}

// handsOver reports whether a row is the parent's RowHandover for the split that created this
// server's shard or one of its ancestors. From that row on, the parent's history differs from the
// child's. Such rows are refused, because they would be wrong once the target becomes a checkpoint
// of the child.
func (in *Intake) handsOver(r *ledger.Row) bool {
	if r.Kind != ledger.RowHandover {
		return false
	}
	_, child, _ := r.Split()
	return child == in.store.dir.Identity().Shard || slices.Contains(in.store.options.Lineage, child)
}

func (in *Intake) takePages(data []byte) (bool, error) {
	var b Batch
	r := codec.NewReader(data)
	n := in.pages
	for ; r.Len() > 0 && n < in.target.Pages; n++ {
		page := r.Bytes(r.Uvarint())
		if r.Err() == nil {
			b.Set(pageKey(nil, n), page)
		}
	}
	if r.End() != nil || len(b) == 0 {
		return false, nil
	}
	in.pages = n
	return true, in.next.table.Apply(b)
}

// save syncs the full blocks of history, records their rows in PROGRESS, and packs the files that
// they fill.
func (in *Intake) save() error {
	rows := in.next.history.Len() / blockRows * blockRows
	if err := in.sync(); err != nil {
		return err
	}
	if in.unflushed { // after a restart, the rows before PROGRESS are not read again
		if err := in.next.table.Flush(); err != nil {
			return err
		}
		in.unflushed = false
	}
	ids := &in.next.index.state
	groups := ids.groupsAt(rows)
	body := binary.LittleEndian.AppendUint64(nil, rows)
	body = binary.LittleEndian.AppendUint64(body, groups.indexed)
	body = ids.appendTo(groups.ranges.appendTo(body), rows)
	if err := in.store.dir.Write(in.next.inDir(progressName), progressMagic, body); err != nil {
		return err
	}
	in.saved = rows
	in.next.packer.cover(rows, in.level()) // unpacked, the copy would be several times as large as the original
	return in.next.packer.catchUp()
}

// sync makes the full blocks durable.
func (in *Intake) sync() error {
	h := in.next.history
	if err := h.writeOut(); err != nil {
		return err
	}
	j := &Job{store: in.next}
	j.files, j.newFiles = h.takeUnsynced()
	return j.syncFiles()
}

// Install makes the complete checkpoint durable, checks that it is consistent, and makes its
// generation the current one. segment is the log segment at which recovery must begin; see
// Log.SegmentFor.
//
// After a successful Install, the old Store is out of date. The caller must close it, the log and
// the Intake, and open the directory again. If the log ends before the checkpoint, raftlog.Open
// then resets it.
//
// ok is false if the parts are inconsistent, and must be fetched again. It returns only I/O errors.
func (in *Intake) Install(segment uint64) (ok bool, err error) {
	invariant.Check(in.Complete(), "a checkpoint is complete before it is installed")
	if sha256.Sum256(in.head) != in.target.HeadSum {
		in.pages, in.head = 0, nil
		return false, nil
	}
	if err := in.sync(); err != nil {
		return false, err
	}
	m, n := &in.target, in.next
	c := Checkpoint{raftlog.Start{Index: m.Index, Term: m.Term, Segment: segment}, m.Rows}
	var b Batch
	addHead := n.checkpointKeys(c, n.history.end().tail, in.head)
	addHead(&b)
	if err := n.table.Apply(b); err != nil {
		return false, err
	}
	if err := n.table.Flush(); err != nil {
		return false, err
	}
	if err := in.verify(); err != nil {
		if !errors.Is(err, datadir.ErrDamaged) {
			return false, err
		}
		return false, in.restart()
	}
	d := in.store.dir
	if err := datadir.SyncDir(d.FS(), n.path); err != nil {
		return false, err
	}
	if err := setCurrent(d, n.generation); err != nil {
		return false, err
	}
	invariant.Sometimes("storage: installed another replica's checkpoint")
	return true, in.closeNext()
}

// verify loads the checkpoint in the same way as a restart will.
func (in *Intake) verify() error {
	n := in.next
	v, ok, err := n.checkpoint(n.table)
	if err == nil && !ok {
		err = datadir.Damaged(n.path, "no longer contains its checkpoint")
	}
	if err != nil {
		return err
	}
	n.last, n.head = v.at, v.head
	_, err = n.State(in.store.dir.Identity().Shard)
	return err
}
