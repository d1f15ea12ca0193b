package scenes

import (
	"fmt"
	"slices"

	"raftbank/internal/core/shard"
	"raftbank/internal/server/trace"
)

// This file describes elections and replication.

// hiddenTermNote explains why one state has a newer term than another, if the numbers on the page do
// not show that; see raftgroup.Elections. Otherwise it returns "".
func hiddenTermNote(newer, older Server) string {
	if newer.wholeTerm <= older.wholeTerm || newer.Term > older.Term {
		return ""
	}
	return " (Terms also have a hidden part, which a starting server has raised.)"
}

func (n *narrator) started(e *event) *Step {
	s := n.state[e.Server]
	if s.lastIndex() == 0 {
		return note(e, "starts", "starts as a follower with an empty log.")
	}
	return note(e, "starts", "starts as a follower with what it has on disk: term %d, and a log that ends at entry %d.", s.Term, s.lastIndex())
}

// changed describes a new role or leader. A candidacy is described with its first message.
func (n *narrator) changed(e *event) *Step {
	now := e.State
	switch {
	case now.Role == "leader":
		return n.elected(e)
	case now.Leader != 0:
		return note(e, fmt.Sprint("follows ", now.Leader), "hears from server %d, the leader of term %s, and follows it.", now.Leader, n.term(e))
	case n.before.Role != "leader":
		return nil
	case e.TermRose:
		return note(e, "steps down", "sees a newer term, and steps down.%s", hiddenTermNote(n.state[e.Server], n.before))
	}
	step := note(e, "steps down", "has not heard from a majority for an election timeout, and steps down.")
	step.topic = isolationTopic
	return step
}

func (n *narrator) elected(e *event) *Step {
	step := note(e, "leader", "has %s, and becomes leader of term %s.", n.majorityOf(e.Server), n.term(e))
	step.topic = electionTopic
	if n.terms.suffix(n.state[e.Server]) != "" {
		step.Sentence += fmt.Sprintf(" That is not the earlier term %d: terms also have a hidden part, which a starting server has raised.", e.State.Term)
	}
	return step
}

// term returns the term of the event's server, such as "2" or "2b".
func (n *narrator) term(e *event) string {
	return fmt.Sprint(e.State.Term, n.terms.suffix(n.state[e.Server]))
}

// majorityOf returns the votes that a new leader has, such as "two of three votes".
func (n *narrator) majorityOf(server int) string {
	_, c, _ := n.topology.Server(shard.ServerID(server))
	votes := 1 + len(n.supporters[server])
	numbers := []string{1: "one", "two", "three"}
	if 2*votes <= len(c.Servers) || len(c.Servers) >= len(numbers) { // some votes precede the scene
		return "a majority of the votes"
	}
	return numbers[votes] + " of " + numbers[len(c.Servers)] + " votes"
}

// wrote describes a write to the log that no message in the diagram explains. Either a follower
// overwrites conflicting entries, or a leader appends entries that it has not sent to any follower.
func (n *narrator) wrote(e *event) *Step {
	if e.State.Role == "leader" {
		if !n.before.lacksLast(e.Entries) || bookkeeping(e.Entries) {
			return nil
		}
		s := spanOf(e.Index, e.Entries)
		step := note(e, "appends "+s.short(), "appends %s to its log, but cannot send to any follower at the moment.", s.withContent(e.Entries))
		step.ids = entryIDs(e.Entries)
		return step
	}
	n.written[e.Server] = e
	replaced := n.before.between(e.Index-1, n.before.lastIndex())
	if len(replaced) == 0 {
		return nil
	}
	s := spanOf(e.Index, replaced)
	step := note(e, "overwrites "+s.short(), "discards its %s of term %d, because the leader's log differs there. "+
		"It was never committed, so it moved no money, and no client was told that it had.", s.withContent(replaced), replaced[0].Term)
	step.topic = overwriteTopic
	return step
}

