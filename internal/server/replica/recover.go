package replica

import (
	"fmt"
	"slices"

	"raftbank/internal/core/ledger"
	"raftbank/internal/core/shard"
	"raftbank/internal/core/wire"
)

// The leader's txn.Participant finishes cross-shard transfers. It normally gets the certificates
// from the client's FINISH. If the client goes silent, it asks the other shards for them. This file
// passes those messages to the participant, and turns its effects into proposals and messages.

// finish passes the certificates of a FINISH to the participant. It acknowledges them immediately,
// without waiting for the log, because recovery finishes the transfers if the certificates are lost
// or rejected with BUSY. A FINISH releases resources, so it is allowed twice the in-flight bytes of
// a request that starts a transfer.
func (r *Replica) finish(c call, m *wire.FinishRequest) {
	if !r.leading(c) {
		return
	}
	if r.queue.bytes > 2*r.options.Limits.InflightBytes {
		r.busy(c, "too much data is waiting to be committed")
		return
	}
	r.takeBlocks(c, m, m.Blocks)
	r.answers.ok(c)
}

// stepInquiryReply processes another shard's reply to an inquiry of this leader.
func (r *Replica) stepInquiryReply(from shard.ServerID, m *wire.Reply) {
	sender, ok := r.directory.ShardOf(from)
	if !ok || r.lead.participant == nil {
		return
	}
	if m.Leader != 0 {
		r.leaderHints[sender] = m.Leader
		r.lead.participant.Heard(sender)
	}
	if m.Table.Version() > r.smap.Version() { // the participant asks again once the table is applied
		r.adoptTable(call{}, &m.Table, func() {})
		return
	}
	ids, asked, ok := r.lead.participant.Inquired(m.Request)
	if !ok || asked != sender {
		return
	}
	switch m.Status {
	case wire.StatusWrongShard:
		if m.Table.Version() < r.smap.Version() { // the other shard is behind: send it the table, under the inquiry's request number
			r.out.Send(from, &wire.TableRequest{Request: m.Request, Shard: asked, Placement: r.smap.Version(), Table: r.table})
		}
	case wire.StatusOK:
		if len(m.Table.Splits) > 0 { // this acknowledges the table sent above
			r.lead.participant.Reask(m.Request)
			return
		}
		for i := range m.Results {
			res := &m.Results[i]
			if res.Code == ledger.ResultState && res.State == ledger.None && int(res.Item) < len(ids) {
				r.lead.participant.NotVoted(asked, m.Request, ids[res.Item])
			}
		}
		r.takeBlocks(call{}, m, m.Blocks)
	case wire.StatusNotLeader:
		// Retry immediately if the reply names another leader. Otherwise the participant's own
		// retry is broadcast, and reaches the leader that way.
		if m.Leader != 0 && m.Leader != from {
			r.lead.participant.Reask(m.Request)
		}
	default:
	}
}

// drainParticipant turns the participant's effects into proposals, messages and answers.
func (r *Replica) drainParticipant() {
	if r.lead.participant == nil {
		return
	}
	e := r.lead.participant.Take()
	for _, a := range e.Asks {
		r.Group.Counters["inquiries"] += uint64(len(a.Items))
		r.sendToShard(a.Shard, &wire.InquireRequest{
			Request: a.Seq, Shard: a.Shard, Placement: r.smap.Version(),
			Poison: a.Poison, Reason: ledger.ReasonTimedOut, Items: a.Items,
		})
	}
	for _, s := range e.Settled {
		switch w := r.settling.take(s); {
		case w == nil:
		case w.kind == settleDeferral: // not answerOrDelay, whose BUSY would also reject the request's other transfers
			w.done(s)
		default:
			r.answerOrDelay(w.call, func() { w.done(s) })
		}
	}
	// Each item is charged 96 bytes, which reflects the cost of applying a FINISH, not its encoded
	// size.
	for part := range slices.Chunk(e.Aborts, 4096) {
		r.Group.Counters["finishes"] += uint64(len(part))
		r.queue.add(ledger.Command{Kind: ledger.CmdFinish, Finishes: part}, noWaiter(len(part)), 96*len(part))
	}
	for runs := e.Commits; len(runs) > 0; {
		var finish ledger.Command
		finish, runs = ledger.NextFinish(runs, r.state.Marks().Level)
		n := finish.Items()
		r.Group.Counters["finishes"] += uint64(n)
		r.queue.add(finish, noWaiter(n), 96*n)
	}
	for _, id := range e.Suspects {
		r.reads.addUnversioned(call{}, func() { r.checkSuspect(id) })
	}
}

// checkSuspect runs at a read index, for a transfer on which this shard has certified a yes vote.
// If the state does not know the transfer, a committed entry has been lost, and it raises the
// alarm.
func (r *Replica) checkSuspect(id ledger.TransferID) {
	if _, known := r.state.Lookup(id); !known {
		r.Group.RaiseAlarm(fmt.Sprintf("%s certified a vote for transfer %s, which is not in its log", r.options.Shard, id))
	}
}

// sendToShard sends a message to the last known leader of a shard, or to all of its servers if no
// leader is known.
func (r *Replica) sendToShard(id shard.ID, m wire.Message) {
	if leader := r.leaderHints[id]; leader != 0 {
		delete(r.leaderHints, id) // use a hint only once, in case that server no longer answers
		r.out.Send(leader, m)
		return
	}
	for _, s := range r.directory.Servers(id) {
		r.out.Send(s.ID, m)
	}
}
