package raftgroup

import (
	"fmt"

	"go.etcd.io/raft/v3/raftpb"

	"raftbank/internal/core/ledger"
	"raftbank/internal/core/shard"
	"raftbank/internal/core/wire"
	"raftbank/internal/support/invariant"
)

// Data directories are put back to earlier moments, copied while servers run, and lost. No replica can tell that of its own. It is
// noticed by whoever knows an entry as committed that the others lack: that can never be while all disks are whole. Silence proves
// nothing. docs/internals/protocol.md, section 10, has the rules, and models/torn.pml searches them.

// alarmEveryTicks is how often a replica with the alarm tells the others of its shard.
const alarmEveryTicks = 20

// contradicts compares what a leader sends with what this replica has applied. Every leader of this term or a later one has that: if
// not, data was lost, and the alarm is raised. It returns true then, and the message must not be stepped. So it does for the first messages of a new leader
// until all is applied that is known as committed: they are sent again.
func (g *Group) contradicts(m *raftpb.Message) bool {
	st := g.node.BasicStatus()
	if m.GetTerm() < st.GetTerm() {
		return false
	}
	var named []ledger.EntryID // by the message, in their order
	switch m.GetType() {
	case raftpb.MsgApp:
		named = append(named, ledger.EntryID{Index: m.GetIndex(), Term: m.GetLogTerm()})
	case raftpb.MsgSnap:
		meta := m.GetSnapshot().GetMetadata()
		named = append(named, ledger.EntryID{Index: meta.GetIndex(), Term: meta.GetTerm()})
	default:
		return false
	}
	applied := g.disk.known().Index
	if st.Lead != m.GetFrom() && applied < st.GetCommit() {
		return true
	}
	for _, e := range m.GetEntries() {
		if e.GetIndex() > applied {
			break
		}
		named = append(named, ledger.EntryID{Index: e.GetIndex(), Term: e.GetTerm()})
	}
	for _, e := range named {
		if e.Index <= applied && g.disk.lacks(e) {
			g.raiseLacking(m.GetFrom(), g.disk.entryAt(e.Index))
			return true
		}
	}
	return false
}

// raiseLacking raises the alarm: a leader lacks an entry that this replica knows as committed.
func (g *Group) raiseLacking(leader uint64, e ledger.EntryID) {
	invariant.Sometimes("replica: a leader lacks what a follower knows as committed")
	g.Raise(fmt.Sprintf("server %s has committed entry %d of term %d, but its leader, server %s, does not have it",
		g.options.Server, e.Index, Elections(e.Term), ServerOf(leader)))
}

// toldLacking takes the word of a leader that it lacks what this replica knows as committed.
func (g *Group) toldLacking(m *wire.ProbeReply) {
	sender := RaftID(m.Server, m.Incarnation)
	if m.Lacks.Index > 0 && m.Lead == sender && m.Term >= g.Term() && m.Lacks.Index <= g.disk.known().Index && !g.disk.lacks(m.Lacks) {
		g.raiseLacking(sender, m.Lacks)
	}
}

// Raise sets the alarm: from now on this replica serves nothing, votes for nobody and takes no entry: what its disk
// knows may be all that is left. The evidence may never
// come again, so the alarm must outlive the leader that saw it: it is kept on disk, and the other replicas are
// told, and tell those that start later. found says what was found.
func (g *Group) Raise(found string) { g.raise(lostText(g.options.Cluster.Shard, found)) }

func (g *Group) raise(text string) {
	if g.alarm != "" {
		return
	}
	g.alarm, g.out.Alarm = text, text
	g.out.Event(LevelError, wire.DecodeNotice(text).String())
	g.tellAlarm()
}

// tellAlarm sends the alarm to the other replicas of the shard. It needs no message of its own: a reply that
// nobody asked for, with request number 0, which no inquiry has.
func (g *Group) tellAlarm() {
	g.members.tell(&wire.Reply{Status: wire.StatusNotReady, Text: g.alarm})
}

// stepAlarm takes the alarm of another replica of this shard.
func (g *Group) stepAlarm(from shard.ServerID, m *wire.Reply) {
	if !g.has(from) || m.Status != wire.StatusNotReady || wire.DecodeNotice(m.Text).Code != wire.NoticeLostData {
		g.Counters["bad_messages"]++
		return
	}
	g.raise(m.Text)
}

// lostText is the alarm's text: what was found, and the way out.
func lostText(s shard.ID, found string) string {
	detail := fmt.Sprintf("%s. %s refuses all requests to prevent further loss. Stop all servers of the bank. "+
		"Restore newer copies of the data directories that lack the entry, or create a new bank from the remaining directories or from a backup: raftbank restore. "+
		"Then remove the file ALARM from every data directory, start all servers, and run: raftbank audit", found, s)
	return wire.Notice{Code: wire.NoticeLostData, Detail: detail}.Encode()
}
