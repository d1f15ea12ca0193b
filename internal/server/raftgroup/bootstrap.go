package raftgroup

import (
	"slices"

	"go.etcd.io/raft/v3"

	"raftbank/internal/core/ledger"
	"raftbank/internal/core/shard"
	"raftbank/internal/core/wire"
	"raftbank/internal/support/invariant"
)

// BootstrapOptions configure a Bootstrapper.
type BootstrapOptions struct {
	// Self describes this replica in its probes. The caller sets Shard, Server, Incarnation and
	// State, and NewBootstrapper fills in the rest from the log.
	Self    wire.Probe
	Peers   []shard.ServerID // the other servers of the cluster
	Added   []shard.ServerID // the servers that were added after the cluster's founding (added.go)
	Members []uint64         // the founders that the directory records; nil if it is empty
	Force   bool             // --force-bootstrap: after a wait, found with the peers that answer
	// NoFounding keeps an empty directory out of the founding of a cluster. It overrides Force.
	NoFounding bool
	// Log and State are the contents of the directory. Both are nil if it is empty.
	Log   raft.Storage
	State State
	// DoubtTerm is the same as Options.DoubtTerm.
	DoubtTerm uint64
	// Others are the other clusters of the bank. Before this cluster is founded, they are asked
	// whether they have a record of it.
	Others []shard.Cluster
	// Parent is the cluster that this one is split from, or nil for a founding cluster.
	Parent *shard.Cluster
}

const (
	probeEveryTicks = 4  // 200 ms
	verdictTicks    = 20 // how long an initialised replica waits for the verdicts of all peers
	forceTicks      = 60 // how long --force-bootstrap waits for the others
	lossTicks       = 20 // how long an empty server still answers its peers before it fails with ErrGone
)

// A Bootstrapper decides whether a starting replica may take part in Raft, before the replica casts
// any vote. It probes the other servers, and reaches one of three results:
//
//   - It founds the cluster, if all its directories are empty and no other cluster has a record of
//     it.
//   - It joins the cluster, if the directory already belongs to it, or if the cluster lists this
//     incarnation as a member.
//   - It refuses to start, for example because the directory was emptied or rolled back.
//
// The caller feeds it with Tick and Step, and delivers its Sends, until Done or Refused reports the
// result. bootstraploss.go has the checks for lost data, and bootstrapchild.go the rules for the
// new servers of a split.
type Bootstrapper struct {
	options BootstrapOptions
	replies map[shard.ServerID]*wire.ProbeReply // the latest of each peer
	ticks   uint64
	sends   []Send
	// members and refused are the result, and at most one of them is ever set. members has the
	// founders of the cluster that the replica may take part in.
	members []uint64
	refused error
	alarm   string
	// term is the highest term that the cluster's servers have reported (see mergeTerms).
	term uint64
	// voters are the voters as of Self.Known, the newest entry that the directory records as
	// committed. It is nil if they are unknown.
	voters []uint64
	// others has the answers of the other clusters. It is nil unless this replica may found its
	// cluster (see founding).
	others map[shard.ID]*otherCluster
	// lostAt is the tick since which all the cluster's directories are known to be empty although
	// the cluster has existed before, or 0. ErrGone follows lossTicks later, so that the peers can
	// reach the same conclusion first.
	lostAt uint64
	// parentVerdict is the verdict of the parent's leader on an empty directory, or 0 if none has
	// arrived.
	parentVerdict wire.Verdict
}

// otherCluster is what another cluster has answered when this empty server asked whether it has a
// record of this cluster (see greet).
type otherCluster struct {
	empty map[shard.ServerID]bool // its servers that have reported an empty directory
	// noRecord is set if its leader has confirmed that it has no record of this cluster.
	noRecord bool
	// witness is its record of this cluster, or nil if it has not reported one.
	witness *ledger.Witness
	leader  shard.ServerID // receives the next greeting; if 0, all its servers do
}

// NewBootstrapper returns a Bootstrapper whose first probes are ready in Sends.
func NewBootstrapper(o BootstrapOptions) *Bootstrapper {
	if slices.Contains(o.Added, o.Self.Server) {
		o.NoFounding = true
	}
	f := &Bootstrapper{options: o, replies: map[shard.ServerID]*wire.ProbeReply{}}
	if !f.empty() {
		f.describeLog()
	}
	if f.founding() {
		f.others = map[shard.ID]*otherCluster{}
		for i := range o.Others {
			f.others[o.Others[i].Shard] = &otherCluster{empty: map[shard.ServerID]bool{}}
		}
	}
	f.probe()
	f.decide()
	return f
}

