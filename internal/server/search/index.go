package search

import (
	"cmp"
	"context"
	"log/slog"
	"runtime"
	"sync/atomic"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"

	"raftbank/internal/core/ledger"
)

// DefaultMemoryBytes is the default of Options.MemoryBytes.
const DefaultMemoryBytes = 48 << 20

const (
	// backlogTime is how long a call of Update may run in order to index more than its minimum
	// number of rows. A server calls Update once per tick of 50 ms, so a rebuild uses at most half
	// of one processor.
	backlogTime = 25 * time.Millisecond
	// maxDueRows caps the minimum number of rows that one call of Update indexes. The scrub, the
	// installation of a fetched checkpoint and a shutdown all wait for that call.
	maxDueRows = 1 << 18
	// catchUpTime is how long a query works and waits for the index to reach the end of the history.
	catchUpTime = 500 * time.Millisecond
	// The pause before a rebuild starts at firstPause, and doubles while failures follow each other
	// closely.
	firstPause, longestPause = 100 * time.Millisecond, 5 * time.Minute
	// closeTime is how long Close waits for a database whose disk is slow or has failed.
	closeTime = 5 * time.Second
)

// Options configure an Index.
type Options struct {
	FS  vfs.FS
	Dir string // belongs to the index, which may delete it
	// Identity identifies the data directory. An index built with a different Identity is rebuilt.
	Identity []byte
	// MemoryBytes is about the most memory that the index uses. Default: DefaultMemoryBytes.
	MemoryBytes int64
	Logger      *slog.Logger
}

// Index is a replica's search index. All methods may be called concurrently. Indexed and
// SetDiskFull never block, so the event loop may call them.
type Index struct {
	options  Options
	stop     context.CancelFunc
	opened   chan struct{} // closed when the first attempt to open the database has ended
	stopped  chan struct{} // closed once the database has been closed
	wake     chan struct{} // signals to the writer that there is a sealed segment
	indexed  atomic.Uint64
	offered  atomic.Uint64 // length of the history at the last Update
	diskFull atomic.Bool

	mu lock // guards the following
	// db is nil while the database is being opened or replaced. The segments are then nil too.
	db       *database
	verified bool          // the history has the last row that db was built from
	open     *segment      // receives new rows
	sealed   *segment      // precedes open and is being written; nil if there is none
	changed  chan struct{} // closed and replaced when db is opened or sealed is written
	indexer  indexer
}

// Open returns an index at once, and opens its database in the background. It cannot fail: while
// the database is unavailable, every answer has Behind set, and the reason is logged.
func Open(o Options) *Index {
	o.MemoryBytes = cmp.Or(o.MemoryBytes, DefaultMemoryBytes)
	ctx, stop := context.WithCancel(context.Background())
	x := &Index{options: o, stop: stop, stopped: make(chan struct{}), wake: make(chan struct{}, 1), changed: make(chan struct{})}
	x.mu = newLock()
	x.opened = x.changed
	go x.run(ctx)
	return x
}

// Close saves the segments that are in memory, and closes the database. Otherwise their rows would
// have to be read again after Open, and one damaged block among them would stop the index.
func (x *Index) Close() {
	defer x.stop()
	go func() {
		x.save()
		x.stop()
	}()
	select {
	case <-x.stopped:
	case <-time.After(closeTime):
	}
}

// save waits until the database has all indexed rows, or cannot be written.
func (x *Index) save() {
	for written := x.sealRest(); written != nil; written = x.sealRest() {
		select {
		case <-written:
		case <-x.stopped:
			return
		}
	}
}

// sealRest hands what is in memory to the writer. It returns a channel that is closed when the index
// changes, or nil if there is nothing to wait for.
func (x *Index) sealRest() <-chan struct{} {
	x.mu.Lock()
	defer x.mu.Unlock()
	if x.db == nil || x.diskFull.Load() {
		return nil
	}
	if x.open.end.rows > x.open.first {
		x.seal()
	}
	if x.sealed == nil {
		return nil
	}
	return x.changed
}

// Indexed returns how many rows of the history the index covers.
func (x *Index) Indexed() uint64 { return x.indexed.Load() }

// SetDiskFull stops or resumes writing, so that the remaining disk space is left to the Raft log.
func (x *Index) SetDiskFull(full bool) { x.diskFull.Store(full) }

// Update indexes new rows. It always indexes 25% more rows than the history has gained since the
// last call, up to maxDueRows, however long that takes. It then continues until backlogTime has
// passed. It fails as Archive.Read does.
func (x *Index) Update(a *ledger.Archive) {
	gained := a.Len() - min(a.Len(), x.offered.Swap(a.Len()))
	due := x.Indexed() + min(gained+gained/4, maxDueRows)
	for end := time.Now().Add(backlogTime); x.Indexed() < due || time.Now().Before(end); {
		if more, blocked := x.step(a, false); !more || blocked != nil {
			return
		}
		runtime.Gosched()       // on a single processor, the event loop would otherwise wait for preemption
		if x.Indexed() >= due { // before that, the index must keep up with any load
			a.Pause()
		}
	}
}

// catchUp tries to index all rows of an archive, which must have every committed row.
func (x *Index) catchUp(a *ledger.Archive) {
	for end := time.Now().Add(catchUpTime); time.Now().Before(end); {
		more, blocked := x.step(a, true)
		if !more || blocked != nil && x.diskFull.Load() {
			return
		}
		if blocked == nil {
			runtime.Gosched()
			a.Pause()
			continue
		}
		select {
		case <-blocked:
		case <-time.After(time.Until(end)):
		}
	}
}

