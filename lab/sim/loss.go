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

// Some seeds imitate a disaster that replication cannot survive: a majority of a shard's
// directories is restored from older copies ("put-back"), the whole bank is restored from copies of
// different moments ("torn-copy"), or all directories of a shard are wiped ("emptied").
//
// Committed payments may then be gone. The remaining promise is that every server with evidence of
// the loss detects it (docs/internals/protocol/lost-data.md). After the loss, only CheckLoss and
// CheckPanic apply.
//
// For example, C1 votes yes on a payment, and C2 credits the payee. If C1 is restored to before its
// vote and keeps serving, the money exists twice. The evidence can be a server of C1 that knows the
// lost entry as committed, or C2's witness: its record of the newest entry of C1 that it has
// learned of. C1 must then raise the "lost data" alarm, which stops all its servers. Likewise, a
// wiped shard must not be founded again (begin a new log) if another shard has a witness of it.

// loss describes a run's loss of data, and the evidence that survives it.
type loss struct {
	rng    random
	kind   fault    // "" if the run has no loss
	at     int64    // when the loss happens, in true time
	victim shard.ID // 0 until it is chosen
	// copies are taken shortly before the loss, and replace the victims' directories.
	copies  map[*server]lossCopy
	struck  bool              // the loss has happened
	damaged map[shard.ID]bool // the shards with a restored or wiped disk
	// knownCommit is the highest index that a disk or a running server of a shard still knows as
	// committed.
	knownCommit map[shard.ID]uint64
	// remembered is set if another shard has a witness of the wiped shard, that is, a record of its
	// old log. Only shards that the wiped shard's configuration lists are considered.
	remembered bool
}

// lossCopy is an earlier copy of a data directory.
type lossCopy struct {
	disk   diskCopy
	commit uint64 // the commit index that the copy has synced
}

// The timeline of a run with a loss.
const (
	lossCopiesUs = 4 * second  // the maximum age of a copy at the loss
	lossWorkUs   = 12 * second // how long the workload continues after the loss
	lossNoticeUs = 5 * second  // the time to detect the loss once the network is healed
	lossSettleUs = 30 * second // the further time for the bank to settle
)

func newLoss(w *world) loss {
	l := loss{rng: newRandom(w.o.Seed, "loss"), copies: map[*server]lossCopy{}, damaged: map[shard.ID]bool{}, knownCommit: map[shard.ID]uint64{}}
	kinds := slices.DeleteFunc([]fault{faultPutBack, faultTorn, faultEmptied}, func(f fault) bool { return !w.o.allowsFault(f) })
	// One seed in eight has a loss, or every seed if Options.Faults names such a fault. A loss is
	// not combined with plan.beyond or Options.Rot.
	if len(kinds) == 0 || w.plan.beyond || w.o.Rot || len(w.o.Faults) == 0 && !l.rng.chance(1.0/8) {
		return l
	}
	l.kind = pick(l.rng, kinds)
	l.at = l.rng.between(w.plan.durationUs/4, w.plan.durationUs)
	return l
}

// runWithLoss replaces the two usual phases in a run with a loss.
func (w *world) runWithLoss() {
	l := &w.loss
	if w.o.Splits { // choose the victim late, so that it can be a split's child
		w.until(max(0, l.at-lossCopiesUs), func() bool { return false })
	}
	l.victim = w.check.shards[l.rng.between(0, int64(len(w.check.shards))-1)].id
	victims := w.serversOf(l.victim)
	switch l.kind {
	case faultTorn:
		victims = slices.DeleteFunc(slices.Clone(w.servers), func(s *server) bool { return w.check.truth(s.shard) == nil && !s.joined })
	case faultPutBack:
		victims = slices.Clone(victims)
		l.rng.Shuffle(len(victims), func(i, j int) { victims[i], victims[j] = victims[j], victims[i] })
		victims = victims[:l.rng.between(int64(len(victims)/2+1), int64(len(victims)))]
	}
	// Copy each victim's directory at a different moment before the loss.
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
		// Kill the leader, so that the lost part of the log can include an election.
		w.after(l.at-w.now-l.rng.between(second, 2*second), func() {
			for _, s := range w.serversOf(victims[0].shard) {
				if s.machine != nil && s.machine.Group.IsLeader() {
					s.die(false, "killed to force an election")
				}
			}
		})
	}
	w.until(l.at, func() bool { return false })
	for _, s := range victims {
		if _, ok := l.copies[s]; !ok && l.kind != faultEmptied || s.broken() || !s.joined {
			// A victim has already lost its disk or never joined, so continue as an ordinary run.
			w.until(w.plan.durationUs, func() bool { return false })
			w.runLivenessPhase()
			return
		}
	}
	if w.stopped {
		return
	}
	// Lose the data, keep the clients working for a while, and then heal the network.
	w.countFault(l.kind)
	w.strikeLoss(victims)
	w.until(w.now+lossWorkUs, func() bool { return false })
	w.faultsStopped = true
	w.nemesis.heal()
	w.until(w.now+lossNoticeUs, func() bool { return false })
	// By now, a shard must have stopped serving if its own servers have evidence of the loss.
	for _, t := range w.check.shards {
		if leader := w.check.leaderOf(t.id); leader != nil && w.check.lacksCommittedRow(t.id, leader) {
			w.fail(CheckLoss, "%d s after a loss (%s), %s still serves without an entry that one of its servers had recorded as committed",
				lossNoticeUs/second, l.kind, t.id)
		}
	}
	// Evidence from other shards may take longer to arrive.
	w.deliverTable()
	w.until(w.now+lossSettleUs, func() bool { return w.check.problemAfterLoss() == "" })
	if why := w.check.problemAfterLoss(); why != "" {
		w.fail(CheckLoss, "%d s after a loss (%s): %s", lossSettleUs/second, l.kind, why)
	}
}

