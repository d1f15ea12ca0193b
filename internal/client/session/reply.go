package session

import (
	"cmp"
	"fmt"
	"slices"

	"raftbank/internal/client/route"
	"raftbank/internal/core/ledger"
	"raftbank/internal/core/shard"
	"raftbank/internal/core/txn"
	"raftbank/internal/core/wire"
	"raftbank/internal/support/invariant"
)

// StepReply handles a message from a server. One that answers no open request is only a sign of life.
func (e *Engine) StepReply(from shard.ServerID, m wire.Message) {
	s := e.servers[from]
	reply, ok := m.(*wire.Reply)
	if s == nil || !ok {
		return
	}
	e.heard(s, reply)
	e.onReply(s, reply)
	// Adopt the table only now. onReply has marked the transfers of a refused request as not
	// applied, so they are rerouted as unsent.
	if len(reply.Table.Splits) > 0 {
		_ = e.Adopt(reply.Table) // onReply has handled a conflicting table as a permanent refusal
	}
}

func (e *Engine) onReply(s *route.Server, reply *wire.Reply) {
	r := e.requests.Get(reply.Request)
	if r == nil || r.server != s || e.crash.dropsReply(e.now, r, reply) {
		return
	}
	if reply.Status != wire.StatusOK {
		e.expand(r)
		e.onRefusal(r, reply)
		return
	}
	s.Answered()
	if !r.direct() && e.certifiesNewer(reply) {
		e.requestLost(r) // the next copy is answered with the table
		return
	}
	if r.bulk != nil && e.bulkCommitted(r, reply) {
		e.served(r)
		return
	}
	e.expand(r)
	switch r.kind {
	case itemFinish:
		e.forget(r)
		e.crash.finishAnswered()
	case itemCall:
		e.onCallReply(r, reply)
	case itemAudit:
		e.forget(r)
		e.served(r)
		e.onAudit(r.items[0], reply)
	case itemInquire, itemInquireCancel:
		e.onAnswers(r, reply) // any replica may answer, so this does not identify the leader
	default:
		e.served(r)
		e.onAnswers(r, reply)
	}
}

// onAnswers passes the results in a reply to the items that they answer.
func (e *Engine) onAnswers(r *request, reply *wire.Reply) {
	votes := voteFinder{blocks: reply.Blocks, commitNs: reply.CommitNs, awaited: reply.Awaited, diskFull: reply.Text}
	switch r.kind {
	case itemTransfer:
		e.onRuns(r, reply.Committed, ledger.Committed, &votes)
	case itemPrepare:
		e.onRuns(r, reply.Voted, ledger.Prepared, &votes)
	}
	for i := range reply.Results {
		res := &reply.Results[i]
		it := r.take(res.Item)
		if it != nil && res.Code == ledger.ResultDefer && res.Reason == ledger.ReasonNone && reply.Text != "" {
			e.noteDamage(it, reply.Text)
		}
		switch {
		case it == nil || it.over():
		case r.kind == itemStatus:
			it.closed = true
			e.onStatus(it, res)
		case r.kind == itemCancel || r.kind == itemRefuse:
			// Tombstones are counted per shard, so the replies to copies of a request count once.
			if it.closed {
				invariant.Sometimes("session: a shard answered a CANCEL twice")
			}
			if !it.closed {
				it.closed = true
				e.onCancelled(it, res)
			}
		default:
			e.onVote(r, it, res, &votes)
		}
	}
	// A leader answers old payments in parts, as fast as its disk finds them. They are no load on the
	// log, so they must neither fill nor shrink the window that new payments need.
	if r.kind == itemTransfer && !r.measured && (r.open == 0 || slices.ContainsFunc(reply.Results, isDuplicate)) {
		r.measured = true
		r.cluster.lane.Answered(e.now, e.now-r.sentTick)
		r.release()
	}
	if r.open == 0 {
		e.forget(r)
	}
}

// isDuplicate reports whether a transfer had its outcome before the request.
func isDuplicate(res wire.Result) bool { return res.TimeNs != 0 }

// onRuns handles ranges of items that have all reached the same state.
func (e *Engine) onRuns(r *request, runs []wire.Run, state ledger.TransferState, votes *voteFinder) {
	res := wire.Result{Code: ledger.ResultState, State: state}
	for _, run := range runs {
		for n := run.First; n-run.First < run.Count && int(n) < len(r.items); n++ {
			if it := r.take(n); it != nil && !it.over() {
				e.onVote(r, it, &res, votes)
			}
		}
	}
}

// deferTicks is how long one more attempt at a deferred transfer can take. A shard defers a
// transfer whose funds depend on other prepared transfers. With less time left, the attempt would
// still be in flight at the deadline, and the client would have to poison it, which uses up its id.
const deferTicks = wire.DeferMs/10 + 50

