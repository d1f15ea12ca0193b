package requestlog

import (
	"bytes"
	"cmp"
	"errors"
	"io"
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
	to   io.Writer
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
	text   []byte
	lost   int  // lines that the log does not account for yet
	torn   bool // the destination ends in the middle of a line
	warned time.Time
}

// New starts a log. warn is called with the number of lost lines, at most once a minute, and must
// not block. If to is a *File, Close closes it.
func New(to io.Writer, warn func(lost int, cause error)) *Log {
	l := &Log{to: to, warn: warn, wake: make(chan struct{}, 1), quit: make(chan struct{}), done: make(chan struct{})}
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
		if l.lost == 0 {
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
	if f, ok := l.to.(*File); ok {
		f.close()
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
	l.lost += skipped
	err := l.writeEntries(entries)
	if l.lost == 0 {
		return
	}
	if time.Since(l.warned) >= warnEvery {
		l.warned = time.Now()
		if err == nil {
			err = errSlow
		}
		l.warn(l.lost, err)
	}
	gap := Entry{Time: time.Now(), Operation: "lines_lost", Counts: Counts{Items: l.lost}}
	if written, _ := l.send(gap.appendTo(nil)); written == 1 {
		l.lost = 0
	}
}

// writeEntries writes and clears entries, and counts the lines that it loses. It returns the first error.
func (l *Log) writeEntries(entries []Entry) (first error) {
	for i := range entries {
		l.text = entries[i].appendTo(l.text)
		l.unused.put(entries[i].Details)
		if len(l.text) < writeBytes && i < len(entries)-1 {
			continue
		}
		if written, err := l.send(l.text); err != nil {
			l.lost += bytes.Count(l.text, []byte{'\n'}) - written
			first = cmp.Or(first, err)
		}
		l.text = l.text[:0]
	}
	clear(entries)
	return first
}

// send writes lines, and returns how many of them are complete.
func (l *Log) send(lines []byte) (written int, err error) {
	if l.torn {
		if _, err := l.to.Write([]byte{'\n'}); err != nil {
			return 0, err
		}
	}
	n, err := l.to.Write(lines)
	l.torn = n > 0 && lines[n-1] != '\n'
	return bytes.Count(lines[:n], []byte{'\n'}), err
}
