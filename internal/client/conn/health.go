package conn

import (
	"context"
	"slices"
	"sync"
	"sync/atomic"

	"raftbank/api"
	"raftbank/internal/client/route"
	"raftbank/internal/client/session"
	"raftbank/internal/core/shard"
)

// health is the engine's view of the clusters, as the loop publishes it for other goroutines.
type health struct {
	outages atomic.Pointer[[]session.Outage]
	unready atomic.Pointer[api.Error] // nil unless the verdict is session.Unready
	watch   sync.Once                 // asks the engine to watch the clusters
	decided chan struct{}             // closed at the first verdict other than session.Undecided
}

// publishOutages publishes the clusters that are down, and reports changes to the hook.
func (l *loop) publishOutages() {
	was, now := *l.c.health.outages.Load(), l.driver.Outages()
	if slices.Equal(was, now) {
		return
	}
	l.c.health.outages.Store(new(now))
	report := l.c.Options.Hook.Health
	if report == nil {
		return
	}
	for _, o := range was {
		if !l.c.Down(o.Shard) {
			report(o.Shard, false, 0)
		}
	}
	for _, o := range now {
		report(o.Shard, true, o.UnreachedLeader)
	}
}

// publishReadiness publishes a new verdict. While that is session.Unready, its explanation changes
// with time, and is renewed if ticked is set.
func (l *loop) publishReadiness(ticked bool) {
	verdict := l.driver.Readiness()
	unchanged := verdict == l.verdict && (verdict == session.Ready || !ticked)
	if verdict == session.Undecided || unchanged {
		return
	}
	var why *api.Error
	if verdict == session.Unready {
		why = unreadyError(l.driver.ExplainUnready())
		if !IsSetupError(why) {
			why.Detail = withLookupFailure(why.Detail, l.c.lookupFailure(l.c.Latest().Topology.Servers()...))
		}
	}
	l.c.health.unready.Store(why)
	if l.verdict == session.Undecided {
		close(l.c.health.decided)
	}
	l.verdict = verdict
}

// unreadyError is the error of Ready. Its message has no address of an unreachable server, because
// readiness probes need no token.
func unreadyError(cause route.Cause, detail string) *api.Error {
	e := &api.Error{Code: api.CodeUnavailable, Cause: causes[cause], Phase: "ping", Retryable: true, Message: detail}
	switch cause {
	case route.CauseNoServer:
		e.Message, e.Detail = "no server of the bank is available", detail
	case route.CauseOther:
		e.Message, e.Detail = "no leader of any cluster can be reached", detail
	default:
		MarkSetupError(e)
	}
	return e
}

// Unready returns why the client can use no cluster, or nil if it can or that is not known yet. The
// first call makes the connection probe idle clusters from then on. The caller must not change the
// error.
func (c *Conn) Unready() *api.Error {
	c.health.watch.Do(func() { c.post(event{kind: eventWatch}) })
	return c.health.unready.Load()
}

// Ready implements Client.Ready of package client, which documents it.
func (c *Conn) Ready(ctx context.Context) error {
	c.Unready()
	select {
	case <-c.health.decided:
	case <-c.ended:
	case <-ctx.Done():
		return ctx.Err()
	}
	if c.ctx.Err() != nil {
		return ErrClosed
	}
	if why := c.Unready(); why != nil {
		return new(*why)
	}
	return nil
}

// Down reports whether a cluster is known to be silent or without a leader.
func (c *Conn) Down(s shard.ID) bool {
	return slices.ContainsFunc(*c.health.outages.Load(), func(o session.Outage) bool { return o.Shard == s })
}

// RestAreDown reports whether every cluster that has not answered is down. answered is in the order
// of the view's topology.
func (v *View) RestAreDown(answered []bool) bool {
	for i := range v.Topology.Clusters {
		if !answered[i] && !v.Down(v.Topology.Clusters[i].Shard) {
			return false
		}
	}
	return true
}
