package sim

import (
	"errors"
	"fmt"
	"slices"

	"raftbank/internal/core/ledger"
	"raftbank/internal/core/shard"
	"raftbank/internal/core/wire"
	"raftbank/internal/server/raftgroup"
	"raftbank/internal/server/replica"
)

// In some seeds more is lost than a shard can bear. The directories of a majority are put back to earlier moments, or those of the whole bank to
// copies that were taken one after the other, or all directories of a shard are emptied. Money is gone then, and no rule brings it back. But
// every server that has evidence of the loss must detect it (docs/internals/protocol/lost-data.md).
// From that moment on, only CheckLoss runs.

// loss is what a seed loses, and what is known of it.
type loss struct {
	rng    random
	kind   fault // "": nothing
	at     int64
	victim shard.ID // 0 until it is chosen
	// copies are taken before the loss, in place of which they are put.
	copies  map[*server]lossCopy
	struck  bool
	damaged map[shard.ID]bool // shards whose disks are not as they were
	// known is the highest index that a disk or a running server of a shard still knows as committed.
	known map[shard.ID]uint64
	// remembered: another shard knows the one that was emptied, and is in its configuration.
	remembered bool
}

// lossCopy is a data directory as it once was.
type lossCopy struct {
	disk   diskCopy
	commit uint64 // which it knows
}

// Times of a loss.
const (
	lossCopiesUs = 4 * second  // copies are up to so much older than the loss
	lossWorkUs   = 12 * second // the bank works on after it
	lossNoticeUs = 5 * second  // then all servers reach each other, and so long nobody may have noticed
	lossSettleUs = 30 * second // and so long the bank may take to come to rest
)

func newLoss(w *world) loss {
	l := loss{rng: newRandom(w.o.Seed, "loss"), copies: map[*server]lossCopy{}, damaged: map[shard.ID]bool{}, known: map[shard.ID]uint64{}}
	kinds := slices.DeleteFunc([]fault{faultPutBack, faultTorn, faultEmptied}, func(f fault) bool { return !w.o.may(f) })
	if len(kinds) == 0 || w.plan.beyond || w.o.Rot || len(w.o.Faults) == 0 && !l.rng.chance(1.0/8) {
		return l
	}
	l.kind = pick(l.rng, kinds)
	l.at = l.rng.between(w.plan.durationUs/4, w.plan.durationUs)
	return l
}

// lose runs a seed with a loss to its end.
func (w *world) lose() {
	l := &w.loss
	if w.o.Splits { // a child can be the victim too
		w.until(max(0, l.at-lossCopiesUs), func() bool { return false })
	}
	l.victim = w.check.shards[l.rng.between(0, int64(len(w.check.shards))-1)].id
	victims := w.of(l.victim)
	switch l.kind {
	case faultTorn:
		victims = slices.DeleteFunc(slices.Clone(w.servers), func(s *server) bool { return w.check.truth(s.shard) == nil && !s.joined })
	case faultPutBack:
		victims = slices.Clone(victims)
		l.rng.Shuffle(len(victims), func(i, j int) { victims[i], victims[j] = victims[j], victims[i] })
		victims = victims[:l.rng.between(int64(len(victims)/2+1), int64(len(victims)))]
	}
	if l.kind != faultEmptied {
		for _, s := range victims {
			w.after(l.at-w.now-l.rng.between(0, min(lossCopiesUs, l.at)), func() {
				if !s.broken() {
					l.copies[s] = lossCopy{s.disk.copy(), s.synced.commit}
				}
			})
		}
	}
	if l.rng.chance(0.5) {
		// What is lost then has an election in it.
		w.after(l.at-w.now-l.rng.between(second, 2*second), func() {
			for _, s := range w.of(victims[0].shard) {
				if s.machine != nil && s.machine.Group.IsLeader() {
					s.die(false, "killed, since it leads")
				}
			}
		})
	}
	w.until(l.at, func() bool { return false })
	for _, s := range victims {
		if _, ok := l.copies[s]; !ok && l.kind != faultEmptied || s.broken() || !s.joined {
			// Its disk was gone before: the seed goes on as any other.
			w.until(w.plan.durationUs, func() bool { return false })
			w.rest()
			return
		}
	}
	if w.stopped {
		return
	}
	w.struck(l.kind)
	w.strikeLoss(victims)
	w.until(w.now+lossWorkUs, func() bool { return false })
	w.calm = true
	w.nemesis.heal()
	w.until(w.now+lossNoticeUs, func() bool { return false })
	for _, t := range w.check.shards {
		if leader := w.check.leaderOf(t.id); leader != nil && w.check.lacksKnown(t.id, leader) {
			w.fail(CheckLoss, "%d s after a loss (%s), %s still serves without an entry that one of its disks knew as committed",
				lossNoticeUs/second, l.kind, t.id)
		}
	}
	w.deliverTable()
	w.until(w.now+lossSettleUs, func() bool { return w.check.lossText() == "" })
	if why := w.check.lossText(); why != "" {
		w.fail(CheckLoss, "%d s after a loss (%s): %s", lossSettleUs/second, l.kind, why)
	}
}