// deliverTable imitates a client that sends the newest placement table every second. A parent that
// knows no other shard has no other way to notice that it has lost a SPLIT.
func (w *world) deliverTable() {
	if w.table.Version() == shard.FirstVersion {
		return
	}
	for _, s := range w.servers {
		w.load.sendRaw(s, 0, &wire.TableRequest{Header: w.header(1, s.shard), Table: w.keys.SignTable(w.table.Splits())})
	}
	w.after(second, w.deliverTable)
}

// aftermath is what happens to those servers of a damaged shard whose directories are intact.
type aftermath int

const (
	// They restart together with the victims.
	startedAgain aftermath = iota
	// They keep running and reject the victims, until the whole shard is restarted.
	startedLater
	// They are cut off for a while, so the victims elect a leader without them.
	cutOff
	aftermaths
)

// strikeLoss kills the victims, restores or wipes their directories, and applies an aftermath.
func (w *world) strikeLoss(victims []*server) {
	l := &w.loss
	then := aftermath(l.rng.IntN(int(aftermaths)))
	for _, s := range victims {
		l.damaged[s.shard] = true
	}
	l.recordEvidence(w, victims, then)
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
			s.die(false, "killed with the rest of its shard")
		case l.damaged[s.shard] && then == cutOff:
			c := w.nemesis.fromAll(s)
			w.nemesis.cut(c)
			w.after(l.rng.between(4*second, lossWorkUs), func() { w.nemesis.reconnect(c) })
		}
	}
	if l.kind == faultPutBack && l.rng.chance(0.5) {
		// For a while, only clients connect this shard with the others. The certificates that they
		// carry must not hide the loss.
		var c links
		for _, s := range w.serversOf(victims[0].shard) {
			for _, o := range w.servers {
				if o.shard != s.shard {
					c = append(c, [2]int{int(s.id), int(o.id)}, [2]int{int(o.id), int(s.id)})
				}
			}
		}
		w.nemesis.cut(c)
		w.after(l.rng.between(4*second, lossWorkUs), func() { w.nemesis.reconnect(c) })
	}
	if then != startedLater {
		return
	}
	w.after(l.rng.between(second, lossWorkUs/2), func() {
		for _, s := range w.servers {
			if l.damaged[s.shard] {
				s.die(false, "killed with the rest of its shard")
			}
		}
	})
}

// recordEvidence stores the evidence that will survive the loss in l.knownCommit and l.remembered.
func (l *loss) recordEvidence(w *world, victims []*server, then aftermath) {
	for _, s := range w.servers {
		known := s.synced.commit
		if slices.Contains(victims, s) {
			known = l.copies[s].commit
		} else if l.damaged[s.shard] && then == cutOff && s.machine != nil {
			known, _ = s.machine.State().Applied()
		}
		if !s.lost {
			l.knownCommit[s.shard] = max(l.knownCommit[s.shard], known)
		}
	}
	for _, t := range w.check.shards {
		configured := victims[0].config.Cluster(t.id) != nil
		// A Witness with only its Shard set means that t has no record of the victim.
		l.remembered = l.remembered || l.kind == faultEmptied && !l.damaged[t.id] && configured && t.state.Witness(victims[0].shard) != ledger.Witness{Shard: victims[0].shard}
	}
}

