package sim

import (
	"encoding/json"
	"fmt"
	"slices"

	"go.etcd.io/raft/v3/raftpb"
	"google.golang.org/protobuf/proto"

	"raftbank/internal/core/shard"
	"raftbank/internal/core/wire"
	"raftbank/internal/server/raftgroup"
	"raftbank/internal/serverapi"
)

// A server that has lost its disk has forgotten its Raft votes and its log, so it must not return
// as the same member. An operator replaces it: the empty data directory gets a new Raft id, and the
// leader removes the old member, adds the new one as a learner, and promotes it to a voter once it
// has caught up (docs/operate/machines.md).
//
// This file imitates that operator while other faults continue. It checks that no learner is
// promoted too early, and that no server falsely reports a lost majority, which means that too few
// voters still have their data (docs/internals/protocol/lost-data.md).

// operatorConn is the connection id of the operator who replaces servers. It never breaks.
const operatorConn = ^uint64(0)

// askEveryUs is how often the operator asks for the next step of a replacement.
const askEveryUs = 250 * millisecond

// replacing is the state of the simulated operator who replaces servers with lost disks.
type replacing struct {
	rng     random
	chance  float64   // the probability that a server with a lost disk is replaced
	servers []*server // the replacements in progress, oldest first
	attempt uint64    // the number of the latest attempt
	absent  *server   // the server that missReplacement has cut off, or nil
}

// drawChance returns a separate random stream for fault f, and the fault's probability in this run,
// which it picks from the given values. The probability is 0 if f is disabled or the run exceeds
// the fault model.
func drawChance(w *world, f fault, stream string, chances ...float64) (random, float64) {
	rng := newRandom(w.o.Seed, stream)
	chance := pick(rng, chances)
	if !w.o.allowsFault(f) || w.plan.beyond {
		chance = 0
	}
	return rng, chance
}

// replaceLater may schedule the replacement of a server that has lost its disk.
func (n *nemesis) replaceLater(s *server) {
	r := &n.replacing
	if n.w.check.truth(s.shard) == nil { // its shard is the child of a split that has not happened
		n.emptyLater(s)
		return
	}
	if n.w.faultsStopped || len(n.w.serversOf(s.shard)) == 1 || !r.rng.chance(r.chance) {
		return
	}
	n.w.after(r.rng.between(0, 8*second), func() {
		if !n.w.faultsStopped {
			n.replace(s)
		}
	})
}

// replace gives a stopped server an empty disk, and asks its cluster to add it again.
func (n *nemesis) replace(s *server) {
	r := &n.replacing
	n.w.countFault(faultReplace)
	n.w.tracef(s.name(), "gets an empty disk, and its replacement begins")
	s.disk.wipe()
	r.attempt++
	s.lost, s.suspect, s.replacing, s.attempt, s.synced = false, "", true, r.attempt, synced{}
	r.servers = append(r.servers, s)
	s.start()
	if len(r.servers) == 1 { // otherwise askToReplace is already repeating
		n.askToReplace()
		n.missReplacement(s)
	}
}

// askToReplace requests the next step of each replacement, and repeats that until all are done. It
// asks every server of the shard, and only the leader acts.
func (n *nemesis) askToReplace() {
	r := &n.replacing
	if len(r.servers) == 0 {
		return
	}
	for _, s := range r.servers {
		body, err := json.Marshal(serverapi.ReplaceRequest{Server: int(s.id), Attempt: s.attempt})
		if err != nil {
			panic(err) // numbers always marshal
		}
		for _, t := range n.w.serversOf(s.shard) {
			t.receive(input{Conn: operatorConn, Message: &wire.AdminRequest{
				Request: s.attempt, Shard: s.shard, Placement: n.w.check.truthFollowedBy(t).version(),
				Kind: wire.AdminReplace, Body: body,
			}})
		}
	}
	n.w.after(askEveryUs, n.askToReplace)
}

