package httpapi

import (
	"context"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/danielgtaylor/huma/v2"
	"github.com/danielgtaylor/huma/v2/adapters/humago"

	"raftbank/internal/support/quota"
)

// limiter admits concurrent requests to a quota. Those that do not fit wait in order of arrival.
type limiter struct {
	refusal   string        // the message for a refused request, which names the limit
	wait      time.Duration // how long a request may wait before it is refused
	throttled func()        // counts a request that has to wait or is refused

	mu sync.Mutex
	// guarded by mu
	quota   *quota.Quota
	waiting []waiter // bounded by the quotas that these requests have passed before
}

// grant is the part of a limiter's quota that one request holds. The zero grant holds nothing.
type grant struct {
	limiter *limiter
	holder  quota.Holder
	cost    int
}

// waiter is a request that does not fit yet.
type waiter struct {
	grant
	admitted chan struct{} // closed on admission
}

func countLimiter(what string, count int) *limiter {
	return &limiter{quota: quota.New(count), throttled: func() {},
		refusal: fmt.Sprintf("too many concurrent %s: the limit is %d", what, count)}
}

func memoryLimiter(what string, bytes int, wait time.Duration) *limiter {
	return &limiter{quota: quota.New(bytes), wait: wait, throttled: func() {},
		refusal: fmt.Sprintf("too much memory is in use for %s: the limit is %d MiB", what, bytes>>20)}
}

// take charges cost to a token name until the grant is released. With the name "", as in an open
// bank, only the total applies.
func (l *limiter) take(ctx context.Context, token string, cost int) (grant, *Problem) {
	g := grant{l, quota.HolderOf(token, 0), cost}
	l.mu.Lock()
	defer l.mu.Unlock()
	if len(l.waiting) == 0 && l.quota.Take(g.holder, cost) || l.wait > 0 && l.await(ctx, g) {
		return g, nil
	}
	if l.wait == 0 { // otherwise await has counted it
		l.throttled()
	}
	if token != "" && cost <= l.quota.Free() {
		return grant{}, newProblem(codeBusy, "%s, and token %s has used its share of it; retry later", l.refusal, token)
	}
	return grant{}, newProblem(codeBusy, "%s; retry later", l.refusal)
}

// await queues a request and reports whether it was admitted in time. The caller holds mu, which is
// unlocked during the wait.
func (l *limiter) await(ctx context.Context, g grant) bool {
	w := waiter{g, make(chan struct{})}
	l.waiting = append(l.waiting, w)
	l.admit()
	if slices.Contains(l.waiting, w) {
		l.throttled()
	}
	l.mu.Unlock()
	select {
	case <-w.admitted:
	case <-time.After(l.wait):
	case <-ctx.Done():
	}
	l.mu.Lock()
	i := slices.Index(l.waiting, w)
	if i >= 0 {
		l.waiting = slices.Delete(l.waiting, i, i+1)
		l.admit() // smaller requests may have waited behind this one
	}
	return i < 0
}

// admit admits the waiting requests that fit. A request that exceeds only its token's share does
// not delay the others. The caller holds mu.
func (l *limiter) admit() {
	for i := 0; i < len(l.waiting) && l.waiting[i].cost <= l.quota.Free(); {
		if w := l.waiting[i]; l.quota.Take(w.holder, w.cost) {
			close(w.admitted)
			l.waiting = slices.Delete(l.waiting, i, i+1)
		} else {
			i++
		}
	}
}

// charge is like take, but never refuses. It accounts for memory that is already in use.
func (l *limiter) charge(token string, cost int) grant {
	g := grant{l, quota.HolderOf(token, 0), cost}
	l.mu.Lock()
	defer l.mu.Unlock()
	l.quota.Charge(g.holder, cost)
	return g
}

// release returns the grant to its quota. It must be called once.
func (g grant) release() {
	if l := g.limiter; l != nil {
		l.mu.Lock()
		defer l.mu.Unlock()
		l.quota.Release(g.holder, g.cost)
		l.admit()
	}
}

// middleware counts a request until its response has been sent.
func (l *limiter) middleware(ctx huma.Context, next func(huma.Context)) {
	g, full := l.take(ctx.Context(), callerOf(ctx.Context()).Name, 1)
	if full != nil {
		_, w := humago.Unwrap(ctx)
		full.write(w)
		return
	}
	defer g.release()
	next(ctx)
}
