package replica

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"raftbank/internal/core/ledger"
	"raftbank/internal/core/shard"
	"raftbank/internal/core/wire"
	"raftbank/internal/server/raftgroup"
	"raftbank/internal/support/invariant"
)

// A new leader greets every other shard: this is what we know of your log, what do you know of ours? The answer comes out of the other shard's log, and
// from then on certificates of earlier terms have no effect there. Whoever lacks an entry that the other one knows has lost data. Until a shard has
// answered, this one writes no vote and no tombstone for transfers with it: they would hide what was lost. All else goes on, and every
// leader answers at once, so shards never wait for each other in a circle. models/greet.pml searches this.
//
// Greetings and their answers carry the sender's table, which the receiver logs first. That is how
// the other shards learn of a child, and how a parent finds out that it has lost its SPLIT.

// greetEveryTicks is how often a shard that does not answer is asked again: 100 ms.
const greetEveryTicks = 2

// greet asks the shards that have not answered.
func (r *Replica) greet() {
	for _, id := range slices.Sorted(maps.Keys(r.lead.ungreeted)) {
		r.greetShard(id)
	}
}

func (r *Replica) greetShard(id shard.ID) {
	r.tellShard(id, &wire.Greet{Shard: r.options.Shard, Term: r.lead.term, Known: r.state.Witness(id).Newest, Table: r.table})
}

// greeted reports whether another shard has answered this leader.
func (r *Replica) greeted(id shard.ID) bool { return !r.lead.ungreeted[id] }

// greetedAll reports whether all of some shards have.
func (r *Replica) greetedAll(ids []shard.ID) bool {
	return len(r.lead.ungreeted) == 0 || !slices.ContainsFunc(ids, func(id shard.ID) bool { return r.lead.ungreeted[id] })
}

// mayVote reports whether this leader may vote on a transfer between some shards.
func (r *Replica) mayVote(parts []shard.ID) bool {
	return r.greetedAll(parts)
}

// mayPoison reports whether this leader may write a tombstone for a transfer between some shards.
func (r *Replica) mayPoison(parts ...shard.ID) bool {
	return r.greetedAll(parts)
}

// evidence returns the log entry that a certificate about a known id names, and false if this server
// must not sign one yet.
//
// The other shards keep only the highest entry that they have seen. If this shard was rolled back, an
// entry written since could replace the lost one there and hide the loss. So until the participants
// have answered its greeting, a server certifies only its shard's vote, and names the entry of that
// vote: the leader that wrote it had been answered. A tombstone, or a row with other content, may
// have been written without their answer.
func (r *Replica) evidence(id ledger.TransferID, res *ledger.Result, parts []shard.ID) (ledger.EntryID, bool) {
	if r.lead.part != nil && r.greetedAll(parts) {
		return r.newestEntry(), true
	}
	o, _ := r.state.Lookup(id)
	if res.Code == ledger.ResultConflict || !o.HasRecord {
		return ledger.EntryID{}, false
	}
	vote := &r.state.Rows(o.VotePos, 1)[0]
	if term, ok := r.state.TermAt(vote.Index); !ok || term != vote.Term {
		return ledger.EntryID{}, true // the row is very old, or came from a restore
	}
	return ledger.EntryID{Index: vote.Index, Term: vote.Term}, true
}

// newestEntry returns the last entry that this server has applied.
func (r *Replica) newestEntry() ledger.EntryID {
	index, term := r.state.Applied()
	return ledger.EntryID{Index: index, Term: term}
}

// stepGreet takes the question of another shard's leader, or of a server whose cluster has no log yet.
func (r *Replica) stepGreet(from shard.ServerID, m *wire.Greet) {
	r.followLeadership()
	newer := m.Table.Version() > r.smap.Version() // then the directory may lack the sender
	if sender, ok := r.directory.ShardOf(from); !newer && (!ok || sender != m.Shard || m.Shard == r.options.Shard) {
		r.Group.Counters["bad_messages"]++
		return
	}
	if r.lead.part == nil {
		r.out.Send(from, &wire.GreetReply{
			Shard: r.options.Shard, Term: m.Term, State: wire.GreetNotLeader, Leader: r.Group.Leader()})
		return
	}
	if newer {
		r.judgeBelowLevel(m.Shard, m.Known)
		r.adopt(call{}, &m.Table, func() { r.stepGreet(from, m) })
		return
	}
	r.reads.addUnversioned(call{}, func() { r.takeGreeting(from, m) })
}

