package session

import (
	"slices"

	"raftbank/internal/client/lane"
	"raftbank/internal/client/route"
	"raftbank/internal/core/shard"
	"raftbank/internal/core/wire"
)

// cluster is the engine's work for one cluster.
type cluster struct {
	id     shard.ID
	index  int // in Engine.clusters
	route  *route.Cluster
	health health

	lane     *lane.Lane[*item] // single-shard transfers, sent as the window allows
	lists    lists             // calls with a window, sent as that allows
	cancels  cancels           // sent as the leader's quota allows
	ready    []*item           // all other items, sent with the next flush
	finishes lane.Finishes
	lookups  lookups
	ticket   wire.Ticket // the last that its leader has sent, or wire.InvalidTicket

	addedTick uint64 // when the engine learned of the cluster
	delivery  *op    // the call that sends the engine's table to a shard that is behind
	probing   bool
	level     formatLevel
	stalled   []*request // transfers and PREPAREs that were sent to a silent server, oldest first
}

// hasWork reports whether anything waits to be sent.
func (c *cluster) hasWork() bool {
	return c.lane.Queued()+len(c.ready)+len(c.cancels.waiting)+c.finishes.Len() > 0 || c.lists.anyWaiting()
}

// cluster returns a cluster by id, or nil if there is none.
func (e *Engine) cluster(id shard.ID) *cluster {
	if i := int(id) - 1; i >= 0 && i < len(e.clusters) && e.clusters[i].id == id {
		return e.clusters[i] // ids are nearly always 1, 2, 3 and so on
	}
	if i := slices.IndexFunc(e.clusters, func(c *cluster) bool { return c.id == id }); i >= 0 {
		return e.clusters[i]
	}
	return nil
}

// ConnUp reports that a connection to a server has been established.
func (e *Engine) ConnUp(id shard.ServerID) {
	if s := e.servers[id]; s != nil {
		s.Up(e.now)
	}
}

// ConnDown reports that a connection has ended or could not be established. Its unanswered requests
// are sent again, with the same transfer ids.
func (e *Engine) ConnDown(id shard.ServerID, reason string) {
	e.ConnFailed(id, route.CauseOther, reason)
}

// ConnFailed is ConnDown with a cause, which callers see in their results if connecting again
// cannot help.
func (e *Engine) ConnFailed(id shard.ServerID, cause route.Cause, reason string) {
	s := e.servers[id]
	if s == nil {
		return
	}
	s.Down(e.now, cause, reason)
	e.requests.All(func(_ uint64, r *request) {
		if r.server == s {
			e.requestLost(r)
		}
	})
	e.direct = slices.DeleteFunc(e.direct, func(it *item) bool {
		if it.server != s {
			return false
		}
		e.failCall(it)
		return true
	})
}

// requestLost handles a request whose reply can no longer arrive. It may have been applied.
func (e *Engine) requestLost(r *request) {
	e.expand(r)
	e.forget(r)
	if r.direct() {
		e.failCall(r.items[0])
		return
	}
	e.resend(r)
}

// connect asks for the connections that pending work needs.
func (e *Engine) connect() {
	for _, c := range e.clusters {
		e.out.Connects = c.route.Dial(e.out.Connects, e.now, c.hasWork())
	}
	for _, it := range e.direct {
		e.out.Connects = it.server.Dial(e.out.Connects, e.now)
	}
}

// unanswered handles a request that has waited for AnswerTicks. While its server shows signs of
// life the request gets more time, because a copy would only add to the server's load. If the
// server is silent, the engine probes another replica to find the leader. The request stays open,
// so a late reply counts.
func (e *Engine) unanswered(r *request) {
	if !r.awaited() && e.keepsPlace(r) {
		e.arm(e.o.AnswerTicks, timerRequest, r.id)
		return
	}
	if !r.awaited() {
		e.forget(r)
		// Callers that always give up early must not keep an outage from being noticed.
		if !r.direct() && r.server == r.cluster.route.Leader() && !e.isWorking(r.cluster) {
			r.cluster.health.doubt(e.now)
		}
		return
	}
	e.arm(e.o.AnswerTicks, timerRequest, r.id)
	if r.direct() || r.copied || r.server.SilentTicks(e.now) < e.o.AnswerTicks {
		return
	}
	e.expand(r)
	r.freePlace()
	if !r.silent {
		r.silent = true
		r.server.Suspect(e.now + 2*e.o.AnswerTicks)
	}
	if !r.kind.carriesTransfers() && !r.slow {
		e.resend(r) // a query or a FINISH is cheap to repeat
		return
	}
	c := r.cluster
	if leader := c.route.Leader(); leader != nil && leader != r.server {
		e.copyToLeader(r)
		return
	}
	if !slices.Contains(c.stalled, r) {
		c.stalled = append(c.stalled, r)
	}
	e.probe(c)
}

// copyToLeader queues the open items of a request again, for the current leader. This happens only
// once per request, because the new request has its own timer.
func (e *Engine) copyToLeader(r *request) {
	r.copied = true
	r.release()
	e.resend(r)
}

// isStalled reports whether transfers wait for a silent server of the cluster. Until the leader is
// known, no more transfers and no FINISH are sent to any of its servers.
func (e *Engine) isStalled(c *cluster) bool {
	c.stalled = slices.DeleteFunc(c.stalled, func(r *request) bool { return e.requests.Get(r.id) != r || !r.awaited() })
	return len(c.stalled) > 0
}

// heard handles a sign of life: the server may still answer the requests that it has.
func (e *Engine) heard(s *route.Server, reply *wire.Reply) {
	s.Heard(e.now, reply)
	c := e.cluster(s.Shard())
	if keepalive := reply.Request == 0; keepalive && reply.Leader == s.ID() {
		c.health.markAlive(e.now)
	}
	if reply.Ticket != (wire.Ticket{}) {
		c.ticket = reply.Ticket
	}
	c.stalled = slices.DeleteFunc(c.stalled, func(r *request) bool {
		if r.server == s {
			r.silent = false
		}
		return r.server == s
	})
}

// served handles a reply that only a working leader can give. The leader now also gets the requests
// that are stalled at silent servers.
func (e *Engine) served(r *request) {
	r.server.Served()
	r.cluster.health = health{served: true, aliveTick: e.now}
	stalled := r.cluster.stalled
	r.cluster.stalled = nil
	for _, other := range stalled {
		if e.requests.Get(other.id) == other {
			e.copyToLeader(other)
		}
	}
}
