package httpapi

import (
	"container/list"
	"context"
	"sync"
	"time"
)

// budget bounds the memory that one kind of request takes at once: in total, and for the tokens of
// one name, so that one caller cannot use it up. Requests that do not fit wait in order of arrival.
type budget struct {
	what                  string // for the refusal
	mostBytes, ofOneBytes int64
	wait                  time.Duration // after which a request is refused

	mu sync.Mutex
	// guarded by mu
	takenBytes int64
	by         map[string]int64 // bytes by token name
	waiting    list.List        // of *share
}

// share is what one request wants of a budget.
type share struct {
	name    string // "" in an open bank, where only the total applies
	bytes   int64
	granted chan struct{}
}

func newBudget(what string, mostBytes, ofOneBytes int64, wait time.Duration) *budget {
	return &budget{what: what, mostBytes: mostBytes, ofOneBytes: ofOneBytes, wait: wait, by: map[string]int64{}}
}

// take reserves bytes for the caller until release is called.
func (b *budget) take(ctx context.Context, bytes int64) (release func(), full *Problem) {
	s := &share{name: callerOf(ctx).Name, bytes: bytes, granted: make(chan struct{})}
	b.mu.Lock()
	defer b.mu.Unlock()
	place := b.waiting.PushBack(s)
	b.grant()
	if !s.isGranted() && b.wait > 0 {
		b.mu.Unlock()
		select {
		case <-s.granted:
		case <-time.After(b.wait):
		case <-ctx.Done():
		}
		b.mu.Lock()
	}
	if s.isGranted() {
		return func() { b.release(s) }, nil
	}
	b.waiting.Remove(place)
	b.grant() // smaller requests may have waited behind this one
	if b.overShare(s) {
		return nil, newProblem(codeBusy, "too much memory is in use for %s of token %s: the limit per token is %d MiB; retry later", b.what, s.name, b.ofOneBytes>>20)
	}
	return nil, newProblem(codeBusy, "too much memory is in use for %s: the limit is %d MiB; retry later", b.what, b.mostBytes>>20)
}

func (b *budget) release(s *share) {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.takenBytes -= s.bytes
	if b.by[s.name] -= s.bytes; b.by[s.name] == 0 {
		delete(b.by, s.name)
	}
	b.grant()
}

// grant admits the requests that fit. One that exceeds only its token's share does not delay the
// others. The caller holds mu.
func (b *budget) grant() {
	for next := b.waiting.Front(); next != nil; {
		place, s := next, next.Value.(*share)
		if next = next.Next(); b.overShare(s) {
			continue
		}
		if b.takenBytes+s.bytes > b.mostBytes {
			return
		}
		b.takenBytes += s.bytes
		b.by[s.name] += s.bytes
		b.waiting.Remove(place)
		close(s.granted)
	}
}

func (b *budget) overShare(s *share) bool {
	return s.name != "" && b.by[s.name]+s.bytes > b.ofOneBytes
}

func (s *share) isGranted() bool {
	select {
	case <-s.granted:
		return true
	default:
		return false
	}
}
