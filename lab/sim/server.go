package sim

import (
	"errors"
	"fmt"
	"path"

	"raftbank/internal/core/shard"
	"raftbank/internal/core/wire"
	"raftbank/internal/server/eventloop"
	"raftbank/internal/server/raftgroup"
	"raftbank/internal/server/replica"
	"raftbank/internal/storage/datadir"
	"raftbank/internal/storage/raftlog"
	"raftbank/internal/storage/store"
)

const (
	tickUs  = 50 * millisecond
	dataDir = "/data"
)

// input is one thing that arrived at a process.
type input = eventloop.Input

// server is one server process, its disk, and what is left of them after a crash. It carries out the steps of a
// life, as package daemon does, without goroutines.
type server struct {
	w     *world
	id    shard.ServerID
	shard shard.ID
	rng   random
	disk  *disk
	// config is its configuration file, but see startingConfig.
	config *shard.Topology

	up, paused bool
	boot       uint64 // how often it has started or died: what was planned before does not happen
	// suspect says that the disk was emptied or rolled back, and lost that the server refused it: it never comes back.
	// What else is wrong with a disk, the disk knows.
	suspect string
	lost    bool
	retired bool // its cluster was planned and given up
	copied  bool // its disk is about to be rolled back
	trouble trouble
	ledLate bool // while it was in trouble
	joined  bool // it has been a member of its group
	// replacing: its disk is a new one, and it waits to be taken into its group again.
	replacing bool
	attempt   uint64 // of the operator to replace it
	// old is what its disk held before it broke, and current what counts while the old is in its place; nil: nothing.
	old, current  *diskCopy
	currentSynced synced
	synced        synced
	notBefore     int64 // when it may start
	wallClock
	// slowSyncUntil and starvedUntil are when its disk and its processor are at their usual speed again.
	slowSyncUntil, starvedUntil int64
	process
}

// process is what dies with a crash.
type process struct {
	dir  *datadir.Dir
	life *eventloop.Server
	// What life holds at present, for the checkers. former is nil once the server serves, the others before.
	former  *raftgroup.Bootstrapper
	log     *raftlog.Log
	store   *store.Store
	intake  *store.Intake
	machine *replica.Replica
	serving int64 // since when there is one
	// fatal is damage with which the process must not start; nil: none.
	fatal    *damage
	partFrom *server // who sent the last part of a checkpoint
	// outdated is a peer that remembers more of this server than its disk holds; 0: none.
	outdated shard.ServerID
	arrived
	versions versions
	waiting  bool // life waits for what arrives
	writing  bool // a write is under way; life waits for it
	woken    bool
	leads    bool
	checked  uint64 // applied index up to which the checker has looked
	skewNs   int64  // of the wall clock
	driftUs  int64  // of a tick
	// dieSteps counts down the steps of life; at 0 the process dies. 0: never.
	dieSteps  int
	stepPower bool
	dieInJob  bool // in the next checkpoint's job
	awaited   bool // it has waited in doubt for an absent server
	stopping  bool // in an orderly way
	reordered bool // it was started with bank_accounts in another order
	// possibleLoss is what it has reported, or nil.
	possibleLoss *raftgroup.PossibleLoss
}

// arrived is what the process has yet to take.
type arrived struct {
	inbox []input
	// tickDue holds one tick at most: after a pause the replica's time goes on where it stood.
	tickDue bool
	saved   bool // a checkpoint is durable
	worked  []*replica.Job
}

func newServer(w *world, id shard.ServerID, s shard.ID, config *shard.Topology) *server {
	v := &server{
		w: w, id: id, shard: s, config: config, rng: newRandom(w.o.Seed, fmt.Sprintf("server %d", id)),
	}
	v.disk = newDisk(newRandom(w.o.Seed, fmt.Sprintf("disk %d", id)), func(op byte, name string, offset int64, size int) {
		w.noteDisk(id, op, name, offset, size)
		if op == opRename && path.Base(name) == "PACKING.tmp" {
			w.count("bank", "history files packed", 1)
		}
	})
	return v
}

// suspected says what is wrong with the disk, so that the server may refuse it; "": nothing.
func (s *server) suspected() string {
	if x := s.disk.damaged(); x != nil && s.suspect == "" {
		return string(x.fault)
	}
	if s.suspect == "" && s.disk.historyHit && s.hasDamagedBlock() { // a start replaces a missing file with an empty one
		return string(faultMissing)
	}
	return s.suspect
}

// broken says whether the server counts as one that has lost its disk.
func (s *server) broken() bool {
	return s.lost || s.replacing || s.copied || s.synced.lostBlock || s.suspected() != ""
}

