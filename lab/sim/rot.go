package sim

import (
	"bytes"
	"maps"
	"math"
	"slices"

	"raftbank/internal/core/ledger"
	"raftbank/internal/core/shard"
	"raftbank/internal/server/eventloop"
	"raftbank/internal/storage/scrub"
	"raftbank/internal/storage/store"
)

// A server stores its history in files of checksummed blocks of rows. A file is plain at first, and
// is packed (compressed) once it is full. In a packed file, each block has an extent: a table entry
// with its offset and length (docs/internals/formats/storage.md).
//
// A server finds a damaged block when it reads it, or in a background scan (the scrub), and
// replaces it with a peer's copy. A shard must therefore recover even if its three replicas have
// lost blocks 1, 2 and 3 respectively. Clients can erase a transfer's text from the history, and a
// copy from a lagging peer must not bring that text back (docs/internals/protocol/repair.md).
//
// This file causes the damage and the erasures, and checkhistory.go checks the stored rows.

// rot imitates ageing disks (Options.Rot). It damages the history on all replicas of a shard,
// running or not. Within the fault model, each block stays intact on at least one replica, from
// which the others must repair it.
type rot struct {
	w       *world
	rng     random
	everyUs int64
}

// planRot schedules the first damage if Options.Rot is set.
func (w *world) planRot() {
	if !w.o.Rot {
		return
	}
	r := &rot{w: w, rng: newRandom(w.o.Seed, "rot")}
	r.everyUs = pick(r.rng, []int64{200 * millisecond, 500 * millisecond, 2 * second})
	w.after(second, r.strike)
}

// fitRot changes a plan so that its bank has peers to repair from, and soon has history on disk.
func (p *plan) fitRot() {
	p.shards = min(p.shards, 3)
	p.replicas = max(p.replicas, 3)
	p.checkpointBytes = min(p.checkpointBytes, 8<<10)
	p.thinkUs = min(p.thinkUs, int64(p.clients)*40*millisecond)
}

// scrubOptions configures the background scan for damaged history. It returns nil, which disables
// the scan, unless the server may have damage to find. The scan thus does not affect other runs.
func (s *server) scrubOptions() *eventloop.ScrubOptions {
	if !s.mayHaveRot() {
		return nil
	}
	rng := newRandom(s.w.o.Seed, "scrub")
	return &eventloop.ScrubOptions{Pace: scrub.Options{
		BytesPerTick: pick(rng, []uint64{4 << 10, 16 << 10}), PauseNs: pick(rng, []int64{1e9, 5e9, 10e9}),
	}}
}

// strike damages every server of a random shard, and schedules the next strike.
func (r *rot) strike() {
	w := r.w
	if w.faultsStopped {
		return
	}
	w.after(r.rng.between(0, 2*r.everyUs), r.strike)
	if w.now < w.nemesis.shieldUntil {
		return
	}
	servers := w.serversOf(pick(r.rng, w.servers).shard)
	r.damageAll(servers)
	if r.rng.chance(0.1) {
		r.holdBack(pick(r.rng, servers))
	}
	if r.rng.chance(0.1) {
		r.damageLog(pick(r.rng, servers))
	}
	if r.rng.chance(0.04) {
		dieTogether(servers, r.rng.chance(0.5), "killed to restart with damaged history")
	}
}

// damageLog flips a bit in the log of a running server. The fault model counts the server's disk as
// lost until the server no longer needs the damaged part of the log.
func (r *rot) damageLog(s *server) {
	if s.machine == nil || !r.w.nemesis.mayBreak(s) || !r.w.o.allowsFault(faultBitFlip) {
		return
	}
	r.w.tracef(s.name(), "a bit of its log flips")
	before := len(s.disk.damages)
	// MaxUint64 tells damageLog that no segment is certain to be needed, so the server need not
	// refuse its next start: by then, a checkpoint may have superseded the damaged segment.
	s.disk.damageLog(faultBitFlip, math.MaxUint64)
	r.w.count("rot", "logs damaged under a running server", len(s.disk.damages)-before)
}

// holdBack cuts a follower off from its leader for a while. When that follower sends blocks to
// repair its peers, the blocks may then contain text that the peers have already erased.
func (r *rot) holdBack(s *server) {
	for _, leader := range r.w.serversOf(s.shard) {
		if leader.leads && leader != s {
			link := links{{int(leader.id), int(s.id)}, {int(s.id), int(leader.id)}}
			r.w.tracef(s.name(), "is cut off from its leader")
			r.w.nemesis.cut(link)
			r.w.after(r.rng.between(3*second, 10*second), func() { r.w.nemesis.reconnect(link) })
		}
	}
}

func (r *rot) damageAll(servers []*server) {
	for _, i := range r.rng.Perm(len(servers)) {
		if s := servers[i]; !s.lost && !s.retired && s.diskFault() == "" {
			r.w.check.storedRowsAreRight(s)
			r.damage(s)
		}
	}
	if !slices.ContainsFunc(servers, func(s *server) bool { return !s.hasDamagedBlock() }) {
		r.w.count("rot", "all replicas damaged at once", 1)
	}
}

