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

// A server's logic is the state machine eventloop.Server. It works in turns: each turn takes all
// input that has arrived, and returns steps for its host to carry out, such as "write these
// entries" and "send these messages". Its timeouts count ticks of 50 ms. After a start, a
// bootstrapper first probes the peers to decide whether the server may found or join its Raft
// group. Only then does the server load its replica and serve. It saves the replica's state in
// checkpoints, and fetches a peer's checkpoint, in parts, if it falls too far behind.
//
// In production the host is package daemon; here it is this file. It gives the steps random delays
// and can crash the process between any two. If a server acknowledged entry 7 before writing it,
// for example, such a crash would lose an acknowledged entry. The file also shows outgoing replies
// to the checkers, and requires that an injected fault explains every exit with an error.
//
// See "The server's event loop" in docs/internals/architecture.md.

const (
	tickUs  = 50 * millisecond
	dataDir = "/data"
)

// input is a message, or the end of a connection, that has arrived at a server.
type input = eventloop.Input

// server is one simulated machine: its disk, its clock and, while it is up, a server process. It
// carries out the steps of an eventloop.Server as package daemon does, but without goroutines.
type server struct {
	w     *world
	id    shard.ServerID
	shard shard.ID
	rng   random
	disk  *disk
	// config is the server's configuration file. startingConfig may alter it for one start.
	config *shard.Topology

	up, paused bool
	boot       uint64 // counts starts and deaths, to cancel the events of earlier processes
	// suspect names a fault that made the disk forget data, such as a wipe or a rollback, or is "".
	// Damage to single files is recorded in disk.damages instead.
	suspect string
	// lost is set when the server has refused to run on its damaged or outdated disk. It stays down
	// until it gets another disk.
	lost         bool
	retired      bool    // it was added for a split that was then cancelled
	rollbackDue  bool    // its disk is about to be rolled back
	trouble      trouble // a lasting fault (linger.go), or ""
	ledInTrouble bool    // it was leader while trouble was set
	joined       bool    // it has served as a member of its group
	// replacing is set while the server has a new disk and waits to become a voter again.
	replacing bool
	attempt   uint64 // identifies the operator's latest attempt to replace it
	// old is a copy of the disk from before it broke. While the fault "return" has put that copy
	// back, current keeps the up-to-date directory. Either may be nil.
	old, current  *diskCopy
	currentSynced synced // the value of synced that belongs to the directory in current
	synced        synced // what the server has made durable
	notBefore     int64  // the earliest time at which it may start
	wallClock
	// slowSyncUntil and starvedUntil are when its disk and its CPU return to normal speed.
	slowSyncUntil, starvedUntil int64
	// extraSyncUs is added to every sync of its log, including those of mark blocks. Scenarios set it.
	extraSyncUs int64
	process
}

// process is the part of a server that a crash discards.
type process struct {
	dir       *datadir.Dir
	eventLoop *eventloop.Server
	// searchReads has the hung reads of a search index. A simulated server has no real one.
	searchReads *store.ReadWatch
	// These are the event loop's current components, for the checkers. bootstrapper is nil once the
	// server serves, and machine and intake are nil until then.
	bootstrapper   *raftgroup.Bootstrapper
	log            *raftlog.Log
	store          *store.Store
	intake         *store.Intake // receives a checkpoint that is fetched from a peer
	machine        *replica.Replica
	readWatch      *readWatch // of machine
	servingSinceUs int64      // when machine became non-nil
	// fatalDamage is disk damage that must make this process refuse to start, or nil.
	fatalDamage *damage
	partFrom    *server // the sender of the latest checkpoint part
	// outdatedBy is a peer that remembers a later term or index of this server than its disk has,
	// or 0.
	outdatedBy shard.ServerID
	arrived
	versions     requestVersions // versions of the placement table, for checkversion.go
	waiting      bool            // the event loop waits for input
	writing      bool            // the event loop waits for a synced write
	woken        bool            // a turn of the event loop is scheduled
	leads        bool            // it was leader when the checker last observed it
	checkedIndex uint64          // the last applied index that the checker has seen
	skewNs       int64           // the wall clock's offset from true time
	driftUs      int64           // added to the length of each tick
	// dieSteps, if not 0, counts down the calls of crashIfDue until the process crashes. With
	// stepPower, that crash is a power failure.
	dieSteps      int
	stepPower     bool
	dieInJob      bool // it is to crash while it saves its next checkpoint
	waitedInDoubt bool // it has waited for an absent peer while in doubt (lastblock.go)
	stopping      bool // a graceful shutdown has begun
	reordered     bool // it was started with the company accounts in another order (banknames.go)
	// possibleLoss is the process's warning that payments may be lost, or nil.
	possibleLoss *raftgroup.PossibleLoss
}

