package sim

import (
	"bytes"

	"raftbank/internal/core/wire"
	"raftbank/internal/server/replica"
)

// A replica that needs entries which its leader has already discarded fetches a checkpoint instead,
// in chunks called parts (docs/internals/decisions.md, decision 11). It must survive a crash at any
// point of the fetch, and must never install a corrupt part.
//
// A short run would hardly ever fetch with the production limits. This file draws tiny limits,
// crashes either side during a fetch, and corrupts parts.

// fetchPlan has the parameters that decide when and how a lagging replica fetches a checkpoint.
type fetchPlan struct {
	logBytes     int64  // store.CheckpointerOptions.MaxLogBytes
	progressRows uint64 // how many rows a fetch receives before it saves its progress
	limits       replica.Limits
	killChance   float64 // probability of a crash for each checkpoint part that is sent
}

// drawFetches draws a fetchPlan from its own random stream, so other draws are unaffected.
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
		killChance: pick(rng, []float64{0, 0.05, 0.3}),
	}
	// Small limits spread the counting of accounts and a new leader's takeover over several turns,
	// so that entries are applied in between.
	p.limits.CountSlice = pick(rng, []int{1, 1, 3})
	p.limits.LoadPerTick = pick(rng, []int{2, 16, 0})
	if !o.allowsFault(faultFetch) {
		p.killChance = 0
	}
	return p
}

// notePartAndMaybeCrash records the source of a checkpoint part, and may crash its receiver or its
// sender.
func (n *network) notePartAndMaybeCrash(from, to *server) {
	to.partFrom = from
	if !n.chance(n.w.plan.fetches.killChance) || n.shielded(to.id) {
		return
	}
	victim, power := to, n.rng.chance(0.5)
	if n.rng.chance(0.2) {
		victim = from
	}
	n.w.after(n.rng.between(0, 20*millisecond), func() {
		if victim == to && victim.up && n.rng.chance(0.5) {
			// Crash in one of the receiver's next 12 modifying disk operations.
			victim.disk.dieAfter, victim.disk.diePower = 1+n.rng.IntN(12), power
			return
		}
		n.w.nemesis.countIfUp(faultFetch, victim)
		victim.die(power, "crash during a checkpoint fetch")
	})
}

// maybeCorruptPart imitates faulty memory in the sender. It may flip a bit of a checkpoint part
// before the frame is encoded, so the frame's checksum does not reveal it.
func (n *network) maybeCorruptPart(p *wire.CheckpointPart) wire.Message {
	if !n.chance(4 * n.w.plan.corrupt) {
		return p
	}
	n.w.countFault(faultCorrupt)
	bad := *p
	bad.Data = bytes.Clone(p.Data)
	bad.Data[n.rng.IntN(len(bad.Data))] ^= 1 << n.rng.IntN(8)
	return &bad
}
