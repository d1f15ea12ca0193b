package raftgroup

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"go.etcd.io/raft/v3"
	"go.etcd.io/raft/v3/raftpb"
	"google.golang.org/protobuf/proto"

	"raftbank/internal/core/ledger"
	"raftbank/internal/core/shard"
	"raftbank/internal/core/wire"
	"raftbank/internal/support/invariant"
)

// This file has the checks for lost data that a Bootstrapper makes before its replica votes
// (docs/internals/protocol/lost-data.md).

// votersAt returns the voters as of an index: those of the applied state, with the membership
// changes in the log up to that index. It returns nil if the log cannot be read that far.
func votersAt(log raft.Storage, s State, founding []uint64, index uint64) []uint64 {
	voters := slices.Clone(founding)
	if m, ok := s.Members(); ok {
		voters = m.Voters
	}
	for from, _ := s.Applied(); from < index; {
		entries, err := log.Entries(from+1, index+1, 64<<20)
		if err != nil || len(entries) == 0 {
			return nil // without known voters, no loss can be proved
		}
		for _, e := range entries {
			if e.GetType() == raftpb.EntryConfChange {
				voters = votersAfter(voters, e)
			}
		}
		from = entries[len(entries)-1].GetIndex()
	}
	return voters
}

// votersAfter returns the voters after a membership change, or nil if the entry is invalid. It
// modifies its argument.
func votersAfter(voters []uint64, e *raftpb.Entry) []uint64 {
	var cc raftpb.ConfChange
	if proto.Unmarshal(e.GetData(), &cc) != nil {
		return nil
	}
	voters = slices.DeleteFunc(voters, func(id uint64) bool { return id == cc.GetNodeId() })
	if cc.GetType() == raftpb.ConfChangeAddNode {
		voters = append(voters, cc.GetNodeId())
	}
	return voters
}

// checkLostEntry raises the alarm if a majority of the voters lacks the newest entry that this
// directory records as committed. A committed entry was on a majority, so a disk must have lost it.
func (f *Bootstrapper) checkLostEntry() {
	known := f.options.Self.Known
	var lacking []string
	for _, p := range f.options.Peers {
		if f.lacks(p, known) {
			lacking = append(lacking, p.String())
		}
	}
	if len(lacking) > 0 && len(lacking) > len(f.voters)/2 {
		invariant.Sometimes("replica: at a start, a majority lacked what was committed")
		f.alarm = lostText(f.options.Self.Shard, fmt.Sprintf("server %s has committed entry %d of term %d, but a majority of %s does not have it (server %s)",
			f.options.Self.Server, known.Index, Elections(known.Term), f.options.Self.Shard, strings.Join(lacking, " and server ")))
	}
}

// lacks reports whether peer p is one of voters, and has replied that it lacks e. A peer that does
// not answer is never evidence of loss.
func (f *Bootstrapper) lacks(p shard.ServerID, e ledger.EntryID) bool {
	r := f.replies[p]
	if r == nil || e.Index == 0 {
		return false
	}
	return r.Lacks == e && slices.Contains(f.voters, RaftID(r.Server, r.Incarnation))
}

// LeaderEnd returns the last index and the term of the leader that the peers follow, or zeros. If
// that leader has not replied itself, it returns the highest values of its followers.
func (f *Bootstrapper) LeaderEnd() (index, term uint64) {
	for _, r := range f.replies { // order does not matter: it takes the maximum
		leader := f.replies[ServerOf(r.Lead)]
		if r.Lead != 0 && (leader == nil || leader == r) {
			index = max(index, r.LastIndex)
			term = max(term, r.Term)
		}
	}
	return index, term
}

// StartHardState returns a HardState with a fresh term (see term.go), which the caller must sync to
// the log before it creates the Group. random may be any number.
//
// It returns nil if no fresh term is needed. That is the case if this replica is not a voter, or if
// a majority of the cluster, not counting this server, follows one leader, which shows that no term
// can be used twice.
func (f *Bootstrapper) StartHardState(log raft.Storage, random uint64) *raftpb.HardState {
	following := map[[2]uint64]int{}
	for _, r := range f.replies { // order does not matter: numbers are counted
		pending := slices.Contains(f.options.Added, r.Server) && !slices.Contains(f.voters, RaftID(r.Server, r.Incarnation))
		if r.Lead != 0 && !pending {
			following[[2]uint64{r.Lead, r.Term}]++
		}
	}
	for _, n := range following { // order does not matter: at most one is a majority
		if n > (len(f.options.Peers)+1)/2 {
			return nil
		}
	}
	self := f.self()
	voter := f.founding() || slices.Contains(f.voters, self)
	if !voter {
		return nil
	}
	hs, _, err := log.InitialState()
	invariant.Check(err == nil, "an open log has an initial state")
	return &raftpb.HardState{Term: new(freshTerm(mergeTerms(f.term, hs.GetTerm()), random)), Vote: new(uint64(0)), Commit: new(hs.GetCommit())}
}

