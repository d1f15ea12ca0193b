package demo

import (
	"context"
	"net/http"
	"sync"
	"sync/atomic"
	"time"
)

const (
	watchedFor = 3 * time.Second // the console counts as open for this long after a request
	orderEvery = 400 * time.Millisecond
	maxOrders  = 64 // limits the orders in flight, which pile up in an outage
)

// marketSwitch lets the market make orders while it is switched on and the console watches it.
type marketSwitch struct {
	on        atomic.Bool
	watchedNs atomic.Int64
}

func (s *marketSwitch) watch() { s.watchedNs.Store(time.Now().UnixNano()) }

func (s *marketSwitch) active() bool {
	return s.on.Load() && time.Since(time.Unix(0, s.watchedNs.Load())) <= watchedFor
}

// serve switches the market on or off.
func (s *marketSwitch) serve(w http.ResponseWriter, r *http.Request) {
	var q struct {
		On bool `json:"on"`
	}
	if readJSON(w, r, &q) {
		s.on.Store(q.On)
		writeJSON(w, http.StatusOK, q)
	}
}

// run makes orders until ctx ends, and then waits for them.
func (s *marketSwitch) run(ctx context.Context, m *market) {
	var running sync.WaitGroup
	defer running.Wait()
	tick := time.NewTicker(orderEvery)
	defer tick.Stop()
	inFlight := make(chan struct{}, maxOrders)
	for open, n := false, firstLoadOrder; ; {
		select {
		case <-ctx.Done():
			return
		case <-tick.C:
		}
		switch {
		case !s.active(), len(inFlight) == maxOrders:
		case !open:
			open = m.open(ctx) == nil // it fails while the servers start, and can be repeated
		default:
			order := n
			n++
			inFlight <- struct{}{}
			running.Go(func() {
				m.sell(ctx, order)
				<-inFlight
			})
		}
	}
}
