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
	"raftbank/internal/storage/sumstore"
)

// Do is the action that the host must take before it calls Next again.
type Do uint8

const (
	// Wait asks the host to block until there is input, and then to deliver all of it through Tick,
	// Take, Saved, Worked and Stop. Those methods may be called only during this step. If Step.Busy
	// is set, the host delivers what it has without blocking.
	Wait Do = 1 + iota
	// Send asks the host to carry out Step.Output, except for its HardState and Entries.
	Send
	// Write asks the host to append the HardState and Entries of Step.Output to Log. If Output.Sync
	// is set, they must be durable before the next call.
	Write
	// Save asks the host to run Step.Checkpoint on any goroutine, and to pass the result to Saved.
	Save
	// Prepare asks the host to run Step.Segment on any goroutine. Its completion is not reported.
	Prepare
	// Opened notifies the host that Log and Store return new values.
	Opened
	// Serve notifies the host that Replica returns a new replica, which accepts requests.
	Serve
	// Install notifies the host that the next call will replace the server's state on disk with the
	// checkpoint in Intake.
	Install
	// Stop notifies the host that the server has shut down cleanly.
	Stop
	// Work asks the host to run Step.Worker on another goroutine, and then to pass it to Worked.
	Work
	// Unloaded notifies the host that Replica is nil until the history is repaired. Opened and
	// Serve follow after the repair. The host must still deliver the results of running workers.
	Unloaded
)

// Step is the result of Next. Do determines which other field is set. Output is valid only until
// the next call.
type Step struct {
	Do         Do
	Busy       bool
	Output     *replica.Output
	Checkpoint *store.Job
	Segment    raftlog.Task
	Worker     *replica.Worker
}

// Options configure a Server.
type Options struct {
	// Dir must be open. The server does not close it.
	Dir *datadir.Dir
	// Force founds the cluster without the servers that do not answer.
	Force bool
	// NoFounding is passed on to raftgroup.BootstrapOptions.
	NoFounding bool
	// Replace lets a server with an empty directory wait until its cluster adds it as a new
	// incarnation.
	Replace bool
	// Random must be drawn again at each start.
	Random uint64
	Clock  ClockOptions
	// These are the host's options for the components. The server fills in the fields that follow
	// from the directory and the topology.
	Store        store.Options
	Log          raftlog.Options
	Checkpointer store.CheckpointerOptions
	Intake       store.IntakeOptions
	Replica      replica.Options // Server, Topology and Keys are required
	Scrub        *ScrubOptions   // nil disables the scrub
	// SearchReads watches the files of the search index, and the server advances it. It may be nil.
	SearchReads *store.ReadWatch
}

// Server is one run of a server, from its start until it stops or fails.
type Server struct {
	o       Options
	cluster *shard.Cluster
	parent  *shard.Cluster // the cluster that this one is split from; nil for a founding cluster
	next    stage          // what the next call of Next runs
	clock   steadyClock
	nowNs   int64 // the server's time, according to clock
	out     replica.Output
	writeNs int64             // monotonic time at which the last Write began
	events  []raftgroup.Event // the server's own events, which flush adds to the next output

	founders        []uint64                // raft ids; nil until the directory has joined a cluster
	bootstrapper    *raftgroup.Bootstrapper // nil once the server serves
	notReadyReplies []raftgroup.Send        // for clients that ask while there is no replica
	restore         restorepoint.Comparison

	log          *raftlog.Log
	store        *store.Store
	state        *ledger.State // loaded from the last checkpoint; nil once the replica owns it
	intake       *store.Intake
	checkpointer *store.Checkpointer
	replica      *replica.Replica

	scrubber *scrub.Scrubber // belongs to the newest replica; may be nil
	repairs  *repairs
	sums     sums

	saving  *store.Job // the checkpoint job that the host is running, or nil
	workers int        // how many workers the host is running, also those of a discarded replica
	fetched bool       // intake has a complete checkpoint, which is waiting to be installed
	ticks   ticks
}

// ticks has the server's timers, which count ticks.
type ticks struct {
	idle     int // since the last write, up to markAfterTicks
	forming  int // without a replica; paces the log messages about waiting
	stopping int // since Stop, which sets it to 1; 0 if the server is not stopping
}

// A stage is one state of the server's state machine. It either calls the following stage directly,
// or stores it in Server.next and returns a Step for the host.
type stage func(*Server) (Step, error)

// New returns a server that has not started yet. It fails if the topology does not include the
// server, or if datadir.Dir.CheckParent fails.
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
	s.founders, _ = o.Dir.Members()
	s.repairs = newRepairs(cluster, o.Replica.Server)
	s.sums.store = sumstore.New(o.Dir.FS(), o.Dir.Path(), o.Dir.Identity())
	// Stagger the background work of a shard's replicas, so that they do not all do it at once.
	place := slices.IndexFunc(cluster.Servers, func(p shard.Server) bool { return p.ID == o.Replica.Server })
	s.o.Store.Place, s.o.Store.Places = place, len(cluster.Servers)
	s.o.Checkpointer.Place, s.o.Checkpointer.Places = place, len(cluster.Servers)
	return s, nil
}

// Next runs the next stage, and returns what the host must do. After an error, the process must
// exit. The error's text tells the operator what to do.
func (s *Server) Next(now ClockReading) (Step, error) {
	s.nowNs = s.clock.read(now)
	step, err := s.runStage()
	if step.Do == 0 && err == nil { // the stage has stalled the server
		return s.next(s)
	}
	return step, err
}

// runStage runs the next stage. If that meets damage in the history, it stalls the server and
// returns the zero Step.
func (s *Server) runStage() (Step, error) {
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

// Intake returns the store for a checkpoint that the replica fetches, nil before Serve.
func (s *Server) Intake() *store.Intake { return s.intake }

// Bootstrapper returns the bootstrapper of a starting server, nil from Serve on.
func (s *Server) Bootstrapper() *raftgroup.Bootstrapper { return s.bootstrapper }

// Replica returns the replica, nil before Serve and after Unloaded.
func (s *Server) Replica() *replica.Replica { return s.replica }

// open opens the applied state of the last checkpoint, and the log from there on.
func (s *Server) open() (err error) {
	if s.store == nil { // it is already open if loading the state had to wait for a repair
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
	o.Voters, o.Start = s.founders, s.store.Last().Start
	s.repairs.attach(s.store, s.founders)
	s.log, err = raftlog.Open(s.o.Dir, o)
	return err
}

// Close closes the log and the applied state. No job may be running.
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

// flush returns a Send step for s.out, and continues with next. It first makes the writes that the
// output requires before its messages are sent, and adds the messages and events of the other
// components. If the output has a fatal error, it drops all messages and continues with fail.
func (s *Server) flush(next stage) (Step, error) {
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
		if err := s.o.Dir.SetAlarm(o.Alarm); err != nil { // the alarm still holds until the process ends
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

// fail ends the server with the fatal error of the last output.
func (s *Server) fail() (Step, error) { return Step{}, s.out.Fatal }
