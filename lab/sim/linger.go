package sim

import (
	"slices"

	"raftbank/internal/core/shard"
)

// The bank promises progress as long as a majority of each shard is healthy. If the liveness phase
// always healed every server, it would hide a bug in which a shard waits for all three of its
// servers instead of two. With plan.linger, a minority therefore stays faulty ("in trouble") until
// the other servers have settled (docs/internals/simulation.md).

// trouble is a lasting fault of one server whose shard is otherwise healthy, or "" for none.
type trouble string

const (
	troubleDown   trouble = "down"
	troublePaused trouble = "paused"
	// troubleCut cuts all of a server's links. troublePeer cuts only those within its shard.
	troubleCut  trouble = "cut off"
	troublePeer trouble = "cut off from its peers"
	troubleFlap trouble = "intermittently reachable"
	troubleSlow trouble = "slow"
)

// lingerEveryUs is how often trouble is reapplied, because the end of another fault may undo it.
const lingerEveryUs = 250 * millisecond

// linger keeps up to a minority of each shard faulty, including the servers with lost disks. It
// skips a cluster that is not founded yet, because founding needs all servers.
func (n *nemesis) linger() {
	rng := newRandom(n.w.o.Seed, "linger")
	if !n.w.plan.linger {
		return
	}
	for _, c := range n.w.topology.Clusters {
		if n.w.check.truth(c.Shard).state.Genesis() == nil {
			continue
		}
		of := n.w.serversOf(c.Shard)
		for range rng.between(0, int64(n.w.minority(c.Shard))) {
			s := pick(rng, of)
			// Skip a server that is already faulty, or that its shard needs for a healthy majority.
			if s.broken() || !n.w.mayDoWithout(s) || s.trouble != "" || n.brokenCount(c.Shard)+n.troubledCount(c.Shard) >= n.w.minority(c.Shard) {
				continue
			}
			s.trouble = pick(rng, []trouble{troubleDown, troublePaused, troubleCut, troublePeer, troubleFlap, troubleSlow})
			n.w.countFault(faultLinger)
			n.w.tracef(s.name(), "stays faulty in the liveness phase: %s", s.trouble)
			if s.trouble == troubleDown {
				s.die(rng.chance(0.5), "kept down until the other servers have settled")
			}
			n.keepTrouble(s, rng)
		}
	}
}

// troubledCount counts the servers of a shard that are in trouble.
func (n *nemesis) troubledCount(id shard.ID) int {
	count := 0
	for _, s := range n.w.serversOf(id) {
		if s.trouble != "" {
			count++
		}
	}
	return count
}

// hadSlowLeader reports whether a server that is still slow or flapping has led one of the given
// shards in that state. Without arguments, it considers all shards. With such a leader, the
// checkers excuse a missed time limit instead of reporting a violation.
func (n *nemesis) hadSlowLeader(of ...shard.ID) bool {
	return slices.ContainsFunc(n.w.servers, func(s *server) bool {
		return s.trouble.canLead() && s.ledInTrouble && (len(of) == 0 || slices.Contains(of, s.shard))
	})
}

// canLead reports whether a server with this trouble can still act as a leader, if slowly.
func (t trouble) canLead() bool { return t == troubleSlow || t == troubleFlap }

// keepCutOff disconnects the servers with troubleCut or troublePeer again after the end of a
// partition has restored their links. A server that returned for a moment could depose its leader,
// which would be a new fault in the liveness phase.
func (n *nemesis) keepCutOff() {
	for _, s := range n.w.servers {
		switch s.trouble {
		case troubleCut:
			n.cut(n.fromAll(s))
		case troublePeer:
			n.cut(n.fromPeers(s))
		}
	}
}

// keepTrouble applies a server's trouble, and repeats that until the trouble is cleared.
func (n *nemesis) keepTrouble(s *server, rng random) {
	again := lingerEveryUs
	switch s.trouble {
	case "":
		return // the trouble has ended
	case troubleDown:
	case troublePaused:
		s.paused = true
	case troubleCut:
		n.cut(n.fromAll(s))
	case troublePeer:
		n.cut(n.fromPeers(s))
	case troubleFlap:
		c := n.fromAll(s)
		if rng.chance(0.5) {
			n.cut(c)
		} else {
			n.reconnect(c)
		}
		again = rng.between(20*millisecond, 3*second)
	case troubleSlow:
		n.w.net.clogged[int(s.id)] = true
		s.starvedUntil = n.w.now + second
	default:
		panic("unreachable: trouble " + s.trouble)
	}
	n.w.after(again, func() { n.keepTrouble(s, rng) })
}

// fromAll returns the links between s and all other endpoints, in both directions.
func (n *nemesis) fromAll(s *server) links {
	var c links
	for _, e := range n.endpoints() {
		if e != int(s.id) {
			c = append(c, [2]int{int(s.id), e}, [2]int{e, int(s.id)})
		}
	}
	return c
}

// fromPeers returns the links between s and the other servers of its shard, in both directions.
func (n *nemesis) fromPeers(s *server) links {
	var c links
	for _, t := range n.w.serversOf(s.shard) {
		if t != s {
			c = append(c, [2]int{int(s.id), int(t.id)}, [2]int{int(t.id), int(s.id)})
		}
	}
	return c
}

// endLingering ends the trouble of all servers, and reports whether there was any.
func (n *nemesis) endLingering() bool {
	lingered := false
	for _, s := range n.w.servers {
		lingered = lingered || s.trouble != ""
		s.trouble, s.ledInTrouble = "", false
	}
	if lingered {
		n.w.tracef("world", "the lingering servers are healed")
		n.heal()
	}
	return lingered
}