// committed describes a higher commit index, and the transfers that it decides.
func (n *narrator) committed(e *event) []*Step {
	s := span{e.Index + 1, e.State.Commit}
	entries := n.before.between(e.Index, e.State.Commit)
	decisions := n.votes.count(n.cluster(e.Server), e)
	if bookkeeping(entries) {
		return nil
	}
	step := note(e, "applies "+s.short(), "learns the leader's commit index from a heartbeat or an AppendEntries, and applies %s.", s)
	if write := n.written[e.Server]; write != nil && write.Index <= s.last {
		step.Sentence = says(e, "writes what it has received, and applies %s at once, which the leader has already committed.", s)
	}
	if e.State.Role == "leader" {
		step = note(e, "commits "+s.short(), "commits %s, which a majority of %s now has on disk.%s", s, n.cluster(e.Server), n.effect(e))
		decisions = append(decisions, n.repeats(e, entries)...)
	}
	step.ids = append(entryIDs(entries), transferIDs(e.Transfers)...)
	return append([]*Step{step}, decisions...)
}

// raftMessage describes a Raft message. It returns no label for one that is left out.
func (n *narrator) raftMessage(e *event, step *Step) (label, sentence string) {
	to := names(step.To...)
	switch {
	case e.Message == trace.AppendEntries && e.Reply:
		return n.acknowledgement(e, step)
	case e.Message == trace.AppendEntries:
		return n.appendEntries(e, step)
	case e.Reply:
		return n.vote(e)
	case e.Message == trace.PreVote:
		return "pre-vote?", says(e, "has heard from no leader for its election timeout. In a pre-vote, which changes no term, "+
			"it asks %s whether it could win term %d.", to, e.Term)
	case e.Message == trace.RequestVote:
		delete(n.supporters, e.Server)
		sentence = says(e, "begins term %s as a candidate, votes for itself, and asks %s for a vote.", n.term(e), to)
		if rivals := n.rivals(e.Server); rivals != nil {
			sentence += " The request of " + names(rivals...) + " for the same term has not arrived yet."
		}
		return "RequestVote", sentence
	case e.Message == trace.TimeoutNow:
		return "TimeoutNow", says(e, "hands over its leadership: it tells %s to begin an election at once.", to)
	}
	return "InstallSnapshot", says(e, "no longer has the entries that %s needs, and offers a checkpoint instead.", to)
}

func (n *narrator) vote(e *event) (label, sentence string) {
	switch {
	case e.Message == trace.PreVote && e.Refusal == "":
		return "pre-vote: yes", says(e, "would vote for server %d: it has no leader either, and its own log is not newer.", e.Peer)
	case e.Message == trace.PreVote && e.State.Role == "candidate":
		return "pre-vote: no", says(e, "would not vote for server %d, and is a candidate itself by now.", e.Peer)
	case e.Message == trace.PreVote:
		hidden := hiddenTermNote(n.state[e.Server], n.state[e.Peer])
		return "pre-vote: no", says(e, "would not vote for server %d, because its own log or term is newer.%s", e.Peer, hidden)
	case e.Refusal == "":
		return "vote: yes", says(e, "gives its only vote of term %s to server %d, after writing that to disk.", n.term(e), e.Peer)
	case e.State.Role == "candidate":
		return "vote: no", says(e, "refuses to vote for server %d, because it has given its only vote of term %s to itself.", e.Peer, n.term(e))
	}
	return "vote: no", says(e, "refuses to vote for server %d: it has already voted in term %d, or its own log is newer.", e.Peer, e.Term)
}

// rivals returns the other candidates of a server's term.
func (n *narrator) rivals(server int) []int {
	var list []int
	for _, other := range n.peers(server) {
		if other.Role == "candidate" && other.wholeTerm == n.state[server].wholeTerm {
			list = append(list, other.Server)
		}
	}
	return list
}

// peers returns the state of the other servers of a server's cluster.
func (n *narrator) peers(server int) (list []Server) {
	_, c, _ := n.topology.Server(shard.ServerID(server))
	for _, s := range c.Servers {
		if int(s.ID) != server {
			list = append(list, n.state[int(s.ID)])
		}
	}
	return list
}

// splitVote returns a step if an event is the second of two rivals' refusals of each other, no other
// server can vote, and the record has no leader of their term. Otherwise it returns nil.
func (n *narrator) splitVote(e *event) *Step {
	if e.Kind != trace.Sent || e.Message != trace.RequestVote || e.Refusal == "" || n.refused[e.Server] == e.State.WholeTerm {
		return nil
	}
	n.refused[e.Server] = e.State.WholeTerm
	canVote := slices.ContainsFunc(n.peers(e.Server), func(s Server) bool { return s.Server != e.Peer && s.Condition == "" })
	if n.refused[e.Peer] != e.State.WholeTerm || canVote || n.terms.hasLeader(n.state[e.Server]) {
		return nil
	}
	return &Step{
		Style: Decision, Label: fmt.Sprintf("split vote: term %d has no leader", e.State.Term), topic: splitVoteTopic,
		Sentence: fmt.Sprintf("The vote is split: %s each have only their own vote in term %d, so neither wins. "+
			"After a random timeout, one of them will try the next term.", names(e.Server, e.Peer), e.State.Term),
	}
}

