package eventloop

import (
	"errors"
	"fmt"
	"slices"

	"raftbank/internal/core/ledger"
	"raftbank/internal/core/shard"
	"raftbank/internal/server/raftgroup"
	"raftbank/internal/server/replica"
	"raftbank/internal/server/restorepoint"
	"raftbank/internal/storage/datadir"
	"raftbank/internal/storage/raftlog"
	"raftbank/internal/storage/scrub"
	"raftbank/internal/storage/store"
)

// Do says what the host does before it calls Next again.
type Do uint8

const (
	// Wait until something has arrived, then hand over all that is there: Tick, Take, Saved, Worked, Stop. With
	// Step.Busy the host does not wait.
	Wait Do = 1 + iota
	// Send carries out Step.Output, but for its HardState and Entries.
	Send
	// Write appends HardState and Entries of Step.Output to Log. With Output.Sync it returns when they are durable.
	Write
	// Save runs Step.Checkpoint on whatever goroutine, and hands the result to Saved.
	Save
	// Prepare runs Step.Segment on whatever goroutine. Nobody needs to be told of its end.
	Prepare
	// Opened says that Log and Store are new.
	Opened
	// Serve says that Replica is new, and takes requests.
	Serve
	// Install says that Next will put the checkpoint of Intake on disk, in the place of the server's own.
	Install
	// Stop says that the life has ended in an orderly way.
	Stop
	// Work runs Step.Job on another goroutine, and then hands it to Worked.
	Work
	// Unloaded says that Replica is nil until the history is repaired. Opened and Serve come again
	// then. The results of running jobs must still be handed over.
	Unloaded
)

// Step is what Next wants done. Its Output is valid until the next call.
type Step struct {
	Do         Do
	Busy       bool
	Output     *replica.Output
	Checkpoint *store.Job
	Segment    raftlog.Task
	Job        *replica.Job
}

// Options of a Server.
type Options struct {
	// Dir is open, and stays open when the server ends.
	Dir *datadir.Dir
	// Force forms the group without the servers that do not answer.
	Force bool
	// NoFounding is that of raftgroup.FormerOptions.
	NoFounding bool
	// Replace lets a server with an empty directory wait until its group takes it as a new incarnation.
	Replace bool
	// Random is any number, another one at each start.
	Random uint64
	Clock  ClockOptions
	// What the host decides about the parts. The server adds what follows from directory and topology.
	Store   store.Options
	Log     raftlog.Options
	Keeper  store.KeeperOptions
	Intake  store.IntakeOptions
	Replica replica.Options // Server, Topology and Keys are required
	Scrub   *ScrubOptions   // nil: the server has no scrub
}

// Server is one life of a server.
type Server struct {
	o       Options
	cluster *shard.Cluster
	parent  *shard.Cluster // that cluster is split from; nil for a founding cluster
	next    part
	clock   steadyClock
	nowNs   int64 // by clock
	out     replica.Output
	writeNs int64             // monotonic time at which the last Write began
	events  []raftgroup.Event // of the server itself, for the next output

	members []uint64          // founders of the group; nil until it is formed
	former  *raftgroup.Former // nil once the server serves
	answers []raftgroup.Send  // to clients that come too early
	restore restorepoint.Comparison

	log     *raftlog.Log
	store   *store.Store
	state   *ledger.State // of the last checkpoint, until the replica has it
	intake  *store.Intake
	keeper  *store.Keeper
	replica *replica.Replica

	scrubber *scrub.Scrubber // of the newest replica; may be nil
	repairs  *repairs

	saving  *store.Job // under way
	fetched bool       // intake is to be installed
	ticks   ticks
}

// ticks count what the server waits for.
type ticks struct {
	idle     int // since the last write, up to markAfterTicks
	forming  int
	stopping int // since Stop, which counts as the first; 0: the server goes on
}

// part is a part of the life. It names the one that follows.
type part func(*Server) (Step, error)