// greet asks the other clusters whether they have a record of this one.
func (f *Bootstrapper) greet() {
	for i := range f.options.Others {
		c := &f.options.Others[i]
		a := f.others[c.Shard]
		if a.noRecord {
			continue
		}
		for _, s := range c.Servers {
			if a.leader == 0 || a.leader == s.ID {
				f.sends = append(f.sends, Send{Server: s.ID, Message: &wire.Greet{Shard: f.options.Self.Shard}})
			}
		}
		a.leader = 0 // if that leader does not answer, the next round asks all servers
	}
}

// stepGreetReply processes another cluster's answer to a greeting.
func (f *Bootstrapper) stepGreetReply(from shard.ServerID, m *wire.GreetReply) {
	a := f.others[m.Shard]
	c := slices.IndexFunc(f.options.Others, func(c shard.Cluster) bool {
		return c.Shard == m.Shard && slices.ContainsFunc(c.Servers, func(s shard.Server) bool { return s.ID == from })
	})
	if a == nil || c < 0 || m.Term != 0 {
		return
	}
	delete(a.empty, from)
	switch m.State {
	case wire.GreetEmpty:
		if !f.options.Others[c].IsAdded(from) { // an added server may never have had data
			a.empty[from] = true
		}
	case wire.GreetNotLeader:
		a.leader = m.Leader
	case wire.GreetAnswered:
		a.leader = from
		// A placement table with a split counts as a record too. A cluster created by a split has
		// at first seen no certificate of its parent, but a bank splits only after all its original
		// clusters have started, so this cluster must have existed.
		a.noRecord = m.Witness.GreetedIn == 0 && m.Witness.Newest.Index == 0 && len(m.Table.Splits) == 0
		if !a.noRecord && a.witness == nil {
			a.witness = &m.Witness
			f.forgetEmptyPeers()
		}
	}
	f.decide()
}

// forgetEmptyPeers discards the replies of empty peers, so that they must answer again. They may
// have founded the cluster since, which would explain another cluster's record of it.
func (f *Bootstrapper) forgetEmptyPeers() {
	// order does not matter: entries are only deleted
	maps.DeleteFunc(f.replies, func(_ shard.ServerID, r *wire.ProbeReply) bool { return r.State != wire.ReplicaInitialised })
}

// WaitingForClusters lists the other clusters that keep this one from being founded, because they
// may have a record of it. A cluster is cleared once its leader confirms that it has no record, or
// once a majority of its servers is empty too.
func (f *Bootstrapper) WaitingForClusters() []shard.ID {
	if !f.founding() || f.members != nil {
		return nil
	}
	var w []shard.ID
	for i := range f.options.Others {
		c := &f.options.Others[i]
		a := f.others[c.Shard]
		if !a.noRecord && (a.witness != nil || len(a.empty) <= len(c.Servers)/2) {
			w = append(w, c.Shard)
		}
	}
	return w
}

// refuseIfRecorded reports whether another cluster has a record of this one, which forbids founding
// it. ready means that no more peers are awaited, because all are empty or founding is forced. Once
// there is a record and ready has been true for lossTicks, the replica is refused with ErrGone.
func (f *Bootstrapper) refuseIfRecorded(ready bool) bool {
	for i := range f.options.Others {
		other := f.options.Others[i].Shard
		w := f.others[other].witness
		if w == nil {
			continue
		}
		switch {
		case !ready:
			f.lostAt = 0
		case f.lostAt == 0:
			f.lostAt = f.ticks
		case f.ticks-f.lostAt >= lossTicks:
			invariant.Sometimes("replica: refused to found a cluster that another one knows")
			f.refused = lostClusterError(&f.options.Self, other, w)
		}
		return true
	}
	return false
}