// deliverTable plays a client that has the newest table. A parent that knows no other shard cannot
// notice a lost SPLIT before that.
func (w *world) deliverTable() {
	if w.table.Version() == shard.FirstVersion {
		return
	}
	for _, s := range w.servers {
		w.load.stranger(s, 0, &wire.TableRequest{Header: w.header(1, s.shard), Table: w.keys.SignTable(w.table.Splits())})
	}
	w.after(second, w.deliverTable)
}

// aftermath is what happens to the servers of a damaged shard whose directories are whole.
type aftermath int

const (
	startedAgain aftermath = iota // at once, with the others
	startedLater                  // they remember, and refuse those that were put back, until somebody starts them all again
	cutOff                        // for a while: the others elect a leader without them
	aftermaths
)

// strikeLoss puts the copies in place.
func (w *world) strikeLoss(victims []*server) {
	l := &w.loss
	then := aftermath(l.rng.IntN(int(aftermaths)))
	for _, s := range victims {
		l.damaged[s.shard] = true
	}
	l.remember(w, victims, then)
	l.struck = true
	w.nemesis.heal()
	for _, s := range w.servers {
		switch victim := slices.Contains(victims, s); {
		case victim:
			s.die(false, "its directory is lost: "+string(l.kind))
			s.disk.wipe()
			if l.kind != faultEmptied {
				s.disk.restore(l.copies[s].disk)
			}
		case l.damaged[s.shard] && then == startedAgain:
			s.die(false, "killed with the others of its shard")
		case l.damaged[s.shard] && then == cutOff:
			c := w.nemesis.fromAll(s)
			w.nemesis.cut(c)
			w.after(l.rng.between(4*second, lossWorkUs), func() { w.nemesis.mend(c) })
		}
	}
	if l.kind == faultPutBack && l.rng.chance(0.5) {
		// Only clients reach both this shard and the others for a while: what they carry must not hide the loss.
		var c cuts
		for _, s := range w.of(victims[0].shard) {
			for _, o := range w.servers {
				if o.shard != s.shard {
					c = append(c, [2]int{int(s.id), int(o.id)}, [2]int{int(o.id), int(s.id)})
				}
			}
		}
		w.nemesis.cut(c)
		w.after(l.rng.between(4*second, lossWorkUs), func() { w.nemesis.mend(c) })
	}
	if then != startedLater {
		return
	}
	w.after(l.rng.between(second, lossWorkUs/2), func() {
		for _, s := range w.servers {
			if l.damaged[s.shard] {
				s.die(false, "killed with the others of its shard")
			}
		}
	})
}

// remember notes what somebody still knows when the copies are in place.
func (l *loss) remember(w *world, victims []*server, then aftermath) {
	for _, s := range w.servers {
		known := s.synced.commit
		if slices.Contains(victims, s) {
			known = l.copies[s].commit
		} else if l.damaged[s.shard] && then == cutOff && s.machine != nil {
			known, _ = s.machine.State().Applied()
		}
		if !s.lost {
			l.known[s.shard] = max(l.known[s.shard], known)
		}
	}
	for _, t := range w.check.shards {
		configured := victims[0].config.Cluster(t.id) != nil
		l.remembered = l.remembered || l.kind == faultEmptied && !l.damaged[t.id] && configured && t.state.Witness(victims[0].shard) != ledger.Witness{Shard: victims[0].shard}
	}
}

// refusesLoss says whether an error is what a server of a damaged shard may end with.
func (l *loss) refusesLoss(s *server, err error) bool {
	return l.struck && l.damaged[s.shard] && (refusesDisk(err) || errors.Is(err, raftgroup.ErrGone) || errors.Is(err, raftgroup.ErrLost) || errors.Is(err, raftgroup.ErrForeign))
}

