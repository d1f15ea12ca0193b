package eventloop

import (
	"fmt"
	"strings"

	"raftbank/internal/core/shard"
	"raftbank/internal/core/wire"
	"raftbank/internal/server/raftgroup"
	"raftbank/internal/server/replica"
	"raftbank/internal/storage/datadir"
	"raftbank/internal/storage/store"
)

// waitingEveryTicks is how often a server without a replica logs what it is waiting for: 2 s.
const waitingEveryTicks = 40

// start is the first stage. It opens the log and the state, unless the directory is empty. The
// stages of a start are start, probe, form and join (which repeat until the bootstrapper has
// decided), writeFreshTerm and serve.
func (s *Server) start() (Step, error) {
	if s.founders == nil {
		return s.probe()
	}
	if err := s.open(); err != nil {
		return Step{}, err
	}
	s.next = (*Server).probe
	return Step{Do: Opened}, nil
}

// probe creates the bootstrapper, which begins to probe the other servers.
func (s *Server) probe() (Step, error) {
	id := s.o.Dir.Identity()
	o := raftgroup.BootstrapOptions{
		Self:    wire.Probe{Shard: id.Shard, Server: id.Server, Incarnation: id.Incarnation, State: wire.ReplicaEmpty},
		Members: s.founders, Force: s.o.Force, NoFounding: s.o.NoFounding, State: s.state, Parent: s.parent,
		Added: s.cluster.Added,
	}
	switch {
	case s.founders != nil:
		o.Self.State, o.Log = wire.ReplicaInitialised, s.log
		o.DoubtTerm = s.log.Doubt().Term
		s.logDoubt()
	case s.o.Replace:
		o.Self.State = wire.ReplicaJoining
	}
	for _, p := range s.cluster.Servers {
		if p.ID != id.Server {
			o.Peers = append(o.Peers, p.ID)
		}
	}
	for _, c := range s.o.Replica.Topology.Clusters {
		if c.Shard != id.Shard {
			o.Others = append(o.Others, c)
		}
	}
	s.bootstrapper = raftgroup.NewBootstrapper(o)
	if s.restore.Pending() {
		return s.compareRestore()
	}
	return s.form()
}

// form sends the bootstrapper's messages, and the replies to clients that have asked too early.
func (s *Server) form() (Step, error) {
	s.out = replica.Output{Sends: append(s.bootstrapper.Sends(), s.notReadyReplies...)}
	s.notReadyReplies = nil
	return s.flush((*Server).join)
}

// join waits until the bootstrapper has decided. If the server may take part and its directory is
// empty, join records the founders and creates the log and the state.
func (s *Server) join() (Step, error) {
	if err := s.bootstrapper.Refused(); err != nil {
		return Step{}, err
	}
	if s.ticks.stopping > 0 {
		return Step{Do: Stop}, nil
	}
	members, ok := s.bootstrapper.Done()
	if !ok {
		s.next = (*Server).form
		return Step{Do: Wait}, nil
	}
	if alarm := s.bootstrapper.Alarm(); alarm != "" {
		if err := s.o.Dir.SetAlarm(alarm); err != nil {
			return Step{}, err
		}
	}
	if s.founders != nil {
		return s.writeFreshTerm()
	}
	if s.parent != nil {
		if err := s.o.Dir.SetParent(s.parent.Shard); err != nil {
			return Step{}, err
		}
	}
	// Record the founders before anything is appended to the log, so that a directory that may have
	// voted never looks empty.
	if err := s.o.Dir.SetMembers(members); err != nil {
		return Step{}, err
	}
	s.founders = members
	s.logFormed()
	if err := s.open(); err != nil {
		return Step{}, err
	}
	s.next = (*Server).writeFreshTerm
	return Step{Do: Opened}, nil
}

// writeFreshTerm writes a term that has not been used before, if the bootstrapper requires one.
func (s *Server) writeFreshTerm() (Step, error) {
	hs := s.bootstrapper.StartHardState(s.log, s.o.Random)
	if hs == nil {
		return s.serve()
	}
	s.out = replica.Output{HardState: hs, Sync: true}
	s.next = (*Server).serve
	return Step{Do: Write, Output: &s.out}, nil
}

// serve creates a replica from the state on disk. After a checkpoint was installed, the new replica
// inherits from the previous one.
func (s *Server) serve() (Step, error) {
	// The log's last block may hold a term or a vote, so append a mark block (see
	// raftgroup.Output.Mark).
	if err := s.log.Mark(); err != nil {
		return Step{}, err
	}
	alarm, err := s.o.Dir.Alarm()
	if err != nil {
		return Step{}, err
	}
	if alarm != "" {
		s.event(raftgroup.LevelError, "the data directory contains an alarm: this server refuses all requests", "alarm", alarm)
	}
	s.intake = s.store.NewIntake(s.o.Intake)
	o := s.o.Replica
	o.Shard = s.cluster.Shard
	o.Incarnation = s.o.Dir.Identity().Incarnation
	o.Members = s.founders
	o.Log = s.log
	o.State = s.state
	o.Alarm = alarm
	o.Source = s.repairs
	o.Intake = s.intake
	o.Damage = s.repairs
	o.SumStore = s.sums.store
	o.Random = s.o.Random
	o.DoubtTerm = s.log.Doubt().Term
	if s.o.Scrub != nil {
		s.scrubber = s.store.Scrubber(s.o.Scrub.Pace)
		o.Scrub = s.hurryScrub
		s.store.TolerateIndexDamage()
	}
	r, err := replica.New(o)
	if err != nil {
		return Step{}, err
	}
	if s.replica != nil {
		r.InheritFrom(s.replica)
	}
	s.replica = r
	s.state = nil
	s.bootstrapper = nil
	s.checkpointer = store.NewCheckpointer(s.store, s.log, s.o.Checkpointer)
	if c := s.store.Last(); c.Index > 0 {
		s.event(raftgroup.LevelInfo, "checkpoint restored", "index", c.Index, "term", raftgroup.Elections(c.Term), "rows", c.Rows)
		r.Group.Checkpointed(c.Index, c.Term)
	}
	s.next = (*Server).turn
	return Step{Do: Serve}, nil
}

