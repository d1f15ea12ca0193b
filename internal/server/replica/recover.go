package replica

import (
	"fmt"
	"slices"

	"raftbank/internal/core/ledger"
	"raftbank/internal/core/shard"
	"raftbank/internal/core/wire"
)

// The leader's participant (package txn) finishes transfers between shards: on the word of the client, or if that is silent, on the word
// of the other shards, which it asks. Here its wishes become proposals and messages.

// finish takes certified facts. They are answered at once: recovery guards what they enable, and so it does
// if they are refused for want of room. They have twice the room of what begins transfers, since a FINISH
// ends one.
func (r *Replica) finish(c call, m *wire.FinishRequest) {
	if !r.leading(c) {
		return
	}
	if r.queue.bytes > 2*r.options.Limits.InflightBytes {
		r.busy(c, "too much data is waiting to be committed")
		return
	}
	r.lead.part.Facts(m.Blocks)
	r.answers.ok(c)
}

// stepInquiryReply takes another shard's answer to this leader's inquiry.
func (r *Replica) stepInquiryReply(from shard.ServerID, m *wire.Reply) {
	sender, ok := r.directory.ShardOf(from)
	if !ok || r.lead.part == nil {
		return
	}
	if m.Leader != 0 {
		r.guess[sender] = m.Leader
	}
	if m.Table.Version() > r.smap.Version() { // the participant asks again once the table is applied
		r.adopt(call{}, &m.Table, func() {})
		return
	}
	ids, asked, ok := r.lead.part.Inquired(m.Request)
	if !ok || asked != sender {
		return
	}
	switch m.Status {
	case wire.StatusWrongShard:
		if m.Table.Version() < r.smap.Version() { // the reply to this has the inquiry's number
			r.out.Send(from, &wire.TableRequest{Header: wire.Header{Request: m.Request, Shard: asked, Placement: r.smap.Version()}, Table: r.table})
		}
	case wire.StatusOK:
		if len(m.Table.Splits) > 0 { // the shard has logged the table
			r.lead.part.Reask(m.Request)
			return
		}
		for i := range m.Results {
			res := &m.Results[i]
			if res.Code == ledger.ResultState && res.State == ledger.None && int(res.Item) < len(ids) {
				r.lead.part.NotVoted(asked, m.Request, ids[res.Item])
			}
		}
		r.lead.part.Facts(m.Blocks)
	case wire.StatusNotLeader:
		// A broadcast reaches the leader anyway; after a wrong guess ask again at once.
		if m.Leader != 0 && m.Leader != from {
			r.lead.part.Reask(m.Request)
		}
	default:
	}
}

// drainParticipant turns the participant's effects into proposals, messages and answers.
func (r *Replica) drainParticipant() {
	if r.lead.part == nil {
		return
	}
	e := r.lead.part.Take()
	for _, a := range e.Asks {
		r.Group.Counters["inquiries"] += uint64(len(a.Items))
		r.tellShard(a.Shard, &wire.InquireRequest{
			Header: wire.Header{Request: a.Seq, Shard: a.Shard, Placement: r.smap.Version()},
			Poison: a.Poison, Reason: ledger.ReasonTimedOut, Items: a.Items,
		})
	}
	for _, s := range e.Settled {
		switch w := r.settling.take(s); {
		case w == nil:
		case w.kind == settleDeferral: // BUSY would also refuse the request's other transfers
			w.done(s)
		default:
			r.answerOrDelay(w.call, func() { w.done(s) })
		}
	}
	// What counts as a FINISH's size is what applying it costs.
	for part := range slices.Chunk(e.Finishes, 4096) {
		r.Group.Counters["finishes"] += uint64(len(part))
		r.queue.add(ledger.Command{Kind: ledger.CmdFinish, Finishes: part}, nobody(len(part)), 96*len(part))
	}
	for runs := e.Votes; len(runs) > 0; {
		var finish ledger.Command
		finish, runs = ledger.NextFinish(runs, r.state.Marks().Level)
		n := finish.Items()
		r.Group.Counters["finishes"] += uint64(n)
		r.queue.add(finish, nobody(n), 96*n)
	}
	for _, id := range e.Suspects {
		r.reads.addUnversioned(call{}, func() { r.judgeSuspect(id) })
	}
}

// judgeSuspect stops serving if the shard certified a YES that a linearizable state does not hold.
func (r *Replica) judgeSuspect(id ledger.TransferID) {
	if _, known := r.state.Lookup(id); !known {
		r.Group.Raise(fmt.Sprintf("%s certified a vote for transfer %s, which is not in its log", r.options.Shard, id))
	}
}

// tellShard sends a message to the believed leader of a shard, or to all its servers.
func (r *Replica) tellShard(id shard.ID, m wire.Message) {
	if leader := r.guess[id]; leader != 0 {
		delete(r.guess, id) // one that does not answer must not be believed for ever
		r.out.Send(leader, m)
		return
	}
	for _, s := range r.directory.Servers(id) {
		r.out.Send(s.ID, m)
	}
}
