package bank

import "sync"

// eventReads counts each token's reads of events that are in progress.
//
// The servers see all callers of a client server as one token, and answer their reads in order. A
// caller's concurrent reads therefore share the size of one page, so that many readers of one token
// leave time for the reader of another.
type eventReads struct {
	mu     sync.Mutex
	counts map[string]int // guarded by mu; has no zero values
}

// begin adds a read, and returns how many the token has now.
func (r *eventReads) begin(token string) int {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.counts == nil {
		r.counts = map[string]int{}
	}
	r.counts[token]++
	return r.counts[token]
}

func (r *eventReads) end(token string) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.counts[token]--
	if r.counts[token] == 0 {
		delete(r.counts, token)
	}
}
