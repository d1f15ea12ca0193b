package store

import (
	"encoding/binary"
	"errors"

	"raftbank/internal/core/ledger"
	"raftbank/internal/core/shard"
	"raftbank/internal/storage/datadir"
	"raftbank/internal/storage/raftlog"
	"raftbank/internal/support/codec"
	"raftbank/internal/support/invariant"
)

const (
	indexName = "index" // the table's directory within a generation
	// checkpointVersion is the first byte of an encoded checkpoint at the first format level. Each
	// further level adds one.
	checkpointVersion = 2
	newestCheckpoint  = checkpointVersion + ledger.Level
	defaultCacheBytes = 4 << 20
)

// checkpointKey is the table key of the last checkpoint. doc.go lists all keys.
var checkpointKey = []byte("checkpoint")

// Options bound a store's memory and files. Zero fields take the defaults.
type Options struct {
	// Table opens the Table that holds the index and the checkpoints at a path. If it is nil, the
	// store uses a Pebble database with the options in Pebble.
	Table  func(path string) (Table, error)
	Pebble PebbleOptions
	// Window is the capacity, in ids, of each of the two in-memory generations of the id index.
	// Both together take 90 bytes per unit of Window. Default 262,144.
	Window int
	// FilterBytes limits the memory of the filter of scattered ids, which takes 2 to 5 bytes per id
	// until it reaches the limit. If it is 0, FilterBudget sets the limit.
	FilterBytes int64
	// FilterBudget may be nil, which stands for a limit of DefaultFilterBytes.
	FilterBudget FilterBudget
	// Buckets is the layout of a new index. An existing one keeps its own.
	Buckets BucketLayout
	// Lineage is ledger.Lineage of the server's shard. Only a shard that came from a split needs it.
	Lineage []shard.ID
	// WithoutIndex opens the store for Head and RawRows only, and leaves the id index as it is.
	WithoutIndex bool
	// Place is this replica's position among the Places replicas of its shard. All of them index
	// the same ids at the same time, and Place staggers their writes.
	Place, Places int
	// CacheBytes is the size of the cache of history blocks. Default 4 MiB.
	CacheBytes int64
	// HistoryBytes is the size of a new history's files before they are packed. Default 64 MiB.
	HistoryBytes int64
	// WithoutPacking leaves full history files as they are. Packing replaces open files, which Windows
	// refuses. The simulator's older seeds need it too.
	WithoutPacking bool
	// JobBytes is how many bytes of a checkpoint's pages are collected before a Job writes them.
	// Default 128 KiB.
	JobBytes int
}

// Checkpoint identifies a checkpoint by where it ends in the log and in the history. The zero value
// means that there is none.
type Checkpoint struct {
	raftlog.Start
	Rows uint64 // length of the history
}

// Store is the applied state of one replica on disk: history, id index and checkpoints. It is not
// safe for concurrent use, except for Job.Run.
//
// To be crash-safe, a checkpoint at log index i is written in this order:
//
//  1. The changed pages of accounts are staged in the table, where they are not visible yet.
//  2. The history is synced up to i.
//  3. The head is staged. It has the prepared transfers, the hashes, the first row whose id may be
//     missing from the table, and i itself.
//  4. The table commits the pages and the head atomically and durably.
//  5. The file CHECKPOINT is written. Only then may the log be compacted.
//
// After any crash, the table's newest checkpoint therefore has all its history, from which missing
// ids can be recovered. A table whose checkpoint is older than CHECKPOINT says is damaged.
type Store struct {
	dir        *datadir.Dir
	options    Options
	generation uint64
	path       string // of the generation's directory
	table      Table
	pinned     *pinned // the checkpoint that other replicas are fetching, or nil
	history    *History
	index      *Index     // nil while damaged history keeps it from being opened
	ids        indexState // as of the checkpoint that Open read
	settings   settingsIndex
	refunds    refundIndex
	state      *ledger.State
	writeBack  writeBack
	packer     packer
	reads      ReadWatch
	last       Checkpoint // the last durable checkpoint
	head       []byte     // of the checkpoint that Open read; State releases it

	running *runningCheckpoint // the checkpoint being written, or nil
}

// Open opens the applied state of a directory as of its last checkpoint. It uses the generation
// that CURRENT names, and removes older ones. Damage that Repair can fix is not an error here:
// State reports it if it needs those rows.
//
// Errors: datadir.ErrDamaged, datadir.ErrForeignDir, datadir.ErrNewerFormat,
// datadir.ErrOlderFormat, and I/O errors.
func Open(d *datadir.Dir, o Options) (*Store, error) {
	generation, err := currentGeneration(d)
	if err != nil {
		return nil, err
	}
	if err := removeOlder(d, generation); err != nil {
		return nil, err
	}
	s, err := openTables(d, generation, o)
	if err != nil {
		return nil, err
	}
	s.options = o
	if err := s.open(o); err != nil {
		return nil, errors.Join(err, s.Close())
	}
	return s, nil
}

