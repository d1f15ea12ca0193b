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

// Greetings detect that a shard has lost committed entries, for example because its disks were
// rolled back (docs/internals/protocol/lost-data.md; models/greet.pml).
//
// Each shard records a witness for every other shard: the newest entry of that shard's log that it
// has seen in a certificate. A new leader sends a greeting with its term and its witness to every
// other shard. The receiver logs the greeting, ignores the sender's certificates of earlier terms
// from then on, and replies with its own witness. If either side lacks the entry that the other has
// witnessed, it has lost data and raises the alarm.
//
// Until a shard has answered, the new leader writes no vote and no tombstone for transfers that
// involve that shard, because they could hide the loss. It serves everything else, and it answers
// greetings without waiting for answers to its own, so shards cannot deadlock.
//
// Greetings and their answers carry the sender's placement table, which the receiver logs first if
// it is newer. That is how the other shards learn of a shard created by a split (a child), and how
// the shard that was split (the parent) finds out that it has lost its SPLIT entry.

// greetEveryTicks is how often an unanswered greeting is sent again: every 100 ms.
const greetEveryTicks = 2

// greet sends a greeting to every shard that has not answered yet.
func (r *Replica) greet() {
	for _, id := range slices.Sorted(maps.Keys(r.lead.ungreeted)) {
		r.greetShard(id)
	}
}

func (r *Replica) greetShard(id shard.ID) {
	r.sendToShard(id, &wire.Greet{Shard: r.options.Shard, Term: r.lead.term, Known: r.state.Witness(id).Newest, Table: r.table})
}

// greeted reports whether another shard has answered this leader's greeting.
func (r *Replica) greeted(id shard.ID) bool { return !r.lead.ungreeted[id] }

// greetedAll reports whether all of the given shards have answered this leader's greeting.
func (r *Replica) greetedAll(ids []shard.ID) bool {
	return len(r.lead.ungreeted) == 0 || !slices.ContainsFunc(ids, func(id shard.ID) bool { return r.lead.ungreeted[id] })
}

// mayVote reports whether this leader may vote on a transfer with the given participants.
func (r *Replica) mayVote(parts []shard.ID) bool {
	return r.greetedAll(parts)
}

// mayPoison reports whether this leader may write a tombstone, a permanent no vote, for a transfer
// with the given participants. They must all have answered its greeting. Otherwise this shard may
// have lost a yes vote that one of them has seen, and the tombstone would contradict that vote.
func (r *Replica) mayPoison(parts ...shard.ID) bool {
	return r.greetedAll(parts)
}

