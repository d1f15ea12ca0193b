package session

import (
	"slices"

	"raftbank/internal/core/ledger"
	"raftbank/internal/core/shard"
	"raftbank/internal/core/txn"
	"raftbank/internal/core/wire"
)

// The crash points of docs/internals/protocol/invariants.md. Point 9 is a dishonest client, which
// is not a crash.
const (
	crashBeforeSend   = 1
	crashAfterFirst   = 2 // one PREPARE has arrived
	crashAfterAll     = 3 // every PREPARE has arrived, but no reply has been read
	crashBeforeFinish = 4 // all votes have been received
	crashAfterFinish  = 5 // one FINISH has arrived
	crashAfterNo      = 6 // one NO has been received
	crashLateCopy     = 7 // like 2, and a copy of the other PREPARE arrives later
	crashIncarnation  = 8 // like 3, and a second client sends the same transfer
)

// crashPatienceTicks is the longest wait for the replies that show that the PREPAREs have arrived.
const crashPatienceTicks = 100

// crash makes a client exit at a chosen point of its first transfer, for tests and the demo. To
// know that a message has arrived, the client waits for the reply, and then drops that reply.
// Without the wait, the process could exit before its buffers reach the network, which would be a
// different crash point.
type crash struct {
	point   int
	reached bool             // the crash point is reached, and nothing more may be sent
	awaited []shard.ID       // the shards at which a PREPARE must arrive before the crash
	coord   *txn.Coordinator // coordinator of the first transfer that sent a PREPARE
	arrived []shard.ID
	since   uint64 // tick of the first reply to a PREPARE or TRANSFER, or 0
	decided bool   // with crashAfterFinish: the transfer has committed
	// finishTarget is the only cluster that gets a FINISH once decided is set.
	finishTarget *cluster
}

func (e *Engine) crashOnSubmit() {
	e.crash.point = e.o.CrashPoint
	if e.crash.point == crashBeforeSend {
		e.crash.reached = true
	}
}

// delaysItem withholds every PREPARE except the first participant's.
func (c *crash) delaysItem(it *item) bool {
	if c.point != crashAfterFirst && c.point != crashLateCopy {
		return false
	}
	return it.kind == itemPrepare && it.cluster.id != it.transfer.coord.Participants()[0]
}

func (c *crash) prepareSent(it *item) {
	if c.awaited == nil {
		c.coord, c.awaited = &it.transfer.coord, it.transfer.coord.Participants()
		if c.point == crashAfterFirst || c.point == crashLateCopy {
			c.awaited = c.awaited[:1]
		}
	}
}

// dropsReply drops a reply that shows that a PREPARE has arrived.
func (c *crash) dropsReply(now uint64, r *request, reply *wire.Reply) bool {
	switch c.point {
	case crashAfterFirst, crashAfterAll, crashLateCopy, crashIncarnation:
	default:
		return c.reached
	}
	if reply.Status != wire.StatusOK || (r.kind != itemPrepare && r.kind != itemTransfer) {
		return c.reached
	}
	if slices.ContainsFunc(reply.Results, func(r wire.Result) bool { return r.Code == ledger.ResultStale }) {
		return c.reached // the request has not reached the log yet
	}
	if c.since == 0 {
		c.since = now
	}
	if s := r.cluster.id; !slices.Contains(c.arrived, s) {
		c.arrived = append(c.arrived, s)
	}
	if len(c.arrived) >= len(c.awaited) {
		c.reached = true
	}
	return c.reached || c.coord == nil || c.coord.AskedAll() // the next payer shard's turn depends on this reply
}

// crashTick gives up waiting for the other PREPAREs to arrive.
func (e *Engine) crashTick() {
	if e.crash.since != 0 && e.now-e.crash.since >= crashPatienceTicks {
		e.crash.reached = true
	}
}

func (e *Engine) crashOnDecision(t *txn.Coordinator, d txn.Decision) {
	c := &e.crash
	switch {
	case c.point == crashBeforeFinish && d == txn.DecidedCommitted,
		c.point == crashAfterNo && d == txn.DecidedAborted,
		c.point == crashAfterFinish && d == txn.DecidedCommitted && !t.Cross():
		c.reached = true
	case c.point == crashAfterFinish && d == txn.DecidedCommitted:
		c.decided, e.draining = true, true
	}
}

// dropsFinish reports whether the crash point requires that a cluster gets no FINISH.
func (c *crash) dropsFinish(to *cluster) bool {
	if !c.decided {
		return c.reached
	}
	if c.finishTarget == nil {
		c.finishTarget = to
	}
	return to != c.finishTarget
}

func (c *crash) finishAnswered() {
	if c.decided {
		c.reached = true
	}
}