// onVote passes a shard's answer to the transfer's coordinator.
func (e *Engine) onVote(r *request, it *item, res *wire.Result, votes *voteFinder) {
	t, from := it.transfer, it.cluster.id
	if res.Code == ledger.ResultStale && r.kind.carriesTransfers() {
		t.coord.Refused()
		e.stepOf(t, Step{Actor: from, Text: "no vote: the ticket is stale"})
		if it.requestKind() == r.kind {
			e.onStaleTicket(it)
		}
		return
	}
	a := answerIn(res)
	if t.coord.Cross() {
		a.Vote, a.Block = votes.find(from, t.coord.Operation().ID(), t.coord.Digest())
	} else {
		a.CommitNs = cmp.Or(a.CommitNs, votes.commitNs)
	}
	if e.o.Trace {
		e.stepOf(t, answerStep(from, &a, t.coord.Cross()))
	}
	var actions [txn.MaxActions]txn.Action
	e.act(t, t.coord.OnAnswer(actions[:0], from, &a))
	full := res.Reason == ledger.ReasonFull
	dropped := res.Code == ledger.ResultDefer && (res.Reason == ledger.ReasonTimedOut || full) && r.kind.carriesTransfers()
	if dropped {
		t.coord.Refused()
	}
	switch {
	case t.over || it.requestKind() != r.kind: // the item has become an inquiry since
	case dropped && full && !t.coord.MayBeApplied():
		e.endTransfer(t, &Result{
			Decision: txn.DecidedUnavailable, Operation: t.coord.Operation(), Shard: from, Cause: route.CauseMemoryFull, Detail: route.MemoryFull(from),
		})
	case dropped && e.cluster(votes.awaited) != nil:
		e.awaitFunds(it, e.awaitedCluster(votes.awaited))
	case dropped && !t.coord.MayBeApplied() && e.now+deferTicks >= t.op.startTick+e.o.DeadlineTicks:
		cause, detail := explainDrop(t, from, votes.diskFull)
		e.endTransfer(t, &Result{
			Decision: txn.DecidedUnavailable, Operation: t.coord.Operation(), Cross: t.coord.Cross(), Shard: from, Cause: cause, Detail: detail,
		})
	case t.coord.Cross() && a.Vote == nil || res.State == ledger.None && res.Code != ledger.ResultConflict:
		e.retryLater(it, route.ElectionTicks) // the shard did not vote
	default:
		it.closed = true
	}
	if !t.over && res.Code == ledger.ResultState && res.State != ledger.None && r.version == e.placement.Version() {
		e.exempt(t)
	}
}

// explainDrop says why a shard has dropped a transfer. A full disk has the same cause as when it
// makes the shard refuse a whole request.
func explainDrop(t *transfer, from shard.ID, diskFull string) (route.Cause, string) {
	if diskFull != "" {
		return route.CauseOverloaded, fmt.Sprintf("%s is unavailable: %s", from, diskFull)
	}
	question := "the funds are sufficient"
	if t.coord.Operation().Conditions() != nil {
		question = "the conditions hold and the funds are sufficient"
	}
	return route.CauseOther, fmt.Sprintf("%s cannot tell whether %s: another cluster has not reported the outcome of pending transfers on the account", from, question)
}

// awaitFunds handles a transfer whose funds depend on an outcome from a silent cluster. Its own shard
// no longer lets it wait, so the engine repeats it for at least as long as the shard would have.
func (e *Engine) awaitFunds(it *item, silent *cluster) {
	t := it.transfer
	t.awaited = silent.id
	if t.coord.MayBeApplied() && e.failsFast(silent) {
		// Another participant may have voted, so the id cannot stay unused. The deadline would end
		// the transfer in the same way, but would hold up its caller and its batch until then.
		e.expire(t)
		return
	}
	waited := e.now - t.op.startTick
	outOfTime := waited >= wire.DeferMs/10 && waited+deferTicks >= e.o.DeadlineTicks
	if t.coord.MayBeApplied() || !outOfTime && !e.failsFast(silent) {
		e.retryLater(it, maxQueryPauseTicks)
		return
	}
	e.endTransfer(t, &Result{
		Decision: txn.DecidedUnavailable, Operation: t.coord.Operation(), Cross: t.coord.Cross(), Shard: silent.id, FailedFast: !outOfTime,
		Detail: "the available funds are not known, because " + e.explainWait(it.cluster.id, silent),
	})
}

// answerIn converts a shard's result for a coordinator. The caller adds the vote, if there is one.
func answerIn(res *wire.Result) txn.Answer {
	return txn.Answer{
		Code: res.Code, State: res.State, Reason: res.Reason,
		Account: res.Account, Available: res.Available, Row: res.Row, TimeNs: res.TimeNs, CommitNs: res.TimeNs,
	}
}

