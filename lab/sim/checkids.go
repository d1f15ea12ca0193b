package sim

import (
	"slices"

	"raftbank/internal/client/session"
	"raftbank/internal/core/ledger"
	"raftbank/internal/core/shard"
	"raftbank/internal/core/txn"
	"raftbank/internal/core/wire"
)

// An id must pay at most once, but a shard knows only the ids of its own transfers. If a caller
// used "order-7" for a payment on cluster C1 and again for a payment on C2, both would commit.
// Before it sends a payment, a client therefore makes the id check: it asks the clusters that do
// not take part, with a STATUS request, whether the id is in use. The promise has two exceptions:
// two clients send the payments at the same moment, or none of the first payment's clusters answers
// in time. See "The id check" in docs/internals/protocol/ids.md.
//
// A second payment can commit only if a client sends it, so outside those exceptions, sending it is
// already a violation. The checks use only the client's messages and the shards' logs, never the
// client's internal state. A flush is the step in which a client sends its queued messages and
// reports its outcomes.

// promptUs is just below the 500 ms after which a client may stop waiting for a cluster. A reply is
// prompt if it takes less than promptUs.
const promptUs = 490 * millisecond

// payments maps each id to the payments that some shard has accepted under it.
type payments map[ledger.TransferID][]*payment

// payment is an operation that at least one shard has prepared or committed.
type payment struct {
	op          ledger.Operation
	committedAt int64 // when any shard first committed it, or 0
}

// notePayment records the payment that a new row prepares or commits. An adjustment of a hold
// counts too, because it uses up its id in the same way.
func (k *checker) notePayment(t *shardTruth, r *ledger.Row) {
	kinds := []ledger.RowKind{ledger.RowIntra, ledger.RowPrepare, ledger.RowCommit, ledger.RowAdjust}
	if !k.w.o.IDCheck || r.State == ledger.Aborted || !slices.Contains(kinds, r.Kind) {
		return
	}
	op, id := t.state.OperationOf(r), r.Record.ID()
	i := slices.IndexFunc(k.payments[id], func(p *payment) bool { return p.op.Same(op) })
	if i < 0 {
		i, k.payments[id] = len(k.payments[id]), append(k.payments[id], &payment{op: slices.Clone(op)})
	}
	if p := k.payments[id][i]; r.State == ledger.Committed && p.committedAt == 0 {
		if slices.ContainsFunc(k.payments[id], func(p *payment) bool { return p.committedAt != 0 }) {
			k.w.count("id check", "paid again, within the exceptions", 1)
		}
		p.committedAt = k.w.now
	}
}

// others returns the accepted payments that have the id of request but different content.
func (ps payments) others(request ledger.Operation) []*payment {
	return slices.DeleteFunc(slices.Clone(ps[request.ID()]), func(p *payment) bool { return p.op.Request().Same(request) })
}

// idWatch observes the messages of one client process, from its start until it crashes.
type idWatch struct {
	c        *clientProc
	open     map[ledger.TransferID][]*submission // unfinished submissions that need the id check, oldest first
	running  map[ledger.TransferID]sentOperation // the operation sent last, until a submission of it ends
	sending  []sentOperation                     // the operations sent in the current flush
	statuses map[uint64]int64                    // when each STATUS request without a reply was sent
	steady   map[shard.ID]span                   // each cluster's latest unbroken run of prompt STATUS replies
}

// sentOperation is one operation in a TRANSFER or PREPARE request.
type sentOperation struct {
	op      ledger.Operation
	version shard.Version
}

// span has the arrival times of the first and the last of a run of replies.
type span struct{ first, last int64 }

func newIDWatch(c *clientProc) *idWatch {
	return &idWatch{
		c: c, open: map[ledger.TransferID][]*submission{}, running: map[ledger.TransferID]sentOperation{},
		statuses: map[uint64]int64{}, steady: map[shard.ID]span{},
	}
}

// request returns the operation that a submission sends, or nil if it is not a transfer or a sweep.
func (s *submission) request() ledger.Operation {
	switch s.kind {
	case askTransfer:
		return s.content.op
	case askSweep:
		return s.sweep.request
	default:
		return nil
	}
}

// noteBegun records the new submissions whose id the caller chose. Only those need the id check.
func (w *idWatch) noteBegun(subs []*submission) {
	for _, s := range subs {
		if op := s.request(); op != nil && w.c.w.load.originOf(op) == session.Chosen {
			w.open[s.id] = append(w.open[s.id], s)
		}
	}
}