// refusesLoss reports whether the loss justifies a server's exit with err.
func (l *loss) refusesLoss(s *server, err error) bool {
	return l.struck && l.damaged[s.shard] && (refusesDisk(err) || errors.Is(err, raftgroup.ErrGone) || errors.Is(err, raftgroup.ErrLost) || errors.Is(err, raftgroup.ErrForeign))
}

// problemAfterLoss describes how the bank has failed to handle the loss, or returns "". Each shard
// must pass shardAfterLoss, no parent may serve without its split, and a transfer whose
// participants all serve must still be atomic.
func (k *checker) problemAfterLoss() string {
	leaders, table := map[shard.ID]*replica.Replica{}, k.w.table
	for _, t := range k.shards {
		why, leader := k.shardAfterLoss(t.id)
		if why != "" {
			return t.id.String() + ": " + why
		}
		leaders[t.id] = leader
		if leader != nil && leader.State().Version() > table.Version() {
			table = leader.State().Table() // a split has happened since the loss
		}
	}
	for _, id := range table.Shards() {
		if k.truth(id) == nil {
			leaders[id] = k.leaderOf(id)
		}
	}
	for _, split := range table.Splits() {
		// A negative position means that the parent's placement table lacks the child.
		if parent := leaders[split.Parent]; parent != nil && parent.State().Table().Position(split.Child) < 0 {
			return fmt.Sprintf("%s serves without the split %s, which another shard has logged", split.Parent, split)
		}
	}
	for _, c := range k.w.load.order {
		committed, aborted := 0, 0
		for _, p := range c.placedBy(table).participants {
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
			return c.ID.String() + " is committed on only some of its shards, and no server raises an alarm"
		}
	}
	return ""
}

// shardAfterLoss checks that an undamaged shard still serves, and that a damaged one has stopped if
// there is evidence of its loss. It returns the problem or "", and the leader of a shard that still
// serves its original log.
func (k *checker) shardAfterLoss(id shard.ID) (why string, leader *replica.Replica) {
	l := &k.w.loss
	alarms, open := 0, 0
	for _, s := range k.w.serversOf(id) {
		if s.up && s.machine != nil {
			open++
			if s.machine.Group.Alarm() != "" {
				alarms++
			}
		}
	}
	leader = k.leaderOf(id)
	switch {
	// The servers of an orphaned child are still learners of the parent shard, and may notice the
	// parent's loss.
	case !l.damaged[id] && alarms > 0 && !k.orphaned(id):
		return "raises an alarm, although its disks are intact", nil
	case !l.damaged[id] && (k.cannotBeFounded(id) || k.orphaned(id)):
		return "", nil
	case !l.damaged[id] && leader == nil:
		return "has no leader, although its disks are intact", nil
	case l.kind == faultEmptied && l.damaged[id]:
		if open > 0 && l.remembered {
			return "was founded again, although another shard has a witness of its old log", nil
		}
		if leader != nil && slices.ContainsFunc(k.w.table.Splits(), func(s shard.Split) bool { return s.Parent == id && k.leaderOf(s.Child) != nil }) {
			return "was founded again while its child serves, and raises no alarm", nil
		}
		return "", nil // no evidence remains, and its new log is unrelated to the old one
	case alarms > 0 && (leader != nil || alarms < open):
		return "has not stopped on all servers, although one of them raises an alarm", nil
	case leader == nil:
		return "", nil // its servers have refused their disks or raised the alarm
	case k.lacksCommittedRow(id, leader):
		return "serves without an entry that one of its servers had recorded as committed", leader
	}
	return "", leader
}

// cannotBeFounded reports whether a shard has no log yet and waits for another shard that the loss
// has stopped. A new cluster starts only when the other clusters confirm that they have no record
// of it.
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

// leaderOf returns the leader of a shard, or nil.
func (k *checker) leaderOf(id shard.ID) *replica.Replica {
	for _, s := range k.w.serversOf(id) {
		if s.up && s.machine != nil && s.machine.Group.IsLeader() {
			return s.machine
		}
	}
	return nil
}

// lacksCommittedRow reports whether the leader's history lacks or contradicts a row that, by the
// evidence in loss.knownCommit, was committed.
func (k *checker) lacksCommittedRow(id shard.ID, leader *replica.Replica) bool {
	l := &k.w.loss
	if l.kind == faultEmptied {
		return false
	}
	rows := k.truth(id).state.Rows(0, int(k.truth(id).rows))
	for n := len(rows); n > 0 && rows[n-1].Index > l.knownCommit[id]; n-- {
		rows = rows[:n-1]
	}
	return !slices.EqualFunc(leader.State().Rows(0, len(rows)), rows, sameRow)
}
