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

// A server that has lost its directory is replaced with three single-member configuration changes:
//
//  1. The old incarnation is removed.
//  2. The new incarnation is added as a learner.
//  3. The learner is promoted to a voter once it has caught up.
//
// The operator's command drives this by polling Replace. The next step follows from the replicated
// membership, so there is nothing to clean up if the command or the leader dies: the next request
// continues where the last one ended.
//
// This file is the leader's side. The new incarnation waits in its Bootstrapper (bootstrap.go), and
// sends probes until the cluster lists it as a member.

const (
	// joinerTicks is how long a joining server counts as present after its last probe, and an
	// attempt after its last request: 3 s.
	joinerTicks = 60
	// changeTicks is how long a proposed membership change blocks the next proposal, unless it is
	// applied sooner: 2 s.
	changeTicks = 40
	// maxLearnerLag is how many committed entries a learner may lack and still count as caught up.
	maxLearnerLag = 16
	// A distant learner may also lack the entries that were committed in the last inFlightTicks:
	// 0.5 s.
	inFlightTicks = 10
)

// replacement is the leader's in-memory state for replacing servers. All other membership changes
// are proposed through it too.
type replacement struct {
	*core
	members  *members
	feeder   *feeder
	distance *distance
	// joiners are the servers that are waiting to replace their earlier incarnation.
	joiners map[shard.ServerID]joiner
	// attempts are the replacements that operators have requested recently.
	attempts map[attempt]*attemptState
	// changeAt is the tick at which this replica last proposed a membership change. It is reset to
	// 0 when a change is applied.
	changeAt uint64
	// These fields track the empty entry that confirm proposes. confirmTerm is the term of the
	// proposal, and confirmAfter the last index of the log at that time. confirmed is the entry's
	// index once it is applied, and 0 until then. Each membership change requires a new entry.
	confirmTerm, confirmAfter, confirmed uint64
}

// joiner is a new incarnation that has probed with ReplicaJoining.
type joiner struct {
	id           uint64
	since, heard uint64 // ticks of its first and last probe
}

// attempt identifies one run of an operator's command to replace a server.
type attempt struct {
	server shard.ServerID
	number uint64
}

// attemptState is what the leader remembers between the requests of an attempt.
type attemptState struct {
	since, heard uint64 // ticks of its first and last request
	// after is the last index of the log when this replica, as the leader of term, proposed an
	// empty entry for the attempt. Later entries were first sent after the attempt began.
	term, after uint64
}

func newReplacement(m *members, f *feeder, d *distance) *replacement {
	return &replacement{core: m.core, members: m, feeder: f, distance: d, joiners: map[shard.ServerID]joiner{}, attempts: map[attempt]*attemptState{}}
}

// noteJoiner records a probe from a server that is waiting to replace its earlier incarnation.
func (r *replacement) noteJoiner(s shard.ServerID, id uint64) {
	j, ok := r.joiners[s]
	if !ok || j.id != id || r.now-j.heard > joinerTicks {
		j = joiner{id: id, since: r.now}
	}
	j.heard = r.now
	r.joiners[s] = j
}

// joinerOf returns the raft id of the new incarnation that is waiting to join as server s, or 0 if
// there is none.
func (r *replacement) joinerOf(s shard.ServerID) uint64 {
	j := r.joiners[s]
	if member, _ := r.members.of(s); j.id == member || r.now-j.heard > joinerTicks {
		return 0
	}
	return j.id
}

// noteRequest records a request of an attempt, and returns the attempt's state. It also drops the
// attempts that have expired.
func (r *replacement) noteRequest(a attempt) *attemptState {
	// order does not matter: entries are only deleted
	maps.DeleteFunc(r.attempts, func(_ attempt, old *attemptState) bool { return r.now-old.heard > joinerTicks })
	q := r.attempts[a]
	if q == nil {
		q = &attemptState{since: r.now}
		r.attempts[a] = q
	}
	q.heard = r.now
	return q
}

// noteChangeApplied resets the state that refers to the previous membership.
func (r *replacement) noteChangeApplied() {
	r.changeAt = 0
	r.confirmTerm = 0
	r.confirmed = 0
}

// noteEmptyEntry is called for each applied empty entry, to find the one that confirm has proposed.
func (r *replacement) noteEmptyEntry(index, term uint64) {
	if r.confirmed == 0 && r.confirmTerm == term && term == r.Term() && index > r.confirmAfter {
		r.confirmed = index
	}
}

// The phases of a replacement, as reported to the operator. step derives them from the stage and
// from the learner's progress.
const (
	Waiting   = "waiting"   // for the server's new process
	Removed   = "removed"   // the old incarnation is no longer a member
	Learner   = "learner"   // the new incarnation receives the log, but does not vote
	Streaming = "streaming" // the learner is fetching a checkpoint
	Promoted  = "promoted"  // the new incarnation votes, and the replacement is complete
)

// Replacement is the progress of replacing a server.
type Replacement struct {
	Leader  shard.ServerID // 0 if unknown
	Phase   string         // set only by the leader
	Percent int            // of the checkpoint, or of the log, that the new incarnation has
	// Obstacle says why a learner that has caught up is not promoted.
	Obstacle string
}

