package sim

import "slices"

// The fault "lost-block" makes one block of a shard's history unreadable on all its servers, so no
// repair can succeed. Requests that need the block must fail without a wrong answer. After some
// seconds the block is back, as after a repair from a backup. It happens only if Options.Faults
// names it.

// lostRange is bytes of a file that cannot be read. The zero value covers none.
type lostRange struct {
	node     *inode
	from, to int64
}

func (l lostRange) overlaps(node *inode, from int64, size int) bool {
	return node == l.node && from < l.to && l.from < from+int64(size)
}

// planLostBlocks schedules the first loss if the fault is named.
func (w *world) planLostBlocks() {
	if slices.Contains(w.o.Faults, string(faultLostBlock)) {
		rng := newRandom(w.o.Seed, "lost blocks")
		w.after(3*second, func() { w.loseBlock(rng) })
	}
}

// loseBlock loses a block that all servers of a random shard have, and schedules the next loss.
func (w *world) loseBlock(rng random) {
	if w.faultsStopped {
		return
	}
	servers := w.serversOf(pick(rng, w.servers).shard)
	w.after(w.capAtFaultsEnd(w.now+rng.between(second, 8*second))-w.now, func() {
		for _, s := range servers {
			s.disk.lost = lostRange{}
		}
		w.after(second, func() { w.loseBlock(rng) })
	})
	count := len(servers[0].storedBlocks())
	for _, s := range servers {
		count = min(count, len(s.storedBlocks()))
	}
	if count == 0 {
		return
	}
	number := rng.IntN(count)
	for _, s := range servers {
		b := s.storedBlocks()[number]
		s.disk.lost = lostRange{b.node, int64(b.from), int64(b.to)}
	}
	w.countFault(faultLostBlock)
	w.tracef("nemesis", "block %d of the history of %s is lost", number, servers[0].shard)
}