// describeLog completes options.Self and voters from the contents of the directory.
func (f *Bootstrapper) describeLog() {
	o := &f.options
	hs, _, err := o.Log.InitialState()
	invariant.Check(err == nil, "an open log has an initial state")
	o.Self.Founding, o.Self.Term = o.Members, hs.GetTerm()
	o.Self.LastIndex, _ = o.Log.LastIndex()
	if o.DoubtTerm != 0 {
		o.Self.LastIndex = unknownIndex
	}
	o.Self.Known = f.disk().entryAt(hs.GetCommit())
	if !f.awaitingSplit() {
		f.voters = votersAt(o.Log, o.State, o.Members, o.Self.Known.Index)
	}
}

// Self returns the probe with which this replica describes itself.
func (f *Bootstrapper) Self() wire.Probe { return f.options.Self }

func (f *Bootstrapper) self() uint64 {
	return RaftID(f.options.Self.Server, f.options.Self.Incarnation)
}

func (f *Bootstrapper) disk() diskState { return diskState{f.options.Log, f.options.State} }

func (f *Bootstrapper) empty() bool { return f.options.Self.State != wire.ReplicaInitialised }

// joining reports whether the directory is empty and is meant to replace an earlier incarnation.
func (f *Bootstrapper) joining() bool { return f.options.Self.State == wire.ReplicaJoining }

// founding reports whether this directory is a candidate for founding its cluster: it is empty, it
// is not a replacement, and the cluster does not come from a split.
func (f *Bootstrapper) founding() bool {
	return f.options.Self.State == wire.ReplicaEmpty && f.options.Parent == nil
}

// Tick advances the timers by one tick of 50 ms.
func (f *Bootstrapper) Tick() {
	f.ticks++
	if f.ticks%probeEveryTicks == 0 {
		f.probe()
	}
	f.decide()
}

// probe sends one round of probes and greetings.
func (f *Bootstrapper) probe() {
	for _, p := range f.options.Peers {
		// An initialised peer's verdict is final, unless this server is waiting to be added as a
		// member. An empty peer is probed again, because it may have been initialised since.
		if r := f.replies[p]; r != nil && r.State == wire.ReplicaInitialised && !f.joining() && !f.emptyChild() {
			continue
		}
		m := f.options.Self
		f.sends = append(f.sends, Send{Server: p, Message: &m})
	}
	if f.founding() && f.members == nil {
		f.greet()
	}
	if f.emptyChild() {
		f.probeParent()
	}
}

// Step processes a message from another server. It handles probes, greetings and their replies, and
// ignores everything else.
func (f *Bootstrapper) Step(from shard.ServerID, m wire.Message) {
	switch m := m.(type) {
	case *wire.Probe:
		f.stepProbe(from, m)
	case *wire.ProbeReply:
		switch {
		case m.Server != from || m.About != f.self(): // misdirected, or for an earlier incarnation
		case slices.Contains(f.options.Peers, from):
			f.replies[from] = m
			f.term = mergeTerms(f.term, m.Term)
			f.decide()
		default:
			f.stepParentReply(from, m)
		}
	case *wire.Greet:
		state := wire.GreetNotLeader
		if f.empty() && f.members == nil {
			state = wire.GreetEmpty
		}
		f.sends = append(f.sends, Send{Server: from, Message: &wire.GreetReply{Shard: f.options.Self.Shard, Term: m.Term, State: state}})
	case *wire.GreetReply:
		f.stepGreetReply(from, m)
	}
}

// stepProbe answers a peer's probe with this replica's state and its verdict on the peer. The
// verdict is more lenient than Group.verdictOn, because the log has not been replayed yet.
func (f *Bootstrapper) stepProbe(from shard.ServerID, m *wire.Probe) {
	s := &f.options.Self
	reply := &wire.ProbeReply{
		Shard: s.Shard, Server: s.Server, Incarnation: s.Incarnation, State: s.State,
		Term: s.Term, LastIndex: s.LastIndex, Members: f.options.Members, Founding: f.options.Members,
		About: RaftID(m.Server, m.Incarnation), Verdict: wire.VerdictOK,
	}
	if f.empty() && f.members != nil {
		// This process has just founded or joined the cluster, and may not have stored that yet.
		reply.State = wire.ReplicaInitialised
		reply.Members = f.members
		reply.Founding = f.members
	} else if f.founding() && f.options.NoFounding {
		reply.State = wire.ReplicaJoining // so that no peer counts it as a founder
	}
	switch {
	case m.Shard != s.Shard || m.Server != from:
		reply.Verdict = wire.VerdictForeign
	case reply.State != wire.ReplicaInitialised || m.State == wire.ReplicaJoining || f.awaitingSplit():
	// There is no basis for a verdict: this replica does not know the voters, or the peer is a
	// replacement.
	case m.State == wire.ReplicaInitialised && slices.Equal(m.Founding, reply.Founding):
		// The peer has the same founders. Whether it is still a member is known only after the
		// replay.
	case !slices.Contains(f.firstVoters(), RaftID(m.Server, m.Incarnation)):
		reply.Verdict = wire.VerdictNotMember
	}
	if m.Shard == s.Shard {
		f.term = mergeTerms(f.term, m.Term)
		// A server in doubt may lack entries up to its doubted term, which is no evidence of loss.
		if !f.empty() && m.Known.Term > f.options.DoubtTerm && f.disk().lacks(m.Known) {
			reply.Lacks = m.Known
		}
	}
	f.sends = append(f.sends, Send{Server: from, Message: reply})
}