// Replace takes the next step of replacing server s, and returns the progress. On a replica that is
// not the leader, it only names the leader. number identifies the attempt: the operator's command
// draws it once, and sends it with every request. force replaces a server even if its current
// member is still running.
func (g *Group) Replace(s shard.ServerID, number uint64, force bool) (Replacement, error) {
	reply := Replacement{Leader: g.Leader()}
	if !g.inCluster(s) {
		return reply, fmt.Errorf("%s has no server %d", g.options.Cluster.Shard, s)
	}
	if v := g.learner.verdict; g.awaitingSplit() && g.learner.childUntil == 0 && (v == wire.VerdictOK || v == wire.VerdictForeign) {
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
	if full := g.disks.warnings[s].text; err == nil && reply.Phase == Streaming && full != "" {
		err = fmt.Errorf("%s, and then run again: raftbank replace %s", full, s)
	}
	if id, _ := g.members.of(s); g.replacement.ready(id) && g.replacement.awaitsPair(id) {
		reply.Obstacle = "caught up; waiting until raftbank add-servers finish has brought a second new server up to date"
	}
	return reply, err
}

// stage selects the next step of a server's replacement. It is derived from the membership, and
// from whether a new incarnation is waiting to join. Unlike a phase, it is not shown to the
// operator.
type stage uint8

const (
	untouched stage = iota // never replaced (see firstVoters), and no new incarnation is waiting
	claimed                // a new incarnation is waiting to replace the member
	vacant                 // the server has no member
	learning               // a new incarnation is a learner
	voting                 // a new incarnation is a voter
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

// step takes the next step of replacing a server, and returns the progress.
func (r *replacement) step(a attempt, force bool) (phase string, percent int, err error) {
	s, q := a.server, r.noteRequest(a)
	member, _ := r.members.of(s)
	switch r.stageOf(s) {
	case untouched:
		if r.ackedNewEntry(member, q) && r.members.alive(member) {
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
		// The member may be the result of an earlier replacement, and may have died since. Report
		// success only if it is known to be running.
		takesPart := r.ackedNewEntry(member, q)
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

// remove proposes to remove a member that a new incarnation is waiting to replace. It does nothing
// until it is known whether the member is still running.
func (r *replacement) remove(member uint64, q *attemptState, force bool) error {
	s := ServerOf(member)
	alive, sure := r.stillAlive(member, q)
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

// add proposes to add the new incarnation of a server as a learner, if one is waiting.
func (r *replacement) add(s shard.ServerID) error {
	id := r.joinerOf(s)
	if id == 0 {
		return nil
	}
	if r.members.removed(id) {
		return replacedError(s)
	}
	r.change(raftpb.ConfChangeAddLearnerNode, id)
	return nil
}

// stillAlive reports whether a member has sent messages since the attempt began. It may have died
// just before, so sure is false until it either sends again or has been silent for aliveTicks. A
// message that was delayed for long can be mistaken for a sign of life, which only makes the
// operator wait.
func (r *replacement) stillAlive(id uint64, q *attemptState) (alive, sure bool) {
	switch {
	case !r.members.alive(id): // even if a late message has arrived, it has been silent since
		return false, true
	case id == r.id || r.members.heard[id] > q.since+maxDelayTicks:
		return true, true
	}
	return false, false
}

// ackedNewEntry reports whether a member has acknowledged an entry that did not exist when the
// attempt began. That proves that it was running after that time, however long its messages were
// delayed. The first call in a term proposes an empty entry for this purpose.
func (r *replacement) ackedNewEntry(id uint64, q *attemptState) bool {
	if id == r.id {
		return true
	}
	if q.term != r.Term() {
		if r.node.Propose(nil) != nil {
			return false // the next request tries again
		}
		q.term, q.after = r.Term(), r.disk.lastIndex()
	}
	return r.progress(id).Match > q.after
}

// oneAtATime refuses to remove the voter of server s while the replacement of another server is
// unfinished. It checks the servers that the cluster began with (firstVoters) instead of the
// configured ones, because a cluster that was founded by force may have lacked some servers from
// the start. A server that does not vote is never refused, because Abandon can remove several
// servers at once, and all of them must be able to rejoin.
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

// keepsQuorum refuses to remove a voter unless the other running voters are a majority, both before
// and after the removal.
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

// change proposes a membership change of the given type (see propose).
func (r *replacement) change(typ raftpb.ConfChangeType, id uint64) {
	r.propose(&raftpb.ConfChange{Type: &typ, NodeId: &id})
}

// propose proposes a membership change, unless the previous one may still be in flight. Callers
// repeat the call until their change is applied, which also covers proposals that were lost.
func (r *replacement) propose(cc *raftpb.ConfChange) {
	if r.changeAt != 0 && r.now-r.changeAt <= changeTicks {
		return
	}
	if r.node.ProposeConfChange(cc) == nil {
		r.changeAt = r.now
	}
}

// promote proposes to make a learner a voter once it has caught up, and returns its progress.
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
	// This wait applies only to added servers, which are promoted in pairs (added.go).
	if r.awaitsPair(id) {
		return Learner, percent
	}
	invariant.Sometimes("replica: made a learner a voter")
	r.change(raftpb.ConfChangeAddNode, id)
	return Learner, percent
}

// caughtUp reports whether a learner is running, and close enough to the commit index to become a
// voter.
func (r *replacement) caughtUp(id uint64) bool {
	pr, commit := r.progress(id), r.commit()
	target := commit
	if r.distance.long() {
		target = r.recentCommits[inFlightTicks]
	}
	return pr.State == tracker.StateReplicate && pr.Match+maxLearnerLag >= target && r.members.alive(id)
}

// confirm reports whether a majority of the voters is running, and all running voters know that the
// last membership change is committed. Having the change in the log is not enough: a member that
// has not applied it still uses the old membership, which may not survive the loss of one more
// server.
//
// To find out, the first call proposes an empty entry. The append that carries it also carries a
// commit index that includes the change, so acknowledging the entry proves that knowledge.
func (r *replacement) confirm() bool {
	if r.confirmTerm != r.Term() {
		if r.node.Propose(nil) != nil {
			return false // the next request tries again
		}
		r.confirmTerm = r.Term()
		r.confirmAfter = r.disk.lastIndex()
		r.confirmed = 0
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
