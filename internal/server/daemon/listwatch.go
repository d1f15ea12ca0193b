package daemon

import (
	"time"

	"raftbank/internal/network/transport"
	"raftbank/internal/server/eventloop"
	"raftbank/internal/server/raftgroup"
	"raftbank/internal/server/replica"
)

// stepDownTime is longer than a leader needs to notice that it has been replaced.
const stepDownTime = 2 * time.Second

// listWatch works out which revocations the server of a protected bank is sure to have.
type listWatch struct {
	state transport.ListState // as last published
	// A server that joins a working leader must apply that leader's log up to leaderEnd, unless
	// another is elected after leaderTerm.
	leaderEnd, leaderTerm uint64
	resumedAt             time.Time // the end of the last suspension of the process
}

// update returns the state of the list, and whether it must be published. Call it before every wait
// of the event loop, when the transport has the revocations of all applied entries.
func (w *listWatch) update(s *eventloop.Server, now time.Time) (transport.ListState, bool) {
	if now.Sub(w.state.At) > transport.ListMaxAge && w.state.Stage == transport.ListComplete {
		w.resumedAt = now
	}
	next := w.assess(s)
	if next.Stage == transport.ListComplete && now.Sub(w.resumedAt) < stepDownTime {
		next.Stage = transport.ListCaughtUp
	}
	if next == w.state && now.Sub(next.At) < time.Second {
		return next, false
	}
	next.At = now
	w.state = next
	return next, true
}

// notePeers remembers what a starting server has heard from its peers. Call it after each input.
func (w *listWatch) notePeers(s *eventloop.Server) {
	if b := s.Bootstrapper(); b != nil {
		w.leaderEnd, w.leaderTerm = b.LeaderEnd()
	}
}

func (w *listWatch) assess(s *eventloop.Server) transport.ListState {
	next := transport.ListState{StartedAt: w.state.StartedAt, At: w.state.At}
	r := s.Replica()
	if r == nil {
		next.Notice = s.Waiting()
		return next
	}
	g := r.Group
	next.Leader = g.Leader()
	switch {
	// A leader that waits for a slow follower may have been replaced long before it steps down.
	case g.IsLeader() && g.OwnTermApplied() && g.HearsMajority(2*raftgroup.ElectionTicks):
		next.Stage = transport.ListComplete
	case g.Replaying():
		next.Stage = transport.ListReplaying
		next.Notice = g.Notice()
	case w.state.Stage >= transport.ListCaughtUp, w.hasLeadersLog(r):
		next.Stage = transport.ListCaughtUp
	case g.Alarm() != "": // it never gets another entry, and its operator must be able to inspect it
		next.Stage = transport.ListCaughtUp
	}
	return next
}

// hasLeadersLog reports whether the replica has applied all that was committed before its start.
func (w *listWatch) hasLeadersLog(r *replica.Replica) bool {
	g := r.Group
	applied, _ := r.State().Applied()
	return g.Leader() != 0 && g.OwnTermApplied() && (applied >= w.leaderEnd || g.Term() > w.leaderTerm)
}