// arrived is the input that has not been delivered to the event loop yet.
type arrived struct {
	inbox []input
	// tickDue queues at most one tick, so the ticks missed during a pause are dropped.
	tickDue         bool
	saved           bool // a checkpoint job has finished
	finishedWorkers []*replica.Worker
}

func newServer(w *world, id shard.ServerID, s shard.ID, config *shard.Topology) *server {
	v := &server{
		w: w, id: id, shard: s, config: config, rng: newRandom(w.o.Seed, fmt.Sprintf("server %d", id)),
	}
	v.disk = newDisk(newRandom(w.o.Seed, fmt.Sprintf("disk %d", id)), func(op byte, name string, offset int64, size int) {
		w.hashDiskOp(id, op, name, offset, size)
		// Packing (compressing) a full history file ends by renaming this temporary file.
		if op == opRename && path.Base(name) == "PACKING.tmp" {
			w.count("bank", "history files packed", 1)
		}
	})
	v.disk.countFault = w.countFault
	return v
}

// diskFault names the injected fault that would justify the server's refusal to run on its disk, or
// returns "".
func (s *server) diskFault() string {
	if x := s.disk.damaged(); x != nil && s.suspect == "" {
		return string(x.fault)
	}
	// A starting server replaces a missing history file with an empty file, so look for damaged
	// blocks as well.
	if s.suspect == "" && s.disk.historyDamaged && s.hasDamagedBlock() {
		return string(faultMissing)
	}
	return s.suspect
}

// broken reports whether the fault model counts the server's disk as lost.
func (s *server) broken() bool {
	return s.lost || s.replacing || s.rollbackDue || s.synced.lostBlock || s.diskFault() != ""
}

// raftID returns the id with which a running server takes part in its group.
func (s *server) raftID() uint64 { return raftgroup.RaftID(s.id, s.dir.Identity().Incarnation) }

func (s *server) name() string { return fmt.Sprintf("server %d", s.id) }

// after schedules an event that is dropped if the current process dies first.
func (s *server) after(us int64, do func()) {
	s.w.push(us, event{do: do, server: s, boot: s.boot})
}

// do runs f as code of the process, and turns a panic into the process's end. A crashSignal is an
// injected crash, a datadir.ReadError is an exit, and any other panic is a violation.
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
				s.die(false, "panic")
				return
			}
			s.w.countRecovery("died " + signal.where)
			s.die(signal.power, signal.where)
		}
	}()
	f()
}

// start starts a process, unless one is running or the server must stay down.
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
		s.w.countFault(faultSkew)
	}
	s.w.count("bank", "starts of servers", 1)
	s.w.tracef(s.name(), "starts (%s)", s.shard)
	s.do(s.open)
	s.after(s.rng.between(0, tickUs), s.tick)
}