// raftID returns the id with which a running server takes part in its group.
func (s *server) raftID() uint64 { return raftgroup.RaftID(s.id, s.dir.Identity().Incarnation) }

func (s *server) name() string { return fmt.Sprintf("server %d", s.id) }

// after plans something for this process alone.
func (s *server) after(us int64, do func()) {
	s.w.push(us, event{do: do, server: s, boot: s.boot})
}

// do runs a part of the process; the disk may let it die in the middle.
func (s *server) do(f func()) {
	defer func() {
		if v := recover(); v != nil {
			if failure, ok := v.(*datadir.ReadError); ok {
				s.exit(failure.Err)
				return
			}
			signal, ok := v.(crashSignal)
			if !ok {
				s.w.fail(CheckPanic, "%s: %v\n%s", s.name(), v, shortStack())
				s.die(false, "of a failed assertion")
				return
			}
			s.w.recovery("died " + signal.where)
			s.die(signal.power, signal.where)
		}
	}()
	f()
}

// start starts the process, unless it runs.
func (s *server) start() {
	if s.up || s.lost || s.retired || s.trouble == troubleDown {
		return
	}
	if s.w.now < s.notBefore {
		s.w.after(s.notBefore-s.w.now, s.start)
		return
	}
	s.boot++
	s.up, s.paused = true, false
	s.process = process{}
	if s.w.plan.skew {
		s.skewNs, s.driftUs = s.rng.between(-10, 10)*s.w.plan.calendar.skewUnitNs, s.rng.between(-millisecond, millisecond)
		s.w.struck(faultSkew)
	}
	s.w.count("bank", "starts of servers", 1)
	s.w.say(s.name(), "starts (%s)", s.shard)
	s.do(s.open)
	s.after(s.rng.between(0, tickUs), s.tick)
}

// open opens the directory and begins a life on it.
func (s *server) open() {
	s.fatal = s.disk.fatal()
	incarnation := s.rng.Uint32() | 1
	var err error
	s.dir, err = datadir.Open(s.disk, dataDir, datadir.Identity{
		Bank: s.w.keys.Bank, Shard: s.shard, Server: s.id, Incarnation: incarnation,
	})
	if err != nil {
		s.exit(err)
		return
	}
	p, limits := &s.w.plan, s.w.plan.fetches.limits
	limits.ScanBudget, limits.StateBytes = s.w.load.historians.scanBudget, s.stateBytes()
	s.life, err = eventloop.New(eventloop.Options{
		Dir: s.dir, Replace: s.replacing, Random: s.rng.Uint64(),
		Clock: eventloop.ClockOptions{LastsNs: jumpLastsUs * 1000, OffsetNs: s.offsetNs},
		Store: store.Options{
			Table: s.disk.openTable, Window: p.ids.window, Buckets: p.ids.buckets, FilterBytes: p.ids.filterBytes,
			CacheBytes: 4096, HistoryBytes: p.historyBytes, WithoutPacking: !s.w.o.Pack,
			JobBytes: checkpointJobBytes(s.w.o.Seed),
		},
		Log:          raftlog.Options{SegmentBytes: p.segmentBytes, MemoryBytes: p.logMemory},
		Checkpointer: store.CheckpointerOptions{EveryBytes: p.checkpointBytes, MaxLogBytes: p.fetches.logBytes},
		Scrub:        s.scrubOptions(),
		Intake:       store.IntakeOptions{ProgressRows: p.fetches.progressRows},
		Replica: replica.Options{
			Server: s.id, Topology: s.startingConfig(), Keys: s.w.keys, Version: "sim", Debug: s.w.story != nil, Limits: limits,
			FoundingLevel: s.w.load.clerks.upgrade.from, PreferredLeader: s.preferredLeader, Zones: s.zoneData,
			TokenKeys: s.tokenKeys(),
		},
	})
	if err != nil {
		s.exit(err)
		return
	}
	s.live()
}

// tick is the process's ticker.
func (s *server) tick() {
	s.after(tickUs+s.driftUs, s.tick)
	s.tickDue = true
	s.watchDoubt()
	s.wake()
}

// receive takes a message from the network.
func (s *server) receive(in input) {
	if !s.up {
		return
	}
	if s.w.o.Splits {
		s.versions.asked(in)
	}
	s.inbox = append(s.inbox, in)
	s.wake()
}

