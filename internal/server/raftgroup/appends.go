package raftgroup

import (
	"slices"

	"go.etcd.io/raft/v3/raftpb"
)

// appends decides when a leader's appends leave. A network may delay or lose any message.
//
// An append that tells a follower nothing but a new commit index waits for the next append, at the latest until the next tick. That
// saves a message, a turn and an answer of each follower. An append that takes the place of one that waits says everything that it said.
type appends struct {
	*core
	waiting []waitingAppend       // oldest first
	sent    map[uint64]sentAppend // by follower: the last one with entries
	// hurry lets nothing wait while SPLIT is being committed: the moved accounts pause until the learners know.
	hurry bool
}

// sentAppend is an append that was to leave: when, behind which entry its own begin, and how many they are.
type sentAppend struct {
	tick, index uint64
	entries     int
}

type waitingAppend struct {
	message *raftpb.Message
	tick    uint64 // since when
}

// wait takes an append without entries that follows all that the log has. Any other append to the same follower takes the
// place of one that waits.
func (a *appends) wait(m *raftpb.Message) bool {
	if m.GetType() != raftpb.MsgApp {
		return false
	}
	a.waiting = slices.DeleteFunc(a.waiting, func(w waitingAppend) bool { return w.message.GetTo() == m.GetTo() })
	if a.hurry || len(m.GetEntries()) > 0 || m.GetIndex() != a.disk.last() || m.GetTerm() != a.Term() {
		return false
	}
	a.waiting = append(a.waiting, waitingAppend{message: m, tick: a.now})
	return true
}

// repeats reports whether the follower was sent the same entries last, in this tick. Then the append does not leave.
//
// A leader that does not know what a follower has sends all that it may lack, and does so for each answer to a heartbeat. Reads send
// heartbeats too, and a follower that was paused for seconds answers thousands of them at once.
func (a *appends) repeats(m *raftpb.Message) bool {
	if m.GetType() != raftpb.MsgApp || len(m.GetEntries()) == 0 {
		return false
	}
	now, last := sentAppend{tick: a.now, index: m.GetIndex(), entries: len(m.GetEntries())}, a.sent[m.GetTo()]
	a.sent[m.GetTo()] = now
	return last == now
}

// due reports whether an append has waited long enough.
func (a *appends) due() bool { return len(a.waiting) > 0 && a.waiting[0].tick < a.now }

// takeDue returns the appends that have waited long enough. Those of a leadership that has ended are dropped.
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
