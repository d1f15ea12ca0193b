package store

import (
	"cmp"
	"runtime"
	"slices"
	"sync/atomic"

	"raftbank/internal/core/ledger"
	"raftbank/internal/storage/datadir"
	"raftbank/internal/support/invariant"
)

// defaultWindow is how many ids a generation of the window holds. Two generations exist.
const defaultWindow = 1 << 18

// maxPreloadWorkers bounds the goroutines that load the filter at a start.
const maxPreloadWorkers = 8

// Index is the id index of one replica. It keeps the newest ids in a window in memory, and all
// others in a Table. It implements ledger.Index, and must be used only by the goroutine that owns
// the ledger's state.
//
// The window has two generations, cur and old. When cur is full, it becomes old, and is written to
// the table as one run while the new cur fills. A generation is emptied only after its run is
// written. So an id that is in neither generation was either never put, or is in the table: in a
// group if it is ordered (idgroup.go), or in a bucket if it is scattered (idbucket.go). Most new
// ids need no read of the table, because they are outside the ranges of the groups and the filter
// rules out the buckets.
//
// A checkpoint does not flush the window. It records the first row whose id may be missing from the
// table, and openIndex reads the ids from that row on from the history.
//
// After a crash, the table may have entries for rows beyond the checkpoint that was restored. So a
// position at or beyond the end of the history counts as absent, and any other is accepted only if
// its row has the id.
//
// An error of the table causes a panic with a *datadir.ReadError.
type Index struct {
	table   Table
	history *History
	hash    ledger.IDHash
	cur     *windowGeneration
	old     *windowGeneration
	limit   int // number of entries at which cur is full
	// writing is the run that writes old to the table. It is nil once awaitRun has collected its
	// result.
	writing *idRun
	// background is true if runs are written on a goroutine of their own.
	background bool
	state      indexState
	bucket     bucketHash
	filter     idFilter
	loader     filterLoader
	search     idSearch

	puts      uint64        // since the index was opened
	lookups   atomic.Uint64 // reads of the table, on any goroutine
	rotations uint64
	waits     uint64      // times that the window was full before the previous run was written
	warmed    uint32      // keeps the compiler from dropping the loads of Warm
	hashes    [2][]uint64 // buffers of Warm and Screen
	buffers   runBuffers
}

// indexOptions say how to open an index.
type indexOptions struct {
	Window     int  // ids in a generation; 0: defaultWindow
	Background bool // write runs on a goroutine of their own
	// Place and Places stagger the replicas of a shard, whose generations would otherwise all fill
	// up at the same row. See Options.Place.
	Place, Places int
	Layout        BucketLayout // if the state has none
}

// openIndex returns an index over a table in the given state. The ids of later rows come from the history.
// The filter has no memory until loadFilter is called.
func openIndex(table Table, h *History, state indexState, o indexOptions) *Index {
	o.Window = cmp.Or(o.Window, defaultWindow)
	state.layout = cmp.Or(state.layout, o.Layout.orDefault())
	x := &Index{
		table: table, history: h, hash: ledger.NewIDHash(), state: state, background: o.Background,
		cur: newWindowGeneration(o.Window), old: newWindowGeneration(o.Window), limit: o.Window,
		bucket: newBucketHash(h.dir.Identity()),
		filter: idFilter{layout: state.layout},
		search: idSearch{table: table, layout: state.layout, history: h},
	}
	x.search.reads = &x.lookups
	x.loader = filterLoader{filter: &x.filter, table: table, state: &x.state}
	x.filter.extend(state.scattered)
	if state.indexed == 0 { // later runs keep their bounds across a restart, so that their receipts match
		x.limit = max(1, o.Window-o.Window*o.Place/max(1, o.Places))
	}
	opened := false
	defer func() {
		if !opened { // a damaged block caused a panic, and the caller cannot wait for the run
			_ = x.close()
		}
	}()
	for position := state.indexed; position < h.Len(); position++ {
		if id, ok := h.outcomeAt(position); ok {
			x.Put(id, position)
		}
	}
	opened = true
	return x
}

// loadFilter gives the filter a limit and loads it, so that a server is at full speed when it starts
// to serve.
func (x *Index) loadFilter(limitBytes int64) error {
	workers := 1
	if x.background {
		workers = min(runtime.GOMAXPROCS(0), maxPreloadWorkers)
	}
	x.loader.setLimit(limitBytes)
	return x.loader.preload(workers)
}

// Warm implements ledger.Index.
func (x *Index) Warm(records []ledger.Record) {
	// The hashes come first, so that the loops that miss the cache are short and their misses overlap.
	inWindow, inBuckets := x.hashes[0][:0], x.hashes[1][:0]
	probesOld := false
	for i := range records {
		if i > 0 && records[i-1].Linked() { // a later record of the same operation
			continue
		}
		id := records[i].ID()
		inWindow = append(inWindow, x.hash.Of(&id))
		probesOld = probesOld || !less(&x.old.highest, &id)
		if x.state.scattered > 0 {
			inBuckets = append(inBuckets, x.bucket.of(&id))
		}
	}
	x.warmed += x.filter.warm(inBuckets) + x.cur.warm(inWindow)
	if probesOld {
		x.warmed += x.old.warm(inWindow)
	}
	x.hashes = [2][]uint64{inWindow, inBuckets}
}