// wake plans a turn of the loop. What arrives until then is taken together.
func (s *server) wake() {
	if s.woken || s.writing || s.paused {
		return
	}
	s.woken = true
	delay := s.rng.between(0, 100)
	if s.machine != nil && s.machine.Counting() { // a slice of a large bank takes milliseconds
		delay *= 100
	}
	if s.w.now < s.starvedUntil {
		delay = s.rng.between(0, 200*millisecond)
	}
	s.after(delay, s.loop)
}

// loop hands over what has arrived, if life waits for that, and goes on.
func (s *server) loop() {
	s.woken = false
	if s.paused || s.writing {
		return
	}
	if s.waiting {
		if err := s.handOver(); err != nil {
			s.exit(err)
			return
		}
	}
	s.live()
}

func (s *server) handOver() error {
	inputs := s.inbox
	s.inbox = nil
	if s.tickDue {
		s.tickDue = false
		s.measureDisk()
		if err := s.life.Tick(); err != nil {
			return err
		}
	}
	if s.saved {
		s.saved = false
		if err := s.life.Saved(nil); err != nil {
			return err
		}
	}
	for _, job := range s.worked {
		s.life.Worked(job)
	}
	s.worked = nil
	if s.former != nil {
		s.overhear(inputs)
	}
	s.life.Take(inputs)
	return nil
}

// overhear looks for peers that remember more of this server than it says of itself.
func (s *server) overhear(inputs []input) {
	self := s.former.Self()
	for _, in := range inputs {
		if m, ok := in.Message.(*wire.ProbeReply); ok && in.Peer != 0 && m.About == raftgroup.RaftID(s.id, self.Incarnation) &&
			(m.RememberedTerm > self.Term || m.RememberedIndex > self.LastIndex) {
			s.outdated = in.Peer
		}
	}
}

// live carries out steps until the server waits. The process may be told to die between any two of them.
func (s *server) live() {
	s.waiting = false
	for s.up && !s.waiting && !s.writing && !s.w.stopped {
		step, err := s.life.Next(s.readClocks())
		s.saveClock()
		if err != nil {
			s.exit(err)
			return
		}
		s.w.check.refused(s, s.fatal)
		s.pass()
		if err := s.carryOut(&step); err != nil {
			s.exit(err)
			return
		}
		s.pass()
	}
}

// pass is a point between two steps, at which the process may be told to die.
func (s *server) pass() {
	if due(&s.dieSteps) {
		panic(crashSignal{power: s.stepPower, where: "between two steps"})
	}
}

func (s *server) carryOut(step *eventloop.Step) error {
	switch step.Do {
	case eventloop.Wait:
		if s.needsBackup() {
			return datadir.Explain(datadir.ErrDamaged, "%s", s.life.Repairs().Text)
		}
		s.waiting = true
		if step.Busy || len(s.inbox) > 0 || s.tickDue || s.saved || len(s.worked) > 0 {
			s.wake()
		}
	case eventloop.Send:
		s.send(step.Output)
	case eventloop.Write:
		return s.write(step.Output)
	case eventloop.Save:
		s.save(step.Checkpoint)
	case eventloop.Prepare:
		s.prepare(step.Segment)
	case eventloop.Work:
		s.work(step.Job)
	case eventloop.Opened:
		return s.opened()
	case eventloop.Serve:
		s.serves()
	case eventloop.Unloaded:
		s.unloaded()
	case eventloop.Install:
		s.installs()
	case eventloop.Stop:
		if err := s.life.Close(); err != nil {
			return err
		}
		s.die(false, "stopped")
	default:
		panic("unreachable: what a step wants done")
	}
	return nil
}

// write writes to the log. That a synced write is done, the process learns later. It may die in between.
func (s *server) write(out *replica.Output) error {
	s.synced.writing(out.Entries)
	s.w.nemesis.writes(s, out.Entries)
	if err := s.log.Append(out.HardState, out.Entries, out.Sync); err != nil || !out.Sync {
		return err
	}
	s.synced.written(out.HardState, out.Entries)
	s.writing = true
	delay := s.rng.between(s.w.plan.fsyncUs/4, s.w.plan.fsyncUs) + s.slowDiskUs()
	if s.w.now < s.slowSyncUntil {
		delay = s.w.healedBy(s.w.now+s.rng.between(100*millisecond, 10*second)) - s.w.now
	}
	s.after(delay, s.written)
	return nil
}

// written goes on after a write, unless the process stands still.
func (s *server) written() {
	s.writing = false
	s.loop()
}

// opened compares what was opened with what the disk had confirmed.
func (s *server) opened() error {
	s.log, s.store = s.life.Log(), s.life.Store()
	s.disk.opened()
	if s.log.Doubt().Term != 0 {
		s.w.recovery("started in doubt " + s.doubtCause())
	}
	hs, _, err := s.log.InitialState()
	s.w.check.recovered(s, hs)
	return err
}