// open opens the data directory, creates the event loop and runs its first steps.
func (s *server) open() {
	s.fatalDamage = s.disk.fatal()
	// The incarnation is a random, nonzero number that identifies a new data directory. An existing
	// directory keeps the number that it has.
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
	s.searchReads = new(store.ReadWatch)
	s.eventLoop, err = eventloop.New(eventloop.Options{
		Dir: s.dir, Replace: s.replacing, Random: s.rng.Uint64(),
		Clock: eventloop.ClockOptions{LastsNs: jumpLastsUs * 1000, OffsetNs: s.savedOffsetNs},
		Store: store.Options{
			Table: s.disk.openTable, Window: p.ids.window, Buckets: p.ids.buckets, FilterBytes: p.ids.filterBytes,
			CacheBytes: 4096, HistoryBytes: p.historyBytes, WithoutPacking: !s.w.o.Pack,
			JobBytes: checkpointJobBytes(s.w.o.Seed),
		},
		Log:          raftlog.Options{SegmentBytes: p.segmentBytes, MemoryBytes: p.logMemory},
		Checkpointer: store.CheckpointerOptions{EveryBytes: p.checkpointBytes, MaxLogBytes: p.fetches.logBytes, PurgeTicks: p.purgeTicks},
		Scrub:        s.scrubOptions(),
		SearchReads:  s.searchReads,
		Intake:       store.IntakeOptions{ProgressRows: p.fetches.progressRows},
		Replica: replica.Options{
			Server: s.id, Topology: s.startingConfig(), Keys: s.w.keys, Version: "sim", Debug: s.w.traceOut != nil, Limits: limits,
			FoundingLevel: s.w.load.clerks.upgrade.from, PreferredLeader: s.preferredLeader, Zones: s.zoneData,
			TokenKeys: s.tokenKeys(),
		},
	})
	if err != nil {
		s.exit(err)
		return
	}
	s.runSteps()
}

// tick queues a tick and schedules the next one.
func (s *server) tick() {
	s.after(tickUs+s.driftUs, s.tick)
	s.tickDue = true
	s.watchDoubt()
	s.wake()
}

// receive queues input from the network. It is dropped if the server is down.
func (s *server) receive(in input) {
	if !s.up {
		return
	}
	if s.w.o.Splits {
		s.versions.noteRequest(in)
	}
	s.inbox = append(s.inbox, in)
	s.wake()
}

// wake schedules a turn of the event loop. All input that arrives until then forms one batch.
func (s *server) wake() {
	if s.woken || s.writing || s.paused {
		return
	}
	s.woken = true
	delay := s.rng.between(0, 100)
	// The replica adds up its accounts one slice per turn. Imitate a large bank, in which each
	// slice takes milliseconds.
	if s.machine != nil && s.machine.Counting() {
		delay *= 100
	}
	if s.w.now < s.starvedUntil {
		delay = s.rng.between(0, 200*millisecond)
	}
	s.after(delay, s.resumeLoop)
}

// resumeLoop resumes the event loop, and first delivers the queued input if the loop waits for it.
func (s *server) resumeLoop() {
	s.woken = false
	if s.paused || s.writing {
		return
	}
	if s.waiting {
		syncs := s.slowLogSyncs()
		var err error
		s.inEventLoop(func() { err = s.deliverInputs() })
		if err != nil {
			s.exit(err)
			return
		}
		if s.slowLogSyncs() > syncs { // a tick has marked the idle log
			s.awaitMark(func() {})
			return
		}
	}
	s.runSteps()
}

// deliverInputs passes the queued tick, finished jobs and messages to the event loop.
func (s *server) deliverInputs() error {
	inputs := s.inbox
	s.inbox = nil
	if s.tickDue {
		s.tickDue = false
		s.measureDisk()
		s.reportLoopTime()
		if err := s.eventLoop.Tick(); err != nil {
			return err
		}
	}
	if s.saved {
		s.saved = false
		if err := s.eventLoop.Saved(nil); err != nil {
			return err
		}
	}
	for _, w := range s.finishedWorkers {
		s.eventLoop.Worked(w)
	}
	s.finishedWorkers = nil
	if s.bootstrapper != nil {
		s.watchProbeReplies(inputs)
	}
	s.eventLoop.Take(inputs)
	return nil
}

// watchProbeReplies sets outdatedBy if a peer remembers a later term or index of this server than
// the server has. The server then has evidence of a rollback, and must not join its group.
func (s *server) watchProbeReplies(inputs []input) {
	self := s.bootstrapper.Self()
	for _, in := range inputs {
		if m, ok := in.Message.(*wire.ProbeReply); ok && in.Peer != 0 && m.About == raftgroup.RaftID(s.id, self.Incarnation) &&
			(m.RememberedTerm > self.Term || m.RememberedIndex > self.LastIndex) {
			s.outdatedBy = in.Peer
		}
	}
}