// step indexes one chunk of rows, and reports whether rows remain. If it has to wait for the
// database to open or for a segment to be written, it returns a channel that is closed when the
// index changes. complete says that the archive has every committed row. Otherwise the archive may
// be shorter than the index, because a restarted server is still replaying its log.
func (x *Index) step(a *ledger.Archive, complete bool) (more bool, blocked <-chan struct{}) {
	x.mu.Lock()
	defer x.mu.Unlock()
	if x.db == nil || !x.verify(a, complete) {
		return true, x.changed
	}
	s := x.open
	if s.end.rows >= a.Len() {
		return false, nil
	}
	if s.bytes() >= x.segmentBytes() || s.end.rows/spanRows != s.first/spanRows {
		if !x.seal() {
			return true, x.changed
		}
	}
	x.indexer.addChunk(x.open, a)
	x.indexed.Store(x.open.end.rows)
	return x.open.end.rows < a.Len(), nil
}

// segmentBytes is the size of a full segment. Two segments and the cache share the memory.
func (x *Index) segmentBytes() int { return int(x.options.MemoryBytes / 3) }

// verify reports whether the database is known to match the history. If it finds a mismatch, it
// marks the database as failed, which causes a rebuild.
func (x *Index) verify(a *ledger.Archive, complete bool) bool {
	switch end := x.open.end; {
	case x.verified:
	case end.rows == 0 || end.rows <= a.Len() && fingerprint(a.Raw(nil, end.rows-1, 1)) == end.last:
		x.verified = true
		x.indexed.Store(end.rows)
	case end.rows <= a.Len() || complete:
		x.db.fail(errOtherHistory)
	}
	return x.verified
}

// seal hands the open segment to the writer. It returns false if the writer is still busy with the
// previous segment.
func (x *Index) seal() bool {
	if x.sealed != nil {
		return false
	}
	x.open.postQueued() // the writer reads the segment without the lock
	x.sealed, x.open = x.open, newSegment(x.open.end)
	// The new segment reuses the memory of the empty queue.
	x.open.queued, x.sealed.queued = x.sealed.queued, nil
	x.open.sorted, x.sealed.sorted = x.sealed.sorted, nil
	select {
	case x.wake <- struct{}{}:
	default:
	}
	return true
}

// change runs f under the lock and wakes the queries that wait.
func (x *Index) change(f func()) {
	x.mu.Lock()
	defer x.mu.Unlock()
	f()
	close(x.changed)
	x.changed = make(chan struct{})
}

// run keeps a database open until ctx ends, and replaces it by an empty one after every failure.
func (x *Index) run(ctx context.Context) {
	defer close(x.stopped)
	for pause := firstPause; ; pause = min(2*pause, longestPause) {
		began := time.Now()
		x.serve(ctx)
		if ctx.Err() != nil {
			return
		}
		if err := x.options.FS.RemoveAll(x.options.Dir); err != nil {
			x.options.Logger.Error("cannot delete the search index; delete it by hand", "dir", x.options.Dir, "err", err)
		}
		if time.Since(began) > 2*longestPause {
			pause = firstPause
		}
		select {
		case <-ctx.Done():
			return
		case <-time.After(pause):
		}
	}
}

// serve opens the database and writes segments to it until it fails or the index is closed.
func (x *Index) serve(indexCtx context.Context) {
	ctx, fail := context.WithCancelCause(indexCtx)
	defer fail(nil)
	// After a failure, detach the database from the index without waiting for the goroutines that
	// use it, because Pebble may block them forever.
	detached := make(chan struct{})
	context.AfterFunc(ctx, func() {
		defer close(detached)
		if indexCtx.Err() == nil {
			x.options.Logger.Warn("rebuilding the search index", "dir", x.options.Dir, "err", context.Cause(ctx))
		}
		x.change(func() {
			x.db = nil
			x.open = nil
			x.sealed = nil
			x.verified = false
			x.indexed.Store(0)
		})
	})
	db, err := openDatabase(&x.options, fail)
	if err != nil {
		fail(err)
		<-detached
		return
	}
	fail(x.attach(ctx, db))
	<-detached
	db.users.Wait()
	_ = db.pebble.Close() // the next start checks what is on disk
}

// attach makes the database available, and writes to it until ctx ends or a write fails.
func (x *Index) attach(ctx context.Context, db *database) error {
	stored, err := db.progress()
	if err != nil {
		return err
	}
	x.change(func() {
		if ctx.Err() == nil {
			x.db, x.open = db, newSegment(stored)
		}
	})
	db.users.Go(func() { db.fail(x.sweepRegularly(ctx, db)) })
	ticker := time.NewTicker(time.Second)
	defer ticker.Stop()
	for {
		select {
		case <-ctx.Done():
			return nil
		case <-x.wake:
		case <-ticker.C:
		}
		s := x.nextToWrite()
		if s == nil || x.diskFull.Load() {
			continue
		}
		if err := db.write(ctx, s); err != nil {
			return err
		}
		x.change(func() { x.sealed = nil })
		if span := s.first / spanRows; span != s.end.rows/spanRows {
			db.users.Go(func() {
				if err := db.mergeSpan(ctx, span); err != nil {
					db.fail(err)
				}
			})
		}
	}
}

// nextToWrite returns the sealed segment or nil. It seals one whose erasures have waited long
// enough.
func (x *Index) nextToWrite() *segment {
	x.mu.Lock()
	defer x.mu.Unlock()
	if s := x.open; s != nil && len(s.erased) > 0 && time.Since(s.erasedAt) >= erasureDelay {
		x.seal()
	}
	return x.sealed
}