// logDoubt logs that the log may lack acknowledged entries.
func (s *Server) logDoubt() {
	if d := s.log.Doubt(); d.Term != 0 {
		s.event(raftgroup.LevelWarn, "discarded the last block of the raft log, which was torn or damaged and may have been acknowledged",
			"file", datadir.Segments.Name(d.Segment), "offset", d.Offset, "term", raftgroup.Elections(d.Term),
			raftgroup.EventKey, raftgroup.EventInDoubt)
	}
}

// logFormed logs that the server has founded or joined its cluster.
func (s *Server) logFormed() {
	if s.o.Replace || s.cluster.IsAdded(s.o.Replica.Server) {
		s.event(raftgroup.LevelInfo, "joined the cluster as a new incarnation", "incarnation", s.o.Dir.Identity().Incarnation,
			raftgroup.EventKey, raftgroup.EventJoined)
		return
	}
	if s.parent != nil {
		s.event(raftgroup.LevelInfo, "joined the parent cluster as a learner", "parent", s.parent.Shard.String(), raftgroup.EventKey, raftgroup.EventJoined)
		return
	}
	var names []string
	for _, id := range s.founders {
		names = append(names, raftgroup.ServerOf(id).String())
	}
	s.event(raftgroup.LevelInfo, "cluster formed", "members", strings.Join(names, ", "), raftgroup.EventKey, raftgroup.EventJoined)
	if missing := len(s.cluster.Servers) - len(s.founders); missing > 0 {
		s.event(raftgroup.LevelWarn, "cluster formed by force: if a server that is not a member has a log of this shard, "+
			"two conflicting logs now exist, and only one of them can be used", "missing", missing)
	}
}

// Waiting describes what a server without a replica is waiting for, for the log and for clients.
func (s *Server) Waiting() wire.Notice {
	me, cluster := s.o.Replica.Server, s.cluster.Shard
	say := func(format string, args ...any) wire.Notice {
		return wire.NoticeAbout(me, fmt.Sprintf(format, args...))
	}
	if s.repairs.stall != nil {
		return say("has paused: %s", s.Repairs().Text)
	}
	if s.restore.Pending() {
		return say("%s", s.restore.Waiting())
	}
	if text := s.bootstrapper.WaitingForSplit(); text != "" {
		return say("%s", text)
	}
	if s.o.Replace && s.founders == nil {
		if lost := s.bootstrapper.Lost(); lost != nil {
			return say("cannot join its cluster: %v", lost)
		}
		if s.cluster.IsAdded(me) {
			return say("is waiting to join %s: run raftbank add-servers finish, or raftbank replace %s if it has lost its data", cluster, me)
		}
		return say("has an empty data directory, but %s already has a log: restore its directory, or run raftbank replace %s", cluster, me)
	}
	if peers := s.bootstrapper.WaitingFor(); len(peers) > 0 {
		notice := say("is waiting for %s of %s", serverList(peers), cluster)
		notice.Code = wire.CodeWaiting
		return notice
	}
	if servers := s.bootstrapper.NotFounding(); len(servers) > 0 {
		return say("found no data on any server of %s, and server %s may not found a new bank: put the data directories back, "+
			"or run raftbank restore. For an empty bank, start all servers with --allow-founding: see docs/operate/deploy.md, and added_server in docs/reference/configuration.md", cluster, servers[0])
	}
	if clusters := s.bootstrapper.WaitingForClusters(); len(clusters) > 0 {
		return say("is waiting for %s: %s is new, and starts once they confirm that they have no record of it", strings.Join(namesOf(clusters), ", "), cluster)
	}
	return say("is joining the other servers of %s", cluster)
}

// logWaiting logs what the server is waiting for.
func (s *Server) logWaiting() {
	notice, event := s.Waiting(), raftgroup.EventWaiting
	if notice.Code == wire.CodeWaiting {
		event = raftgroup.EventWaitingForPeer
	}
	s.event(raftgroup.LevelInfo, notice.Text, raftgroup.EventKey, event)
}

// serverList returns "server 2" or "servers 2, 3 and 4".
func serverList(ids []shard.ServerID) string {
	names := namesOf(ids)
	last := len(names) - 1
	if last == 0 {
		return "server " + names[0]
	}
	return "servers " + strings.Join(names[:last], ", ") + " and " + names[last]
}

func namesOf[T fmt.Stringer](ids []T) []string {
	var names []string
	for _, id := range ids {
		names = append(names, id.String())
	}
	return names
}

// stepForming processes input before the server serves, or while it is stalled. Clients get
// StatusNotReady.
func (s *Server) stepForming(in *Input) {
	if in.Peer != 0 {
		if s.bootstrapper != nil {
			s.bootstrapper.Step(in.Peer, in.Message)
		}
		return
	}
	if in.Message == nil {
		return
	}
	if h := wire.HeaderOf(in.Message); h != nil {
		s.notReadyReplies = append(s.notReadyReplies, raftgroup.Send{Conn: in.Conn, Message: s.Waiting().Reply(h.Request)})
	}
}
