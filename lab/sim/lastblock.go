package sim

import (
	"bytes"
	"maps"
	"slices"

	"raftbank/internal/core/shard"
)

// Suppose that servers A and B have acknowledged an entry that C lacks. B crashes, and the last
// block of its log, which has the entry, is damaged. B cannot tell that from a torn write, so it
// discards the block. If it then voted for C, the committed entry would be lost.
//
// B is therefore in doubt: it votes only for a log that provably has every committed entry that B
// may have lost. Here it must wait for A, unless an operator abandons A, that is, tells the cluster
// to stop waiting for it (docs/internals/protocol/last-block.md).
//
// This file creates that situation, and acts as the operator when a cluster waits.

// The offset of the kind in a block's header, and the kind of a reset block, as in package raftlog.
const (
	blockKindAt = 36
	resetBlock  = 4
)

// planLastBlock schedules damage to the last block of a log in a third of the seeds, or always if
// Options.Faults names the fault. It skips runs with a loss of data (loss.go).
func (n *nemesis) planLastBlock() {
	rng, chance := drawChance(n.w, faultLastBlock, "last block", 0, 0, 1)
	if chance == 0 && !slices.Contains(n.w.o.Faults, string(faultLastBlock)) || n.w.loss.kind != "" {
		return
	}
	for at := rng.between(2*second, 8*second); at < n.w.plan.durationUs; at += rng.between(second, 12*second) {
		n.w.after(at, func() { n.aimAtLastBlock(rng) })
	}
}

// aimAtLastBlock cuts off a minority of a shard, so that a bare majority has the newest entries. It
// then kills one server of that majority and damages its last block. Usually it also kills the rest
// of the majority and delays their restart, so that no running server has those entries.
func (n *nemesis) aimAtLastBlock(rng random) {
	w := n.w
	servers := slices.Clone(w.serversOf(pick(rng, w.servers).shard))
	if len(servers) < 3 || w.now < n.shieldUntil {
		return
	}
	rng.Shuffle(len(servers), func(i, j int) { servers[i], servers[j] = servers[j], servers[i] })
	behind, ahead := servers[:len(servers)/2], servers[len(servers)/2:]
	for _, s := range behind {
		n.cut(n.fromPeers(s))
	}
	w.after(rng.between(0, 1500*millisecond), func() {
		if w.faultsStopped {
			return
		}
		for _, s := range behind {
			n.reconnect(n.fromPeers(s))
		}
		if w.now < n.shieldUntil || !n.damageLastBlock(ahead[0]) || rng.chance(0.3) {
			return
		}
		for _, s := range ahead[1:] {
			s.die(false, "killed")
			s.notBefore = max(s.notBefore, w.capAtFaultsEnd(w.now+rng.between(0, 5*second)))
		}
	})
}

// damageLastBlock kills a server and flips a bit in the last synced block of its log, if the fault
// model allows it, and reports whether it did. The disk counts as damaged until the server is no
// longer in doubt.
func (n *nemesis) damageLastBlock(s *server) bool {
	if !n.mayBreak(s) {
		return false
	}
	// A server of a split's child is a learner of the parent until it applies SPLIT. If the server
	// is down, assume that it still is a learner.
	learner := s.config.Cluster(s.shard).Parent != 0 && (s.machine == nil || s.machine.State().Following())
	s.die(false, "its disk breaks: "+string(faultLastBlock))
	if !s.disk.flipLastBlock() {
		return false
	}
	n.w.countFault(faultLastBlock)
	// A learner is never in doubt. Instead, it stops if the parent shard's leader remembers that
	// the learner acknowledged the lost entries.
	if learner {
		s.suspect = string(faultLastBlock)
	}
	s.synced.lostBlock = true
	// The server must still remember the term and the Raft vote that it has sent to its peers.
	s.synced.term, s.synced.vote = s.synced.sentTerm, s.synced.sentVote
	n.w.after(100*millisecond, s.start)
	return true
}

// mayBreak reports whether the fault model allows the loss of a server's disk now.
func (n *nemesis) mayBreak(s *server) bool {
	forming := slices.ContainsFunc(n.w.serversOf(s.shard), func(t *server) bool { return !t.joined })
	return !forming && !s.broken() && n.w.mayDoWithout(s) && n.brokenCount(s.shard) < n.w.minority(s.shard)
}

// flipLastBlock flips a bit in the log's last block, unless a write is still unsynced.
func (d *disk) flipLastBlock() bool {
	for _, name := range slices.Backward(slices.Sorted(maps.Keys(d.names))) {
		if _, ok := segmentOf(name); !ok {
			continue
		}
		n := d.names[name]
		if len(n.old)+len(n.lost) > 0 {
			return false
		}
		blocks := durableBlocks(n.data, n)
		if len(blocks) == 0 {
			continue
		}
		last, before := blocks[len(blocks)-1], bytes.Clone(n.data)
		n.data[last.from+d.rng.IntN(last.to-last.from)] ^= 1 << d.rng.IntN(8)
		if len(blocks) == 1 || before[last.from+blockKindAt] == resetBlock {
			// The checkpoint may depend on this block, and then the server refuses to start.
			d.damages = append(d.damages, &damage{fault: faultLastBlock, name: name, node: n, before: before, after: bytes.Clone(n.data)})
		}
		return true
	}
	return false
}

// watchDoubt counts in the report that a server in doubt waits for absent peers, which may have the
// entries that it has lost. Once the faults are over, it calls endWait to act as the operator.
func (s *server) watchDoubt() {
	if s.machine == nil || !s.waiting || s.paused {
		return
	}
	s.synced.lostBlock = s.synced.lostBlock && s.machine.Group.LogInDoubt()
	awaited := s.machine.Group.Awaited()
	if len(awaited) == 0 {
		return
	}
	if !s.waitedInDoubt {
		s.waitedInDoubt = true
		s.w.countRecovery("waited for an absent server " + s.doubtCause())
	}
	if s.w.faultsStopped {
		s.w.nemesis.endWait(s.shard, awaited)
	}
}

func (s *server) doubtCause() string {
	if s.synced.lostBlock {
		return "after a damaged last block"
	}
	return "after a torn write"
}

// endWait imitates an operator whose cluster waits for absent servers. It brings back the servers
// that still have their data. If all awaited servers have lost their disks, it abandons and
// replaces them.
func (n *nemesis) endWait(id shard.ID, awaited []shard.ServerID) {
	allLost := true
	for _, server := range awaited {
		s := n.w.server(server)
		// faultReturn has swapped in an outdated directory, but the server's data still exists.
		if s.lost && s.suspect == string(faultReturn) {
			n.w.tracef(s.name(), "gets its directory back, because its cluster waits for it")
			n.restoreCurrentDirectory(s)
			s.start()
		}
		allLost = allLost && (s.lost || s.replacing) && s.suspect != string(faultReturn)
		if s.trouble != "" && !s.trouble.canLead() {
			n.w.tracef(s.name(), "is brought back, because its cluster waits for it")
			s.trouble = ""
			n.reconnect(n.fromAll(s))
			n.keepCutOff()
			s.resume()
			s.start()
		}
	}
	if !allLost {
		return
	}
	for _, s := range n.w.serversOf(id) {
		switch {
		case s.lost:
			n.w.countRecovery("abandoned a server")
			n.replace(s)
		case s.machine != nil && s.waiting:
			s.machine.Group.Abandon(awaited)
		}
	}
}