// openTables opens or creates the directory of a generation and its table.
func openTables(d *datadir.Dir, generation uint64, o Options) (*Store, error) {
	s := &Store{dir: d, path: d.File(generationName(generation)), generation: generation}
	if err := datadir.MakeDir(d.FS(), s.path); err != nil {
		return nil, err
	}
	open := o.Table
	if open == nil {
		open = func(path string) (Table, error) { return OpenPebble(s.reads.Watch(d.FS()), path, o.Pebble) }
	}
	var err error
	s.table, err = open(d.FS().PathJoin(s.path, indexName))
	return s, err
}

// open reads the last checkpoint, and opens the history and the id index as of that checkpoint.
func (s *Store) open(o Options) error {
	v, _, err := s.checkpoint(s.table)
	if err != nil {
		return err
	}
	s.last, s.head = v.at, v.head
	if err := s.checkDurable(); err != nil {
		return err
	}
	ids, err := s.readIndexState(&v)
	if err != nil {
		return err
	}
	if err := s.openParts(v.end, ids, o); err != nil && !isHistoryDamage(err) {
		return err
	}
	s.packer.cover(v.at.Rows, ledger.SavedLevel(v.head))
	return nil
}

// openParts opens the history with the given end, and the id index in the given state.
func (s *Store) openParts(end historyEnd, ids indexState, o Options) (err error) {
	if o.CacheBytes == 0 {
		o.CacheBytes = defaultCacheBytes
	}
	if s.history, err = openHistory(s.dir, s.path, end, o); err != nil {
		return err
	}
	s.history.reads = &s.reads
	s.packer = newPacker(s.history, o)
	s.ids = ids
	s.history.start.durable(ids.indexed)
	return s.loadIndex(o)
}

// loadIndex opens the id index, unless it is open or not wanted.
func (s *Store) loadIndex(o Options) (err error) {
	if s.index != nil || o.WithoutIndex {
		return nil
	}
	defer catchReadError(&err)
	s.index = openIndex(s.table, s.history, s.ids, indexOptions{
		Window: o.Window, Background: o.Table == nil, Place: o.Place, Places: o.Places, Layout: o.Buckets,
	})
	return nil
}

// encode returns the value of checkpointKey. Numbers are little endian, and sizes are in bytes:
//
//	 1  version
//	28  identity of the directory
//	40  index, term, rows, log segment and groupState.indexed, 8 each
//	 n  the rows after the last full block, preceded by their length as a uvarint
//	 n  the ledger's head, likewise
//	 n  groupState.ranges
//	 4  CRC32C of all the above
func (s *Store) encode(c Checkpoint, groups groupState, tail, head []byte) []byte {
	b := append(make([]byte, 0, 8192+len(head)), byte(checkpointVersion+ledger.SavedLevel(head)))
	b = s.dir.Identity().AppendTo(b)
	for _, v := range []uint64{c.Index, c.Term, c.Rows, c.Segment, groups.indexed} {
		b = binary.LittleEndian.AppendUint64(b, v)
	}
	b = append(binary.AppendUvarint(b, uint64(len(tail))), tail...)
	b = append(binary.AppendUvarint(b, uint64(len(head))), head...)
	b = groups.ranges.appendTo(b)
	return binary.LittleEndian.AppendUint32(b, datadir.Checksum(0, b))
}

// checkpointValue is the decoded value of checkpointKey.
type checkpointValue struct {
	at     Checkpoint
	end    historyEnd
	head   []byte
	groups groupState
	sum    uint32
}

// checkpoint reads the checkpoint in a table or view. ok is false if there is none.
func (s *Store) checkpoint(from View) (v checkpointValue, ok bool, err error) {
	value, ok, err := from.Get(checkpointKey, nil)
	if err == nil && ok {
		v, err = s.decode(value)
	}
	return v, ok, err
}

// decode reads what encode wrote.
func (s *Store) decode(b []byte) (v checkpointValue, err error) {
	bad := func(what string) (checkpointValue, error) {
		return checkpointValue{}, datadir.Damaged(s.path, "contains a checkpoint that %s", what)
	}
	if len(b) < 5 {
		return bad("is too short")
	}
	if version := uint32(b[0]); version < checkpointVersion || version > newestCheckpoint {
		return v, formatError(s.path, ledger.FormatError{What: "checkpoint", Version: version, Oldest: checkpointVersion, Newest: newestCheckpoint})
	}
	if n := len(b) - 4; datadir.Checksum(0, b[:n]) != binary.LittleEndian.Uint32(b[n:]) {
		return bad("does not match its checksum")
	}
	r := codec.NewReader(b[1 : len(b)-4])
	if id := r.Bytes(datadir.IdentitySize); id != nil {
		if err := s.dir.Belongs(s.path, datadir.DecodeIdentity(id)); err != nil {
			return v, err
		}
	}
	for _, n := range []*uint64{&v.at.Index, &v.at.Term, &v.at.Rows, &v.at.Segment, &v.groups.indexed} {
		*n = r.Uint64()
	}
	v.end = historyEnd{rows: v.at.Rows, tail: r.Bytes(r.Uvarint())}
	v.head = r.Bytes(r.Uvarint())
	v.sum = checkpointSum(b)
	v.groups.ranges, err = decodeRanges(r)
	if err != nil || r.End() != nil || v.at.Index == 0 || v.groups.indexed > v.at.Rows {
		return bad("cannot be decoded")
	}
	return v, nil
}