// runSteps carries out the event loop's steps until it waits for input or for a write. An injected
// crash can come before or after each step.
func (s *server) runSteps() {
	s.waiting = false
	for s.up && !s.waiting && !s.writing && !s.w.stopped {
		var step eventloop.Step
		var err error
		s.inEventLoop(func() { step, err = s.eventLoop.Next(s.readClocks()) })
		s.saveClock()
		if err != nil {
			s.exit(err)
			return
		}
		s.w.check.noStartOnDamage(s, s.fatalDamage)
		s.crashIfDue()
		if err := s.carryOut(&step); err != nil {
			s.exit(err)
			return
		}
		s.crashIfDue()
	}
}

// crashIfDue crashes the process if the countdown of the fault "crash-step" ends here.
func (s *server) crashIfDue() {
	if countDown(&s.dieSteps) {
		s.w.countFault(faultStep)
		panic(crashSignal{power: s.stepPower, where: "between two steps"})
	}
}

// carryOut does the I/O that a step asks for, or records the change that it announces.
func (s *server) carryOut(step *eventloop.Step) error {
	switch step.Do {
	case eventloop.Wait:
		if s.needsBackup() {
			return datadir.Explain(datadir.ErrDamaged, "%s", s.eventLoop.Repairs().Text)
		}
		s.waiting = true
		s.noteIfIdle()
		if step.Busy || len(s.inbox) > 0 || s.tickDue || s.saved || len(s.finishedWorkers) > 0 {
			s.wake()
		}
	case eventloop.Send:
		if out := step.Output; out.Mark && s.extraSyncUs > 0 {
			s.awaitMark(func() { s.send(out) })
			return nil
		}
		s.send(step.Output)
	case eventloop.Write:
		return s.write(step.Output)
	case eventloop.Save:
		s.save(step.Checkpoint)
	case eventloop.Prepare:
		s.prepareSegment(step.Segment)
	case eventloop.Work:
		s.runWorker(step.Worker)
	case eventloop.Opened:
		return s.checkOpenedLog()
	case eventloop.Serve:
		s.noteServing()
	case eventloop.Unloaded:
		s.forgetReplica()
	case eventloop.Install:
		s.noteInstall()
	case eventloop.Stop:
		if err := s.eventLoop.Close(); err != nil {
			return err
		}
		s.die(false, "stopped")
	default:
		panic("unreachable: step kind")
	}
	return nil
}

// write appends to the log. A synced write is durable at once, but the process resumes only after
// the sync's latency, so it can crash with entries that it has never acknowledged.
func (s *server) write(out *replica.Output) error {
	s.synced.beginWrite(out.Entries)
	s.w.nemesis.aimAtSplitWrite(s, out.Entries)
	if err := s.log.Append(out.HardState, out.Entries, out.Sync); err != nil || !out.Sync {
		return err
	}
	s.synced.endWrite(out.HardState, out.Entries)
	s.writing = true
	delay := s.rng.between(s.w.plan.fsyncUs/4, s.w.plan.fsyncUs) + s.slowDiskUs() + s.extraSyncUs
	if s.w.now < s.slowSyncUntil {
		s.w.countFault(faultSlowFsync)
		delay = s.w.capAtFaultsEnd(s.w.now+s.rng.between(100*millisecond, 10*second)) - s.w.now
	}
	s.after(delay, s.finishWrite)
	return nil
}

// finishWrite resumes the event loop after a synced write, unless the process is paused.
func (s *server) finishWrite() {
	s.writing = false
	s.resumeLoop()
}

// checkOpenedLog checks that the log that was just opened has everything that the server had
// synced.
func (s *server) checkOpenedLog() error {
	s.log, s.store = s.eventLoop.Log(), s.eventLoop.Store()
	s.disk.forgetHarmlessDamage()
	// A server is in doubt if it has discarded an unreadable last block of its log, and so may lack
	// entries that it has acknowledged.
	if s.log.Doubt().Term != 0 {
		s.w.countRecovery("started in doubt " + s.doubtCause())
	}
	hs, _, err := s.log.InitialState()
	s.w.check.keptSyncedData(s, hs)
	return err
}

