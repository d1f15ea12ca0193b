package raftgroup

import (
	"slices"

	"go.etcd.io/raft/v3"

	"raftbank/internal/core/ledger"
	"raftbank/internal/core/shard"
	"raftbank/internal/core/wire"
	"raftbank/internal/support/invariant"
)

// FormerOptions configure a Former.
type FormerOptions struct {
	// Self is what this replica is: shard, server and incarnation. State tells an empty directory, and one that is to take
	// another's place. What the log says is filled in by NewFormer.
	Self    wire.Probe
	Peers   []shard.ServerID
	Added   []shard.ServerID // the cluster's added servers
	Members []uint64         // of the directory; nil if empty
	Force   bool             // --force-bootstrap: form with those who answer, after a wait
	// NoFounding keeps an empty directory out of the founding of a cluster. It overrides Force.
	NoFounding bool
	// Log and State are what the directory holds; nil if it is empty.
	Log   raft.Storage
	State State
	// DoubtTerm is that of Options.
	DoubtTerm uint64
	// Others are the other clusters of the bank: an empty one asks them before it opens.
	Others []shard.Cluster
	// Parent is the cluster that this one is split from; nil for a founding cluster.
	Parent *shard.Cluster
}

const (
	probeEveryTicks = 4  // 200 ms
	verdictTicks    = 20 // how long an initialised replica waits for the verdicts of all peers
	forceTicks      = 60 // how long --force-bootstrap waits for the others
	lossTicks       = 20 // how long an empty server goes on to answer its peers once it is known that all data is gone
)

// Former decides, before a replica's first vote, whether it may take part: it forms the group when
// every replica of the shard has an empty directory, joins the group that was formed with it, and
// refuses a directory that was emptied or rolled back.
type Former struct {
	options FormerOptions
	replies map[shard.ServerID]*wire.ProbeReply
	ticks   uint64
	sends   []Send
	members []uint64
	refused error
	alarm   string
	// term is the highest that the servers of the group have told.
	term uint64
	// voters could have committed the newest entry that the directory knows as committed.
	voters []uint64
	others map[shard.ID]*acquaintance
	// lostAt is the tick since which it is known that all directories are empty and another cluster remembers; 0: it is not.
	lostAt uint64
	// parentSays is the verdict of the parent's leader on an empty directory; 0: none yet.
	parentSays wire.Verdict
}

// acquaintance is what another cluster has said to an empty one.
type acquaintance struct {
	empty map[shard.ServerID]bool // its servers whose directories are empty, too
	// stranger says that its log knows nothing of this cluster, and knows that it does.
	stranger bool
	knows    *ledger.Witness
	leader   shard.ServerID // as far as is known
}

// NewFormer returns a Former; its first Sends are its probes.
func NewFormer(o FormerOptions) *Former {
	if slices.Contains(o.Added, o.Self.Server) {
		o.NoFounding = true
	}
	f := &Former{options: o, replies: map[shard.ServerID]*wire.ProbeReply{}}
	if !f.empty() {
		f.describe()
	}
	if f.founding() {
		f.others = map[shard.ID]*acquaintance{}
		for i := range o.Others {
			f.others[o.Others[i].Shard] = &acquaintance{empty: map[shard.ServerID]bool{}}
		}
	}
	f.probe()
	f.decide()
	return f
}

// describe says what the log holds.
func (f *Former) describe() {
	o := &f.options
	hs, _, err := o.Log.InitialState()
	invariant.Check(err == nil, "an open log has an initial state")
	o.Self.Founding, o.Self.Term = o.Members, hs.GetTerm()
	o.Self.LastIndex, _ = o.Log.LastIndex()
	if o.DoubtTerm != 0 {
		o.Self.LastIndex = unknownIndex
	}
	o.Self.Known = f.evidence().entryAt(hs.GetCommit())
	if !f.following() {
		f.voters = votersAt(o.Log, o.State, o.Members, o.Self.Known.Index)
	}
}

// Self returns what this replica says of itself.
func (f *Former) Self() wire.Probe { return f.options.Self }

func (f *Former) self() uint64 { return RaftID(f.options.Self.Server, f.options.Self.Incarnation) }

func (f *Former) evidence() evidence { return evidence{f.options.Log, f.options.State} }

func (f *Former) empty() bool { return f.options.Self.State != wire.ReplicaInitialised }

func (f *Former) joining() bool { return f.options.Self.State == wire.ReplicaJoining }

// founding reports whether this directory may become one of the first of its cluster.
func (f *Former) founding() bool {
	return f.options.Self.State == wire.ReplicaEmpty && f.options.Parent == nil
}