// State returns the shard's state as of the last checkpoint, or an empty state if there is none. It
// may succeed only once. From then on, the state appends to this store's history, and checkpoints
// are taken of it. The format of the ledger's checkpoint is checked here and not in Open, which
// must also succeed on a directory that is being migrated.
//
// Errors: *HistoryDamage, after whose repair State may be called again; datadir.ErrDamaged,
// datadir.ErrNewerFormat, datadir.ErrOlderFormat, and I/O errors.
func (s *Store) State(id shard.ID) (_ *ledger.State, err error) {
	invariant.Check(s.state == nil, "a store has one state")
	defer catchReadError(&err)
	if err := s.loadIndex(s.options); err != nil {
		return nil, err
	}
	if s.last.Index == 0 {
		s.state = ledger.NewOn(id, s.history, s.index)
		return s.state, s.openIndexes()
	}
	page := func(number uint32) ([]byte, error) { return s.page(s.table, number) }
	s.state, err = ledger.Restore(id, s.history, s.index, ledger.Saved{Head: s.head, Page: page})
	if errors.As(err, new(ledger.FormatError)) {
		return nil, formatError(s.path, err)
	}
	if errors.Is(err, ledger.ErrBadState) {
		return nil, datadir.Damaged(s.path, "contains an inconsistent checkpoint at index %d (%v)", s.last.Index, err)
	}
	s.head = nil
	if err != nil {
		return nil, err
	}
	if index, term := s.state.Applied(); index != s.last.Index || term != s.last.Term {
		return nil, datadir.Damaged(s.path, "contains a checkpoint whose header and ledger state disagree on the log position")
	}
	return s.state, s.openIndexes()
}

// openIndexes attaches the lineage and the indexes of refunds and settings to a new state. It also
// loads the id filter, whose limit depends on the size of that state.
func (s *Store) openIndexes() error {
	if s.index != nil {
		if err := s.index.loadFilter(s.filterLimit()); err != nil {
			return err
		}
	}
	s.state.SetLineage(s.options.Lineage)
	s.refunds.open(s.table, s.path, s.state)
	return s.settings.open(s.table, s.path, s.state)
}

// inDir returns the path of one of the generation's files, relative to the data directory.
func (s *Store) inDir(name string) string {
	return s.dir.FS().PathJoin(generationName(s.generation), name)
}

// Last returns the last durable checkpoint.
func (s *Store) Last() Checkpoint { return s.last }

// Tick advances the background work: resizing the id filter, packing the history, and scanning rows
// that the index of account settings lacks. It must not be called before State. The last two tasks
// wait for damaged blocks to be repaired. Health reports their other failures.
func (s *Store) Tick() {
	s.reads.Tick()
	s.tickFilter()
	s.settings.tick(s.history.damage)
	s.packer.tick()
}

// Health returns the error that has stopped background work, or nil.
func (s *Store) Health() error {
	return errors.Join(s.table.Health(), s.writeBack.err, s.settings.failure(), s.packer.err)
}

// Metrics returns the store's counters and gauges by name. Counters start at 0 when the store is
// opened.
func (s *Store) Metrics() map[string]uint64 {
	queued, level := uint64(len(s.packer.queue)), s.packer.level
	if s.state != nil {
		level = s.state.Marks().Level
	}
	figures := map[string]uint64{
		"history_files_packed": s.packer.covered - queued, "history_files_to_pack": queued + s.packer.uncovered(level),
		"history_bytes": s.history.written, "checkpoint_index": s.last.Index,
	}
	s.history.damage.addMetrics(figures)
	if x := s.index; x != nil {
		figures["index_puts"] = x.puts
		figures["index_lookups"] = x.lookups.Load()
		figures["index_waits"] = x.waits
		figures["index_filter_bytes"] = uint64(x.filter.space.usedBlocks * blockBytes)
	}
	return figures
}

// Close closes the files and abandons any checkpoint in progress. No Job may be running.
func (s *Store) Close() error {
	err := s.Unpin()
	if s.index != nil {
		err = errors.Join(err, s.index.close())
	}
	err = errors.Join(err, s.writeBack.wait(), s.packer.close())
	if s.history != nil {
		err = errors.Join(err, s.history.Close())
	}
	if s.table != nil {
		err = errors.Join(err, s.table.Close())
	}
	return err
}

// Files returns the files that must not disappear or be replaced while the store is open. For the
// table it lists only the directory, because the table removes files by itself.
func (s *Store) Files() []datadir.Watched {
	files := []datadir.Watched{{Name: s.dir.FS().PathJoin(s.path, indexName), Open: true}}
	for n, f := range s.history.files {
		v := f.current()
		files = append(files, datadir.Watched{Name: s.history.fileName(uint64(n)), Open: !v.outgoing.Load(), Replaced: v.number})
	}
	return files
}
