package raftgroup

import (
	"fmt"
	"maps"
	"slices"

	"go.etcd.io/raft/v3"
	"go.etcd.io/raft/v3/raftpb"
	"go.etcd.io/raft/v3/tracker"

	"raftbank/internal/core/shard"
	"raftbank/internal/core/wire"
	"raftbank/internal/support/invariant"
)

// A server that has lost its directory is replaced in three entries of raft, each of one member: the old incarnation is
// removed, the new one added as a learner, and made a voter once it has caught up. Nothing but the membership says how far
// that is. So an operator's command that dies, or a leader that does, leaves nothing to mend: the next question
// takes the next step.

const (
	// joinerTicks after its last probe a joining server is there: 3 s.
	joinerTicks = 60
	// changeTicks is how long a change of the membership that was proposed is waited for: 2 s.
	changeTicks = 40
	// mayLack is how many entries a learner may lack when it is made a voter.
	mayLack = 16
	// inFlightTicks: a distant learner may also lack the entries that were committed this recently, 0.5 s.
	inFlightTicks = 10
)

// replacement is what a leader knows of servers that are being replaced.
type replacement struct {
	*core
	members  *members
	feeder   *feeder
	distance *distance
	// joiners are servers that wait to take an earlier incarnation's place.
	joiners map[shard.ServerID]joiner
	// questions are what operators have asked lately.
	questions map[attempt]*question
	// changeAt is the tick at which this replica, as leader, proposed a change that is not applied yet; 0: none.
	changeAt uint64
	// confirmTerm is the term in which this replica, as leader, proposed an empty entry after it had applied the last change,
	// and confirmAfter is what its log ended with; confirmed is the entry's index, once it is applied.
	confirmTerm, confirmAfter, confirmed uint64
}

type joiner struct {
	id           uint64
	since, heard uint64 // ticks of its first and last probe
}

// attempt is one attempt of an operator to replace a server.
type attempt struct {
	server shard.ServerID
	number uint64
}

// question is how long an attempt has been going on.
type question struct {
	since, heard uint64 // ticks of its first and last request
	// Entries after index after were first sent after the question, by the leader of term.
	term, after uint64
}

func newReplacement(m *members, f *feeder, d *distance) *replacement {
	return &replacement{core: m.core, members: m, feeder: f, distance: d, joiners: map[shard.ServerID]joiner{}, questions: map[attempt]*question{}}
}

// joins notes that a server waits to take an earlier incarnation's place.
func (r *replacement) joins(s shard.ServerID, id uint64) {
	j, ok := r.joiners[s]
	if !ok || j.id != id || r.now-j.heard > joinerTicks {
		j = joiner{id: id, since: r.now}
	}
	j.heard = r.now
	r.joiners[s] = j
}

// joinerOf returns the raft id of a new process that asks for the place of a server's member; 0: there is none.
func (r *replacement) joinerOf(s shard.ServerID) uint64 {
	j := r.joiners[s]
	if member, _ := r.members.of(s); j.id == member || r.now-j.heard > joinerTicks {
		return 0
	}
	return j.id
}

// asks notes that an attempt to replace a server goes on, or begins.
func (r *replacement) asks(a attempt) *question {
	// order does not show: entries are only deleted
	maps.DeleteFunc(r.questions, func(_ attempt, old *question) bool { return r.now-old.heard > joinerTicks })
	q := r.questions[a]
	if q == nil {
		q = &question{since: r.now}
		r.questions[a] = q
	}
	q.heard = r.now
	return q
}

// changed forgets what belongs to the membership before.
func (r *replacement) changed() { r.changeAt, r.confirmTerm, r.confirmed = 0, 0, 0 }

// applied takes note of an empty entry.
func (r *replacement) applied(index, term uint64) {
	if r.confirmed == 0 && r.confirmTerm == term && term == r.Term() && index > r.confirmAfter {
		r.confirmed = index
	}
}

// Phases of a replacement, in their order.
const (
	Waiting   = "waiting"   // for the server's new process
	Removed   = "removed"   // the old incarnation is no member any more
	Learner   = "learner"   // the new incarnation gets the log, and does not vote
	Streaming = "streaming" // it fetches a checkpoint
	Promoted  = "promoted"  // it votes: done
)

// Replacement says how far replacing a server is.
type Replacement struct {
	Leader  shard.ServerID // 0: not known. The others take no step, and name no phase
	Phase   string
	Percent int // of the checkpoint, or of the log, that the new incarnation has
	// Obstacle says why a learner that has caught up is not promoted.
	Obstacle string
}

