package raftlog

import (
	"sync"
	"sync/atomic"
)

// A log that is never idle must not wait for its next segment: to fill one takes longer than many appends. So the
// next one is made in the background, out of a segment that was cut if there is one. A file that is used again holds
// blocks of the segment that it was, which never count: a block names its segment.

const (
	// prepareAt is the part of a segment, 1/prepareAt, behind which the next one is made ready.
	prepareAt = 4
	// poolSegments are kept to be used again. A checkpoint cuts about as many, so that no segment is filled anew for ever.
	poolSegments = 10
)

// Preparation makes the next segment of a Log. The log takes note of its end when it is asked for the next preparation, or waits for
// it when it needs the segment.
type Preparation struct {
	size  int64
	from  string // file of a segment that was cut; "": a new one
	run   func() error
	ended atomic.Bool
	off   atomic.Bool // the log needs it no more
}

// Run makes the segment, durable under its name, on any goroutine. A second call waits for the end of the first.
func (p *Preparation) Run() { _ = p.run() } // the log asks for the error

// Prepare follows an append. It returns what makes the next segment, for the caller to run, or nil if that segment is
// ready, under way, or not needed soon. A preparation that has failed is an error, and fatal as one of Append is.
func (l *Log) Prepare() (*Preparation, error) {
	if l.preparing != nil && l.preparing.ended.Load() {
		if err := l.prepared(); err != nil {
			return nil, err
		}
	}
	if l.spare || l.preparing != nil || l.failed != nil || l.segment.off < l.segment.capacity/prepareAt {
		return nil, nil
	}
	l.preparing = l.preparation(l.segmentBytes)
	return l.preparing, nil
}

// preparation returns what makes the next segment.
func (l *Log) preparation(size int64) *Preparation {
	p := &Preparation{size: size}
	if n := len(l.unused.pool); n > 0 && size == l.segmentBytes {
		p.from, l.unused.pool = l.unused.pool[n-1], l.unused.pool[:n-1]
	}
	dir, number := l.dir, l.segment.number+1
	p.run = sync.OnceValue(func() error {
		defer p.ended.Store(true)
		switch {
		case p.off.Load():
			return nil
		case p.from != "":
			return reuseSegment(dir, p.from, number, size)
		}
		return createSegment(dir, number, size)
	})
	return p
}

// prepared waits for the end of the preparation, and takes note of it.
func (l *Log) prepared() error {
	p := l.preparing
	l.preparing = nil
	if err := p.run(); err != nil {
		return l.fail("prepare the next segment", err)
	}
	if p.from != "" {
		l.written.add(segmentHeaderSize, 3)
	} else {
		l.written.add(uint64(p.size), 1+uint64((p.size+fillSyncBytes-1)/fillSyncBytes))
	}
	l.spare = p.size == l.segmentBytes
	return nil
}

// nextSegment opens the next segment, for blocks that need a segment of that size. If it is being
// prepared, it waits.
func (l *Log) nextSegment(size int64) (*segment, error) {
	if l.preparing != nil {
		if err := l.prepared(); err != nil {
			return nil, err
		}
	}
	if !l.spare || size != l.segmentBytes {
		l.preparing = l.preparation(size)
		if err := l.prepared(); err != nil {
			return nil, err
		}
	}
	l.spare = false
	return openSegment(l.dir, l.segment.number+1, size)
}

// abandonPreparation waits for a Run that has begun, keeps another from beginning, and removes what was to be used again.
func (l *Log) abandonPreparation() {
	if p := l.preparing; p != nil {
		p.off.Store(true)
		_ = p.run()
		if p.from != "" {
			l.unused.pool = append(l.unused.pool, p.from)
		}
	}
	for _, file := range l.unused.pool {
		_ = l.dir.FS().Remove(file) // what stays, or is a segment by now, the next process finds
	}
}