// New returns a server at the beginning of its life.
// Errors: the topology does not have the server; those of datadir.Dir.CheckParent.
func New(o Options) (*Server, error) {
	_, cluster, ok := o.Replica.Topology.Server(o.Replica.Server)
	if !ok {
		return nil, fmt.Errorf("the configuration has no server %s", o.Replica.Server)
	}
	s := &Server{o: o, cluster: cluster, next: (*Server).start, clock: newSteadyClock(o.Clock)}
	if err := o.Dir.CheckParent(cluster.Parent); err != nil {
		return nil, err
	}
	if cluster.Parent != 0 {
		s.parent = o.Replica.Topology.Cluster(cluster.Parent)
		s.o.Store.Lineage = ledger.Lineage(o.Replica.Topology.Map(), cluster.Shard)
	}
	s.members, _ = o.Dir.Members()
	s.repairs = newRepairs(cluster, o.Replica.Server)
	// The replicas of a shard do the same work at other moments.
	place := slices.IndexFunc(cluster.Servers, func(p shard.Server) bool { return p.ID == o.Replica.Server })
	s.o.Store.Place, s.o.Store.Places = place, len(cluster.Servers)
	s.o.Keeper.Place, s.o.Keeper.Places = place, len(cluster.Servers)
	return s, nil
}

// Next carries out the next part of the life and says what the host does then.
// After an error the process must end: its text says what to do.
func (s *Server) Next(now Reading) (Step, error) {
	s.nowNs = s.clock.read(now)
	step, err := s.runPart()
	if step.Do == 0 && err == nil { // the part has stalled the server
		return s.next(s)
	}
	return step, err
}

func (s *Server) runPart() (Step, error) {
	defer s.stallOnPanic()
	step, err := s.next(s)
	if err != nil && s.stallOn(err, s.replica != nil) {
		return Step{}, nil
	}
	return step, err
}

// Log returns the raft log, nil before Opened.
func (s *Server) Log() *raftlog.Log { return s.log }

// Store returns the applied state on disk, nil before Opened.
func (s *Server) Store() *store.Store { return s.store }

// Intake returns what the replica fetches, nil before Serve.
func (s *Server) Intake() *store.Intake { return s.intake }

// Former returns what forms the group, nil from Serve on.
func (s *Server) Former() *raftgroup.Former { return s.former }

// Replica returns the replica, nil before Serve and after Unloaded.
func (s *Server) Replica() *replica.Replica { return s.replica }

// open opens the applied state of the last checkpoint, and the log from there on.
func (s *Server) open() (err error) {
	if s.store == nil { // otherwise the state has waited for a repair
		if err := s.openFiles(); err != nil {
			return err
		}
	}
	s.state, err = s.store.State(s.cluster.Shard)
	if err != nil {
		return err
	}
	return s.loadRestorePoint()
}

func (s *Server) openFiles() (err error) {
	if s.store, err = store.Open(s.o.Dir, s.o.Store); err != nil {
		return err
	}
	o := s.o.Log
	o.Voters, o.Start = s.members, s.store.Last().Start
	s.repairs.attach(s.store, s.members)
	s.log, err = raftlog.Open(s.o.Dir, o)
	return err
}

// Close closes log and applied state. No job may run.
func (s *Server) Close() error {
	var err error
	if s.intake != nil {
		err = s.intake.Close()
	}
	if s.log != nil {
		err = errors.Join(err, s.log.Close())
	}
	if s.store != nil {
		err = errors.Join(err, s.store.Close())
	}
	s.intake, s.log, s.store = nil, nil, nil
	return err
}

func (s *Server) event(level int, text string, attrs ...any) {
	s.events = append(s.events, raftgroup.Event{Level: level, Text: text, Attrs: attrs})
}

// tell lets the host send the output that is ready. If the output says that the process must end, no message leaves.
func (s *Server) tell(next part) (Step, error) {
	o := &s.out
	s.repairs.flush(o)
	if o.Mark {
		o.Fail(s.log.Mark())
	}
	if o.DoubtEnded {
		o.Fail(s.log.EndDoubt())
	}
	o.Sends = append(o.Sends, s.restore.Sends()...)
	if o.Alarm != "" {
		if err := s.o.Dir.SetAlarm(o.Alarm); err != nil { // it is in force all the same, until the process ends
			s.event(raftgroup.LevelError, "cannot write the alarm to disk", "alarm", o.Alarm, "err", err)
		}
	}
	if len(s.events) > 0 {
		o.Events, s.events = append(s.events, o.Events...), nil
	}
	s.fetched = s.fetched || o.Install
	s.next = next
	if o.Fatal != nil {
		o.Sends, s.next = nil, (*Server).fail
	}
	return Step{Do: Send, Output: o}, nil
}

// fail ends the life for the reason that the last output gave.
func (s *Server) fail() (Step, error) { return Step{}, s.out.Fatal }
