package eventloop

import (
	"fmt"

	"raftbank/internal/core/shard"
	"raftbank/internal/core/wire"
	"raftbank/internal/server/raftgroup"
	"raftbank/internal/server/repair"
	"raftbank/internal/server/replica"
)

const (
	// markAfterTicks is the idle time after which a mark block is appended to the log: 200 ms. The
	// last entries are then no longer in the log's last block, which a restart may discard.
	markAfterTicks = 4
	// handoverTicks limits how long a stopping server tries to hand over its leadership: 2 s.
	handoverTicks = 40
)

// Input is a message from a peer or a client, or the closing of a client's connection.
type Input struct {
	Peer    shard.ServerID // 0 if the input is from a client
	Conn    uint64
	Token   string       // name of the client's token; "" in an open bank
	Message wire.Message // nil if the client's connection has closed
}

// Take processes input. It may be called only during a Wait step.
func (s *Server) Take(inputs []Input) {
	for i := range inputs {
		s.take(&inputs[i])
	}
}

func (s *Server) take(in *Input) {
	defer s.stallOnPanic()
	rows, isRepair := in.Message.(*wire.Repair) // the transport accepts these two only from peers
	point, isRestorePoint := in.Message.(*wire.RestorePoint)
	switch {
	case isRepair:
		// Do not repair while the alarm is raised: after a loss of entries, the servers may have
		// different rows at the same position.
		if s.replica == nil || s.replica.Group.Alarm() == "" {
			s.repairs.exchange.Step(in.Peer, rows)
		}
	case isRestorePoint:
		s.restore.Step(in.Peer, point)
	case in.Peer != 0 && s.restore.Pending() && !isProbeOfEmptyServer(in.Message): // see restored.go
	case in.Peer == 0 && repair.IsRequest(in.Message):
		s.repairs.exchange.Serve(in.Conn, in.Message)
	case s.replica == nil:
		s.stepForming(in)
	case in.Peer != 0:
		s.replica.StepPeer(in.Peer, in.Message)
	case in.Message == nil:
		s.replica.CloseConn(in.Conn)
	default:
		if in.Token != "" {
			s.replica.Identify(in.Conn, in.Token)
		}
		s.replica.StepClient(in.Conn, in.Message)
	}
}

// Tick advances the server's time by 50 ms. It may be called only during a Wait step. After an
// error, the process must exit.
func (s *Server) Tick() error {
	defer s.stallOnPanic()
	if s.ticks.stopping > 0 {
		s.ticks.stopping++
	}
	yield := s.repairs.tick()
	if s.replica == nil {
		s.restore.Tick()
		if s.bootstrapper != nil {
			s.bootstrapper.Tick()
		}
		if s.ticks.forming++; s.ticks.forming%waitingEveryTicks == 0 {
			s.logWaiting()
			return s.readAgain()
		}
		return nil
	}
	s.replica.Group.SetRepairing(s.Repairs().Repairing > 0)
	s.tickReads()
	s.replica.Tick()
	s.store.Tick()
	// This comes before the scrub begins its next step, during which a purge has to wait.
	if err := s.tickPurge(); err != nil {
		return fmt.Errorf("remove erased text: %w", err)
	}
	s.tickScrub()
	s.tickSums()
	s.tickFileDamage()
	if s.ticks.stopping > 0 || yield {
		// Repeat the attempt at every tick. Just after Raft's quorum check no follower counts as
		// active, so an attempt can find no successor.
		s.replica.Group.TransferLeadership()
	}
	if s.ticks.idle >= markAfterTicks {
		return nil
	}
	if s.ticks.idle++; s.ticks.idle < markAfterTicks {
		return nil
	}
	if err := s.log.Mark(); err != nil {
		return fmt.Errorf("mark the idle log: %w", err)
	}
	return nil
}

// tickReads reports the oldest open read of the disk to the replica, which hands over if it hangs.
func (s *Server) tickReads() {
	ticks, files := s.store.Reads().LongestTicks(), "history or id index"
	if search := s.o.SearchReads; search != nil {
		if longest := search.LongestTicks(); longest > ticks {
			ticks, files = longest, "search index"
		}
		search.Tick()
	}
	s.replica.Group.SetLongestRead(ticks, files)
}

// tickPurge advances the removal of erased text from the files that an erasure does not rewrite.
func (s *Server) tickPurge() error {
	ended, err := s.checkpointer.TickPurge(s.replica.Group.PurgeLimit)
	if err != nil || !ended {
		return err
	}
	// An abandoned fetch may have left rows with the text. No fetch is running when a purge ends.
	if err := s.intake.Drop(); err != nil {
		return err
	}
	s.event(raftgroup.LevelInfo, "removed any erased text from the raft log and old checkpoints")
	return nil
}

// Stop begins a clean shutdown, in which the server first hands over its leadership. It may be
// called only during a Wait step.
func (s *Server) Stop() {
	if s.ticks.stopping > 0 {
		return
	}
	s.ticks.stopping = 1
	if s.replica != nil {
		s.replica.Group.TransferLeadership()
	}
}

// turn begins an iteration of the main loop, whose stages are turn, write, written, persisted,
// advanceCheckpoint, prepareSegment and finishTurn. It runs the first half of the replica's turn,
// and sends the messages that need not wait for the write.
func (s *Server) turn() (Step, error) {
	s.replica.SetClock(s.nowNs, s.clock.ignoredNs())
	if !s.replica.HasWork() && len(s.events) == 0 && s.repairs.out.Empty() && !s.restore.HasSends() {
		return s.advanceCheckpoint()
	}
	s.out = s.replica.Turn(s.nowNs)
	return s.flush((*Server).write)
}