// decide sets members or refused as soon as the replies allow it. An initialised directory does not
// need a majority: it waits at most verdictTicks for objections, and the Group handles those that
// arrive later.
func (f *Bootstrapper) decide() {
	if f.members != nil || f.refused != nil {
		return
	}
	for _, p := range f.options.Peers {
		r := f.replies[p]
		if r == nil {
			continue
		}
		if f.refused = verdictError(&f.options.Self, r); f.refused != nil {
			return
		}
		if f.empty() && r.State == wire.ReplicaInitialised && len(r.Founding) > 0 && slices.Contains(r.Members, f.self()) {
			// The cluster lists this very incarnation as a member. The directory is empty only
			// because it has not taken part yet, so it has no vote to forget.
			f.members = slices.Clone(r.Founding)
			return
		}
	}
	switch {
	case f.founding():
		f.decideEmpty()
	case f.emptyChild():
		f.decideEmptyChild()
	case !f.empty():
		f.checkLostEntry()
		if f.alarm != "" || len(f.replies) == len(f.options.Peers) || f.ticks >= verdictTicks {
			f.members = f.options.Members
		}
	}
}

// decideEmpty founds the cluster once all its directories are known to be empty, and no other
// cluster can have a record of it. Force ends the wait for both, but never overrides a record.
func (f *Bootstrapper) decideEmpty() {
	if f.options.NoFounding {
		return
	}
	heard := []uint64{f.self()}
	for _, p := range f.options.Peers {
		if r := f.replies[p]; r != nil && r.State != wire.ReplicaJoining {
			heard = append(heard, RaftID(r.Server, r.Incarnation))
		}
	}
	all, forced := len(heard) == len(f.options.Peers)+1, f.options.Force && f.ticks >= forceTicks
	if f.refuseIfRecorded(all || forced) || !all && !forced {
		return
	}
	if len(f.WaitingForClusters()) == 0 || forced {
		slices.Sort(heard)
		f.members = heard
	}
}

// Sends returns the messages that were produced since the last call.
func (f *Bootstrapper) Sends() []Send {
	s := f.sends
	f.sends = nil
	return s
}

// Done returns the founders of the cluster once this replica may take part. If the directory is
// empty, the caller must store them in it before it writes to the log.
func (f *Bootstrapper) Done() (members []uint64, ok bool) { return f.members, f.members != nil }

// Refused returns the reason why this replica must not take part, or nil. The error wraps
// ErrEmptied, ErrRolledBack, ErrReplaced, ErrForeign, ErrLost or ErrGone.
func (f *Bootstrapper) Refused() error { return f.refused }

// WaitingFor lists the peers that have not answered.
func (f *Bootstrapper) WaitingFor() []shard.ServerID {
	var w []shard.ServerID
	for _, p := range f.options.Peers {
		if f.replies[p] == nil {
			w = append(w, p)
		}
	}
	return w
}

// NotFounding lists the servers, including this one, that keep an empty cluster from being founded.
func (f *Bootstrapper) NotFounding() (servers []shard.ServerID) {
	if !f.founding() {
		return nil
	}
	if f.options.NoFounding {
		servers = append(servers, f.options.Self.Server)
	}
	for _, p := range f.options.Peers {
		if r := f.replies[p]; r != nil && r.State == wire.ReplicaJoining {
			servers = append(servers, p)
		}
	}
	return servers
}

// Alarm returns the lost data alarm if a majority lacks an entry that this directory records as
// committed, and otherwise "". The caller must store it, and pass it on as Options.Alarm.
func (f *Bootstrapper) Alarm() string { return f.alarm }

// Lost returns an error if a peer reports that a majority of the cluster has lost its data, so that
// this replica cannot be added. The condition is not final: it ends when directories are restored.
func (f *Bootstrapper) Lost() error {
	for _, p := range f.options.Peers {
		if r := f.replies[p]; r != nil && len(r.Lost) > 0 {
			return lostError(f.options.Self.Shard, r.Lost)
		}
	}
	return nil
}
