package session

import (
	"fmt"
	"math"

	"raftbank/internal/core/ledger"
	"raftbank/internal/core/shard"
	"raftbank/internal/core/txn"
	"raftbank/internal/core/wire"
	"raftbank/internal/support/invariant"
)

// StepReply takes a message from a server. What answers no open request is ignored.
func (e *Engine) StepReply(from shard.ServerID, m wire.Message) {
	s := e.server(from)
	reply, ok := m.(*wire.Reply)
	if s == nil || !ok {
		return
	}
	e.awake(s)
	if reply.Request == 0 && reply.Leader == s.id && s.shard.leader == nil {
		s.shard.leader = s // slow, but it leads
	}
	r := e.requests.Get(reply.Request)
	if r == nil || r.server != s || e.crash.holdsReply(e, r, reply) {
		return
	}
	if r.part != nil && e.partCommitted(r, reply) {
		s.text = ""
		e.served(s)
		return
	}
	e.unfold(r)
	if reply.Status != wire.StatusOK {
		e.onRefusal(r, reply)
		return
	}
	s.text = ""
	switch r.kind {
	case itemFinish:
		e.forget(r)
		e.crash.finishAnswered()
	case itemCall:
		e.onCallReply(r, reply)
	case itemAudit:
		e.forget(r)
		e.served(s)
		e.onAudit(r.items[0], reply)
	case itemInquire, itemInquireCancel:
		e.onAnswers(r, reply) // any replica may answer: says nothing of who leads
	default:
		e.served(s)
		e.onAnswers(r, reply)
	}
}

func (e *Engine) onCallReply(r *request, reply *wire.Reply) {
	e.forget(r)
	it := r.items[0]
	if it.server == nil {
		e.served(r.server)
	}
	if !it.over() {
		e.complete(it.op, Result{Reply: reply, Server: r.server.id})
	}
}