// noteEnded removes a finished submission. It checks that an id is refused as reused only if a
// shard has accepted another payment under it.
func (w *idWatch) noteEnded(s *submission, r *session.Result) {
	i := slices.Index(w.open[s.id], s)
	if i < 0 {
		return
	}
	w.open[s.id] = slices.Delete(w.open[s.id], i, i+1)
	if s.request().Same(w.running[s.id].op) {
		delete(w.running, s.id)
	}
	world := w.c.w
	if r.Reused {
		world.count("id check", "refused as reused", 1)
		if len(world.check.payments.others(s.request())) == 0 {
			world.fail(CheckIDs, "%s was told that the id of %s is in use, but no shard has accepted another payment under it", w.c.name(), s.name())
		}
	}
}

// noteSent records an outgoing request. checkFlush checks its operations later.
func (w *idWatch) noteSent(m wire.Message) {
	if !w.c.w.o.IDCheck {
		return
	}
	var records []ledger.Record
	switch m := m.(type) {
	case *wire.StatusRequest:
		w.statuses[m.Request] = w.c.w.now
	case *wire.TransferRequest:
		records = m.Records
	case *wire.PrepareRequest:
		records = m.Records
	}
	for len(records) > 0 {
		s := sentOperation{version: wire.HeaderOf(m).Placement}
		s.op, records = ledger.First(records)
		w.sending = append(w.sending, s)
	}
}

// noteReceived tracks how promptly a cluster answers STATUS requests.
func (w *idWatch) noteReceived(from shard.ID, m wire.Message) {
	reply, ok := m.(*wire.Reply)
	if !ok {
		return
	}
	now := w.c.w.now
	sentAt, asked := w.statuses[reply.Request]
	prompt := asked && now-sentAt < promptUs // the client ignores a reply after its timeout
	if reply.Status != wire.StatusOK {
		w.noteInterruption(from)
	} else if prompt {
		s, known := w.steady[from]
		if !known || now-s.last >= promptUs {
			s.first = now
		}
		w.steady[from] = span{s.first, now}
	}
	delete(w.statuses, reply.Request)
}

// noteInterruption records an error reply or a failed connection, after which the client may skip
// the cluster in its id check.
func (w *idWatch) noteInterruption(id shard.ID) { delete(w.steady, id) }

// isResponsive reports whether a cluster has answered so promptly around the given time that the
// client can neither have skipped it nor have timed out on it.
func (w *idWatch) isResponsive(id shard.ID, since int64) bool {
	s, known := w.steady[id]
	return known && s.first < since && w.c.w.now-min(since, s.last) < promptUs
}

// checkFlush checks the operations that a flush has sent: no other payment under the same id may be
// committed, or be in flight from this client. It runs after the flush has reported its outcomes.
func (w *idWatch) checkFlush() {
	for _, s := range w.sending {
		id := s.op.ID()
		i := slices.IndexFunc(w.open[id], func(sub *submission) bool { return sub.request().Same(s.op) })
		if i < 0 {
			continue
		}
		w.noPaymentBefore(w.open[id][i], s.version)
		// A client that knows only one cluster leaves the order to that cluster.
		if r := w.running[id]; r.version == s.version && !r.op.Same(s.op) && len(w.c.w.topology.At(s.version).Clusters) > 1 {
			w.c.w.fail(CheckIDs, "%s sends %s while it waits for the outcome of %s; payments under one id must be sent one at a time", w.c.name(), operationText(s.op), operationText(r.op))
		}
		w.running[id] = s
	}
	w.sending = nil
}

// noPaymentBefore checks that a client does not send a payment if another payment had committed
// under the same id before the request began. The client can know this only if the earlier payment
// is on a responsive cluster. Participants of the new payment are left out, because they detect the
// conflict themselves.
func (w *idWatch) noPaymentBefore(s *submission, version shard.Version) {
	world := w.c.w
	table := world.table.At(version)
	own, _ := ledger.Route(table, s.request())
	for _, p := range world.check.payments.others(s.request()) {
		c := world.load.contents[p.op.Digest()]
		told := c != nil && c.told == txn.DecidedCommitted && c.toldAt < s.start // acknowledged, but perhaps not finished yet
		if !told && (p.committedAt == 0 || p.committedAt >= s.start) {
			continue
		}
		route, _ := ledger.Route(table, p.op)
		for _, id := range route.Shards() {
			if !own.Has(id) && w.isResponsive(id, s.start) {
				world.fail(CheckIDs, "%s sends %s, although %s had committed under the same id and %s is responsive", w.c.name(), s.name(), operationText(p.op), id)
			}
		}
	}
}
