package client

import (
	"context"
	"sync"
	"sync/atomic"
	"time"
)

// refundQueues makes a client's refunds of the same payment run one at a time. How a refund is
// divided over the parts depends on earlier refunds, so two refunds that are planned concurrently
// could both claim the last unit of a part.
type refundQueues struct {
	mu        sync.Mutex
	byPayment map[ID]*refundQueue // guarded by mu
}

// refundQueue has the calls that are refunding one payment.
type refundQueue struct {
	members int           // guarded by refundQueues.mu
	turn    chan struct{} // capacity 1; full while a member has its turn
	ended   atomic.Uint64 // how many turns have ended
}

// join adds the caller to the queue of a payment until it calls leave.
func (qs *refundQueues) join(payment ID) (q *refundQueue, leave func()) {
	qs.mu.Lock()
	defer qs.mu.Unlock()
	if qs.byPayment == nil {
		qs.byPayment = map[ID]*refundQueue{}
	}
	if q = qs.byPayment[payment]; q == nil {
		q = &refundQueue{turn: make(chan struct{}, 1)}
		qs.byPayment[payment] = q
	}
	q.members++
	return q, func() {
		qs.mu.Lock()
		defer qs.mu.Unlock()
		if q.members--; q.members == 0 {
			delete(qs.byPayment, payment)
		}
	}
}

// wait returns when it is the caller's turn, which lasts until it calls end. Safety does not depend on
// the order, so the caller goes ahead without a turn after a limit, or when ctx ends.
func (q *refundQueue) wait(ctx context.Context, limit time.Duration) (end func()) {
	select {
	case q.turn <- struct{}{}:
		return func() { q.ended.Add(1); <-q.turn }
	case <-time.After(limit):
	case <-ctx.Done():
	}
	return func() { q.ended.Add(1) }
}