// Screen implements ledger.Index. It hashes each id once, and never reads the table.
func (x *Index) Screen(ids []ledger.TransferID, maybe []bool) {
	if x.areAboveAll(ids) {
		clear(maybe)
		return
	}
	inWindow, inBuckets := x.hashes[0][:0], x.hashes[1][:0]
	for i := range ids {
		inWindow = append(inWindow, x.hash.Of(&ids[i]))
		inBuckets = append(inBuckets, x.bucket.of(&ids[i]))
	}
	x.hashes = [2][]uint64{inWindow, inBuckets}
	x.warmed += x.filter.warm(inBuckets) + x.cur.warm(inWindow) + x.old.warm(inWindow)
	for i := range ids {
		id := &ids[i]
		_, inCur := x.cur.probe(id, inWindow[i])
		_, inOld := x.old.probe(id, inWindow[i])
		maybe[i] = inCur != 0 || inOld != 0 || x.state.ordered.mayHoldAny(id, id)
	}
	for tier := range x.filter.tiers {
		for i, hash := range inBuckets {
			maybe[i] = maybe[i] || x.filter.mayHold(tier, hash)
		}
	}
}

// areAboveAll reports whether some ids are higher than all in the index, as new ids that are ordered
// by time usually are.
func (x *Index) areAboveAll(ids []ledger.TransferID) bool {
	if x.state.scattered > 0 {
		return false
	}
	highest := slices.MaxFunc([]ledger.TransferID{x.cur.highest, x.old.highest, x.state.ordered.highest()}, ledger.TransferID.Compare)
	for i := range ids {
		if !less(&highest, &ids[i]) {
			return false
		}
	}
	return true
}

// Get implements ledger.Index.
func (x *Index) Get(id ledger.TransferID) (uint64, bool) {
	if position, ok := x.findInWindow(&id); ok {
		return position, true
	}
	in := x.placesOf(&id)
	if in.none() {
		return 0, false
	}
	return x.search.find(&id, in)
}

// Locate implements ledger.DiskIndex.
func (x *Index) Locate(id ledger.TransferID) ledger.Location {
	if position, ok := x.findInWindow(&id); ok {
		return ledger.Location{Position: position, Found: true}
	}
	in := x.placesOf(&id)
	if in.none() {
		return ledger.Location{}
	}
	return ledger.Location{Generation: x.rotations, Search: x.search.later(id, in)}
}

func (x *Index) findInWindow(id *ledger.TransferID) (uint64, bool) {
	for _, g := range []*windowGeneration{x.cur, x.old} {
		if less(&g.highest, id) {
			continue
		}
		if _, n := g.probe(id, x.hash.Of(id)); n != 0 {
			return g.entries[n-1].position, true
		}
	}
	return 0, false
}

// placesOf returns the places in the table that the ranges and the filter do not rule out.
func (x *Index) placesOf(id *ledger.TransferID) idPlaces {
	in := idPlaces{group: x.state.ordered.mayHoldAny(id, id)}
	if x.state.scattered == 0 {
		return in
	}
	in.hash = x.bucket.of(id)
	in.tierCount = len(x.filter.tiers)
	for tier := range x.filter.tiers {
		if x.filter.mayHold(tier, in.hash) {
			in.tiers |= 1 << tier
		}
	}
	return in
}

// panicIfFailed turns an error of the table into the panic that stops the server.
func panicIfFailed(err error) {
	if err != nil {
		panic(&datadir.ReadError{Err: err})
	}
}

// Put implements ledger.Index.
func (x *Index) Put(id ledger.TransferID, position uint64) {
	if len(x.cur.entries) == x.limit {
		x.rotate()
	}
	hash := x.hash.Of(&id)
	slot, n := x.cur.probe(&id, hash)
	invariant.Check(n == 0, "an id is put once")
	x.cur.add(slot, hash, windowEntry{id: id, position: position})
	x.puts++
	if x.puts%putsPerStep == 0 {
		x.loader.step(putsPerStep * workPerPut)
	}
}

// rotate swaps the generations when cur is full. It waits until old is in the table, reuses its
// memory for the new cur, and starts writing the full generation.
func (x *Index) rotate() {
	if x.writing != nil && !x.writing.ended() {
		x.waits++
	}
	x.awaitRun()
	x.rotations++
	x.old.empty()
	x.limit = cap(x.cur.entries)
	x.cur, x.old = x.old, x.cur
	x.writing = &idRun{ids: x.old.entries, hash: x.bucket, buffers: &x.buffers, state: x.state, done: make(chan struct{})}
	x.writing.state.ordered = x.state.ordered.clone()
	if x.background {
		go x.writing.write(x.table)
		return
	}
	x.writing.write(x.table)
	x.awaitRun()
}

// awaitRun waits for the run that is being written, if any, and updates the state and the filter to
// include it.
func (x *Index) awaitRun() {
	panicIfFailed(x.wait())
	if w := x.writing; w != nil {
		x.state, x.writing = w.state, nil
		x.filter.include(&w.buckets, x.state.scattered)
		x.loader.recheck()
	}
}

// wait waits for the run that is being written, if any, and returns its error.
func (x *Index) wait() error {
	if x.writing == nil {
		return nil
	}
	<-x.writing.done
	return x.writing.err
}

// close waits until nothing is being written, and frees the filter.
func (x *Index) close() error {
	x.filter.close()
	return x.wait()
}
