package service

import (
	"net"
	"net/http"
	"slices"
	"sync"

	"raftbank/internal/server/daemon"
)

// metricsLimit keeps the metrics port within node.MetricsConnections. At the limit, a new
// connection closes an old one, so that idle connections cannot lock out scrapes and health checks.
type metricsLimit struct {
	mu sync.Mutex
	// Guarded by mu. Each list is ordered by when its connections became idle or active.
	idle, active []net.Conn
}

// track is the http.Server's ConnState hook. The server calls it with StateNew before it accepts
// the next connection.
func (l *metricsLimit) track(c net.Conn, state http.ConnState) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if state != http.StateNew && !l.remove(c) {
		return // it was closed to make room
	}
	if len(l.idle)+len(l.active) >= daemon.MetricsConnections {
		oldest := slices.Concat(l.idle, l.active)[0]
		l.remove(oldest)
		_ = oldest.Close() // its client may have gone already
	}
	switch state {
	case http.StateNew, http.StateIdle:
		l.idle = append(l.idle, c)
	case http.StateActive:
		l.active = append(l.active, c)
	}
}

// remove forgets a connection, and reports whether it was known. The caller holds mu.
func (l *metricsLimit) remove(c net.Conn) bool {
	for _, list := range []*[]net.Conn{&l.idle, &l.active} {
		if i := slices.Index(*list, c); i >= 0 {
			*list = slices.Delete(*list, i, i+1)
			return true
		}
	}
	return false
}