func (s *Server) write() (Step, error) {
	if s.out.HardState == nil && len(s.out.Entries) == 0 {
		return s.persisted()
	}
	s.ticks.idle = 0
	s.writeNs = s.clock.last.MonotonicNs
	s.next = (*Server).written
	return Step{Do: Write, Output: &s.out}, nil
}

func (s *Server) written() (Step, error) {
	if s.out.Sync {
		s.replica.Group.Synced(s.clock.last.MonotonicNs - s.writeNs)
	}
	return s.persisted()
}

// persisted runs the second half of the replica's turn, and sends the messages that had to wait for
// the write.
func (s *Server) persisted() (Step, error) {
	s.out = s.replica.Persisted()
	return s.flush((*Server).advanceCheckpoint)
}

// advanceCheckpoint lets the checkpointer work on a checkpoint and compact the log, and passes any
// resulting job to the host.
func (s *Server) advanceCheckpoint() (Step, error) {
	s.checkpointer.Schedule(s.replica.Group.CheckpointRules())
	job, err := s.checkpointer.Step(s.replica.Group.CompactionLimits())
	if err != nil {
		return Step{}, fmt.Errorf("checkpoint: %w", err)
	}
	s.followLogDamage()
	if job == nil {
		return s.prepareSegment()
	}
	s.saving, s.next = job, (*Server).prepareSegment
	return Step{Do: Save, Checkpoint: job}, nil
}

// Saved takes the result of the job of a Save step. It may be called only during a Wait step. After
// an error, the process must exit.
func (s *Server) Saved(err error) error {
	if err != nil {
		return fmt.Errorf("checkpoint: %w", err)
	}
	c := s.checkpointer.Done(s.saving)
	if s.saving.Last() && s.replica != nil {
		s.replica.Group.Checkpointed(c.Index, c.Term)
	}
	s.saving = nil
	return nil
}

// prepareSegment passes the log's background work to the host: creating the next segment before it
// is needed, and deleting compacted ones.
func (s *Server) prepareSegment() (Step, error) {
	segment, err := s.log.NextTask()
	if err != nil {
		return Step{}, err
	}
	if segment == nil {
		return s.finishTurn()
	}
	s.next = (*Server).finishTurn
	return Step{Do: Prepare, Segment: segment}, nil
}

// Worked takes the completed worker of a Work step. It may be called only during a Wait step.
func (s *Server) Worked(w *replica.Worker) {
	s.workers--
	if s.repairs.stall != nil {
		return
	}
	defer s.stallOnPanic()
	s.replica.WorkerDone(w)
}

// filesInUse reports whether the store's files must stay open for a checkpoint job or a worker.
func (s *Server) filesInUse() bool { return s.saving != nil || s.workers > 0 }

// finishTurn ends an iteration of the main loop. It starts the replica's workers, and then
// installs a fetched checkpoint, stops, or waits for input.
func (s *Server) finishTurn() (Step, error) {
	if !s.fetched { // otherwise new workers could delay the installation indefinitely
		if w := s.replica.NextWorker(); w != nil {
			s.workers++
			s.next = (*Server).finishTurn
			return Step{Do: Work, Worker: w}, nil
		}
	}
	if s.fetched && !s.filesInUse() {
		s.fetched = false
		if s.replica.Group.StillBehind() {
			s.next = (*Server).install
			return Step{Do: Install}, nil
		}
	}
	busy := s.replica.HasWork()
	if s.readyToStop(busy) {
		return Step{Do: Stop}, nil
	}
	s.out = replica.Output{} // lets the garbage collector free its messages
	s.next = (*Server).turn
	return Step{Do: Wait, Busy: busy}, nil
}

// readyToStop reports whether a server that was asked to stop may do so now. It first finishes its
// work and hands over its leadership, but waits at most handoverTicks for that.
func (s *Server) readyToStop(busy bool) bool {
	switch {
	case s.ticks.stopping == 0:
		return false
	case s.ticks.stopping > handoverTicks:
		return true
	case busy:
		return false
	}
	noSuccessor := len(s.cluster.Servers)-len(s.replica.Group.Pending()) == 1
	return noSuccessor || !s.replica.Group.IsLeader()
}

// install replaces the state on disk with the fetched checkpoint, and retires the replica, whose
// state is obsolete from then on. The switch is atomic: after a crash, the server starts with
// either the old state or the checkpoint.
func (s *Server) install() (Step, error) {
	ok, err := s.intake.Install(s.log.SegmentFor(s.intake.Target().Index))
	if err != nil {
		return Step{}, fmt.Errorf("install a checkpoint: %w", err)
	}
	if !ok {
		s.event(raftgroup.LevelWarn, "the fetched checkpoint is inconsistent; fetching it again")
		s.replica.Group.FetchAgain()
		return s.finishTurn()
	}
	s.out = s.replica.Retire()
	return s.flush((*Server).reopen)
}

// reopen closes the log and the state, and opens them again from the installed checkpoint.
func (s *Server) reopen() (Step, error) {
	if err := s.Close(); err != nil {
		return Step{}, fmt.Errorf("close the state before the checkpoint: %w", err)
	}
	if err := s.open(); err != nil {
		return Step{}, err
	}
	s.next = (*Server).serve
	return Step{Do: Opened}, nil
}
