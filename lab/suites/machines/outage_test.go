//go:build machines && linux

package machines

import (
	"fmt"
	"sync/atomic"
	"time"

	"raftbank/lab/fixtures/process"
)

const (
	// shortOutage ends between two of TCP's retransmissions, which come after about 7 s and 13 s.
	// A connection that waits for the next one resumes more than 5 s late.
	shortOutage = 8 * time.Second
	// resumeBound is the 2 s within which service resumes, plus a margin for a busy test machine.
	resumeBound = 4 * time.Second
)

// outages drops all packets for a while: first between the servers, then to and from the clients.
func (r *trial) outages(d time.Duration) {
	r.interrupt("between the servers", &r.network.split, d)
	r.interrupt("of the clients", &r.network.user().cut, d)
}

// interrupt holds a network fault for d, and measures when every cluster commits transfers again.
func (r *trial) interrupt(what string, fault *atomic.Bool, d time.Duration) {
	r.awaitServed(enough, bound)
	hold(fault, d)
	recovered := time.Now()
	r.awaitServed(1, bound+d)
	var took time.Duration
	for _, p := range r.pulse {
		p.mu.Lock()
		took = max(took, p.first.Sub(recovered))
		p.mu.Unlock()
	}
	r.t.Logf("network outage %s for %s: all clusters served again after %.2f s", what, d, took.Seconds())
	if took > resumeBound {
		r.t.Errorf("service must resume within %s", resumeBound)
	}
	r.whole()
}

// awaitServed waits until every cluster has committed n more transfers.
func (r *trial) awaitServed(n int, limit time.Duration) {
	for _, p := range r.pulse {
		p.reset()
	}
	for _, p := range r.pulse {
		_, err := process.Await(limit, fmt.Sprintf("%s serves", p.cluster), func() (bool, string) {
			served, _ := p.look()
			return served >= n, fmt.Sprint(served)
		})
		r.must(err)
	}
}