// noteServing records and checks a new replica, after a start or an installed checkpoint.
func (s *server) noteServing() {
	if s.machine == nil {
		s.w.check.joinIsAllowed(s)
		s.bootstrapper, s.joined = nil, true
	} else {
		s.w.countRecovery("installed a checkpoint of another replica")
		if s.machine.State().Following() {
			s.w.count("split", "checkpoints that learners installed", 1)
		}
	}
	if s.machine == nil && s.eventLoop.Replica() != nil {
		s.servingSinceUs = s.w.now
	}
	s.machine, s.intake = s.eventLoop.Replica(), s.eventLoop.Intake()
	s.watchReads()
	if alarm := s.machine.Group.Alarm(); alarm != "" {
		s.checkAlarm(alarm)
	}
	if c := s.store.Last(); c.Index > 0 {
		s.w.countRecovery("restored a checkpoint")
		s.checkedIndex = c.Index
		s.w.check.restoredStateIsRight(s)
	}
}

// forgetReplica drops a replica that ran into a damaged block. After the repair, the process loads
// a new replica, as it would after a crash.
func (s *server) forgetReplica() {
	s.w.countRecovery("paused for a repair")
	s.machine, s.bootstrapper = nil, nil
	s.leads = false
	s.checkedIndex = 0
	s.versions = requestVersions{}
}

// noteInstall records that a fetched checkpoint is about to replace the state and the log, so that
// the recovery checker accepts either version after a crash.
func (s *server) noteInstall() {
	target := s.intake.Target()
	s.synced.installing, s.synced.installingTerm = target.Index, target.Term
	s.synced.generation = max(s.synced.generation, s.log.SegmentFor(target.Index))
}