func (n *narrator) appendEntries(e *event, step *Step) (label, sentence string) {
	to := names(step.To...)
	step.ids = entryIDs(e.Entries)
	step.catchesUp = slices.ContainsFunc(step.To, func(server int) bool { return e.Index < n.behind[server] })
	if len(e.Entries) == 0 || bookkeeping(e.Entries) {
		// Such a message is routine, unless it reveals that a follower's log differs.
		step.To = slices.DeleteFunc(step.To, func(server int) bool {
			return slices.Contains(step.Lost, server) || !n.rejections[rejection{server, e.Index}]
		})
		step.Lost = nil
		if len(step.To) == 0 {
			return "", ""
		}
		return fmt.Sprintf("append after %d?", e.Index), says(e, "sends %s an AppendEntries that fits only after entry %d of term %d.",
			names(step.To...), e.Index, e.IndexTerm)
	}
	s := spanOf(e.Index+1, e.Entries)
	if e.Index >= n.before.lastIndex() {
		return "append " + s.short(), says(e, "appends %s to its log, and sends AppendEntries to %s.", s.withContent(e.Entries), to)
	}
	if s.last <= e.State.Commit {
		return "append " + s.short(), says(e, "has no acknowledgement from %s for %s, which the cluster has already committed, and sends that again.", to, s)
	}
	return "append " + s.short(), says(e, "sends %s to %s.", s.withContent(e.Entries), to)
}

func (n *narrator) acknowledgement(e *event, step *Step) (label, sentence string) {
	if e.Refusal != "" {
		return fmt.Sprint("reject ", e.Index), says(e, "rejects the AppendEntries, because its log lacks the leader's entry %d. "+
			"The leader must go back to where their logs agree.", e.Index)
	}
	write := n.written[e.Server]
	if write == nil || e.Index < spanOf(write.Index, write.Entries).last {
		return "", ""
	}
	delete(n.written, e.Server)
	if bookkeeping(write.Entries) {
		return "", ""
	}
	step.ids = entryIDs(write.Entries)
	return fmt.Sprint("ack ", e.Index), says(e, "has written %s to its disk, and acknowledges that to server %d.", spanOf(write.Index, write.Entries), e.Peer)
}

// bookkeeping reports whether entries concern neither a transfer nor a new term. Most of those are
// the greetings that clusters exchange after an election.
func bookkeeping(entries []trace.Entry) bool {
	whole := 0 < len(entries) && len(entries) < trace.TailEntries
	return whole && !slices.ContainsFunc(entries, func(e trace.Entry) bool { return e.Kind != trace.OtherEntry })
}

// span is a range of log entries.
type span struct{ first, last uint64 }

// spanOf returns the span from an index to the last of some entries.
func spanOf(first uint64, entries []trace.Entry) span {
	return span{first, entries[len(entries)-1].Index}
}

func (s span) short() string {
	if s.first == s.last {
		return fmt.Sprint(s.first)
	}
	return fmt.Sprintf("%d–%d", s.first, s.last)
}

func (s span) String() string {
	if s.first == s.last {
		return fmt.Sprint("entry ", s.first)
	}
	return fmt.Sprintf("entries %d to %d", s.first, s.last)
}

var entryContents = map[trace.EntryKind]string{
	trace.EmptyEntry:     "the empty entry that opens a term",
	trace.TransferEntry:  "the transfer",
	trace.PrepareEntry:   "the PREPARE",
	trace.FinishEntry:    "the FINISH",
	trace.TombstoneEntry: "a tombstone, which blocks the transfer's id",
	trace.OtherEntry:     "bookkeeping",
}

// withContent also says what a single entry contains: "entry 9 (the PREPARE)".
func (s span) withContent(entries []trace.Entry) string {
	if s.first != s.last || len(entries[0].IDs) > 1 {
		return s.String()
	}
	return fmt.Sprintf("%s (%s)", s, entryContents[entries[0].Kind])
}