// serves looks at a replica that is new.
func (s *server) serves() {
	if s.machine == nil {
		s.w.check.mayTakePart(s)
		s.former, s.joined = nil, true
	} else {
		s.w.recovery("installed a checkpoint of another replica")
		if s.machine.State().Following() {
			s.w.count("split", "checkpoints that learners installed", 1)
		}
	}
	if s.machine == nil && s.life.Replica() != nil {
		s.serving = s.w.now
	}
	s.machine, s.intake = s.life.Replica(), s.life.Intake()
	if alarm := s.machine.Group.Alarm(); alarm != "" {
		s.alarmed(alarm)
	}
	if c := s.store.Last(); c.Index > 0 {
		s.w.recovery("restored a checkpoint")
		s.checked = c.Index
		s.w.check.restored(s)
	}
}

// unloaded forgets a replica that has met a damaged block. The next one starts as after a crash.
func (s *server) unloaded() {
	s.w.recovery("paused for a repair")
	s.machine, s.former = nil, nil
	s.leads = false
	s.checked = 0
	s.versions = versions{}
}

// installs notes what a checkpoint that goes on disk now will change.
func (s *server) installs() {
	target := s.intake.Target()
	s.synced.installing, s.synced.installingTerm = target.Index, target.Term
	s.synced.generation = max(s.synced.generation, s.log.SegmentFor(target.Index))
}

// save runs a part of a checkpoint a little later.
func (s *server) save(job *store.Job) {
	s.synced.generation = max(s.synced.generation, job.Checkpoint().Segment)
	s.after(s.rng.between(0, 4*s.w.plan.fsyncUs), func() {
		if s.dieInJob {
			s.disk.dieAfter, s.disk.diePower = 1+s.rng.IntN(5), s.rng.chance(0.7)
		}
		if err := job.Run(); err != nil {
			s.exit(err)
			return
		}
		if job.Last() {
			s.w.count("bank", "checkpoints", 1)
			s.synced.checkpoint = job.Checkpoint().Index
		}
		s.saved = true
		s.wake()
	})
}

// work runs a job a little later, after the replica may have applied further entries.
func (s *server) work(job *replica.Job) {
	s.after(s.jobUs(), func() {
		job.Run()
		s.worked = append(s.worked, job)
		s.wake()
	})
}

// prepare makes the log's next segment a little later.
func (s *server) prepare(next raftlog.Task) {
	s.after(s.rng.between(0, 4*s.w.plan.fsyncUs), func() {
		if s.w.net.chance(s.w.plan.prepareCrash) && !s.w.net.shielded(s.id) {
			// Counted when it dies: the preparation may be over before that.
			s.disk.dieAfter, s.disk.diePower = 1+s.rng.IntN(5), s.rng.chance(0.7)
		}
		next.Run()
	})
}

// send looks at the replica before anything is disclosed, then sends.
func (s *server) send(out *replica.Output) {
	if s.machine != nil && out.Fatal == nil {
		s.synced.toldTerm, s.synced.toldVote = s.synced.term, s.synced.vote
	}
	if s.machine != nil {
		s.w.check.observe(s)
		s.w.check.keepsToTheNames(s, out)
	} else {
		s.former = s.life.Bootstrapper()
	}
	for i := range out.Events {
		s.w.say(s.name(), "%s %s", out.Events[i].Text, attrs(out.Events[i].Attrs))
		s.w.check.majorityKept(s, &out.Events[i])
	}
	if out.PossibleLoss != nil {
		s.w.say(s.name(), "reports that payments may be lost")
		s.possibleLoss = out.PossibleLoss
	}
	if out.Alarm != "" {
		s.alarmed(out.Alarm)
	}
	s.emit(out.Sends)
	if s.machine != nil && s.machine.State().Withholding() == 0 {
		s.versions.before = s.machine.State().Version()
	}
}

// alarmed judges an alarm.
func (s *server) alarmed(text string) {
	s.w.recovery("raised the alarm of lost data")
	if !s.w.plan.beyond && !s.w.loss.struck {
		s.w.fail(CheckDurable, "%s raises the alarm: %s", s.name(), text)
	}
}