// save runs a checkpoint job after a short delay, as a background goroutine would.
func (s *server) save(job *store.Job) {
	s.synced.generation = max(s.synced.generation, job.Checkpoint().Segment)
	s.after(s.rng.between(0, 4*s.w.plan.fsyncUs), func() {
		if s.dieInJob {
			// Crash at one of the next five operations that modify the disk.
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

// runWorker runs a worker after a delay, during which the replica may apply further entries.
func (s *server) runWorker(w *replica.Worker) {
	us := s.jobUs()
	read := s.beginHungRead(us)
	w.TimeIsUp = func() bool { return s.rng.chance(0.3) }
	run := w.Run
	if read != nil {
		run = s.startUntilRead(w.Run, us)
	}
	s.after(us, func() {
		read.End()
		run()
		s.finishedWorkers = append(s.finishedWorkers, w)
		s.wake()
	})
}

// prepareSegment creates the log's next segment after a short delay, and may crash the process
// meanwhile.
func (s *server) prepareSegment(next raftlog.Task) {
	s.after(s.rng.between(0, 4*s.w.plan.fsyncUs), func() {
		if s.w.net.chance(s.w.plan.prepareCrash) && !s.w.net.shielded(s.id) {
			// Crash at one of the next five operations that modify the disk. The crash is counted
			// when it happens, which may be after the segment is ready.
			s.disk.dieAfter, s.disk.diePower = 1+s.rng.IntN(5), s.rng.chance(0.7)
		}
		next.Run()
	})
}

// send sends a step's messages. The checkers observe the replica first, so that they know every
// entry that the messages can reveal.
func (s *server) send(out *replica.Output) {
	if s.machine != nil && out.Fatal == nil {
		s.synced.sentTerm, s.synced.sentVote = s.synced.term, s.synced.vote
	}
	if s.machine != nil {
		s.w.check.observe(s)
		s.w.check.reorderedServerStops(s, out)
	} else {
		s.bootstrapper = s.eventLoop.Bootstrapper()
	}
	for i := range out.Events {
		s.w.tracef(s.name(), "%s %s", out.Events[i].Text, attrs(out.Events[i].Attrs))
		s.w.check.majorityKept(s, &out.Events[i])
	}
	if out.PossibleLoss != nil {
		s.w.tracef(s.name(), "reports that payments may be lost")
		s.possibleLoss = out.PossibleLoss
	}
	if out.Alarm != "" {
		s.checkAlarm(out.Alarm)
	}
	s.emit(out.Sends)
	// Replies that an audit holds back may have been made under an older placement table, so
	// advance the version only while no audit is withholding replies.
	if s.machine != nil && s.machine.State().Withholding() == 0 {
		s.versions.before = s.machine.State().Version()
	}
}

// checkAlarm checks that the alarm for lost data is raised only in runs that exceed the fault
// model.
func (s *server) checkAlarm(text string) {
	s.w.countRecovery("raised the alarm of lost data")
	if !s.w.plan.beyond && !s.w.loss.struck {
		s.w.fail(CheckDurable, "%s raises the lost-data alarm, but a run within the fault model must lose no data: %s", s.name(), text)
	}
}

// emit checks each outgoing reply, and routes the messages to peers, the operator or clients.
func (s *server) emit(sends []raftgroup.Send) {
	for i := range sends {
		m := &sends[i]
		if r, ok := m.Message.(*wire.Reply); ok {
			s.w.check.answersAtItsVersion(s, requestKey{m.Server, m.Conn, r.Request}, r)
		}
		if m.Server != 0 {
			if r, ok := m.Message.(*wire.Reply); ok {
				s.w.check.replyIsBackedByLog(s, r)
			}
			s.w.net.sendToPeer(s.id, m.Server, m.Message)
			continue
		}
		if m.Conn == operatorConn {
			s.w.nemesis.handleReplaceReply(s.shard, m.Message)
			continue
		}
		if r, ok := m.Message.(*wire.Reply); ok {
			s.w.load.collectCertificates(r)
			s.w.check.replyIsBackedByLog(s, r)
		}
		s.w.net.answer(s, m.Conn, m.Message)
	}
}

// exit ends a process that has failed with an error. It checks the promise that a server never
// stops without cause: an injected fault must explain the error.
func (s *server) exit(err error) {
	s.w.tracef(s.name(), "stops: %v", err)
	s.w.hashEvent('x', uint64(s.id), 0, []byte(err.Error()))
	switch {
	case errors.Is(err, errIO), errors.Is(err, errFull), errors.Is(err, errNoFiles):
		s.w.countRecovery("stopped at a failed disk operation")
	case s.refusesNames(err):
		s.w.countRecovery("refused a reordered bank_accounts")
	case s.w.loss.refusesLoss(s, err):
		s.w.countRecovery("refused after a loss")
	case s.disk.didMisread && errors.Is(err, datadir.ErrDamaged):
		s.w.countRecovery("refused what it had misread")
	case s.mayRefuse(err):
		s.w.countRecovery("refused a disk: " + s.diskFault())
		s.lost = true
	case s.w.loss.struck:
		s.w.fail(CheckLoss, "%s exits with an error that the loss of data does not explain: %v", s.name(), err)
	default:
		s.w.fail(CheckStop, "%s exits with an error that no injected fault explains: %v", s.name(), err)
	}
	s.die(false, "exited with an error")
}

// mayRefuse reports whether the state of the disk justifies err. A damaged file justifies only
// ErrDamaged. A wiped or rolled-back disk can be detected in several ways, so any refusal will do.
func (s *server) mayRefuse(err error) bool {
	if s.suspect != "" {
		allDisksLost := s.w.nemesis.brokenCount(s.shard) == len(s.w.serversOf(s.shard))
		return refusesDisk(err) || allDisksLost && errors.Is(err, raftgroup.ErrGone)
	}
	withoutPeers := len(s.w.serversOf(s.shard)) == 1
	damaged := s.disk.damaged() != nil || withoutPeers && s.mayHaveRot() && s.hasDamagedBlock()
	return damaged && errors.Is(err, datadir.ErrDamaged)
}

// refusesDisk reports whether err says that the data directory is not as the server left it.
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

// stop begins a graceful shutdown, as SIGTERM does, if the process can handle a signal now.
func (s *server) stop() {
	if !s.up || s.machine == nil || s.paused || !s.waiting || s.stopping {
		return
	}
	s.w.tracef(s.name(), "begins a graceful shutdown")
	s.w.countFault(faultStop)
	s.stopping = true
	s.eventLoop.Stop()
	s.wake()
}

// die ends the process, if there is one. If power is set, the machine loses power too, and may lose
// unsynced writes. how is the cause for the trace.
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
		s.savedOffsetNs = nil
	}
	s.w.tracef(s.name(), "dies (%s, power lost: %v)", how, power)
	s.w.net.breakServerConns(s, power)
	s.w.nemesis.scheduleRestart(s)
}

// resume ends a pause. A real process reads its waiting connections in any order, so half of the
// time the peers' messages are delayed. A deposed leader then sees its clients' requests before it
// learns of the new term.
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
