package cli

import (
	"fmt"
	"sync/atomic"
	"time"

	"raftbank/internal/config"
	"raftbank/internal/core/shard"
	"raftbank/internal/server/daemon"
)

// watchAddresses follows the servers' addresses in the configuration file until stop is called. It
// calls report after a change, or if the file cannot be used. Without a file, w is nil.
func (a *App) watchAddresses(report func(moved []shard.Server, err error)) (w *config.Watcher, stop func()) {
	w = config.NewWatcher(a.ConfigPath, a.Topology)
	if w == nil {
		return nil, func() {}
	}
	return w, a.hangups.KeepReloading(func(_ time.Time, asked bool) { report(w.Check(asked)) })
}

// watchServerConfig is watchAddresses for a server, which keeps listening at its own address. It
// sets o.Addresses and o.ConfigError.
func watchServerConfig(a *App, me shard.Server, o *daemon.Options) (stop func()) {
	log := o.Logger.With("node", me.ID)
	w, stop := a.watchAddresses(func(moved []shard.Server, err error) {
		if err != nil {
			log.Warn("cannot reload the configuration, so the previous addresses stay in use", "err", err)
		}
		for _, s := range moved {
			if s.ID != me.ID {
				log.Info("loaded a new address", "peer", s.ID, "addr", s.Addr)
			} else if s.Addr != me.Addr {
				log.Warn("the configuration has a new address for this server: restart the server to listen there", "addr", s.Addr)
			}
		}
	})
	if w == nil {
		return stop
	}
	o.Addresses = &w.Addresses
	o.ConfigError = func() string {
		if err := w.RestartError(me.ID); err != nil {
			return err.Error()
		}
		return ""
	}
	return stop
}

// watchClientAddresses is watchAddresses for a process that runs clients.
func (a *App) watchClientAddresses() (addresses *atomic.Pointer[shard.Addresses], stop func()) {
	log := a.Err
	w, stop := a.watchAddresses(func(moved []shard.Server, err error) {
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