// Replace takes the next step of replacing a server, and says how far that is. Only the leader does. number is what an
// operator draws once for all the questions of an attempt, and force replaces a server that is alive.
func (g *Group) Replace(s shard.ServerID, number uint64, force bool) (Replacement, error) {
	reply := Replacement{Leader: g.Leader()}
	if !g.has(s) {
		return reply, fmt.Errorf("%s has no server %d", g.options.Cluster.Shard, s)
	}
	if v := g.learner.verdict; g.following() && g.learner.childUntil == 0 && (v == wire.VerdictOK || v == wire.VerdictForeign) {
		return reply, fmt.Errorf("%s has not been split from %s yet, so there is nothing to replace: "+
			"start server %s with an empty data directory, and it catches up by itself", g.options.Cluster.Shard, g.options.Parent.Shard, s)
	}
	if lost := g.members.lost(); lost != nil {
		return reply, lostError(g.options.Cluster.Shard, lost)
	}
	if g.IsLeader() && !g.OwnTermApplied() {
		reply.Leader = 0
	}
	if !g.IsLeader() || !g.OwnTermApplied() {
		return reply, nil
	}
	var err error
	reply.Phase, reply.Percent, err = g.replacement.step(attempt{s, number}, force)
	if full := g.disks.told[s].text; err == nil && reply.Phase == Streaming && full != "" {
		err = fmt.Errorf("%s, and then run again: raftbank replace %s", full, s)
	}
	if id, _ := g.members.of(s); g.replacement.ready(id) && g.replacement.awaitsPair(id) {
		reply.Obstacle = "caught up; waiting until raftbank add-servers finish has brought a second new server up to date"
	}
	return reply, err
}

// stage is where replacing a server stands. The membership says it, and whether a new process of the server asks for a place.
type stage uint8

const (
	untouched stage = iota // the member is one of the founders, and nobody asks for its place
	claimed                // a new incarnation asks for the place of the member
	vacant                 // the server has no member
	learning               // a new incarnation is a learner
	voting                 // a new incarnation votes
)

func (r *replacement) firstVoters() []uint64 { return firstVoters(r.disk.state, r.options.Founders) }

func (r *replacement) stageOf(s shard.ServerID) stage {
	member, voter := r.members.of(s)
	switch {
	case member == 0:
		return vacant
	case r.joinerOf(s) != 0:
		return claimed
	case !voter:
		return learning
	case slices.Contains(r.firstVoters(), member):
		return untouched
	}
	return voting
}

// step takes the next step of replacing a server, and says how far that is.
func (r *replacement) step(a attempt, force bool) (phase string, percent int, err error) {
	s, q := a.server, r.asks(a)
	member, _ := r.members.of(s)
	switch r.stageOf(s) {
	case untouched:
		if r.takesPart(member, q) && r.members.alive(member) {
			return Waiting, 0, fmt.Errorf("server %s is running and is a member of its cluster: there is nothing to replace", s)
		}
		return Waiting, 0, nil
	case claimed:
		return Waiting, 0, r.remove(member, q, force)
	case vacant:
		return Removed, 0, r.add(s)
	case learning:
		phase, percent = r.promote(member)
		return phase, percent, nil
	case voting:
		takesPart := r.takesPart(member, q)
		switch {
		case !r.members.alive(member):
			return Waiting, 0, nil
		case takesPart && r.confirm():
			return Promoted, 100, nil
		}
		return Learner, 100, nil
	}
	panic("unreachable: stage")
}

// remove removes a member whose place is claimed, once it is known whether it is alive.
func (r *replacement) remove(member uint64, q *question, force bool) error {
	s := ServerOf(member)
	alive, sure := r.lives(member, q)
	if !sure {
		return nil
	}
	if err := r.oneAtATime(s); err != nil {
		return err
	}
	if alive && !force {
		return fmt.Errorf("server %s is still running: two processes claim to be this server. "+
			"Stop the one that is the current member, or replace it with --force", s)
	}
	if err := r.keepsQuorum(member); err != nil {
		return err
	}
	r.change(raftpb.ConfChangeRemoveNode, member)
	return nil
}

// add makes the new incarnation of a server a learner, if there is one.
func (r *replacement) add(s shard.ServerID) error {
	id := r.joinerOf(s)
	if id == 0 {
		return nil
	}
	if r.members.gone(id) {
		return replacedError(s)
	}
	r.change(raftpb.ConfChangeAddLearnerNode, id)
	return nil
}

// lives reports whether a member goes on to speak after an operator has asked to replace its server. It may have died a
// moment before: sure is false until that is known. A message that was on its way for long may pass for a sign of life:
// that only makes the operator wait.
func (r *replacement) lives(id uint64, q *question) (alive, sure bool) {
	switch {
	case !r.members.alive(id): // whatever came late of it: it has been silent since
		return false, true
	case id == r.id || r.members.heard[id] > q.since+onTheWayTicks:
		return true, true
	}
	return false, false
}