func (s *server) emit(sends []raftgroup.Send) {
	for i := range sends {
		m := &sends[i]
		if r, ok := m.Message.(*wire.Reply); ok {
			s.w.check.answersAtItsVersion(s, requestKey{m.Server, m.Conn, r.Request}, r)
		}
		if m.Server != 0 {
			if r, ok := m.Message.(*wire.Reply); ok {
				s.w.check.statesFacts(s, r)
			}
			s.w.net.peer(s.id, m.Server, m.Message)
			continue
		}
		if m.Conn == operatorConn {
			s.w.nemesis.replaceAnswered(s.shard, m.Message)
			continue
		}
		if r, ok := m.Message.(*wire.Reply); ok {
			s.w.load.overhear(r)
			s.w.check.statesFacts(s, r)
		}
		s.w.net.answer(s, m.Conn, m.Message)
	}
}

// exit is the process ending by itself, with an error. Which ones are right depends on what happened
// to its disk.
func (s *server) exit(err error) {
	s.w.say(s.name(), "stops: %v", err)
	s.w.note('x', uint64(s.id), 0, []byte(err.Error()))
	switch {
	case errors.Is(err, errIO), errors.Is(err, errFull), errors.Is(err, errNoFiles):
		s.w.recovery("stopped at a failed disk operation")
	case s.refusesNames(err):
		s.w.recovery("refused a reordered bank_accounts")
	case s.w.loss.refusesLoss(s, err):
		s.w.recovery("refused after a loss")
	case s.disk.misled && errors.Is(err, datadir.ErrDamaged):
		s.w.recovery("refused what it had misread")
	case s.mayRefuse(err):
		s.w.recovery("refused a disk: " + s.suspected())
		s.lost = true
	case s.w.loss.struck:
		s.w.fail(CheckLoss, "%s stops: %v", s.name(), err)
	default:
		s.w.fail(CheckStop, "%s stops, though its disk is sound: %v", s.name(), err)
	}
	s.die(false, "by itself")
}

// mayRefuse says whether an error is what a server answers to what is wrong with its disk: to damage, that it is damage; to a disk
// that is another one than it left, whatever shows that.
func (s *server) mayRefuse(err error) bool {
	if s.suspect != "" {
		allDisksLost := s.w.nemesis.broken(s.shard) == len(s.w.of(s.shard))
		return refusesDisk(err) || allDisksLost && errors.Is(err, raftgroup.ErrGone)
	}
	withoutPeers := len(s.w.of(s.shard)) == 1
	damaged := s.disk.damaged() != nil || withoutPeers && s.mayHaveRot() && s.hasDamagedBlock()
	return damaged && errors.Is(err, datadir.ErrDamaged)
}

// refusesDisk says whether an error is what a server answers to a disk that cannot be its own as it left it.
func refusesDisk(err error) bool {
	for _, e := range []error{
		datadir.ErrDamaged, datadir.ErrMembersSet, datadir.ErrForeignDir, datadir.ErrNewerFormat,
		raftgroup.ErrEmptied, raftgroup.ErrRolledBack, raftgroup.ErrReplaced,
	} {
		if errors.Is(err, e) {
			return true
		}
	}
	return false
}

// stop begins an orderly end, if the process can take a signal now.
func (s *server) stop() {
	if !s.up || s.machine == nil || s.paused || !s.waiting || s.stopping {
		return
	}
	s.w.say(s.name(), "stops in an orderly way")
	s.stopping = true
	s.life.Stop()
	s.wake()
}

// die ends the process, if there is one; with power, its disk loses what was not synced.
func (s *server) die(power bool, how string) {
	if !s.up {
		return
	}
	s.up = false
	s.boot++
	s.process = process{}
	s.disk.release()
	if power {
		s.disk.crash()
		s.offsetNs = nil
	}
	s.w.say(s.name(), "dies (%s, power lost: %v)", how, power)
	s.w.net.serverDied(s, power)
	s.w.nemesis.died(s)
}

// resume lets a process that stood still go on. What came meanwhile waits in its connections, and in which order it
// reads those is chance: it may hear clients before its peers tell it what has happened.
func (s *server) resume() {
	if !s.paused || s.trouble == troublePaused {
		return
	}
	s.paused = false
	if s.rng.chance(0.5) {
		clients := s.inbox[:0]
		for _, in := range s.inbox {
			if in.Peer == 0 {
				clients = append(clients, in)
				continue
			}
			s.after(s.rng.between(0, 20*millisecond), func() { s.receive(in) })
		}
		s.inbox = clients
	}
	s.wake()
}

// attrs formats an event's keys and values.
func attrs(kv []any) string {
	text := ""
	for i := 0; i+1 < len(kv); i += 2 {
		text += fmt.Sprintf("%v=%v ", kv[i], kv[i+1])
	}
	return text
}