// Tick advances the timers by one tick of 50 ms.
func (f *Former) Tick() {
	f.ticks++
	if f.ticks%probeEveryTicks == 0 {
		f.probe()
	}
	f.decide()
}

func (f *Former) probe() {
	for _, p := range f.options.Peers {
		// An empty peer may be initialised by the next time.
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

// Step takes a message of a peer; anything but Probe and ProbeReply is ignored.
func (f *Former) Step(from shard.ServerID, m wire.Message) {
	switch m := m.(type) {
	case *wire.Probe:
		f.answer(from, m)
	case *wire.ProbeReply:
		switch {
		case m.Server != from || m.About != f.self():
		case slices.Contains(f.options.Peers, from):
			f.replies[from] = m
			f.term = highest(f.term, m.Term)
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
		f.greeted(from, m)
	}
}

// answer tells a starting peer what this replica is.
func (f *Former) answer(from shard.ServerID, m *wire.Probe) {
	s := &f.options.Self
	reply := &wire.ProbeReply{
		Shard: s.Shard, Server: s.Server, Incarnation: s.Incarnation, State: s.State,
		Term: s.Term, LastIndex: s.LastIndex, Members: f.options.Members, Founding: f.options.Members,
		About: RaftID(m.Server, m.Incarnation), Verdict: wire.VerdictOK,
	}
	if f.empty() && f.members != nil {
		// Formed in this process, and perhaps not yet written.
		reply.State, reply.Members, reply.Founding = wire.ReplicaInitialised, f.members, f.members
	} else if f.founding() && f.options.NoFounding {
		reply.State = wire.ReplicaJoining // so that no peer counts it as a founder
	}
	switch {
	case m.Shard != s.Shard || m.Server != from:
		reply.Verdict = wire.VerdictForeign
	case reply.State != wire.ReplicaInitialised || m.State == wire.ReplicaJoining || f.following():
	case m.State == wire.ReplicaInitialised && slices.Equal(m.Founding, reply.Founding):
		// Of this group; whether it is a member still, the log tells, which is not replayed yet.
	case !slices.Contains(f.firstVoters(), RaftID(m.Server, m.Incarnation)):
		reply.Verdict = wire.VerdictStranger
	}
	if m.Shard == s.Shard {
		f.term = highest(f.term, m.Term)
		if !f.empty() && m.Known.Term > f.options.DoubtTerm && f.evidence().lacks(m.Known) {
			reply.Lacks = m.Known
		}
	}
	f.sends = append(f.sends, Send{Server: from, Message: reply})
}

// decide decides once enough is known.
func (f *Former) decide() {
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
			// This very directory is a member, and has not voted yet. Its cluster is known by its founders.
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
		f.decideKnown()
		if f.alarm != "" || len(f.replies) == len(f.options.Peers) || f.ticks >= verdictTicks {
			f.members = f.options.Members
		}
	}
}

// decideEmpty founds the cluster once all its directories are known to be empty.
func (f *Former) decideEmpty() {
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
	if f.decideLost(all || forced) || !all && !forced {
		return
	}
	if len(f.WaitingForClusters()) == 0 || forced {
		slices.Sort(heard)
		f.members = heard
	}
}

// Sends returns what is to be sent since the last call.
func (f *Former) Sends() []Send {
	s := f.sends
	f.sends = nil
	return s
}

// Done returns the group's members once this replica may take part. The caller writes them to the
// directory before anything else.
func (f *Former) Done() (members []uint64, ok bool) { return f.members, f.members != nil }

// Refused says why this replica must not take part: ErrEmptied, ErrRolledBack or ErrForeign.
func (f *Former) Refused() error { return f.refused }

// WaitingFor lists the peers that have not answered.
func (f *Former) WaitingFor() []shard.ServerID {
	var w []shard.ServerID
	for _, p := range f.options.Peers {
		if f.replies[p] == nil {
			w = append(w, p)
		}
	}
	return w
}

// NotFounding lists the servers, including this one, that keep an empty cluster from being founded.
func (f *Former) NotFounding() (servers []shard.ServerID) {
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

// Alarm says that committed entries are lost, which this directory knows; "" if not. The replica must be given it.
func (f *Former) Alarm() string { return f.alarm }

// Lost says that the group cannot take this replica in, since a majority of it has lost its data; nil: it can. Once directories
// are put back, it can again.
func (f *Former) Lost() error {
	for _, p := range f.options.Peers {
		if r := f.replies[p]; r != nil && len(r.Lost) > 0 {
			return lostError(f.options.Self.Shard, r.Lost)
		}
	}
	return nil
}