// takeGreeting notes a greeting at a read point that is applied: before the answer, this shard must hold what the asker's knows of it.
func (r *Replica) takeGreeting(from shard.ServerID, m *wire.Greet) {
	if r.lead.part == nil || r.lostTo(m.Shard, m.Known) {
		return // it is asked again
	}
	g := ledger.Greeting{Shard: m.Shard, Term: m.Term}
	r.queue.add(ledger.Command{Kind: ledger.CmdGreet, Greetings: []ledger.Greeting{g}}, []waiter{one(call{server: uint32(from), request: m.Term}, 0)}, 64)
}

// answerGreet tells another shard what the log says of it. It tells nothing of any transfer, so no audit withholds it.
func (r *Replica) answerGreet(to shard.ServerID, of shard.ID, term uint64) {
	r.out.Send(to, &wire.GreetReply{
		Shard: r.options.Shard, Term: term, State: wire.GreetAnswered, Witness: r.state.Witness(of), Table: r.table})
}

// stepGreetReply takes an answer. Whether this shard has the entry that it names is read linearizably: a leader that was deposed and does
// not know it lacks entries that nobody has lost.
func (r *Replica) stepGreetReply(from shard.ServerID, m *wire.GreetReply) {
	sender, ok := r.directory.ShardOf(from)
	if !ok || sender != m.Shard || r.lead.part == nil || m.Term != r.lead.term || r.greeted(m.Shard) {
		return
	}
	switch {
	case m.State == wire.GreetNotLeader && m.Leader != 0 && m.Leader != from:
		r.guess[m.Shard] = m.Leader
		r.greetShard(m.Shard)
	case m.State != wire.GreetAnswered:
	case m.Table.Version() > r.smap.Version():
		// The sender's child may be the only shard that knows of a lost entry, so it must be greeted too.
		r.judgeBelowLevel(m.Shard, m.Witness.Newest)
		r.adopt(call{}, &m.Table, func() { r.stepGreetReply(from, m) })
	case m.Witness.GreetedIn > r.lead.term:
		// A later leader was there: of disks that were put back since. This one goes on above it.
		r.Group.Adopt(m.Witness.GreetedIn)
	default:
		r.reads.addUnversioned(call{}, func() { r.judgeWitness(m.Shard, m.Witness.Newest) })
	}
}

// judgeWitness compares what another shard knows with the applied state, which holds all that was committed.
func (r *Replica) judgeWitness(other shard.ID, e ledger.EntryID) {
	if r.lead.part != nil && !r.greeted(other) && !r.lostTo(other, e) {
		delete(r.lead.ungreeted, other)
	}
}

// judgeBelowLevel looks for lost data in a greeting or an answer whose table this shard cannot log.
// All shards had the format level before the split, so this one has probably been rolled back.
func (r *Replica) judgeBelowLevel(other shard.ID, e ledger.EntryID) {
	if r.state.Marks().Level >= ledger.LevelFacts {
		return
	}
	r.reads.addUnversioned(call{}, func() {
		if r.lead.part != nil {
			r.lostTo(other, e)
		}
	})
}

// lostTo raises the alarm if the applied state lacks an entry of this shard's log that another shard knows.
func (r *Replica) lostTo(other shard.ID, e ledger.EntryID) bool {
	if applied, _ := r.state.Applied(); e.Index <= applied && !r.Group.Lacks(e) {
		return false
	}
	invariant.Sometimes("replica: another shard knows an entry that this one has lost")
	r.Group.Raise(fmt.Sprintf("%s has finished transfers based on entry %d of term %d of %s, but that entry is missing from the log",
		other, e.Index, raftgroup.Elections(e.Term), r.options.Shard))
	return true
}

// waitsForGreetings names the shards that have not answered; "": all have.
func (r *Replica) waitsForGreetings() string {
	if len(r.lead.ungreeted) == 0 {
		return ""
	}
	var names []string
	for _, id := range slices.Sorted(maps.Keys(r.lead.ungreeted)) {
		names = append(names, id.String())
	}
	return fmt.Sprintf("the new leader of %s is waiting for an answer from %s", r.options.Shard, strings.Join(names, ", "))
}
