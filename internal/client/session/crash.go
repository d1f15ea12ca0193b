package session

import (
	"slices"

	"raftbank/internal/core/shard"
	"raftbank/internal/core/txn"
	"raftbank/internal/core/wire"
)

// Crash points of docs/internals/protocol.md, section 11. Point 9, a client that lies, is not a crash.
const (
	crashBeforeSend   = 1
	crashAfterFirst   = 2 // one PREPARE has arrived
	crashAfterAll     = 3 // every PREPARE has arrived, no reply is read
	crashBeforeFinish = 4 // all votes are in
	crashAfterFinish  = 5 // one FINISH has arrived
	crashAfterNo      = 6 // one NO is in
	crashLateCopy     = 7 // like 2; a copy of the other PREPARE comes later
	crashIncarnation  = 8 // like 3; another incarnation runs the same id
)

// crashPatienceTicks ends the wait for the sign that a message has arrived.
const crashPatienceTicks = 100

// crash makes a client die at one point of its first transfer. A message counts as arrived when its
// reply has been received, which is then dropped. Otherwise the process could die before its
// buffers reach the network, which would be a different crash point.
type crash struct {
	point   int
	now     bool             // the point is reached, and nothing more may be sent
	parts   []shard.ID       // of the transfer whose PREPAREs were sent
	coord   *txn.Coordinator // of that transfer
	arrived []shard.ID
	since   uint64 // tick of the first unread answer; 0: none
	decided bool   // committed, and FINISH goes to one participant alone
	kept    *cluster
}

func (e *Engine) crashOnSubmit() {
	e.crash.point = e.o.CrashPoint
	if e.crash.point == crashBeforeSend {
		e.crash.now = true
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
	if c.parts == nil {
		c.coord, c.parts = &it.transfer.coord, it.transfer.coord.Participants()
		if c.point == crashAfterFirst || c.point == crashLateCopy {
			c.parts = c.parts[:1]
		}
	}
}

// dropsReply drops a reply that shows that a PREPARE has arrived.
func (c *crash) dropsReply(now uint64, r *request, reply *wire.Reply) bool {
	switch c.point {
	case crashAfterFirst, crashAfterAll, crashLateCopy, crashIncarnation:
	default:
		return c.now
	}
	if reply.Status != wire.StatusOK || (r.kind != itemPrepare && r.kind != itemTransfer) {
		return c.now
	}
	if c.since == 0 {
		c.since = now
	}
	if s := r.cluster.id; !slices.Contains(c.arrived, s) {
		c.arrived = append(c.arrived, s)
	}
	if len(c.arrived) >= len(c.parts) {
		c.now = true
	}
	return c.now || c.coord == nil || c.coord.AskedAll() // the next payer shard's turn depends on this reply
}

// crashTick gives up waiting for the other PREPAREs to arrive.
func (e *Engine) crashTick() {
	if e.crash.since != 0 && e.now-e.crash.since >= crashPatienceTicks {
		e.crash.now = true
	}
}

func (e *Engine) crashOnDecision(t *txn.Coordinator, d txn.Decision) {
	c := &e.crash
	switch {
	case c.point == crashBeforeFinish && d == txn.DecidedCommitted,
		c.point == crashAfterNo && d == txn.DecidedAborted,
		c.point == crashAfterFinish && d == txn.DecidedCommitted && !t.Cross():
		c.now = true
	case c.point == crashAfterFinish && d == txn.DecidedCommitted:
		c.decided, e.draining = true, true
	}
}

// dropsFinish keeps FINISH from the shards that must not see one.
func (c *crash) dropsFinish(to *cluster) bool {
	if !c.decided {
		return c.now
	}
	if c.kept == nil {
		c.kept = to
	}
	return to != c.kept
}

func (c *crash) finishAnswered() {
	if c.decided {
		c.now = true
	}
}
