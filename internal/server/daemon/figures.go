package daemon

import (
	"maps"
	"runtime"
)

// counters returns what status shows beside the replica's own counters. The loop's goroutine calls it.
func (n *node) counters() map[string]uint64 {
	w := n.server.Log().Written()
	m := map[string]uint64{"clients_dropped": n.net.Dropped(), "clients_displaced": n.net.Displaced(), "log_bytes": w.Bytes, "log_syncs": w.Syncs,
		"goroutines": uint64(runtime.NumGoroutine())}
	maps.Copy(m, n.server.Store().Figures())
	m["search_rows"] = n.search.index.Indexed()
	processFigures(m)
	return m
}
