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
	// defaultProgressRows is after how many rows their number is kept on disk, so that a restart goes on from there: 16 MiB.
	defaultProgressRows = 128 << 10
	// intakeWindow is the window of ids of an index that is being filled: nobody asks it.
	intakeWindow = 1 << 16
	// maxHeadBytes bounds a head: 4,000,000 transfers in P.
	maxHeadBytes = 1 << 30
)

// IntakeOptions say how a checkpoint is fetched.
type IntakeOptions struct {
	// ProgressRows is after how many rows progress is made durable. Default 131,072.
	ProgressRows uint64
}

// Intake fills a new generation of the applied state with another replica's checkpoint: rows of history first, of which
// this replica's own are copied, then pages of accounts and the head. The generation that counts stays as it is until
// Install. It belongs to the goroutine that owns the Store.
//
// Rows of one shard are the same on every replica and in every checkpoint, so those that are there stay when another
// checkpoint is aimed at, and after a restart: PROGRESS says how many are durable. It is written after the rows and
// their ids were synced, and removed before anything of them is.
type Intake struct {
	store  *Store // the generation that counts
	o      IntakeOptions
	next   *Store // being filled; nil: not begun
	target wire.Manifest
	pages  uint32
	head   []byte
	saved  uint64 // rows of PROGRESS
	index  uint64 // of the last row
	row    ledger.Row
	// unflushed is set while the table has refund keys that are not durable.
	unflushed bool
	// damagedEnd is the end of the last damaged block of the own history. Its rows are fetched instead.
	damagedEnd uint64
}

// NewIntake returns an intake beside a store. It touches no disk before Aim.
func (s *Store) NewIntake(o IntakeOptions) *Intake {
	if o.ProgressRows == 0 {
		o.ProgressRows = defaultProgressRows
	}
	return &Intake{store: s, o: o}
}

// Aim says which checkpoint is to be fetched. ok is false if it cannot be one.
// Errors: those of the disk.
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
		in.target, in.pages, in.head = m, 0, nil
	}
	return true, nil
}

// begin opens the next generation, with what an earlier process has put there.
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
	err := in.next.openParts(end, ids, o)
	if err == nil && len(in.next.Damage()) > 0 {
		return datadir.Damaged(in.next.path, "lacks rows that were fetched")
	}
	return err
}

// readProgress reads PROGRESS: rows 8, groupState.indexed 8, groupState.ranges, indexState.appendTo.
// 0.2.0 does not write the last part, and starts the download again if it finds it.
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

// restart forgets everything that was fetched.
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
	in.target, in.pages, in.head = wire.Manifest{}, 0, nil
	d := in.store.dir
	name := generationName(in.store.generation + 1)
	if _, err := d.FS().Stat(d.File(name)); errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	// PROGRESS goes first: without it nothing of the rest counts.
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

// Close closes files; what was fetched stays for a later process.
func (in *Intake) Close() error { return in.closeNext() }

// Target returns the manifest that Aim was given last.
func (in *Intake) Target() wire.Manifest { return in.target }

// local returns up to where this replica's own rows are of use.
func (in *Intake) local() uint64 {
	if rows := in.next.history.Len(); rows < in.damagedEnd && rows+blockRows >= in.damagedEnd {
		return rows
	}
	return min(in.store.history.Len(), in.target.Rows)
}

// Work copies up to n of this replica's own rows. Parts can be asked for when there are none left.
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

// Wants returns which part comes next; PartNone: none can be taken now, or the checkpoint is complete.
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

// Complete reports whether every part is there.
func (in *Intake) Complete() bool {
	m := &in.target
	return in.next != nil && m.Index > 0 && in.next.history.Len() == m.Rows && in.pages == m.Pages && uint64(len(in.head)) == m.HeadBytes
}

// Done estimates how many bytes of disk the target has taken, and how many it takes in all.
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

// pageBytes is about what a page of accounts takes.
const pageBytes = 6 << 10

// Take takes the part that Wants named. ok is false if it is none, or was damaged on its way: it is to be asked for
// again.
// Errors: those of the disk.
func (in *Intake) Take(p *wire.CheckpointPart) (ok bool, err error) {
	kind, position := in.Wants()
	if kind == wire.PartNone || p.Kind != kind || p.Position != position || p.Manifest != in.target || len(p.Data) == 0 {
		return false, nil
	}
	if wire.SumPart(p.Data) != p.Sum {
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

// takeRows adds rows to history and index: all of them or none.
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
		if erased := ledger.ErasedBy(rest[:ledger.RowSize]); erased != nil { // some rows may be from before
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

// handsOver reports whether a row begins the part of a parent's history that this server's shard
// does not share. Such rows must not stay when a checkpoint of the child is aimed at.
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

// save makes the rows durable, and then their number, and packs the files that they fill.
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
	in.next.packer.cover(rows, in.level()) // or the copy would need several times the space of the original
	return in.next.packer.catchUp()
}

// sync makes the full blocks durable.
func (in *Intake) sync() error {
	h := in.next.history
	if err := h.writeOut(); err != nil {
		return err
	}
	j := &Job{store: in.next}
	j.files, j.names = h.takeUnsynced()
	return j.syncFiles()
}

// Install makes the complete checkpoint durable, checks that it fits together, and lets its generation count. segment
// is the number of the log segment at which a start begins to read; see Log.SegmentFor. From then on the store that counted
// is out of date: close it, the log and the intake, and open the directory anew. A log that ends before the checkpoint
// begins anew behind it then.
//
// ok is false if the parts do not fit together; they are fetched again.
// Errors: those of the disk.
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

// verify reads the checkpoint as a start will.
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
