package sim

import (
	"fmt"
	"slices"
)

// A partition may make a shard unavailable, but must never cause a wrong answer. For example, a
// leader that has been cut off and replaced must not report a balance that its successor has
// changed (docs/internals/protocol/reads.md). This file chooses which links to cut or slow down,
// and for how long. network.go then drops or delays their messages.

// links is a list of directed links {from, to} between the network's endpoints.
type links [][2]int

// disturbNetwork injects a network fault and schedules its end. s is the target, if f needs one.
func (n *nemesis) disturbNetwork(f fault, s *server) {
	switch f {
	case faultClog:
		n.w.net.clogged[int(s.id)] = true
		n.w.countFault(f)
		n.w.tracef(s.name(), "its network links become slow")
		n.scheduleEnd(func() { delete(n.w.net.clogged, int(s.id)) })
	case faultFlap:
		c := n.drawPartition(faultPartition, s)
		n.countIfCut(f, c)
		n.flap(c, 4+n.rng.IntN(12))
	case faultSwizzle:
		n.swizzle()
	default:
		c := n.drawPartition(f, s)
		n.countIfCut(f, c)
		n.cut(c)
		n.scheduleEnd(func() {
			n.reconnect(c)
			n.keepCutOff()
			n.w.tracef("network", "%s ends", f)
		})
	}
}

// countIfCut counts a network fault, unless it cuts no link.
func (n *nemesis) countIfCut(f fault, c links) {
	if len(c) > 0 {
		n.w.countFault(f)
	}
}

func (n *nemesis) cut(c links) {
	for _, pair := range c {
		n.w.net.cut[pair] = true
	}
}

func (n *nemesis) reconnect(c links) {
	for _, pair := range c {
		delete(n.w.net.cut, pair)
		delete(n.w.net.mute, pair)
	}
}

// endpoints returns the network's endpoints: servers, clients and operators.
func (n *nemesis) endpoints() []int {
	var ends []int
	for _, t := range n.w.servers {
		ends = append(ends, int(t.id))
	}
	for _, c := range n.w.clients {
		ends = append(ends, -c.id)
	}
	for _, o := range n.w.growing.operators {
		ends = append(ends, -o.proc.id)
	}
	return ends
}

// drawPartition returns the links that a partition of kind f cuts. Except in a ring, it divides the
// endpoints into two sides. s is alone on its side for "isolate", and reaches both sides for
// "bridge".
func (n *nemesis) drawPartition(f fault, s *server) links {
	if f == faultRing {
		return n.ring()
	}
	side := map[int]bool{}
	ends := n.endpoints()
	for _, e := range ends {
		side[e] = f != faultIsolate && n.rng.chance(0.5) || e == int(s.id)
	}
	var c links
	for _, a := range ends {
		for _, b := range ends {
			// Cut only links from the chosen side to the other side, and spare the links of a
			// bridge.
			if !side[a] || side[b] || f == faultBridge && (a == int(s.id) || b == int(s.id)) {
				continue
			}
			c = append(c, [2]int{a, b})
			if f != faultOneWay {
				c = append(c, [2]int{b, a})
			}
		}
	}
	n.w.tracef("network", "%s: %v", f, cutText(ends, side))
	return c
}

// strand cuts a server, usually the leader of s's shard, off from its peers while clients still
// reach it. This provokes stale reads: the peers may elect a new leader before the old one notices,
// especially if it is also paused or starved. Sometimes only Raft's messages are dropped, so that
// the peers' other messages reach the old leader before it learns of the new term.
func (n *nemesis) strand(s *server) {
	if n.rng.chance(0.9) {
		for _, t := range n.w.serversOf(s.shard) {
			if t.up && t.machine != nil && t.machine.Group.IsLeader() {
				s = t
			}
		}
	}
	c := n.fromPeers(s)
	if len(c) == 0 || !s.up {
		return
	}
	n.w.countFault(faultStrand)
	if n.rng.chance(0.25) {
		n.w.tracef(s.name(), "loses all Raft messages to and from its peers")
		for _, pair := range c {
			n.w.net.mute[pair] = true
		}
	} else {
		n.w.tracef(s.name(), "is cut off from its peers")
		n.cut(c)
	}
	lasts := n.rng.between(500*millisecond, 6*second)
	n.w.after(lasts, func() {
		n.reconnect(c)
		n.w.tracef(s.name(), "is reconnected to its peers")
	})
	// With equal chances, the server is also starved of CPU time, paused, or left running.
	switch n.rng.IntN(3) {
	case 0:
		s.starvedUntil = n.w.now + lasts
	case 1:
		s.paused = true
		n.w.after(n.rng.between(200*millisecond, lasts), s.resume)
	}
}

// ring returns the links to cut so that each server reaches only its two neighbours by id.
func (n *nemesis) ring() links {
	var c links
	count := len(n.w.servers)
	for a := range count {
		for b := range count {
			if d := (a - b + count) % count; d > 1 && d < count-1 {
				c = append(c, [2]int{a + 1, b + 1})
			}
		}
	}
	n.w.tracef("network", "ring")
	return c
}

// flap cuts and restores the links c the given number of times.
func (n *nemesis) flap(c links, times int) {
	if times == 0 || n.w.faultsStopped {
		return
	}
	n.cut(c)
	n.w.after(n.rng.between(20*millisecond, 800*millisecond), func() {
		n.reconnect(c)
		n.w.after(n.rng.between(20*millisecond, 800*millisecond), func() { n.flap(c, times-1) })
	})
}

// swizzle isolates some servers one after another, and reconnects them in a random order.
func (n *nemesis) swizzle() {
	var chosen []links
	for _, s := range n.w.servers {
		if n.rng.chance(0.5) {
			chosen = append(chosen, n.drawPartition(faultIsolate, s))
		}
	}
	n.countIfCut(faultSwizzle, slices.Concat(chosen...))
	at := int64(0)
	for _, round := range []func(links){n.cut, n.reconnect} {
		n.rng.Shuffle(len(chosen), func(i, j int) { chosen[i], chosen[j] = chosen[j], chosen[i] })
		for _, c := range slices.Clone(chosen) {
			at += n.rng.between(0, 500*millisecond)
			n.w.after(at, func() {
				if !n.w.faultsStopped {
					round(c)
				}
			})
		}
	}
}

// cutText describes a partition for the trace, by listing the endpoints on one side.
func cutText(ends []int, side map[int]bool) string {
	text := ""
	for _, e := range ends {
		if side[e] {
			text += fmt.Sprintf("%d ", e)
		}
	}
	return text + "cut off (clients are negative)"
}
