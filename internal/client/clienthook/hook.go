package clienthook

import (
	"context"
	"sync/atomic"
	"time"

	"raftbank/internal/core/shard"
)

// Hook changes how client.Open opens a client.
type Hook struct {
	Topology *shard.Topology // the bank's configuration; nil: the servers tell it
	// Latest, if not nil, is kept at the bank's topology under the newest placement table that the
	// client knows. The caller must not change that topology.
	Latest *atomic.Pointer[shard.Topology]
	// Addresses, if not nil, has the servers' current addresses, which replace those of Topology.
	Addresses *atomic.Pointer[shard.Addresses]
	// ConfiguredOnly keeps the client from dialling addresses that it learns from servers. Tests set
	// it so that the client does not bypass their proxies.
	ConfiguredOnly bool
	// CrashPoint makes Crash be called at one crash point of docs/internals/protocol.md, section 11 (1 to 8; point 9 is Lie); 0: never.
	CrashPoint int
	// Crash ends the process; it must not return. Required with CrashPoint. If the caller has just been given an outcome,
	// it is called 100 ms later, so that it can be said.
	Crash func()
	// HoldWait is how long a search for a hold waits for slow clusters; 0: the default. Tests on real
	// clocks raise it, so that a busy machine does not look like an outage.
	HoldWait time.Duration
	// KnownAccounts bounds the accounts whose names the client remembers; 0: the default. Commands
	// that pass over all accounts once lower it to save memory.
	KnownAccounts int
	// NameMisses, if not nil, counts the names that FindAll did not find in the client's cache.
	NameMisses *atomic.Uint64
	// NoSteps asks the command line for a client without Options.Trace, which saves CPU time when
	// many transfers are sent and their steps are not shown.
	NoSteps bool
	// LogsCallers tells the servers that every payment of this client is in its own request log.
	LogsCallers bool
}

type key struct{}

// With returns a context with which client.Open takes the hook.
func With(ctx context.Context, h Hook) context.Context { return context.WithValue(ctx, key{}, h) }

// Topology returns a context with which client.Open asks no server for the configuration.
func Topology(t *shard.Topology) context.Context {
	return With(context.Background(), Hook{Topology: t})
}

// Of returns a context's hook; the zero value if it has none.
func Of(ctx context.Context) Hook {
	h, _ := ctx.Value(key{}).(Hook)
	return h
}