// lossText says what is wrong after a loss, "" if nothing.
func (k *checker) lossText() string {
	leaders, table := map[shard.ID]*replica.Replica{}, k.w.table
	for _, t := range k.shards {
		why, leader := k.lossIn(t.id)
		if why != "" {
			return t.id.String() + ": " + why
		}
		leaders[t.id] = leader
		if leader != nil && leader.State().Version() > table.Version() {
			table = leader.State().Table() // of a split since the loss
		}
	}
	for _, id := range table.Shards() {
		if k.truth(id) == nil {
			leaders[id] = k.leaderOf(id)
		}
	}
	for _, split := range table.Splits() {
		if parent := leaders[split.Parent]; parent != nil && parent.State().Table().Position(split.Child) < 0 {
			return fmt.Sprintf("%s serves without the split %s, which another shard has logged", split.Parent, split)
		}
	}
	for _, c := range k.w.load.order {
		committed, aborted := 0, 0
		for _, p := range c.placedBy(table).parts {
			if leaders[p] == nil {
				committed, aborted = 0, 0
				break
			}
			switch o, ok := leaders[p].State().Lookup(c.ID); {
			case ok && o.State == ledger.Prepared:
			case ok && o.State == ledger.Committed && o.HasRecord && o.Operation().Same(c.op):
				committed++
			default:
				aborted++
			}
		}
		if committed > 0 && aborted > 0 {
			return c.ID.String() + " is committed on one side alone, and nobody shows an alarm"
		}
	}
	return ""
}

// lossIn says what is wrong with a shard, and returns its leader if it serves.
func (k *checker) lossIn(id shard.ID) (why string, leader *replica.Replica) {
	l := &k.w.loss
	alarms, open := 0, 0
	for _, s := range k.w.of(id) {
		if s.up && s.machine != nil {
			open++
			if s.machine.Group.Alarm() != "" {
				alarms++
			}
		}
	}
	leader = k.leaderOf(id)
	switch {
	case !l.damaged[id] && alarms > 0 && !k.orphaned(id): // an orphan's servers are learners, and may notice the parent's loss
		return "shows an alarm, though its disks are whole", nil
	case !l.damaged[id] && (k.cannotBeFounded(id) || k.orphaned(id)):
		return "", nil
	case !l.damaged[id] && leader == nil:
		return "does not serve, though its disks are whole", nil
	case l.kind == faultEmptied && l.damaged[id]:
		if open > 0 && l.remembered {
			return "was opened anew beside a shard that remembers it", nil
		}
		if leader != nil && slices.ContainsFunc(k.w.table.Splits(), func(s shard.Split) bool { return s.Parent == id && k.leaderOf(s.Child) != nil }) {
			return "was opened anew beside its child, and shows no alarm", nil
		}
		return "", nil // nobody knows of what it lost, and its new log has nothing to do with the old one
	case alarms > 0 && (leader != nil || alarms < open):
		return "goes on in part, though one of its servers shows an alarm", nil
	case leader == nil:
		return "", nil // refused, or alarmed
	case k.lacksKnown(id, leader):
		return "serves without an entry that one of its disks knew as committed", leader
	}
	return "", leader
}

// cannotBeFounded reports whether a shard has no log yet and waits for one that the loss has stopped.
// A new cluster starts only when the others confirm that they have no record of it.
func (k *checker) cannotBeFounded(id shard.ID) bool {
	applied, _ := k.truth(id).state.Applied()
	return applied == 0 && slices.ContainsFunc(k.shards, func(t *shardTruth) bool {
		return k.w.loss.damaged[t.id] && k.leaderOf(t.id) == nil
	})
}

// orphaned reports whether a child's parent lost its data before the child had committed an entry.
// Until then, only the parent can tell the child's servers that SPLIT is committed.
func (k *checker) orphaned(id shard.ID) bool {
	t := k.truth(id)
	origin, ok := t.state.Origin()
	return ok && k.w.loss.damaged[origin.Parent] && origin.Entry.Index == uint64(len(t.entries))
}

// leaderOf returns the leader of a shard, nil if it has none.
func (k *checker) leaderOf(id shard.ID) *replica.Replica {
	for _, s := range k.w.of(id) {
		if s.up && s.machine != nil && s.machine.Group.IsLeader() {
			return s.machine
		}
	}
	return nil
}

// lacksKnown says whether a leader lacks a row that a disk of its shard knew as committed after the loss, or has another one in its place.
func (k *checker) lacksKnown(id shard.ID, leader *replica.Replica) bool {
	l := &k.w.loss
	if l.kind == faultEmptied {
		return false
	}
	rows := k.truth(id).state.Rows(0, int(k.truth(id).rows))
	for n := len(rows); n > 0 && rows[n-1].Index > l.known[id]; n-- {
		rows = rows[:n-1]
	}
	return !slices.EqualFunc(leader.State().Rows(0, len(rows)), rows, sameRow)
}
