package store

import (
	"cmp"
	"runtime"

	"raftbank/internal/core/ledger"
	"raftbank/internal/storage/datadir"
	"raftbank/internal/support/invariant"
)

// defaultWindow is how many ids a generation of the window holds. Two generations exist.
const defaultWindow = 1 << 18

// maxPreloadWorkers bounds the goroutines that load the filter at a start.
const maxPreloadWorkers = 8

// Index is the id index of one replica: a window of the newest ids in memory before a Table. It
// implements ledger.Index and belongs to the goroutine that owns the ledger's state.
//
// The window is two generations. When the newer one is full it grows old, and is written to the table as one
// run, once, while the next one fills; only then it is forgotten. So what is in neither was never put or is in
// the table: in a group if it is ordered (idgroup.go), or in a bucket if it is scattered (idbucket.go). Most new ids
// need no read of the table, because they are outside the ranges of the groups and the filter rules out the buckets.
//
// A checkpoint does not wait for the window: it notes from which row on ids may be missing in the table, and
// openIndex reads those from the history.
//
// The table may hold rows from the future, put before a crash and behind the checkpoint that was restored:
// a position at or behind the history's end counts as absent, and a row is believed only if it bears the id.
//
// An error of the table panics with a *datadir.ReadError.
type Index struct {
	table   Table
	history *History
	hash    ledger.IDHash
	cur     *generation
	old     *generation
	limit   int // of entries in cur
	// writing is old on its way to the table; nil: it is there.
	writing *idRun
	// aside says that runs are written on a goroutine of their own.
	aside  bool
	state  indexState
	bucket bucketHash
	filter idFilter

	puts       uint64 // since the start
	lookups    uint64 // questions that the table had to answer
	waits      uint64 // times that the window was full before the previous run was written
	key, value []byte
	warmed     uint32      // keeps the compiler from dropping the loads of Warm
	hashes     [2][]uint64 // buffers of Warm
	buffers    runBuffers
}

// indexOptions say how to open an index.
type indexOptions struct {
	Window int  // ids in a generation; 0: defaultWindow
	Aside  bool // write runs on a goroutine of their own
	// Place of Places spreads the replicas of a shard, whose generations would all be full at one position.
	Place, Places int
	FilterBytes   int64        // 0: defaultFilterBytes
	Layout        BucketLayout // if the state has none
}

// openIndex returns an index over a table in the given state. The ids of later rows come from the history.
func openIndex(table Table, h *History, state indexState, o indexOptions) *Index {
	o.Window = cmp.Or(o.Window, defaultWindow)
	state.layout = cmp.Or(state.layout, o.Layout.orDefault())
	x := &Index{
		table: table, history: h, hash: ledger.NewIDHash(), state: state, aside: o.Aside,
		cur: newGeneration(o.Window), old: newGeneration(o.Window), limit: o.Window,
		bucket: newBucketHash(h.dir.Identity()),
		filter: idFilter{layout: state.layout, maxBlocks: int(cmp.Or(o.FilterBytes, defaultFilterBytes) / int64(blockBytes))},
	}
	x.filter.extend(state.scattered)
	if state.indexed == 0 { // later runs keep their bounds across a restart, so that their receipts match
		x.limit = max(1, o.Window-o.Window*o.Place/max(1, o.Places))
	}
	opened := false
	defer func() {
		if !opened { // a block of history is damaged: nobody else knows of the run on its way
			_ = x.close()
		}
	}()
	for position := state.indexed; position < h.Len(); position++ {
		if id, ok := h.outcomeAt(position); ok {
			x.Put(id, position)
		}
	}
	workers := 1
	if o.Aside {
		workers = min(runtime.GOMAXPROCS(0), maxPreloadWorkers)
	}
	panicIfFailed(x.filter.preload(table, &x.state, workers))
	opened = true
	return x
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
		probesOld = probesOld || high(&id) <= x.old.highest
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

// Get implements ledger.Index.
func (x *Index) Get(id ledger.TransferID) (uint64, bool) {
	hash := x.hash.Of(&id)
	for _, g := range []*generation{x.cur, x.old} {
		if high(&id) > g.highest {
			continue
		}
		if _, n := g.probe(&id, hash); n != 0 {
			return g.entries[n-1].position, true
		}
	}
	if x.state.ordered.mayHoldAny(&id, &id) {
		if position, ok := x.findInGroups(&id); ok {
			return position, true
		}
	}
	if x.state.scattered == 0 {
		return 0, false
	}
	return x.findInBuckets(&id)
}

// read returns the value of x.key, which is empty if the table has none. It is good until the next read.
func (x *Index) read() []byte {
	x.lookups++
	var err error
	x.value, _, err = x.table.Get(x.key, x.value[:0])
	panicIfFailed(err)
	return x.value
}

// panicIfFailed turns an error of the table into the panic that stops the server.
func panicIfFailed(err error) {
	if err != nil {
		panic(&datadir.ReadError{Err: err})
	}
}

func (x *Index) findInGroups(id *ledger.TransferID) (uint64, bool) {
	x.key = groupKey(x.key[:0], id)
	position, ok, err := findInGroup(x.read(), id)
	panicIfFailed(err)
	return position, ok && x.confirms(position, id)
}

func (x *Index) findInBuckets(id *ledger.TransferID) (uint64, bool) {
	hash := x.bucket.of(id)
	for tier := len(x.filter.tiers) - 1; tier >= 0; tier-- {
		if !x.filter.mayHold(tier, hash) {
			continue
		}
		panicIfFailed(x.filter.maintain(x.table, &x.state, tier, hash))
		x.key = bucketKey(x.key[:0], tier, x.state.layout.bucket(tier, hash))
		value := x.read()
		panicIfFailed(checkBucket(value))
		for want := fingerprint(hash); len(value) > 0; value = value[entryBytes:] {
			if got, position := firstEntry(value); got == want && x.confirms(position, id) {
				if tier < len(x.filter.tiers)-1 {
					invariant.Sometimes("storage: found an id in an older tier of buckets")
				}
				return position, true
			}
		}
	}
	return 0, false
}

// confirms reports whether the history has the outcome of an id at a position that the table gave.
func (x *Index) confirms(position uint64, id *ledger.TransferID) bool {
	if position >= x.history.Len() {
		invariant.Sometimes("storage: an id in the index was of a row that is not there yet")
		return false
	}
	got, outcome := x.history.outcomeAt(position)
	return outcome && got == *id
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
}

// rotate makes room: the older generation is forgotten once it is in the table, and the newer one grows old and follows it.
func (x *Index) rotate() {
	if x.writing != nil && !x.writing.ended() {
		x.waits++
	}
	x.take()
	x.old.empty()
	x.cur, x.old, x.limit = x.old, x.cur, cap(x.cur.entries)
	x.writing = &idRun{ids: x.old.entries, hash: x.bucket, buffers: &x.buffers, state: x.state, done: make(chan struct{})}
	x.writing.state.ordered = x.state.ordered.clone()
	if x.aside {
		go x.writing.write(x.table)
		return
	}
	x.writing.write(x.table)
	x.take()
}

// take waits for the run that is being written, if there is one, and notes that it is in the table.
func (x *Index) take() {
	panicIfFailed(x.wait())
	if w := x.writing; w != nil {
		x.state, x.writing = w.state, nil
		x.filter.extend(x.state.scattered)
		x.filter.add(&w.buckets)
		x.filter.shrink(x.state.scattered)
	}
}

// wait returns once nothing is being written.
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