// takesPart reports whether a member has acknowledged an entry that did not exist when the operator began to ask: then
// it did not die before, however late its messages come.
func (r *replacement) takesPart(id uint64, q *question) bool {
	if id == r.id {
		return true
	}
	if q.term != r.Term() {
		if r.node.Propose(nil) != nil {
			return false // it is asked for again
		}
		q.term, q.after = r.Term(), r.disk.last()
	}
	return r.progress(id).Match > q.after
}

// oneAtATime refuses to replace a server while the replacement of another one has begun and not ended. A group that was formed
// by force may lack some servers from the beginning.
// A server that does not vote may always join, because several can have been abandoned together.
func (r *replacement) oneAtATime(s shard.ServerID) error {
	if _, voter := r.members.of(s); !voter {
		return nil
	}
	for _, founder := range r.firstVoters() {
		other := ServerOf(founder)
		if _, voter := r.members.of(other); other != s && !voter {
			return beingReplacedError(other)
		}
	}
	if other := r.members.addedBeingReplaced(); other != 0 {
		return beingReplacedError(other)
	}
	return nil
}

func beingReplacedError(s shard.ServerID) error {
	return fmt.Errorf("server %s is being replaced: finish that replacement first: raftbank replace %s", s, s)
}

// keepsQuorum refuses to remove a voter if the others that are alive are no majority, with it or without it.
func (r *replacement) keepsQuorum(old uint64) error {
	if !slices.Contains(r.members.current.Voters, old) {
		return nil
	}
	alive := 0
	for _, id := range r.members.current.Voters {
		if id != old && r.members.alive(id) {
			alive++
		}
	}
	if n := len(r.members.current.Voters); alive < n/2+1 {
		return fmt.Errorf("only %d of the other %d servers of %s are running: without server %s they would not form a majority. Start the others first",
			alive, n-1, r.options.Cluster.Shard, ServerOf(old))
	}
	return nil
}

// change proposes a change of the membership, one at a time. One that is lost is asked for again.
func (r *replacement) change(typ raftpb.ConfChangeType, id uint64) {
	r.propose(&raftpb.ConfChange{Type: &typ, NodeId: &id})
}

// propose is change for any membership change. A handover shares it with replacements.
func (r *replacement) propose(cc *raftpb.ConfChange) {
	if r.changeAt != 0 && r.now-r.changeAt <= changeTicks {
		return
	}
	if r.node.ProposeConfChange(cc) == nil {
		r.changeAt = r.now
	}
}

// promote makes a learner a voter once it has caught up, and says how far it is.
func (r *replacement) promote(id uint64) (phase string, percent int) {
	pr, commit := r.progress(id), r.commit()
	if pr.State == tracker.StateSnapshot {
		return Streaming, r.feeder.sent[id].percent()
	}
	if commit > 0 {
		percent = int(100 * min(pr.Match, commit) / commit)
	}
	if !r.caughtUp(id) {
		return Learner, percent
	}
	if r.awaitsPair(id) {
		return Learner, percent
	}
	invariant.Sometimes("replica: made a learner a voter")
	r.change(raftpb.ConfChangeAddNode, id)
	return Learner, percent
}

// caughtUp reports whether a learner lacks few enough entries to vote.
func (r *replacement) caughtUp(id uint64) bool {
	pr, commit := r.progress(id), r.commit()
	target := commit
	if r.distance.long() {
		target = r.commits[inFlightTicks]
	}
	return pr.State == tracker.StateReplicate && pr.Match+mayLack >= target && r.members.alive(id)
}

// confirm makes sure that the others have applied the last change, and not only hold it in their logs. A member that has
// not applied it still counts by the old membership, which may not bear the loss of one more server. An empty entry
// follows the change: wherever it arrives, it brings the news that the change is committed.
func (r *replacement) confirm() bool {
	if r.confirmTerm != r.Term() {
		if r.node.Propose(nil) != nil {
			return false // it is asked for again
		}
		r.confirmTerm, r.confirmAfter, r.confirmed = r.Term(), r.disk.last(), 0
	}
	if r.confirmed == 0 {
		return false
	}
	alive, behind := 0, 0
	r.node.WithProgress(func(id uint64, _ raft.ProgressType, p tracker.Progress) {
		if !p.IsLearner && r.members.alive(id) {
			alive++
			if p.Match < r.confirmed {
				behind++
			}
		}
	})
	return behind == 0 && alive > len(r.members.current.Voters)/2
}
