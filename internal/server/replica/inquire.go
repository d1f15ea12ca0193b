package replica

import (
	"fmt"
	"slices"

	"raftbank/internal/core/ledger"
	"raftbank/internal/core/wire"
)

// This file serves the requests that name transfers by id: inquiries from shards and clients,
// STATUS requests and cancellations.

// answerKnown answers item i of an inquiry if the applied state knows its id, and reports whether
// it did. Votes and outcomes never change, so a follower may answer too.
func (r *Replica) answerKnown(c call, m *wire.InquireRequest, i int) bool {
	q := &m.Items[i]
	o, known := r.state.Lookup(q.ID)
	if !known {
		return false
	}
	res := recordedResult(&o, q.Digest)
	r.answers.result(c, uint32(i), res)
	if o.Record.Linked() { // a single record has no text
		res.TextHash = r.storedTextHash(q.ID, res)
	}
	r.certify(c, q.ID, q.Digest, res, q.Participants)
	return true
}

// storedTextHash returns the text hash for the certificate of a result.
func (r *Replica) storedTextHash(id ledger.TransferID, res *ledger.Result) uint64 {
	if !res.Timed {
		return 0
	}
	op, _ := r.state.StoredText(id)
	return r.options.Keys.TextHash(op)
}

// badInquiry returns why an inquiry is invalid, or "" if it is valid. All items are validated
// before any is queued, because a status rejects every unanswered item of the request.
func (r *Replica) badInquiry(m *wire.InquireRequest) string {
	if len(m.Items) > wire.MaxBatch {
		return fmt.Sprintf("%d inquiries in one request: at most %d", len(m.Items), wire.MaxBatch)
	}
	for i := range m.Items {
		q := &m.Items[i]
		switch {
		case m.Poison && q.ID.IsZero():
			return "a transfer id is zero"
		case m.Poison && !slices.Contains(q.Participants, r.options.Shard):
			return fmt.Sprintf("transfer %s: %s is not a participant", q.ID, r.options.Shard)
		}
	}
	return ""
}

// inquire serves an inquiry of a client or of another shard. An item that needs a damaged block gets
// DEFER, so that the sender can still finish the other transfers.
func (r *Replica) inquire(c call, m *wire.InquireRequest) {
	if text := r.badInquiry(m); text != "" {
		r.answers.status(c, wire.StatusBadRequest, text)
		return
	}
	ids := make([]ledger.TransferID, len(m.Items))
	for i := range m.Items {
		ids[i] = m.Items[i].ID
	}
	old := r.prereadIDs(ids, r.state.Screen(ids))
	r.afterReads(c, m, old, func() {
		r.state.WithPrefetched(old.fetched(), func() { r.answerInquiry(c, m, old.damaged()) })
	})
}

// answerInquiry reports this shard's state of each transfer in an inquiry. Any replica answers for the
// ids that it knows. For an unknown id, the leader either answers None after a linearizable read
// or, if the inquiry poisons, writes a tombstone so that the shard can never vote yes on it.
func (r *Replica) answerInquiry(c call, m *wire.InquireRequest, damaged prereads) {
	r.syncLeadership()
	var open []int // items whose ids this replica does not know
	for i := range m.Items {
		if cause := damaged.failure(uint32(i)); cause != nil {
			r.delayItem(c, uint32(i), cause, ledger.ReasonNone)
		} else if !r.answerKnown(c, m, i) {
			open = append(open, i)
		}
	}
	none := func() {
		for _, i := range open {
			if !r.answerKnown(c, m, i) {
				r.answers.result(c, uint32(i), &ledger.Result{Code: ledger.ResultState, State: ledger.None})
			}
		}
	}
	switch {
	case len(open) == 0:
	case !r.leading(c): // a follower's None could be stale
	case m.Poison:
		r.poison(c, m, open)
	case r.canQueueRead(c):
		r.reads.add(c, none)
	}
}

