package conn

import (
	"context"
	"errors"
	"net"

	"raftbank/internal/client/clienthook"
	"raftbank/internal/client/route"
	"raftbank/internal/client/session"
	"raftbank/internal/core/shard"
	"raftbank/internal/core/txn"
	"raftbank/internal/network/resolver"
	"raftbank/internal/network/transport"
)

// Network returns a client's dialer, and its resolver for Options.Names.
func Network(hook clienthook.Hook) (*resolver.Resolver, transport.Dialer) {
	if hook.Connect != nil && hook.Lookup == nil {
		return nil, hook.Connect
	}
	names := resolver.New(hook.Lookup)
	if hook.Connect == nil {
		return names, transport.TCP(names)
	}
	dial := names.Dialer(func(ctx context.Context, _, addr string) (net.Conn, error) { return hook.Connect(ctx, addr) })
	return names, func(ctx context.Context, addr string) (net.Conn, error) { return dial(ctx, "tcp", addr) }
}

// awaitNames waits for the servers' host names, because a slow lookup would outlast the deadline of
// the first call, which may be a command's only one. A client that fails fast does not wait.
func (o *Options) awaitNames(ctx context.Context, t *shard.Topology) {
	if o.Names == nil || o.FailFast {
		return
	}
	var addrs []string
	for _, s := range t.Servers() {
		addrs = append(addrs, s.Addr)
	}
	o.Names.Await(ctx, addrs...)
}

func (o *Options) closeNames() {
	if o.Names != nil {
		o.Names.Close()
	}
}

// isSlowLookup reports whether an attempt to connect has ended before the name server answered.
func isSlowLookup(err error) bool {
	lookup, ok := errors.AsType[*net.DNSError](err)
	return ok && lookup.IsTimeout
}

// lookupFailure describes the first of the servers whose host name is unresolved. It returns "" if
// there is none.
func (c *Conn) lookupFailure(servers ...shard.Server) string {
	if c.Options.Names == nil {
		return ""
	}
	for _, s := range servers {
		if err := c.Options.Names.Failure(s.Addr); err != nil && !c.book.isReached(s.ID) {
			return err.Error()
		}
	}
	return ""
}

// withLookupFailure appends the result of lookupFailure to a message.
func withLookupFailure(message, failure string) string {
	if failure == "" {
		return message
	}
	return message + "; " + failure
}

// explainLookup adds an unresolved host name to the result of a cluster that did not answer. The
// engine cannot know of a lookup that is still in progress.
func (c *Conn) explainLookup(r *session.Result) {
	if r.Decision != txn.DecidedUnavailable || r.Detail == "" {
		return
	}
	if r.Cause != route.CauseNoServer && r.Cause != route.CauseOther && r.Cause != route.CauseNotServing {
		return
	}
	if cluster := c.Latest().Topology.Cluster(r.Shard); cluster != nil {
		r.Detail = withLookupFailure(r.Detail, c.lookupFailure(cluster.Servers...))
	}
}