// answerStep describes a shard's answer for the timeline. Shards vote only on cross-shard transfers.
func answerStep(from shard.ID, a *txn.Answer, cross bool) Step {
	s := Step{Actor: from, Text: a.State.String()}
	switch {
	case a.Code == ledger.ResultConflict:
		s.Kind, s.Text = StepRefused, "refused: "+ledger.ReasonIDConflict.String()
	case a.Code != ledger.ResultState || a.State == ledger.None:
		s.Text = "no vote"
	case a.State == ledger.Prepared:
		s.Kind, s.Text = StepVotedYes, "voted YES"
	case a.State == ledger.Aborted && cross:
		s.Kind, s.Text = StepVotedNo, "voted NO: "+a.Reason.String()
	case a.State == ledger.Aborted:
		s.Kind, s.Text = StepRefused, "refused: "+a.Reason.String()
	}
	return s
}

// onRefusal handles a status other than OK, which applies to every open item of the request.
func (e *Engine) onRefusal(r *request, reply *wire.Reply) {
	e.forget(r)
	permanent := reply.Status == wire.StatusWrongShard || reply.Status == wire.StatusBadRequest
	if !r.direct() && (permanent || reply.Status == wire.StatusBusy) {
		r.cluster.health.markAlive(e.now)
	}
	if !r.direct() && reply.Code == wire.CodeCancelQuota {
		e.onCancelQuota(r)
		return
	}
	if reply.Status == wire.StatusBusy && r.kind.isQuery() {
		if len(reply.Damaged) > 0 {
			e.isolateDamage(r, reply)
		}
		e.retryQuery(r, reply)
		return
	}
	if e.versionsDiffer(r, reply) {
		e.onOtherVersion(r, reply)
		return
	}
	lacksRight := reply.Code == wire.CodeMissingRight
	unsupported := r.direct() && reply.Status == wire.StatusBadRequest
	if !lacksRight && !unsupported { // neither says anything about the cluster's health
		r.server.Refused(e.now, reply)
	}
	if reply.Status == wire.StatusBusy {
		r.cluster.lane.Busy(e.now)
	}
	if r.kind == itemFinish && !lacksRight { // without the right, recovery finishes the transfers
		e.resend(r)
		return
	}
	neverLogged := reply.Status < wire.StatusLost
	for _, it := range r.items {
		if it == nil || it.over() {
			continue
		}
		if neverLogged && r.kind.carriesTransfers() {
			it.transfer.coord.Refused()
		}
		switch {
		case it.requestKind() != r.kind: // the item needs another kind of request by now
		case it.closed && it.transfer != nil && it.transfer.rerouted: // a new item has replaced it
		case lacksRight:
			e.lacksRight(r, it, reply)
		case r.direct():
			e.complete(it.op, Result{Reply: reply, Server: r.server.ID()})
		case permanent && r.kind == itemRefuse: // until the upgrade is finished, a shard can only cancel
			it.reason = ledger.ReasonCancelled
			e.requeue(it)
		case permanent:
			e.refusedPermanently(it, r.server.ID(), reply)
		default:
			e.requeue(it)
			if it.transfer != nil {
				e.shed(it.transfer)
			}
		}
	}
}

// Pauses before a query that a busy server refused is sent again.
const (
	queryPauseTicks    = 2 // doubled each time
	maxQueryPauseTicks = 32
)

// retryQuery repeats a query that a busy server refused, until its operation's deadline. A read is
// also refused if it needs an outcome from a silent cluster, and may then fail fast.
func (e *Engine) retryQuery(r *request, reply *wire.Reply) {
	silent := e.awaitedCluster(reply.Awaited)
	if silent == nil {
		r.server.RefusedQuery(reply.Text)
	}
	for _, it := range r.items {
		if it == nil || it.over() {
			continue
		}
		if call := it.op.call; call != nil {
			call.awaits = silent
			if silent != nil && e.failsFast(silent) {
				e.fail(it.op)
				continue
			}
		}
		e.retryLater(it, min(uint64(queryPauseTicks)<<min(it.refusals, 8), maxQueryPauseTicks))
		it.refusals++
	}
}

// refusedPermanently handles a refusal that a retry cannot fix: the server's configuration or
// version disagrees with the client's.
func (e *Engine) refusedPermanently(it *item, by shard.ServerID, reply *wire.Reply) {
	it.closed = true
	switch it.op.kind {
	case opTransfer:
		switch t := it.transfer; {
		case !t.coord.Poisoning():
			e.expire(t)
		case !t.coord.MayBeApplied():
			e.giveUp(t)
		}
	case opResolve:
		// The other shards' answers may be enough. If not, the deadline ends the resolution.
	case opCall:
		e.complete(it.op, Result{Reply: reply, Server: by})
	case opAudit:
		e.fail(it.op)
	default:
		panic("unreachable: op kind")
	}
}
