package app

import (
	"fmt"
	"sync/atomic"
	"time"

	"raftbank/internal/config"
	"raftbank/internal/core/shard"
)

// WatchAddresses follows the servers' addresses in the configuration file until stop is called. It
// calls report after a change, or if the file cannot be used. Without a file, w is nil.
func (a *App) WatchAddresses(report func(moved []shard.Server, err error)) (w *config.Watcher, stop func()) {
	w = config.NewWatcher(a.ConfigPath, a.Topology)
	if w == nil {
		return nil, func() {}
	}
	return w, a.Hangups.KeepReloading(func(_ time.Time, asked bool) { report(w.Check(asked)) })
}

// WatchClientAddresses is WatchAddresses for a process that runs clients.
func (a *App) WatchClientAddresses() (addresses *atomic.Pointer[shard.Addresses], stop func()) {
	log := a.Err
	w, stop := a.WatchAddresses(func(moved []shard.Server, err error) {
		if err != nil {
			_, _ = fmt.Fprintf(log, "warning: cannot reload the configuration, so the previous addresses stay in use: %v\n", err)
		}
		for _, s := range moved {
			_, _ = fmt.Fprintf(log, "Loaded a new address for server %s: %s\n", s.ID, s.Addr)
		}
	})
	if w == nil {
		return nil, stop
	}
	return &w.Addresses, stop
}