// entryToCertify returns the log entry to name in a certificate about a known id. It returns false
// if this server must not sign a certificate yet.
//
// The other shards keep only the highest entry that they have seen. If this shard was rolled back,
// an entry written after the rollback could replace the lost one in their witnesses, and hide the
// loss. So a server names its newest entry only if it is the leader and all participants have
// answered its greeting.
//
// Any other server certifies only its shard's vote, and names the entry of that vote. That is safe
// because the participants had answered the greeting of the leader that wrote the vote. It does not
// certify a tombstone or a conflict, since those rows may have been written before any answer.
func (r *Replica) entryToCertify(id ledger.TransferID, res *ledger.Result, parts []shard.ID) (ledger.EntryID, bool) {
	if r.lead.participant != nil && r.greetedAll(parts) {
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

// stepGreet processes a greeting from another shard's leader, or from a server whose cluster has no
// log yet.
func (r *Replica) stepGreet(from shard.ServerID, m *wire.Greet) {
	r.syncLeadership()
	newer := m.Table.Version() > r.smap.Version() // if so, the directory may not list the sender yet
	if sender, ok := r.directory.ShardOf(from); !newer && (!ok || sender != m.Shard || m.Shard == r.options.Shard) {
		r.Group.Counters["bad_messages"]++
		return
	}
	if r.lead.participant == nil {
		r.out.Send(from, &wire.GreetReply{
			Shard: r.options.Shard, Term: m.Term, State: wire.GreetNotLeader, Leader: r.Group.Leader()})
		return
	}
	if newer {
		r.checkWitnessBelowLevel(m.Shard, m.Known)
		r.adoptTable(call{}, &m.Table, func() { r.stepGreet(from, m) })
		return
	}
	r.reads.addUnversioned(call{}, func() { r.logGreeting(from, m) })
}

// logGreeting runs at a read index. It checks that this shard still has the entry that the sender's
// shard has witnessed, and proposes the greeting. answerGreet replies once that is applied.
func (r *Replica) logGreeting(from shard.ServerID, m *wire.Greet) {
	if r.lead.participant == nil || r.alarmIfLost(m.Shard, m.Known) {
		return // the sender will retry
	}
	g := ledger.Greeting{Shard: m.Shard, Term: m.Term}
	r.queue.add(ledger.Command{Kind: ledger.CmdGreet, Greetings: []ledger.Greeting{g}}, []waiter{oneWaiter(call{server: uint32(from), request: m.Term}, 0)}, 64)
}

// answerGreet replies to a greeting with this shard's witness for the sender's shard. The reply
// reveals nothing about any transfer, so it is not withheld during an audit.
func (r *Replica) answerGreet(to shard.ServerID, sender shard.ID, term uint64) {
	r.out.Send(to, &wire.GreetReply{
		Shard: r.options.Shard, Term: term, State: wire.GreetAnswered, Witness: r.state.Witness(sender), Table: r.table})
}

// stepGreetReply processes the answer to a greeting. The witnessed entry is checked with a
// linearizable read. Otherwise a leader that has been deposed without knowing it could mistake its
// successor's entries for lost ones.
func (r *Replica) stepGreetReply(from shard.ServerID, m *wire.GreetReply) {
	sender, ok := r.directory.ShardOf(from)
	if !ok || sender != m.Shard || r.lead.participant == nil || m.Term != r.lead.term || r.greeted(m.Shard) {
		return
	}
	switch {
	case m.State == wire.GreetNotLeader && m.Leader != 0 && m.Leader != from:
		r.leaderHints[m.Shard] = m.Leader
		r.greetShard(m.Shard)
	case m.State != wire.GreetAnswered:
	case m.Table.Version() > r.smap.Version():
		// The sender's child may be the only shard that knows of a lost entry, so it must be greeted too.
		r.checkWitnessBelowLevel(m.Shard, m.Witness.Newest)
		r.adoptTable(call{}, &m.Table, func() { r.stepGreetReply(from, m) })
	case m.Witness.GreetedIn > r.lead.term:
		// The other shard was greeted in a later term, so this shard's disks have been rolled back
		// since. It ignores certificates of earlier terms, so move to a term above that one.
		r.Group.AdoptTerm(m.Witness.GreetedIn)
	default:
		r.reads.addUnversioned(call{}, func() { r.checkWitness(m.Shard, m.Witness.Newest) })
	}
}

// checkWitness runs at a read index, where the applied state includes every committed entry. If it
// includes the entry e that another shard has witnessed, that shard's greeting is complete.
// Otherwise the alarm is raised.
func (r *Replica) checkWitness(other shard.ID, e ledger.EntryID) {
	if r.lead.participant != nil && !r.greeted(other) && !r.alarmIfLost(other, e) {
		delete(r.lead.ungreeted, other)
	}
}

// checkWitnessBelowLevel checks for lost data when a greeting or its answer carries a newer
// placement table, but this shard's format level is too low to log a table. The usual check runs
// only after the table is logged, so it would never be reached. A split requires the higher level
// on all shards, so this shard has probably been rolled back.
func (r *Replica) checkWitnessBelowLevel(other shard.ID, e ledger.EntryID) {
	if r.state.Marks().Level >= ledger.LevelFacts {
		return
	}
	r.reads.addUnversioned(call{}, func() {
		if r.lead.participant != nil {
			r.alarmIfLost(other, e)
		}
	})
}

// alarmIfLost raises the alarm and returns true if the applied state lacks the entry e, which
// another shard has witnessed. It must be called at a read index.
func (r *Replica) alarmIfLost(other shard.ID, e ledger.EntryID) bool {
	if applied, _ := r.state.Applied(); e.Index <= applied && !r.Group.Lacks(e) {
		return false
	}
	invariant.Sometimes("replica: another shard knows an entry that this one has lost")
	r.Group.RaiseAlarm(fmt.Sprintf("%s has finished transfers based on entry %d of term %d of %s, but that entry is missing from the log",
		other, e.Index, raftgroup.Elections(e.Term), r.options.Shard))
	return true
}

// waitsForGreetings returns a message that names the shards that have not answered the greeting, or
// "" if all have.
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
