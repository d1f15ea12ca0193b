package eventloop

import (
	"fmt"

	"raftbank/internal/core/shard"
	"raftbank/internal/core/wire"
	"raftbank/internal/server/raftgroup"
	"raftbank/internal/server/repair"
	"raftbank/internal/server/replica"
	"raftbank/internal/server/restorepoint"
)

const (
	// markAfterTicks without a write, the log gets its idle mark: 200 ms.
	markAfterTicks = 4
	// handoverTicks bound the search for another leader at the end: 2 s.
	handoverTicks = 40
)

// Input is one thing that has arrived.
type Input struct {
	Peer    shard.ServerID // 0: from a client
	Conn    uint64
	Token   string       // name of the client's token; "" in an open bank
	Message wire.Message // nil: the client's connection has closed
}

// Take steps in what has arrived, while the server waits.
func (s *Server) Take(inputs []Input) {
	for i := range inputs {
		s.take(&inputs[i])
	}
}

func (s *Server) take(in *Input) {
	defer s.stallOnPanic()
	switch {
	case in.Peer != 0 && repair.IsMessage(in.Message):
		// After a loss of entries, the servers may have different rows at one position.
		if s.replica == nil || s.replica.Group.Alarm() == "" {
			s.repairs.exchange.Step(in.Peer, in.Message)
		}
	case in.Peer != 0 && restorepoint.IsMessage(in.Message):
		s.restore.Step(in.Peer, in.Message)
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

// Tick advances the server's time by 50 ms, while it waits. Errors: as of Next.
func (s *Server) Tick() error {
	defer s.stallOnPanic()
	if s.ticks.stopping > 0 {
		s.ticks.stopping++
	}
	yield := s.repairs.tick()
	if s.replica == nil {
		s.restore.Tick()
		if s.former != nil {
			s.former.Tick()
		}
		if s.ticks.forming++; s.ticks.forming%waitingEveryTicks == 0 {
			s.logWaiting()
			return s.readAgain()
		}
		return nil
	}
	s.replica.Group.SetRepairing(s.Repairs().Repairing > 0)
	s.replica.Tick()
	s.store.Tick()
	s.tickScrub()
	s.tickFileDamage()
	if s.ticks.stopping > 0 || yield {
		// Just after a quorum check no follower counts as active, so the first attempt can find none.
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

// Stop begins an orderly end, while the server waits: it hands over leadership and then stops.
func (s *Server) Stop() {
	if s.ticks.stopping > 0 {
		return
	}
	s.ticks.stopping = 1
	if s.replica != nil {
		s.replica.Group.TransferLeadership()
	}
}

// turn is the first half of a turn of the replica, if it has work.
func (s *Server) turn() (Step, error) {
	s.replica.SetClock(s.nowNs, s.clock.ignoredNs())
	if !s.replica.HasWork() && len(s.events) == 0 && s.repairs.out.Empty() && !s.restore.HasSends() {
		return s.keep()
	}
	s.out = s.replica.Turn(s.nowNs)
	return s.tell((*Server).write)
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

// persisted is the second half of the turn.
func (s *Server) persisted() (Step, error) {
	s.out = s.replica.Persisted()
	return s.tell((*Server).keep)
}

// keep goes on with a checkpoint.
func (s *Server) keep() (Step, error) {
	s.keeper.Schedule(s.replica.Group.CheckpointRules())
	job, err := s.keeper.Step(s.replica.Group.Needless())
	if err != nil {
		return Step{}, fmt.Errorf("checkpoint: %w", err)
	}
	s.followLogDamage()
	if job == nil {
		return s.prepare()
	}
	s.saving, s.next = job, (*Server).prepare
	return Step{Do: Save, Checkpoint: job}, nil
}

// Saved takes the result of the Checkpoint that Save has run, while the server waits. Errors: as of Next.
func (s *Server) Saved(err error) error {
	if err != nil {
		return fmt.Errorf("checkpoint: %w", err)
	}
	c := s.keeper.Done(s.saving)
	if s.saving.Last() && s.replica != nil {
		s.replica.Group.Checkpointed(c.Index, c.Term)
	}
	s.saving = nil
	return nil
}

// prepare makes the log's next segment in time, and deletes those that were cut.
func (s *Server) prepare() (Step, error) {
	segment, err := s.log.NextTask()
	if err != nil {
		return Step{}, err
	}
	if segment == nil {
		return s.rest()
	}
	s.next = (*Server).rest
	return Step{Do: Prepare, Segment: segment}, nil
}

// Worked takes a job that Work has run, while the server waits.
func (s *Server) Worked(j *replica.Job) {
	if stall := s.repairs.stall; stall != nil {
		stall.jobs--
		return
	}
	defer s.stallOnPanic()
	s.replica.JobDone(j)
}

// rest ends a round of the loop.
func (s *Server) rest() (Step, error) {
	if !s.fetched { // otherwise new jobs could delay the installation indefinitely
		if job := s.replica.NextJob(); job != nil {
			s.next = (*Server).rest
			return Step{Do: Work, Job: job}, nil
		}
	}
	// The files must stay open while a checkpoint is saved or a job reads them.
	if s.fetched && s.saving == nil && s.replica.RunningJobs() == 0 {
		s.fetched = false
		if s.replica.Group.StillBehind() {
			s.next = (*Server).install
			return Step{Do: Install}, nil
		}
	}
	busy := s.replica.HasWork()
	if s.ticks.stopping > handoverTicks ||
		s.ticks.stopping > 0 && !busy && (len(s.cluster.Servers)-len(s.replica.Group.Pending()) == 1 || !s.replica.Group.IsLeader()) {
		return Step{Do: Stop}, nil
	}
	s.out = replica.Output{} // nothing keeps its messages alive
	s.next = (*Server).turn
	return Step{Do: Wait, Busy: busy}, nil
}

// install puts the checkpoint that was fetched on disk. From the moment at which it counts, nothing of the replica
// counts any more. A crash before it leaves the old state, and one after it comes back with the checkpoint.
func (s *Server) install() (Step, error) {
	ok, err := s.intake.Install(s.log.SegmentFor(s.intake.Target().Index))
	if err != nil {
		return Step{}, fmt.Errorf("install a checkpoint: %w", err)
	}
	if !ok {
		s.event(raftgroup.LevelWarn, "the fetched checkpoint is inconsistent; fetching it again")
		s.replica.Group.FetchAgain()
		return s.rest()
	}
	s.out = s.replica.Retire()
	return s.tell((*Server).reopen)
}

// reopen opens the directory anew, behind the installed checkpoint.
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