// damage damages one history file of a server, and undoes that if it exceeds the fault model.
func (r *rot) damage(s *server) {
	b, ok := r.drawBlock(s)
	if !ok {
		return
	}
	before := *b.node
	b.node.data = bytes.Clone(before.data)
	what := r.applyDamage(s, b)
	// A server refuses to start if it can read neither a file's header nor any of its extents. In
	// these small files, all extents are in one sector, at the offset plainBlockBytes.
	refused := !b.node.readable(0, 1) && !b.node.readable(plainBlockBytes, extentBytes)
	if refused || !r.w.keepsEveryBlock(s.shard, nil) {
		*b.node = before
		s.disk.names[b.name], s.disk.durableNames[b.name] = b.node, b.node
		return
	}
	r.w.countFault(faultRot)
	r.w.count("rot", what, 1)
	r.w.tracef(s.name(), "rot in block %d of the history, in %s: %s", b.number, b.name, what)
}

// drawBlock draws a block, and reports whether it is intact and durable. It prefers the newest
// block, which is read at a start and when entries are applied, and the block with the latest
// erasure, which a peer may not have applied yet.
func (r *rot) drawBlock(s *server) (storedBlock, bool) {
	blocks := s.fetchedBlocks()
	if len(blocks) == 0 || r.rng.chance(0.5) {
		blocks = s.storedBlocks()
	}
	if len(blocks) == 0 {
		return storedBlock{}, false
	}
	b := pick(r.rng, blocks)
	switch r.rng.IntN(4) {
	case 0:
		b = blocks[len(blocks)-1]
	case 1:
		// erasures maps the row of each erased text to the row of its erasure.
		erasures, latest := r.w.check.truthFollowedBy(s).erasures(), uint64(0)
		for _, text := range slices.Sorted(maps.Keys(erasures)) {
			if n := int(text / store.BlockRows); n < len(blocks) && erasures[text] > latest {
				b, latest = blocks[n], erasures[text]
			}
		}
	}
	return b, b.durable
}

// applyDamage damages a block, its extent, its file's header or the whole file. It returns a
// description of the damage.
func (r *rot) applyDamage(s *server, b storedBlock) string {
	n := b.node
	// Choose the byte to damage. extentAt is 0 for a block of a plain file.
	at, where := b.from+r.rng.IntN(b.to-b.from), "a plain block"
	switch {
	case r.rng.chance(0.1):
		at, where = r.rng.IntN(headerBodyAt+20), "a header"
	case b.extentAt > 0 && r.rng.chance(0.3):
		at, where = b.extentAt+r.rng.IntN(extentBytes), "an extent"
	case b.extentAt > 0:
		where = "a packed block"
	}
	sector := at / sectorBytes
	// Choose the kind of damage. If no case applies, a bit flips.
	switch kind := r.rng.IntN(12); {
	case kind == 0:
		n.badSectors = append(n.badSectors, int64(sector))
		return "unreadable sector in " + where
	case kind == 1:
		clear(n.data[sector*sectorBytes : min(len(n.data), (sector+1)*sectorBytes)])
		return "zeroed sector in " + where
	case kind == 2 && b.extentAt == 0 && b.from > plainBlockBytes:
		// Overwrite a plain block, other than the file's first, with the block before it.
		copy(n.data[b.from:b.to], n.data[b.from-plainBlockBytes:])
		return "misdirected block"
	case kind == 3 && !s.up:
		n.data, n.badSectors = n.data[:at], nil
		n.durableSize = min(n.durableSize, int64(at))
		return "truncated file"
	case kind == 4 && !s.up:
		delete(s.disk.names, b.name)
		delete(s.disk.durableNames, b.name)
		return "missing file"
	}
	n.data[at] ^= 1 << r.rng.IntN(8)
	return "flipped bit in " + where
}

// mayDoWithout reports whether a server may lose its disk or stay down without taking away the last
// copy of a history block.
func (w *world) mayDoWithout(s *server) bool { return !w.o.Rot || w.keepsEveryBlock(s.shard, s) }

// keepsEveryBlock reports whether each block that is damaged on one of a shard's servers is durable
// on a healthy server. If a server is given, it is treated as unhealthy. In a run that exceeds the
// fault model, the result is always true.
func (w *world) keepsEveryBlock(id shard.ID, without *server) bool {
	if w.plan.beyond {
		return true
	}
	var needed []uint64
	kept := map[uint64]bool{}
	for _, s := range w.serversOf(id) {
		if s.lost {
			continue
		}
		stored, others := s.storedBlocks(), len(needed)
		for _, b := range slices.Concat(stored, s.fetchedBlocks()) {
			if !b.durable {
				needed = append(needed, b.number)
			}
		}
		if s == without || s.broken() || s.trouble != "" {
			continue
		}
		// needed[others:] lists the blocks that this server lacks. It can supply its other blocks.
		for _, b := range stored {
			kept[b.number] = kept[b.number] || !slices.Contains(needed[others:], b.number)
		}
	}
	return !slices.ContainsFunc(needed, func(n uint64) bool { return !kept[n] })
}

// drawErasure may erase a transfer's text, and reports whether it did. It makes erasures more
// frequent in runs with Options.Rot.
func (l *workload) drawErasure(c *clientProc) bool {
	k := &l.clerks
	if !l.w.o.Rot || len(k.texts) == 0 || !k.rng.chance(0.1) {
		return false
	}
	l.eraseText(c)
	return true
}

// eraseText erases one of the texts that were sent, on every shard.
func (l *workload) eraseText(c *clientProc) {
	id := pick(l.clerks.rng, l.clerks.texts)
	for _, cluster := range c.view().Clusters {
		l.change(c, cluster.Shard, ledger.EraseText(id))
	}
}
