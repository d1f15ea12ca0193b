package trace

import "sync"

const (
	ringEvents = 8192 // enough for several hundred transfers
	pageEvents = 512  // keeps a page far below the size of a frame
)

// Cursor is a reader's position in a ring. The zero value is the beginning.
type Cursor struct {
	Process int64 // when the server's process began to record
	Next    uint64
}

// Page is the reply to a wire.AdminTrace request, whose body is a Cursor.
type Page struct {
	Events []Event
	Missed uint64 // events before these that were overwritten before they were read
	Cursor Cursor
	More   bool
}

// ring keeps the newest events.
type ring struct {
	process int64

	mu     sync.Mutex // guards events and count
	events []Event    // event n is at n % ringEvents
	count  uint64
}

func (r *ring) add(e Event) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if len(r.events) < ringEvents {
		r.events = append(r.events, e)
	} else {
		r.events[r.count%ringEvents] = e
	}
	r.count++
}

func (r *ring) read(from Cursor) Page {
	r.mu.Lock()
	defer r.mu.Unlock()
	if from.Process != r.process || from.Next > r.count {
		from.Next = 0
	}
	first := max(from.Next, r.count-uint64(len(r.events)))
	end := min(first+pageEvents, r.count)
	page := Page{Missed: first - from.Next, Cursor: Cursor{Process: r.process, Next: end}, More: end < r.count}
	for n := first; n < end; n++ {
		page.Events = append(page.Events, r.events[n%ringEvents])
	}
	return page
}
