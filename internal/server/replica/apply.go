package replica

import (
	"errors"
	"fmt"

	"raftbank/internal/core/ledger"
	"raftbank/internal/core/shard"
	"raftbank/internal/core/txn"
	"raftbank/internal/server/raftgroup"
)

// apply applies a committed entry and answers those who wait for it.
func (r *Replica) apply(e raftgroup.Entry) {
	entry := &r.scratch.entry
	if err := entry.Decode(e.Data); err != nil {
		if errors.Is(err, ledger.ErrFormat) { // it says which version wrote the entry, and what to do
			r.out.Fail(fmt.Errorf("cannot apply entry %d of %s: %w", e.Index, r.options.Shard, err))
			return
		}
		r.out.Fail(fmt.Errorf("entry %d of %s cannot be read: %w. No later entry was applied. "+
			"Keep the data directory, and check whether a newer version of raftbank wrote it", e.Index, r.options.Shard, err))
		return
	}
	opened, named := r.state.Genesis() != nil, len(r.state.BankAccounts())
	results := r.state.ApplyEncoded(e.Index, e.Term, entry, e.Data)
	if g := r.state.Genesis(); !opened && g != nil {
		r.checkGenesis(g)
		r.out.Event(raftgroup.LevelInfo, "bank opened", "index", e.Index, "term", raftgroup.Elections(e.Term))
	}
	if len(r.state.BankAccounts()) > named {
		r.checkNames()
	}
	r.audits.see(r.Group.Now(), r.state.Withholding() != 0)
	p := r.queue.take(e.Term, entry.Seq)
	if len(entry.Commands) == 1 && entry.Commands[0].Kind == ledger.CmdPlacement { // queue.add gives it an entry of its own
		r.followPlacement(e.Index)
		if p != nil && p.then != nil {
			p.then(&results[0])
		}
		return
	}
	var waiters []waiter
	if p != nil {
		waiters = p.waiters
		r.refuseForMemory(p.refused...)
	}
	replayed := e.Index <= r.Group.ReplaysTo() // an earlier process has counted it
	rest, items := results, r.scratch.items[:0]
	for i := range entry.Commands {
		c := &entry.Commands[i]
		items = append(items, c.Items())
		r.follow(e.Index, c, rest[:items[i]])
		if !replayed {
			r.countEnds(c.Kind, rest[:items[i]])
		}
		rest = rest[items[i]:]
		if c.Kind == ledger.CmdChange {
			r.tellRevoked()
		}
	}
	r.scratch.items = items
	r.followFinished(e.Index)
	// Answers come last: what a deferral finds prepared, the participant must know, and all of the entry is applied.
	for i := 0; i < len(entry.Commands) && waiters != nil; i++ {
		c := &entry.Commands[i]
		r.deliver(c, results[:items[i]], waitersFor(&waiters, items[i]))
		results = results[items[i]:]
	}
}

// followFinished tells the leader's participant and the log which transfers are prepared no more.
func (r *Replica) followFinished(index uint64) {
	done, insufficient := r.state.Finished()
	if r.lead.part != nil {
		for _, c := range done {
			r.lead.part.Finished(c.ID)
		}
		for _, id := range insufficient {
			r.lead.part.Insufficient(id)
		}
	}
	if r.options.Debug {
		// Logging must not read stored data: a read can meet damage, and changes what is cached.
		for _, c := range done {
			r.out.Event(raftgroup.LevelDebug, "finish", "txn", c.ID.String(), "index", index, "state", c.State.String(), "reason", c.Reason.String())
		}
	}
}

// follow tells the participant what is prepared now, and the log what has happened.
func (r *Replica) follow(index uint64, c *ledger.Command, results []ledger.Result) {
	records := c.Records
	for i := range results {
		res := &results[i]
		switch {
		case c.Kind == ledger.CmdPrepare:
			op, others := ledger.First(records)
			records = others
			if r.lead.part != nil && res.Code == ledger.ResultState && res.State == ledger.Prepared {
				r.lead.part.Voted(op, &c.Digests[i], res.Row, res.ActorLink)
			}
			if r.options.Debug {
				r.out.Event(raftgroup.LevelDebug, "vote", "txn", op.ID().String(), "index", index,
					"deferred", res.Code == ledger.ResultDefer, "state", res.State.String(), "reason", res.Reason.String())
			}
		case c.Kind == ledger.CmdTransfer && res.State == ledger.Prepared && r.lead.part != nil:
			// The shard has fixed the amount of a transfer of everything available, and voted on it.
			op := r.state.OperationOf(&r.state.Rows(res.Row, 1)[0])
			digest := op.Digest()
			r.lead.part.Voted(op, &digest, res.Row, res.ActorLink)
		case res.Code == ledger.ResultUnknownHere:
			r.Group.Counters["unknown_here"]++
		case c.Kind == ledger.CmdBarrier && res.Code == ledger.ResultWithholding && res.Index == index:
			r.Group.Counters["audit_barriers"]++
			r.out.Event(raftgroup.LevelInfo, "audit: withholding replies", "number", res.Epoch, "index", index)
		case c.Kind == ledger.CmdVoid && res.Code == ledger.ResultVoid:
			r.Group.Counters["audit_voids"]++
			r.out.Event(raftgroup.LevelInfo, "audit: void", "number", res.Epoch, "index", index)
		case c.Kind == ledger.CmdRelease && res.Code == ledger.ResultReleased:
			r.out.Event(raftgroup.LevelInfo, "audit: released", "number", res.Epoch, "index", index)
		}
	}
}

