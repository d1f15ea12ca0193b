package sim

import (
	"bytes"

	"raftbank/internal/core/wire"
	"raftbank/internal/server/replica"
)

// fetchPlan is how replicas fetch checkpoints, and when they have to.
type fetchPlan struct {
	logBytes     int64 // MaxLogBytes
	progressRows uint64
	limits       replica.Limits
	kill         float64 // per part that is sent
}

// drawFetches has a generator of its own: what the other parts of a plan draw does not change.
func drawFetches(o Options, segmentBytes int64) fetchPlan {
	rng := newRandom(o.Seed, "snapshots")
	p := fetchPlan{
		logBytes:     pick(rng, []int64{1, 1, 1, 4 * segmentBytes}),
		progressRows: pick(rng, []uint64{1, 100, 1000}),
		limits: replica.Limits{
			SilentTicks:      pick(rng, []int{5, 20, 60}),
			PartBytes:        pick(rng, []int{4 << 10, 16 << 10, 256 << 10}),
			PartBytesPerTick: pick(rng, []int{1, 64 << 10, 1 << 20}),
		},
		kill: pick(rng, []float64{0, 0.05, 0.3}),
	}
	// With small slices, entries are applied during counts and during a leader's takeover.
	p.limits.CountSlice = pick(rng, []int{1, 1, 3})
	p.limits.LoadPerTick = pick(rng, []int{2, 16, 0})
	if !o.may(faultFetch) {
		p.kill = 0
	}
	return p
}

// partSent notes where a server's checkpoint comes from. It may let one of the two servers die between which a part of a checkpoint travels.
func (n *network) partSent(from, to *server) {
	to.partFrom = from
	if !n.chance(n.w.plan.fetches.kill) || n.shielded(to.id) {
		return
	}
	victim, power := to, n.rng.chance(0.5)
	if n.rng.chance(0.2) {
		victim = from
	}
	n.w.struck(faultFetch)
	n.w.after(n.rng.between(0, 20*millisecond), func() {
		if victim == to && victim.up && n.rng.chance(0.5) {
			victim.disk.dieAfter, victim.disk.diePower = 1+n.rng.IntN(12), power
			return
		}
		victim.die(power, "while a checkpoint is fetched")
	})
}

// partDamaged may change a bit of a part in the sender's memory, before the frame has its checksum.
func (n *network) partDamaged(p *wire.CheckpointPart) wire.Message {
	if !n.chance(4 * n.w.plan.corrupt) {
		return p
	}
	n.w.struck(faultCorrupt)
	bad := *p
	bad.Data = bytes.Clone(p.Data)
	bad.Data[n.rng.IntN(len(bad.Data))] ^= 1 << n.rng.IntN(8)
	return &bad
}