// handleReplaceReply handles a reply to askToReplace. Once a replacement is reported as done, the
// cluster must survive the loss of another disk, so the leader's disk may be wiped at once.
func (n *nemesis) handleReplaceReply(id shard.ID, m wire.Message) {
	r := &n.replacing
	reply, ok := m.(*wire.Reply)
	var v serverapi.ReplaceReply
	if !ok || reply.Status != wire.StatusOK || json.Unmarshal(reply.Body, &v) != nil || v.Phase != raftgroup.Promoted {
		return
	}
	at := slices.IndexFunc(r.servers, func(s *server) bool { return s.attempt == reply.Request })
	if at < 0 {
		return // this replacement has already ended
	}
	s := r.servers[at]
	r.servers = slices.Delete(r.servers, at, at+1)
	s.replacing = false
	n.restoreOldDirectoryLater(s)
	leader := n.w.server(shard.ServerID(v.Leader))
	if r.absent != nil && r.absent.shard == id {
		n.wipeTwoAndReconnect(leader, s)
	} else if r.rng.chance(r.chance / 4) {
		n.wipeSoon(leader)
	}
	n.w.countRecovery("replaced a server")
	n.w.tracef(fmt.Sprint(id), "server %d is replaced", v.Server)
}

// wipeSoon wipes a server's disk right after the current event, if the fault model allows it.
func (n *nemesis) wipeSoon(s *server) {
	n.w.after(0, func() {
		if !n.w.faultsStopped && n.w.now >= n.shieldUntil {
			n.breakDisk(faultWipe, s)
		}
	})
}

// missReplacement may cut another server off, so that it misses the replacement of s. This needs a
// cluster of five, where the remaining three servers are still a majority.
func (n *nemesis) missReplacement(s *server) {
	r, peers := &n.replacing, n.w.serversOf(s.shard)
	absent := pick(r.rng, peers)
	// Only one server is absent at a time, and s must be the only broken server of its shard.
	if n.w.faultsStopped || len(peers) < 5 || !n.w.o.allowsFault(faultMissed) || r.absent != nil || absent == s || n.brokenCount(s.shard) > 1 || n.w.now < n.shieldUntil {
		return
	}
	r.absent = absent
	n.w.countFault(faultMissed)
	n.w.tracef(absent.name(), "is cut off while %s is replaced", s.name())
	n.cut(n.fromPeers(absent))
	n.w.after(10*second, func() {
		n.reconnect(n.fromPeers(absent))
		r.absent = nil
	})
}

// wipeTwoAndReconnect wipes the disks of the leader and one more server, and reconnects the server
// that missed the replacement. Three voters still have their data, but according to that server's
// outdated log only two do.
func (n *nemesis) wipeTwoAndReconnect(leader, replaced *server) {
	absent := n.replacing.absent
	n.wipeSoon(leader)
	for _, t := range n.w.serversOf(leader.shard) {
		if t != leader && t != replaced && t != absent {
			n.wipeSoon(t)
			break
		}
	}
	n.reconnect(n.fromPeers(absent))
}

// promotionSlack is how many entries a new voter may lack when its promotion is first applied: the
// lag that the leader allows, plus a margin for entries appended in the meantime.
const promotionSlack = 16 + 32

// newVoterIsCaughtUp checks that a learner is promoted only when it has nearly the whole log. A
// voter that lags would count towards the quorum's size without being able to help commit.
func (k *checker) newVoterIsCaughtUp(e *raftpb.Entry) {
	var cc raftpb.ConfChange
	if err := proto.Unmarshal(e.GetData(), &cc); err != nil || cc.GetType() != raftpb.ConfChangeAddNode {
		return
	}
	s := k.w.server(raftgroup.ServerOf(cc.GetNodeId()))
	if s.log == nil {
		return
	}
	if last, err := s.log.LastIndex(); err != nil || last+promotionSlack < e.GetIndex() {
		k.w.fail(CheckIdentity, "%s becomes a voter at entry %d, but its log ends at entry %d (error: %v); a new voter may lack at most %d entries", s.name(), e.GetIndex(), last, err, promotionSlack)
	}
}

// majorityKept checks that no server reports a lost majority in a run within the fault model.
func (k *checker) majorityKept(s *server, e *raftgroup.Event) {
	if slices.Contains(e.Attrs, any(raftgroup.EventLostMajority)) && !k.w.plan.beyond && !k.w.loss.struck {
		k.w.fail(CheckIdentity, "%s reports a lost majority, but only a minority of %s is damaged: %s", s.name(), s.shard, e.Text)
	}
}