// deliver answers those who wait for a command's items.
func (r *Replica) deliver(c *ledger.Command, results []ledger.Result, waiters []waiter) {
	at, rest := 0, c.Records
	for _, w := range waiters {
		for i := range int(w.count) {
			op := ledger.Operation(nil)
			if len(rest) > 0 {
				op, rest = ledger.First(rest)
			}
			if w.some {
				r.answer(c, at+i, op, &results[at+i], w.at(i))
			}
		}
		at += int(w.count)
	}
}

// at returns the waiter for the i-th of the items.
func (w waiter) at(i int) waiter {
	w.item, w.count = w.item+uint32(i), 1
	return w
}

// answer answers who waits for item i of a command. op is the item, if it is an operation.
func (r *Replica) answer(c *ledger.Command, i int, op ledger.Operation, res *ledger.Result, w waiter) {
	if res.Code == ledger.ResultWrongShard { // the table changed while the command was on its way
		r.wrongShard(w.call)
		return
	}
	if res.Code == ledger.ResultDefer && op != nil {
		r.deferItem(deferralOf(c, i, op, w), res)
		return
	}
	switch c.Kind {
	case ledger.CmdTransfer:
		r.options.Keys.CompareText(r.state, op, res, res.TimeNs != 0)
		r.answerTransfer(op, nil, res, w)
	case ledger.CmdPrepare:
		r.options.Keys.CompareText(r.state, op, res, res.TimeNs != 0)
		r.answerTransfer(op, &c.Digests[i], res, w)
	case ledger.CmdPoison:
		r.answers.result(w.call, w.item, res)
		res.TextHash = r.storedTextHash(c.Poisons[i].ID, res)
		r.certify(w.call, c.Poisons[i].ID, c.Poisons[i].Digest, res, w.parts)
	case ledger.CmdCancel, ledger.CmdChange:
		r.answers.result(w.call, w.item, res)
	case ledger.CmdBarrier, ledger.CmdVoid, ledger.CmdRelease, ledger.CmdAllocate:
		r.answers.audit(w.call, res)
		if res.Code == ledger.ResultAllocated {
			r.answers.vote(w.call, nil, txn.Vote{Fact: ledger.FactNumber, Epoch: res.Epoch}, r.newestEntry())
		}
	case ledger.CmdGreet:
		r.answerGreet(shard.ServerID(w.call.server), c.Greetings[i].Shard, w.call.request)
	case ledger.CmdFinish, ledger.CmdFinishVotes, ledger.CmdGenesis, ledger.CmdPlacement:
		panic("unreachable: nobody waits for it")
	}
}

// answerTransfer answers a transfer, or a PREPARE if it has a digest, with what this shard holds for it.
func (r *Replica) answerTransfer(op ledger.Operation, digest *ledger.Digest, res *ledger.Result, w waiter) {
	switch {
	case res.Code == ledger.ResultState && res.State == ledger.Committed && digest == nil && res.TimeNs == 0: // else it had committed before
		if op.AwaitsAmount() || op.PlacesHold() || op.AdjustsHold() { // the answer carries the amount, or the row
			r.answers.date(w.call, res.DateNs)
			r.answers.result(w.call, w.item, res)
		} else {
			r.answers.committed(w.call, w.item, res.DateNs)
		}
	case op.AwaitsAmount():
		r.answers.result(w.call, w.item, res)
	case res.Code == ledger.ResultState && res.State == ledger.Prepared && res.TimeNs == 0: // else it had voted before
		r.answers.voted(w.call, w.item)
	default:
		r.answers.result(w.call, w.item, res)
	}
	if digest != nil {
		r.certify(w.call, op.ID(), *digest, res, r.lead.part.Participants(op, digest))
	}
}

// certify adds the fact that a result for (id, digest) states, if it states one.
func (r *Replica) certify(c call, id ledger.TransferID, d ledger.Digest, res *ledger.Result, parts []shard.ID) {
	v := txn.Vote{ID: id, Digest: d, Epoch: res.Epoch}
	switch {
	case res.Code == ledger.ResultConflict:
		// The id is taken for ever by other content: this content can never be voted on here.
		v.Fact, v.Reason = ledger.FactAborted, ledger.ReasonIDConflict
	case res.Code != ledger.ResultState || res.State == ledger.None:
		return
	case res.Reason == ledger.ReasonMoved:
		return // it is not the transfer's outcome, and another shard must not record it as one
	case res.State != ledger.Aborted && !res.Available.IsZero() && !r.votedOn(id, d):
		return // d is a request to transfer everything; the vote is on the transfer with its amount
	case res.State == ledger.Prepared:
		v.Fact = ledger.FactYes
	case res.State == ledger.Committed:
		v.Fact = ledger.FactCommitted
	case res.State == ledger.Aborted:
		v.Fact, v.Reason = ledger.FactAborted, res.Reason
	}
	if res.Timed && v.Fact != ledger.FactAborted {
		v.TimeNs, v.TextHash = res.DateNs, res.TextHash
		v.TextHash ^= r.scratch.actors.Hash(r.options.Keys, r.storedActor(res))
	} else if v.Fact == ledger.FactCommitted && r.committedAlone(id) {
		v.TimeNs = res.DateNs
	}
	if entry, ok := r.evidence(id, res, parts); ok {
		r.answers.vote(c, parts, v, entry)
	}
}

// committedAlone reports whether a committed transfer had no other participant, in a bank that has
// split. Its accounts may be on two shards now, and then a retry gets the commit time from their certificates.
func (r *Replica) committedAlone(id ledger.TransferID) bool {
	if r.state.Version() == shard.FirstVersion {
		return false
	}
	o, _ := r.state.Lookup(id)
	return o.VotePos == o.FinalPos
}

// votedOn reports whether the content that this shard has stored under an id has exactly this digest.
func (r *Replica) votedOn(id ledger.TransferID, d ledger.Digest) bool {
	o, _ := r.state.Lookup(id)
	return o.Operation().Digest() == d
}
