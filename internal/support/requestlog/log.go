package requestlog

import (
	"cmp"
	"errors"
	"io"
	"slices"
	"sync"
	"time"
)

const (
	maxQueued = 1 << 15 // entries that wait for the destination
	// maxQueuedBytes bounds their details. Beyond it, entries are queued without them.
	maxQueuedBytes = 32 << 20
	// writeBytes is how much is collected for one write. A file rotates only between writes.
	writeBytes = 128 << 10
	// gather is how long the writer waits for more entries, so that a request costs neither a system
	// call nor a goroutine switch.
	gather = 50 * time.Millisecond
	// retryAfter is how long the writer waits after a failed write, and lastWait how long Close waits
	// for a destination that does not respond.
	retryAfter = time.Second
	lastWait   = 2 * time.Second
	warnEvery  = time.Minute
)

var errSlow = errors.New("the destination is too slow")

// Log queues entries and writes them. Its methods may be called from any goroutine.
type Log struct {
	warn func(lost int, cause error)
	wake chan struct{} // capacity 1: the queue is not empty
	quit chan struct{}
	done chan struct{}

	unused   detailPools
	refusals refusals

	mu sync.Mutex
	// guarded by mu
	queue       []Entry
	queuedBytes int // of the details in queue
	skipped     int // entries that did not fit since the queue was last taken

	// owned by the writer
	spare  []Entry
	sinks  []*sink // the whole log, and then the retained log if there is one
	warned time.Time
}

// New starts a log. warn is called with the number of lost lines, at most once a minute, and must
// not block. If to is a *File, the retained log is kept beside it, and Close closes both.
func New(to io.Writer, warn func(lost int, cause error)) *Log {
	l := &Log{sinks: []*sink{{to: to}}, warn: warn, wake: make(chan struct{}, 1), quit: make(chan struct{}), done: make(chan struct{})}
	if f, ok := to.(*File); ok {
		if retained := retainedFile(f); retained != nil {
			l.sinks = append(l.sinks, &sink{to: retained})
		}
	}
	go l.run()
	return l
}

// Add queues a copy of an entry, with the current time. The caller must not use its Details again.
func (l *Log) Add(e *Entry) {
	e.Time = time.Now()
	l.mu.Lock()
	n := len(l.queue)
	switch size := e.Details.Size(); {
	case n == maxQueued:
		l.skipped++
	case l.queuedBytes+size > maxQueuedBytes:
		l.queue = append(l.queue, *e)
		l.queue[n].Details, l.queue[n].detailsLost = nil, true
	default:
		l.queue = append(l.queue, *e)
		l.queuedBytes += size
	}
	l.mu.Unlock()
	if n == 0 {
		select {
		case l.wake <- struct{}{}:
		default:
		}
	}
}

// Close writes what is queued. It does nothing if l is nil, and must not be called twice.
func (l *Log) Close() {
	if l == nil {
		return
	}
	l.addRefusals()
	close(l.quit)
	select {
	case <-l.done:
	case <-time.After(lastWait):
		l.mu.Lock()
		waiting := len(l.queue) + l.skipped
		l.mu.Unlock()
		l.warn(waiting+1, errSlow) // at least one more is being written
	}
}

func (l *Log) run() {
	defer close(l.done)
	for ending := false; !ending; {
		pause := retryAfter
		if !slices.ContainsFunc(l.sinks, func(s *sink) bool { return s.lost > 0 }) {
			select {
			case <-l.wake:
			case <-l.quit:
			}
			pause = gather
		}
		select {
		case <-time.After(pause):
		case <-l.quit:
			ending, l.warned = true, time.Time{}
		}
		l.write()
	}
	for _, s := range l.sinks {
		s.close()
	}
}

// write writes the queue, and then the number of lines that were lost.
func (l *Log) write() {
	l.mu.Lock()
	entries, skipped := l.queue, l.skipped
	l.queue, l.skipped = l.spare[:0], 0
	l.queuedBytes = 0
	l.mu.Unlock()
	l.spare = entries
	for i := range entries {
		l.sinks[0].add(&entries[i])
		if len(l.sinks) > 1 {
			retain(l.sinks[1], &entries[i])
		}
		l.unused.put(entries[i].Details)
	}
	clear(entries)
	for _, s := range l.sinks {
		s.flush()
		s.lost += skipped
		if s.lost == 0 {
			continue
		}
		if time.Since(l.warned) >= warnEvery {
			l.warned = time.Now()
			l.warn(s.lost, cmp.Or(s.err, errSlow))
		}
		s.markGap()
	}
}
