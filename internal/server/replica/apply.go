package replica

import (
	"errors"
	"fmt"

	"raftbank/internal/core/ledger"
	"raftbank/internal/core/shard"
	"raftbank/internal/core/txn"
	"raftbank/internal/server/raftgroup"
)

// apply applies a committed entry to the ledger. If this leader proposed the entry, apply also
// answers the requests that wait for it.
func (r *Replica) apply(e raftgroup.Entry) {
	r.queries.spare.wrote = true
	entry := &r.scratch.entry
	if err := entry.Decode(e.Data); err != nil {
		if errors.Is(err, ledger.ErrFormat) { // the error names the version that wrote the entry, and the remedy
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
		if e.Index > r.Group.ReplaysTo() { // at a restart it would look like a new bank
			r.out.Event(raftgroup.LevelInfo, "bank opened", "index", e.Index, "term", raftgroup.Elections(e.Term))
		}
	}
	if len(r.state.BankAccounts()) > named {
		r.checkNames()
	}
	r.audits.observe(r.Group.Now(), r.state.Withholding() != 0)
	p := r.queue.popApplied(e.Term, entry.Seq)
	if len(entry.Commands) == 1 && entry.Commands[0].Kind == ledger.CmdPlacement { // queue.add puts it in an entry of its own
		r.syncPlacement(e.Index)
		if p != nil && p.then != nil {
			p.then(&results[0])
		}
		return
	}
	var waiters []waiter
	if p != nil {
		waiters = p.waiters
		r.refuseForMemory(p.refused...)
		if p.oldRefunds > 0 {
			r.lead.old.retry()
		}
	}
	// Outcomes in a replayed entry were counted by the process that first applied it.
	replayed := e.Index <= r.Group.ReplaysTo()
	rest, items := results, r.scratch.items[:0]
	for i := range entry.Commands {
		c := &entry.Commands[i]
		items = append(items, c.Items())
		r.observeResults(e.Index, c, rest[:items[i]])
		if !replayed {
			r.countOutcomes(c.Kind, rest[:items[i]])
		}
		rest = rest[items[i]:]
		if c.Kind == ledger.CmdChange {
			r.publishRevoked()
		}
	}
	r.scratch.items = items
	r.observeFinished(e.Index)
	// Answer only after the participant has seen the results of the whole entry. Answering may
	// defer a transfer, which asks the participant to settle the transfers that are prepared in the
	// ledger, so it must know all of them.
	for i := 0; i < len(entry.Commands) && waiters != nil; i++ {
		c := &entry.Commands[i]
		r.deliver(c, results[:items[i]], popWaiters(&waiters, items[i]))
		results = results[items[i]:]
	}
}

// observeFinished reports to the leader's participant which prepared transfers the entry at index
// has finished, and for which ones a FINISH had no effect. It also emits debug events.
func (r *Replica) observeFinished(index uint64) {
	done, insufficient := r.state.Finished()
	if r.lead.participant != nil {
		for _, c := range done {
			r.lead.participant.Finished(c.ID)
		}
		for _, id := range insufficient {
			r.lead.participant.FinishHadNoEffect(id)
		}
	}
	if r.options.Debug {
		// These events must not read stored data, because a read could hit a damaged block and
		// would change the caches.
		for _, c := range done {
			r.out.Event(raftgroup.LevelDebug, "finish", "txn", c.ID.String(), "index", index, "state", c.State.String(), "reason", c.Reason.String())
		}
	}
}

// observeResults reports the transfers that a command has prepared to the leader's participant. It
// also updates counters and emits events for votes and audit steps.
func (r *Replica) observeResults(index uint64, c *ledger.Command, results []ledger.Result) {
	records := c.Records
	for i := range results {
		res := &results[i]
		switch {
		case c.Kind == ledger.CmdPrepare:
			op, others := ledger.First(records)
			records = others
			if r.lead.participant != nil && res.Code == ledger.ResultState && res.State == ledger.Prepared {
				r.lead.participant.Voted(op, &c.Digests[i], res.Row, res.ActorLink)
			}
			if r.options.Debug {
				r.out.Event(raftgroup.LevelDebug, "vote", "txn", op.ID().String(), "index", index,
					"deferred", res.Code == ledger.ResultDefer, "state", res.State.String(), "reason", res.Reason.String())
			}
		case c.Kind == ledger.CmdTransfer && res.State == ledger.Prepared && r.lead.participant != nil:
			// The request had no amount, and asked to transfer the payer's whole available balance
			// to another shard. The ledger has determined the amount and voted yes.
			op := r.state.OperationOf(&r.state.Rows(res.Row, 1)[0])
			digest := op.Digest()
			r.lead.participant.Voted(op, &digest, res.Row, res.ActorLink)
		case res.Code == ledger.ResultUnknownHere:
			r.Group.Counters["unknown_here"]++
		case c.Kind == ledger.CmdBarrier && res.Code == ledger.ResultWithholding && res.Index == index:
			r.Group.Counters["audit_barriers"]++
			r.out.Event(raftgroup.LevelDebug, "audit: withholding replies", "number", res.Epoch, "index", index)
		case c.Kind == ledger.CmdVoid && res.Code == ledger.ResultVoid:
			r.Group.Counters["audit_voids"]++
			r.out.Event(raftgroup.LevelDebug, "audit: void", "number", res.Epoch, "index", index)
		case c.Kind == ledger.CmdRelease && res.Code == ledger.ResultReleased:
			r.out.Event(raftgroup.LevelDebug, "audit: released", "number", res.Epoch, "index", index)
		}
	}
}

// deliver passes each result of a command to the request that waits for it.
func (r *Replica) deliver(c *ledger.Command, results []ledger.Result, waiters []waiter) {
	at, rest := 0, c.Records
	for _, w := range waiters {
		for i := range int(w.count) {
			op := ledger.Operation(nil)
			if len(rest) > 0 {
				op, rest = ledger.First(rest)
			}
			if w.hasCaller {
				r.answer(c, at+i, op, &results[at+i], w.at(i))
			}
		}
		at += int(w.count)
	}
}

// at returns a waiter for only the i-th of w's items.
func (w waiter) at(i int) waiter {
	w.item, w.count = w.item+uint32(i), 1
	return w
}

// answer replies to the waiter of item i of a command, or defers the item. op is the item's
// operation, or nil if the command has no operations.
func (r *Replica) answer(c *ledger.Command, i int, op ledger.Operation, res *ledger.Result, w waiter) {
	if res.Code == ledger.ResultWrongShard { // the table changed between proposal and apply
		r.wrongShard(w.call)
		return
	}
	if res.Code == ledger.ResultDefer && op != nil {
		r.deferItem(deferralOf(c, i, op, w), res)
		return
	}
	switch c.Kind {
	case ledger.CmdTransfer:
		// A nonzero res.TimeNs means that the id was already in this state, so the item is a
		// duplicate.
		r.options.Keys.CompareText(r.state, op, res, res.TimeNs != 0)
		r.answerTransfer(op, nil, res, w)
	case ledger.CmdPrepare:
		r.options.Keys.CompareText(r.state, op, res, res.TimeNs != 0)
		r.answerTransfer(op, &c.Digests[i], res, w)
	case ledger.CmdPoison:
		r.answers.result(w.call, w.item, res)
		res.TextHash = r.storedTextHash(c.Poisons[i].ID, res)
		r.certify(w.call, c.Poisons[i].ID, c.Poisons[i].Digest, res, w.participants)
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

// answerTransfer replies with the result of a single-shard transfer, or of a PREPARE if digest is
// not nil. A new commit or a new yes vote is reported in compact form, as a run of item numbers.
// Other results are sent in full. The reply to a PREPARE also gets a certificate.
func (r *Replica) answerTransfer(op ledger.Operation, digest *ledger.Digest, res *ledger.Result, w waiter) {
	switch {
	case res.Code == ledger.ResultState && res.State == ledger.Committed && digest == nil && res.TimeNs == 0: // newly committed
		if op.AwaitsAmount() || op.PlacesHold() || op.AdjustsHold() { // the caller needs the amount or the row
			r.answers.replyWithCommitTime(w.call, res.DateNs)
			r.answers.result(w.call, w.item, res)
		} else {
			r.answers.committed(w.call, w.item, res.DateNs)
		}
	case op.AwaitsAmount():
		r.answers.result(w.call, w.item, res)
	case res.Code == ledger.ResultState && res.State == ledger.Prepared && res.TimeNs == 0: // a new yes vote
		r.answers.voted(w.call, w.item)
	default:
		r.answers.result(w.call, w.item, res)
	}
	if digest != nil {
		r.certify(w.call, op.ID(), *digest, res, r.lead.participant.Participants(op, digest))
	}
}

// certify adds to c's reply a certificate for what res proves about (id, d): YES, COMMITTED or
// ABORTED. It adds none if res proves no such fact, or if this server may not sign it yet (see
// entryToCertify). parts are the transfer's participants.
func (r *Replica) certify(c call, id ledger.TransferID, d ledger.Digest, res *ledger.Result, parts []shard.ID) {
	v := txn.Vote{ID: id, Digest: d, Epoch: res.Epoch}
	switch {
	case res.Code == ledger.ResultConflict:
		// Other content has taken the id permanently, so this shard can never vote yes on d.
		v.Fact, v.Reason = ledger.FactAborted, ledger.ReasonIDConflict
	case res.Code != ledger.ResultState || res.State == ledger.None:
		return
	case res.Reason == ledger.ReasonMoved:
		return // a split has moved the accounts; other shards must not record that as an abort
	case res.State != ledger.Aborted && !res.Available.IsZero() && !r.votedOn(id, d):
		return // d is a request without an amount; the vote covers the content with the amount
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
	if entry, ok := r.entryToCertify(id, res, parts); ok {
		r.answers.vote(c, parts, v, entry)
	}
}

// committedAlone reports whether the bank has split and the committed transfer id was a
// single-shard transfer. Its accounts may now be on two shards. The client then sends a retry as a
// PREPARE, and needs the original commit time in the certificate.
func (r *Replica) committedAlone(id ledger.TransferID) bool {
	if r.state.Version() == shard.FirstVersion {
		return false
	}
	o, _ := r.state.Lookup(id)
	return o.VotePos == o.FinalPos
}

// votedOn reports whether the content that this shard has stored under id has the digest d.
func (r *Replica) votedOn(id ledger.TransferID, d ledger.Digest) bool {
	o, _ := r.state.Lookup(id)
	return o.Operation().Digest() == d
}
