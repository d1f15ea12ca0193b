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

// operatorConn is the connection of whoever replaces servers; it is never lost.
const operatorConn = ^uint64(0)

// askEveryUs is how often the operator asks for the next step.
const askEveryUs = 250 * millisecond

// replacing are the servers that are being replaced.
type replacing struct {
	rng     random
	chance  float64
	servers []*server // in the order in which they began
	attempt uint64    // that began last
	absent  *server   // cut off until the first of servers is replaced; nil: none
}

// drawChance draws how often a fault follows upon another one, and returns the generator, which it has alone.
func drawChance(w *world, f fault, stream string, chances ...float64) (random, float64) {
	rng := newRandom(w.o.Seed, stream)
	chance := pick(rng, chances)
	if !w.o.may(f) || w.plan.beyond {
		chance = 0
	}
	return rng, chance
}

// replaceLater may give a server whose disk is lost an empty one, and begin to replace it.
func (n *nemesis) replaceLater(s *server) {
	r := &n.replacing
	if n.w.check.truth(s.shard) == nil {
		n.emptyLater(s)
		return
	}
	if n.w.calm || len(n.w.of(s.shard)) == 1 || !r.rng.chance(r.chance) {
		return
	}
	n.w.after(r.rng.between(0, 8*second), func() {
		if !n.w.calm {
			n.replace(s)
		}
	})
}

// replace gives a stopped server an empty disk, and asks its cluster to take it in.
func (n *nemesis) replace(s *server) {
	r := &n.replacing
	n.w.struck(faultReplace)
	n.w.say(s.name(), "gets an empty disk, to be replaced")
	s.disk.wipe()
	r.attempt++
	s.lost, s.suspect, s.replacing, s.attempt, s.synced = false, "", true, r.attempt, synced{}
	r.servers = append(r.servers, s)
	s.start()
	if len(r.servers) == 1 {
		n.askToReplace()
		n.missReplacement(s)
	}
}

// askToReplace asks every server of the shards concerned for the next step; the leader takes it.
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
		for _, t := range n.w.of(s.shard) {
			t.receive(input{Conn: operatorConn, Message: &wire.AdminRequest{
				Header: wire.Header{Request: s.attempt, Shard: s.shard, Placement: n.w.check.followed(t).version()},
				Kind:   wire.AdminReplace, Body: body,
			}})
		}
	}
	n.w.after(askEveryUs, n.askToReplace)
}

// replaceAnswered takes a leader's answer. What is replaced may break again.
func (n *nemesis) replaceAnswered(id shard.ID, m wire.Message) {
	r := &n.replacing
	reply, ok := m.(*wire.Reply)
	var v serverapi.ReplaceReply
	if !ok || reply.Status != wire.StatusOK || json.Unmarshal(reply.Body, &v) != nil || v.Phase != raftgroup.Promoted {
		return
	}
	at := slices.IndexFunc(r.servers, func(s *server) bool { return s.attempt == reply.Request })
	if at < 0 {
		return // an answer to an earlier question
	}
	s := r.servers[at]
	r.servers = slices.Delete(r.servers, at, at+1)
	s.replacing = false
	n.returnLater(s)
	leader := n.w.server(shard.ServerID(v.Leader))
	if r.absent != nil && r.absent.shard == id {
		n.breakBehind(leader, s)
	} else if r.rng.chance(r.chance / 4) {
		n.breakNext(leader)
	}
	n.w.recovery("replaced a server")
	n.w.say(fmt.Sprint(id), "server %d is replaced", v.Server)
}

// breakNext empties the disk of the leader that has said that a replacement is done, at once: that is what the operator may rely on.
func (n *nemesis) breakNext(leader *server) {
	n.w.after(0, func() {
		if !n.w.calm && n.w.now >= n.shieldUntil {
			n.breakDisk(faultWipe, leader)
		}
	})
}

// missReplacement may cut a third server off while s is replaced. The other three are enough to
// replace s only in a cluster of five.
func (n *nemesis) missReplacement(s *server) {
	r, peers := &n.replacing, n.w.of(s.shard)
	absent := pick(r.rng, peers)
	if n.w.calm || len(peers) < 5 || !n.w.o.may(faultMissed) || r.absent != nil || absent == s || n.broken(s.shard) > 1 || n.w.now < n.shieldUntil {
		return
	}
	r.absent = absent
	n.w.struck(faultMissed)
	n.w.say(absent.name(), "is cut off while %s is replaced", s.name())
	n.cut(n.fromPeers(absent))
	n.w.after(10*second, func() {
		n.mend(n.fromPeers(absent))
		r.absent = nil
	})
}

// breakBehind empties the disks of the leader and of one more server, and reconnects the server that
// missed the replacement. Three voters still have their data, but by its log only two do.
func (n *nemesis) breakBehind(leader, replaced *server) {
	absent := n.replacing.absent
	n.breakNext(leader)
	for _, t := range n.w.of(leader.shard) {
		if t != leader && t != replaced && t != absent {
			n.breakNext(t)
			break
		}
	}
	n.mend(n.fromPeers(absent))
}

// promotionSlack is how many entries a new voter may lack when the entry that makes it one is first applied: what replica
// allows, and what came in between.
const promotionSlack = 16 + 32

// promoted: a server that is made a voter holds about what the others hold, or it would be a vote less where one is needed.
func (k *checker) promoted(e *raftpb.Entry) {
	var cc raftpb.ConfChange
	if err := proto.Unmarshal(e.GetData(), &cc); err != nil || cc.GetType() != raftpb.ConfChangeAddNode {
		return
	}
	s := k.w.server(raftgroup.ServerOf(cc.GetNodeId()))
	if s.log == nil {
		return
	}
	if last, err := s.log.LastIndex(); err != nil || last+promotionSlack < e.GetIndex() {
		k.w.fail(CheckIdentity, "%s votes from entry %d on, and its log ends with entry %d (%v)", s.name(), e.GetIndex(), last, err)
	}
}

// majorityKept: no server reports a lost majority unless the seed damages more than a minority.
func (k *checker) majorityKept(s *server, e *raftgroup.Event) {
	if slices.Contains(e.Attrs, any(raftgroup.EventLostMajority)) && !k.w.plan.beyond && !k.w.loss.struck {
		k.w.fail(CheckIdentity, "%s reports a lost majority, but only a minority of %s is damaged: %s", s.name(), s.shard, e.Text)
	}
}
