package replica

import (
	"fmt"
	"slices"

	"raftbank/internal/core/ledger"
	"raftbank/internal/core/wire"
)

// acceptTransfers serves a batch of single-shard transfers or of PREPAREs. It answers immediately
// the items that need no log entry or cannot have one yet, and queues the others as one command.
func (r *Replica) acceptTransfers(request transferRequest, cmd ledger.Command) {
	c := request.call
	if !r.leading(c) || !r.acceptable(c, &cmd) || !r.hasCapacity(c, len(cmd.Digests)) {
		return
	}
	items := cmd.Items()
	r.Group.Counters[cmd.Kind.String()+"s"] += uint64(items)
	r.queries.load.accepted += items
	if old := r.oldItems(cmd.Records); old != nil {
		r.acceptWithOld(request, &cmd, old)
		return
	}
	a := r.newAdmission(request)
	a.records, a.digests = cmd.Records[:0], cmd.Digests[:0] // filtered in place
	for it := range itemsOf(&cmd) {
		a.add(it)
	}
	a.refuseForDiskSpace(true)
	a.propose()
}

// answeredAtOnce answers a transfer without a log entry if it can, and reports whether it did. A
// retry of a known id gets the recorded result. A transfer that must not be proposed yet gets
// DEFER.
func (r *Replica) answeredAtOnce(op ledger.Operation, digest *ledger.Digest, w waiter, again bool) bool {
	if again && r.answeredAsRetry(op, digest, w) {
		return true
	}
	if payment, ok := op.RefundOf(); ok && !r.mayRefund(w.call, payment) {
		r.answers.result(w.call, w.item, &ledger.Result{Code: ledger.ResultDefer}) // "not voted": the caller retries
		return true
	}
	if (digest != nil || op.AwaitsAmount()) && !r.mayVoteOn(op.Eventual()) {
		r.answers.result(w.call, w.item, &ledger.Result{Code: ledger.ResultDefer}) // "not voted": the caller retries
		return true
	}
	return false
}

// answeredAsRetry answers an item of a request that may have been sent before, if its id is known. It
// reports whether the item has an answer.
func (r *Replica) answeredAsRetry(op ledger.Operation, digest *ledger.Digest, w waiter) bool {
	if op.ChangesHold() {
		return false
	}
	var res *ledger.Result
	if o, known := r.state.Lookup(op.ID()); known {
		res = recordedResult(&o, op.Digest())
		r.options.Keys.CompareText(r.state, op, res, true)
	}
	if res == nil {
		return false
	}
	if res.Reason != ledger.ReasonOtherText && (res.State == ledger.Prepared || digest == nil && res.State == ledger.Committed) {
		res.TimeNs = 0 // not reported as a duplicate: an earlier copy of this same request may have caused it
	}
	r.answerTransfer(op, digest, res, w)
	return true
}

// acceptable checks that every operation is well formed, belongs to this shard, and is allowed at
// its format level. It runs before any operation is queued, so that a request is rejected as a
// whole.
func (r *Replica) acceptable(c call, cmd *ledger.Command) bool {
	cross := cmd.Kind == ledger.CmdPrepare
	if len(cmd.Records) > wire.MaxBatch || cross && len(cmd.Digests) != ledger.Operations(cmd.Records) {
		r.answers.status(c, wire.StatusBadRequest, fmt.Sprintf("%d records and %d digests in one request: the limit is %d, and a PREPARE needs one digest per operation",
			len(cmd.Records), len(cmd.Digests), wire.MaxBatch))
		return false
	}
	level := ledger.Operation(cmd.Records).Level()
	for rest := cmd.Records; len(rest) > 0; {
		op, others := ledger.First(rest)
		rest = others
		status, why := wire.StatusBadRequest, ""
		reason, route := ledger.Check(op), ledger.Routing{}
		if reason == ledger.ReasonNone {
			route, reason = ledger.Route(r.smap, op)
		}
		switch {
		case reason != ledger.ReasonNone: // rejected without a log entry, so the id stays unused
			why = reason.String()
		case !route.Has(r.options.Shard) || route.Cross() != cross:
			status, why = wire.StatusWrongShard, fmt.Sprintf("it belongs to shards %v, but this is %s", slices.Clone(route.Shards()), r.options.Shard)
		default:
			level = max(level, route.Level())
			continue
		}
		r.answers.status(c, status, fmt.Sprintf("transfer %s: %s", op.ID(), why))
		return false
	}
	return r.atLevel(c, level) && r.namesChecked(c) && (level < ledger.LevelNames || r.datesPlausible(c, cmd.Records))
}

// digestsMatch reports whether each digest of a PREPARE matches its operation, and rejects the
// request if not.
func (r *Replica) digestsMatch(c call, m *wire.PrepareRequest) bool {
	wrong := m.CheckDigests()
	if wrong != nil {
		r.answers.status(c, wire.StatusBadRequest, fmt.Sprintf("transfer %s: digest does not match its record", wrong.ID()))
	}
	return wrong == nil
}

// mayVoteOn reports whether this leader may vote on an operation yet.
func (r *Replica) mayVoteOn(op ledger.Operation) bool {
	if len(r.lead.ungreeted) == 0 { // the usual case, which needs no routing
		return true
	}
	route, _ := r.state.Route(op)
	return r.mayVote(route.Shards())
}

// recordedResult returns the result for a request with the given digest, whose id the shard has
// recorded as o. Votes and outcomes never change, so this needs no log entry.
func recordedResult(o *ledger.Outcome, digest ledger.Digest) *ledger.Result {
	if !o.Matches(digest) {
		return &ledger.Result{Code: ledger.ResultConflict, Reason: ledger.ReasonIDConflict, Index: o.Index}
	}
	return stateOf(o)
}

// stateOf converts the recorded state of a transfer to a result.
func stateOf(o *ledger.Outcome) *ledger.Result {
	epoch := o.VoteEpoch
	if o.State == ledger.Committed {
		epoch = o.CommitEpoch
	}
	return &ledger.Result{
		Code: ledger.ResultState, State: o.State, Reason: o.Reason, Account: o.Account, Available: o.Available,
		Epoch: epoch, Index: o.Index, Row: o.VotePos, TimeNs: o.DateNs,
		DateNs: o.DateNs, Timed: o.Timed, ActorLink: o.ActorLink,
	}
}
