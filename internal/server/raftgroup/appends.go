package raftgroup

import (
	"slices"

	"go.etcd.io/raft/v3/raftpb"
)

// appends delays or drops some of a leader's MsgApp messages. That is always safe, because the
// network may do the same.
//
// An append that carries only a new commit index is delayed until the next tick. If another append
// to the same follower comes first, it supersedes the delayed one, because it carries that commit
// index too. This saves each follower a message, a turn and a response.
type appends struct {
	*core
	waiting []waitingAppend       // the delayed appends, oldest first; at most one per follower
	sent    map[uint64]sentAppend // the last append with entries, by follower
	// hurry disables the delay while SPLIT is being committed, because the moved accounts are
	// unavailable until the learners know of the commit.
	hurry bool
}

// sentAppend identifies an append by its tick, the index before its first entry, and its number of
// entries.
type sentAppend struct {
	tick, index uint64
	entries     int
}

type waitingAppend struct {
	message *raftpb.Message
	tick    uint64 // when it was delayed
}

// delay reports whether m is held back. That applies to an append of the current term that has no
// entries and follows the end of the log. Any append discards the delayed one to the same follower.
func (a *appends) delay(m *raftpb.Message) bool {
	if m.GetType() != raftpb.MsgApp {
		return false
	}
	a.waiting = slices.DeleteFunc(a.waiting, func(w waitingAppend) bool { return w.message.GetTo() == m.GetTo() })
	if a.hurry || len(m.GetEntries()) > 0 || m.GetIndex() != a.disk.lastIndex() || m.GetTerm() != a.Term() {
		return false
	}
	a.waiting = append(a.waiting, waitingAppend{message: m, tick: a.now})
	return true
}

// isDuplicate reports whether m repeats the entries that were last sent to its follower, within the
// same tick. Such an append is dropped.
//
// While a leader is probing a follower's log, it sends an append for every heartbeat response.
// Reads send heartbeats too, so a follower that was paused for seconds answers thousands of them at
// once.
func (a *appends) isDuplicate(m *raftpb.Message) bool {
	if m.GetType() != raftpb.MsgApp || len(m.GetEntries()) == 0 {
		return false
	}
	now, last := sentAppend{tick: a.now, index: m.GetIndex(), entries: len(m.GetEntries())}, a.sent[m.GetTo()]
	a.sent[m.GetTo()] = now
	return last == now
}

// due reports whether an append has waited long enough.
func (a *appends) due() bool { return len(a.waiting) > 0 && a.waiting[0].tick < a.now }

// takeDue removes and returns the appends that have waited long enough. If the replica is no longer
// the leader, it drops all delayed appends.
func (a *appends) takeDue() []*raftpb.Message {
	if !a.IsLeader() {
		a.waiting = nil
	}
	var due []*raftpb.Message
	for a.due() {
		due = append(due, a.waiting[0].message)
		a.waiting = a.waiting[1:]
	}
	return due
}
