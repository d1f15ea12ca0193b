package session

import (
	"slices"

	"raftbank/internal/client/route"
	"raftbank/internal/core/shard"
	"raftbank/internal/support/invariant"
)

const (
	// probeTicks is the least time between two probes of a cluster whose health is in doubt.
	probeTicks = 10
	// redialTicks limits the back-off of connections to a cluster that is down. Some requests do not
	// wait for it, so the client should be connected by the time that it has a leader.
	redialTicks = 20
)

// health is the client's only judgement of whether a cluster works. An outage has three stages:
//
//  1. Doubt begins when the client needs the cluster and knows no leader that answers. The engine
//     probes it from then on, even without traffic, so the later stages never rest on old evidence.
//     After Watch, it needs every cluster once a second (readiness.go).
//  2. After AnswerTicks, the cluster is down. The id check waits for it without sending lookups,
//     reads that can do without it stop waiting, and errors name it first.
//  3. After DeadlineTicks, new operations that need it fail at once, if Options.FailFast is set.
//     If that is true of all clusters, the client is unready.
//
// Any sign of a working leader ends the outage. That includes keepalives and BUSY, so a slow or
// overloaded cluster is not down.
type health struct {
	doubtTick uint64 // when the doubt began, or 0 if there is none
	down      bool   // implies doubt
	served    bool   // the cluster has served this engine before
	aliveTick uint64 // of the last sign of a working leader, or 0 if there has been none
}

func (h *health) doubt(now uint64) {
	if h.doubtTick == 0 {
		h.doubtTick = now
	}
}

func (h *health) markAlive(now uint64) {
	h.aliveTick = now
	h.doubtTick = 0
	h.down = false
}

// watchHealth advances the outages by one tick.
func (e *Engine) watchHealth() {
	for _, c := range e.clusters {
		h := &c.health
		if e.watching && h.doubtTick == 0 {
			e.probeIfIdle(c)
		}
		if h.doubtTick == 0 {
			continue
		}
		if c.route.Rejects() { // the first request after a token's renewal must not fail fast
			h.doubtTick = e.now
		} else if h.down {
			c.route.LimitBackOff(e.now + redialTicks)
		}
		waited, limit := e.now-h.doubtTick, e.o.AnswerTicks
		if !h.served { // a new engine needs time to connect and to find the leader
			limit = max(limit, reachTicks)
		}
		if waited >= limit {
			h.down = true
		}
		// Most doubts end with the request that raised them, and need no probe.
		if e.now%probeTicks == 0 && (h.down || waited >= limit/2) {
			e.probe(c)
		}
	}
}

// isWorking reports whether a cluster has a leader that shows signs of life.
func (e *Engine) isWorking(c *cluster) bool {
	leader := c.route.Leader()
	return leader != nil && leader.SilentTicks(e.now) < e.o.AnswerTicks
}

// failsFast reports whether operations that need a cluster's leader must not wait for it.
func (e *Engine) failsFast(c *cluster) bool { return e.o.FailFast && e.downForDeadline(c) }

// downForDeadline reports whether a cluster's outage has reached its third stage.
func (e *Engine) downForDeadline(c *cluster) bool {
	return c.health.down && e.now-c.health.doubtTick >= e.o.DeadlineTicks
}

// transferFailsFast reports whether failsFast applies to a participant of a transfer.
func (e *Engine) transferFailsFast(t *transfer) bool {
	if !e.o.FailFast {
		return false
	}
	for _, id := range t.coord.Participants() {
		if e.failsFast(e.cluster(id)) {
			invariant.Sometimes("session: did not wait for a cluster that is down")
			return true
		}
	}
	return false
}

// callFailsFast is failsFast for a caller's call. A stale read needs no leader, so it is still sent
// to a server that answers the probes. Other calls to one server are always sent.
func (e *Engine) callFailsFast(it *item) bool {
	answers := func(s *route.Server) bool { return s.Connected() && s.SilentTicks(e.now) < e.o.DeadlineTicks }
	switch {
	case it.op.ownCallTo != nil || !e.failsFast(it.cluster):
		return false
	case !it.op.call.Stale:
		return it.server == nil
	case it.server != nil:
		return !answers(it.server)
	}
	return !slices.ContainsFunc(it.cluster.route.Servers(), answers)
}

// awaitedCluster returns the cluster that another one reports as silent, or nil if there is none. The
// fault may be in the link between those two, so the engine checks for itself.
func (e *Engine) awaitedCluster(id shard.ID) *cluster {
	c := e.cluster(id)
	if c != nil {
		e.probe(c)
	}
	return c
}

// Outage describes a cluster that is down, as far as this client can tell.
type Outage struct {
	Shard shard.ID
	// UnreachedLeader is not 0 if the cluster has a leader, which only this client may be unable to
	// reach.
	UnreachedLeader shard.ServerID
}

// Outages returns the clusters that are down, sorted by id.
func (e *Engine) Outages() (all []Outage) {
	for _, c := range e.clusters {
		if c.health.down {
			all = append(all, Outage{Shard: c.id, UnreachedLeader: c.route.UnreachedLeader()})
		}
	}
	return all
}