// poison proposes tombstones for the items of an inquiry whose positions are listed in open. An
// item gets DEFER instead if one of its participants has not answered this leader's greeting.
func (r *Replica) poison(c call, m *wire.InquireRequest, open []int) {
	reason := m.Reason
	if reason != ledger.ReasonCancelled {
		reason = ledger.ReasonTimedOut
	}
	cmd := ledger.Command{Kind: ledger.CmdPoison}
	var ws []waiter
	for _, i := range open {
		q, w := &m.Items[i], oneWaiter(c, uint32(i))
		if !r.mayPoison(q.Participants...) {
			r.answers.result(c, w.item, &ledger.Result{Code: ledger.ResultDefer})
			continue
		}
		w.participants = q.Participants
		cmd.Poisons, ws = append(cmd.Poisons, ledger.Poison{ID: q.ID, Digest: q.Digest, Reason: reason}), append(ws, w)
	}
	if len(ws) > 0 && r.hasCapacity(c, 0) {
		r.Group.Counters["poisons"] += uint64(len(ws))
		cmd.Actors = actorsFor(ws, m.Actors)
		r.queue.add(cmd, ws, 64*len(ws))
	}
}

// lookUpOutcomes serves a StatusRequest with a linearizable read.
func (r *Replica) lookUpOutcomes(c call, m *wire.StatusRequest) {
	if !r.leading(c) || !r.canQueueRead(c) {
		return
	}
	read := func() {
		maybe := r.state.Screen(m.IDs)
		r.serveIfIntact(c, m, r.prereadIDs(m.IDs, maybe), func() { r.answerStatuses(c, m, maybe) })
	}
	r.reads.add(c, func() {
		switch {
		case !r.initialized(c): // the format level is not known before GENESIS
		case m.Lookup && !m.ReadOnly:
			r.markLookup(c, m.IDs, read)
		default:
			read()
		}
	})
}

// answerStatuses answers a StatusRequest. maybe is the result of Screen at its read index.
func (r *Replica) answerStatuses(c call, m *wire.StatusRequest, maybe []bool) {
	reply := r.answers.ok(c)
	reply.Level = r.state.Marks().Level
	reply.Distant = r.Group.Distant()
	for i, id := range m.IDs {
		if maybe[i] || !m.Lookup {
			r.answerStatus(c, uint32(i), id, m.Lookup)
		}
	}
}

// answerStatus adds the state and content of a transfer to c's reply. lookup marks a client's id
// check (see isLookup), in which an unknown id gets no result at all.
func (r *Replica) answerStatus(c call, item uint32, id ledger.TransferID, lookup bool) {
	o, known := r.state.Lookup(id)
	if lookup && !known {
		return
	}
	reply := r.answers.ok(c)
	res := wire.Result{Item: item, Code: ledger.ResultState}
	if known {
		if lookup {
			r.queries.classes[idQuery].allowance.charge(r.queries.holder(c.conn), foundIDWork)
		}
		res = wireResult(item, stateOf(&o))
		res.Content = wire.ContentOf(&o)
	}
	reply.Results = append(reply.Results, res)
}

// cancel serves a CancelRequest by proposing a CANCEL command for its ids.
func (r *Replica) cancel(c call, m *wire.CancelRequest) {
	if slices.ContainsFunc(m.IDs, ledger.TransferID.IsZero) {
		r.answers.status(c, wire.StatusBadRequest, "a transfer id is zero")
		return
	}
	if r.leading(c) {
		r.serveIfIntact(c, m, r.prereadIDs(m.IDs, r.state.Screen(m.IDs)), func() { r.proposeCancel(c, m) })
	}
}

func (r *Replica) proposeCancel(c call, m *wire.CancelRequest) {
	if !r.leading(c) || !r.hasCapacity(c, 0) || !r.mayCancel(c, m.IDs) {
		return
	}
	if n := len(m.IDs); n > 0 {
		ws := []waiter{{call: c, count: uint32(n), hasCaller: true}}
		r.queue.add(ledger.Command{Kind: ledger.CmdCancel, Cancels: slices.Clone(m.IDs), Actors: actorsFor(ws, m.Actors)}, ws, 16*n)
	}
}
