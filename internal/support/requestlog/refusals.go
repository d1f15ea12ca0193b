package requestlog

import (
	"maps"
	"net"
	"slices"
	"sync"
	"time"
)

// These bound what unauthenticated clients can add to the log: less than 1 KiB a minute.
const (
	refusalsEvery   = time.Minute
	maxRefusedHosts = 8
)

// refusals counts the invalid tokens that have no line yet.
type refusals struct {
	mu sync.Mutex
	// guarded by mu
	total  int
	byHost map[string]int // of the first maxRefusedHosts
	timer  *time.Timer    // runs while total is not 0
}

// RefusedToken counts an invalid token that came from a host:port. One line sums up the minute that
// follows the first. It does nothing if l is nil.
func (l *Log) RefusedToken(remote string) {
	if l == nil {
		return
	}
	host, _, _ := net.SplitHostPort(remote) // any other address is counted without a name
	r := &l.refusals
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.total == 0 {
		r.byHost = map[string]int{}
		r.timer = time.AfterFunc(refusalsEvery, l.addRefusals)
	}
	r.total++
	if r.byHost[host] > 0 || len(r.byHost) < maxRefusedHosts {
		r.byHost[host]++
	}
}

// addRefusals adds the line about the tokens that have been counted, if there are any.
func (l *Log) addRefusals() {
	r := &l.refusals
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.total == 0 {
		return
	}
	r.timer.Stop()
	d := l.NewDetails(len(r.byHost), 0)
	for _, host := range slices.Sorted(maps.Keys(r.byHost)) {
		d.Begin()
		d.Text("host", host)
		d.Count("count", r.byHost[host])
		d.End()
	}
	l.Add(&Entry{Operation: "tokens_refused", Items: r.total, Details: d})
	r.total = 0
}
