package session

import (
	"cmp"
	"slices"

	"raftbank/internal/core/ledger"
	"raftbank/internal/core/shard"
	"raftbank/internal/core/wire"
	"raftbank/internal/serverapi/query"
)

// Call is one request whose reply is returned to the caller unchanged.
type Call struct {
	Shard  shard.ID       // the shard whose leader is asked, unless Server is set
	Server shard.ServerID // the only server to ask, whatever its role
	Ticks  uint64         // how long to wait: default DeadlineTicks
	// Stale marks a read that any replica can answer, even without a leader.
	Stale bool
	// LongDeadline makes the call wait at least AuditTicks.
	LongDeadline bool
	// Version is the version of the placement table by which the caller chose the shard, or 0 if
	// the call suits any version. If the engine has or learns a newer table, the call ends with
	// Result.Outdated.
	Version shard.Version
	// Window is set for a list, which may have to wait for a place (lists.go). It is ignored with Server.
	Window query.Window
	// Reader names the party for which a list is read. Readers take turns in a window.
	Reader string
	// Cancels marks a wire.CancelRequest, which may have to wait for the leader's quota (cancels.go).
	Cancels bool
	// Build returns the request with the given header. It is called again for every retry.
	Build func(wire.Header) wire.Message

	deadlineTick uint64
	awaits       *cluster // the silent cluster for which the latest copy was refused, or nil
}

// Call sends one request to a shard's leader or to a specific server.
func (e *Engine) Call(c Call) OpID {
	ticks := cmp.Or(c.Ticks, e.o.DeadlineTicks)
	if c.LongDeadline {
		ticks = max(ticks, e.o.AuditTicks)
	}
	c.deadlineTick = e.now + ticks
	return e.beginOp(&op{kind: opCall, call: &c}, ticks)
}

// probe sends a harmless query that only a leader with a majority can answer. The reply includes
// the format level.
func (e *Engine) probe(c *cluster) {
	if c.probing {
		return
	}
	c.probing = true
	e.startCall(e.ownCall(c, func(h wire.Header) wire.Message {
		return &wire.StatusRequest{Header: h, IDs: []ledger.TransferID{{1}}}
	}))
}

// ownCall returns a call of the engine to a cluster's leader. It needs no admission, because the
// operations in flight may be waiting for it.
func (e *Engine) ownCall(c *cluster, build func(wire.Header) wire.Message) *op {
	o := &op{kind: opCall, ownCallTo: c, call: &Call{Shard: c.id, Build: build}}
	e.addOp(o)
	e.arm(e.o.DeadlineTicks, timerOp, uint64(o.id))
	return o
}

// startCall queues a call, or fails it if the bank has no such server or cluster, or if it must not
// wait for one that is down.
func (e *Engine) startCall(o *op) {
	if e.endIfOutdated(o) {
		return
	}
	it := &item{op: o, kind: itemCall}
	if o.call.Server == 0 {
		it.cluster = e.cluster(o.call.Shard)
	} else if it.server = e.servers[o.call.Server]; it.server != nil {
		it.cluster = e.cluster(it.server.Shard())
	}
	if it.cluster == nil || e.callFailsFast(it) {
		e.fail(o)
		return
	}
	if it.server == nil {
		it.window = it.cluster.lists.windowFor(o.call.Window)
	}
	e.enqueue(it)
}

// flushDirect sends the calls to specific servers that are connected.
func (e *Engine) flushDirect() {
	e.direct = slices.DeleteFunc(e.direct, func(it *item) bool {
		switch {
		case it.over():
			return true
		case !it.server.Connected():
			return false
		}
		it.queued = false
		e.sendItems(it.server, itemCall, []*item{it})
		return true
	})
}

func (e *Engine) onCallReply(r *request, reply *wire.Reply) {
	e.observeList(r)
	e.forget(r)
	if r.items[0].isCancel() {
		r.cluster.cancels.accepted(e.now)
	}
	if !r.direct() && !r.items[0].op.call.Stale {
		e.served(r)
	}
	if it := r.items[0]; !it.over() {
		e.complete(it.op, Result{Reply: reply, Server: r.server.ID()})
	}
}

// failCall ends a call to a specific server that cannot be reached.
func (e *Engine) failCall(it *item) {
	if !it.over() {
		e.fail(it.op)
	}
}