// onAnswers hands the results of a reply to the items they answer.
func (e *Engine) onAnswers(r *request, reply *wire.Reply) {
	votes := voteFinder{blocks: reply.Blocks}
	for _, run := range reply.Committed {
		e.itemsDone(r, itemTransfer, ledger.Committed, run, &votes)
	}
	for _, run := range reply.Voted {
		e.itemsDone(r, itemPrepare, ledger.Prepared, run, &votes)
	}
	for i := range reply.Results {
		res := &reply.Results[i]
		it := r.take(res.Item)
		switch {
		case it == nil || it.over():
		case r.kind == itemStatus:
			it.closed = true
			e.onStatus(it, res)
		case r.kind == itemCancel || r.kind == itemRefuse:
			// Copies of one question count once: tombstones are counted by shard.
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
	if r.open > 0 {
		return
	}
	if r.kind == itemTransfer {
		e.pace(r.server.shard, e.now-r.sent)
	}
	e.forget(r)
}

// take returns the item that an answer is for; nil: it has one, or was never asked.
func (r *request) take(n uint32) *item {
	if int(n) >= len(r.items) || r.items[n] == nil {
		return nil
	}
	it := r.items[n]
	r.items[n] = nil
	r.open--
	return it
}

// itemsDone hands a run of transfers that committed, or were voted YES on, to their coordinators.
func (e *Engine) itemsDone(r *request, kind itemKind, state ledger.TransferState, run wire.Run, votes *voteFinder) {
	if r.kind != kind {
		return
	}
	res := wire.Result{Code: ledger.ResultState, State: state}
	for n := run.First; n-run.First < run.Count && int(n) < len(r.items); n++ {
		if it := r.take(n); it != nil && !it.over() {
			e.onVote(r, it, &res, votes)
		}
	}
}

// deferTicks is the time that one more attempt at a deferred transfer can take. With less time left,
// the attempt would be in flight at the deadline, and the id would have to be used up.
const deferTicks = wire.DeferMs/10 + 50

// onVote hands a shard's answer to the transfer's coordinator.
func (e *Engine) onVote(r *request, it *item, res *wire.Result, votes *voteFinder) {
	t := it.transfer
	a := txn.Answer{
		Code: res.Code, State: res.State, Reason: res.Reason,
		Account: res.Account, Available: res.Available, Row: res.Row, TimeNs: res.TimeNs,
	}
	if t.coord.Cross() {
		a.Vote, a.Block = votes.find(it.shard.id, t.coord.Operation().ID(), t.coord.Digest())
	}
	if e.o.Trace {
		e.stepOf(t, answerStep(it.shard.id, &a, t.coord.Cross()))
	}
	var room [txn.MaxActions]txn.Action
	e.act(t, t.coord.OnAnswer(room[:0], it.shard.id, &a))
	dropped := res.Code == ledger.ResultDefer && res.Reason == ledger.ReasonTimedOut && (r.kind == itemTransfer || r.kind == itemPrepare)
	if dropped {
		t.coord.Refused()
	}
	switch {
	case t.over || it.group() != r.kind: // it asks something else by now
	case dropped && !t.coord.MayBeApplied() && e.now+deferTicks >= t.op.since+e.o.DeadlineTicks:
		e.endTransfer(t, &Result{
			Decision: txn.DecidedUnavailable, Operation: t.coord.Operation(), Cross: t.coord.Cross(), Shard: it.shard.id, Cause: CauseOther,
			Detail: fmt.Sprintf("%s cannot tell whether the funds are sufficient: another cluster has not reported the outcome of pending transfers on the account", it.shard.id),
		})
	case t.coord.Cross() && a.Vote == nil || res.State == ledger.None && res.Code != ledger.ResultConflict:
		e.retryLater(it, electionTicks) // no vote came of it
	default:
		it.closed = true
	}
}

// answerStep says what a shard answered, for the timeline. Shards vote only on transfers between them.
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

// onRefusal handles a status that holds for every item still open.
func (e *Engine) onRefusal(r *request, reply *wire.Reply) {
	e.forget(r)
	if reply.Status == wire.StatusBusy && r.kind.asks() {
		e.askLater(r, reply)
		return
	}
	e.refusedBy(r.server, reply)
	if r.kind == itemFinish {
		e.refinish(r.server.shard, r.chunk)
		return
	}
	sure := reply.Status != wire.StatusLost && reply.Status <= wire.StatusLost
	final := reply.Status == wire.StatusWrongShard || reply.Status == wire.StatusBadRequest
	for _, it := range r.items {
		if it == nil || it.over() {
			continue
		}
		if sure && (r.kind == itemTransfer || r.kind == itemPrepare) {
			it.transfer.coord.Refused()
		}
		switch {
		case it.group() != r.kind: // it asks something else by now
		case it.kind == itemCall && it.server != nil:
			e.complete(it.op, Result{Reply: reply, Server: r.server.id})
		case final && r.kind == itemRefuse: // before the upgrade is finished, a shard can only cancel
			it.reason = ledger.ReasonCancelled
			e.requeue(it)
		case final:
			e.refusedForGood(it, r.server, reply)
		default:
			e.requeue(it)
			if it.transfer != nil {
				e.shed(it.transfer)
			}
		}
	}
}

// asks reports whether a request of the kind is a question, whose cost servers bound: that one is too many says nothing of transfers.
func (k itemKind) asks() bool {
	return k != itemTransfer && k != itemPrepare && k != itemFinish
}

// Pauses before a question that a busy server refused is asked again, in ticks.
const (
	askPause    = 2 // doubled each time
	maxAskPause = 32
)

// askLater asks what a busy server refused again, after a growing pause. The operation's deadline ends it.
func (e *Engine) askLater(r *request, reply *wire.Reply) {
	s := r.server
	s.text = "is busy: " + reply.Text
	s.shard.text = fmt.Sprintf("server %s %s", s.id, s.text)
	for _, it := range r.items {
		if it == nil || it.over() {
			continue
		}
		e.retryLater(it, min(uint64(askPause)<<min(it.busy, 8), maxAskPause))
		it.busy++
	}
}

// refusedForGood ends what asking again cannot mend: the server's configuration or version
// disagrees with the client's.
func (e *Engine) refusedForGood(it *item, by *serverState, reply *wire.Reply) {
	it.closed = true
	switch it.op.kind {
	case opTransfer:
		switch t := it.transfer; {
		case !t.coord.Settling():
			e.expire(t)
		case !t.coord.MayBeApplied():
			e.giveUp(t)
		}
	case opSettle:
		// The other shards' answers may suffice; if not, the deadline ends it.
	case opCall:
		e.complete(it.op, Result{Reply: reply, Server: by.id})
	case opAudit:
		e.fail(it.op)
	default:
		panic("unreachable: op kind")
	}
}

// forget drops a request.
func (e *Engine) forget(r *request) {
	if e.requests.Remove(r.id) && r.kind == itemFinish {
		e.finishing--
	}
	r.lands()
}

// resend queues the open items of a request again. They may be appended by now: a copy is safe
// because of the ids.
func (e *Engine) resend(r *request) {
	if r.kind == itemFinish {
		e.forget(r)
		e.refinish(r.server.shard, r.chunk)
		return
	}
	for _, it := range r.items {
		if it != nil && it.group() == r.kind {
			e.requeue(it)
		}
	}
}

// voteFinder finds votes in the blocks of a reply. Each block has the order of the items, so if all say YES the next
// vote of some block is the one wanted. Else a table finds it: to search would take the square of the votes' number.
type voteFinder struct {
	blocks []txn.Block
	next   []int          // by block
	byID   ledger.IDTable // of the votes, counted through all blocks from 1 on, once made
	made   bool
}

func (f *voteFinder) find(s shard.ID, id ledger.TransferID, d ledger.Digest) (*txn.Vote, *txn.Block) {
	if f.next == nil {
		f.next = make([]int, len(f.blocks))
	}
	for i := range f.blocks {
		if v := f.at(i, f.next[i], s, &id, &d); v != nil {
			f.next[i]++
			return v, &f.blocks[i]
		}
	}
	n := f.place(id)
	for i := range f.blocks {
		if n >= len(f.blocks[i].Votes) {
			n -= len(f.blocks[i].Votes)
			continue
		}
		if v := f.at(i, n, s, &id, &d); v != nil {
			f.next[i] = n + 1
			return v, &f.blocks[i]
		}
		break
	}
	return nil, nil
}

// at returns the n-th vote of a block if it is the one wanted.
func (f *voteFinder) at(i, n int, s shard.ID, id *ledger.TransferID, d *ledger.Digest) *txn.Vote {
	b := &f.blocks[i]
	if b.Shard != s || n >= len(b.Votes) || b.Votes[n].ID != *id || b.Votes[n].Digest != *d {
		return nil
	}
	return &b.Votes[n]
}

// place returns where an id's vote stands, counted through all blocks; if it has none, behind them. Of several votes of one id,
// which no sound server sends, it is the first.
func (f *voteFinder) place(id ledger.TransferID) int {
	if !f.made {
		f.byID, f.made = ledger.NewIDTable(), true
		n := int32(0)
		for i := range f.blocks {
			for k := range f.blocks[i].Votes {
				n++
				f.byID.PutNew(f.blocks[i].Votes[k].ID, n)
			}
		}
	}
	if n := f.byID.Get(id); n > 0 {
		return int(n) - 1
	}
	return math.MaxInt
}
