package route

import (
	"fmt"

	"raftbank/internal/core/shard"
	"raftbank/internal/core/wire"
)

// maxRetryTicks limits the back-off between attempts to connect.
const maxRetryTicks = 100

// Server is what a client knows about one server.
type Server struct {
	id      shard.ServerID
	addr    string
	cluster *Cluster

	up           bool
	connecting   bool
	dialFailed   bool   // the last attempt to connect has failed
	dialTick     uint64 // when connecting began
	retryTick    uint64 // Cluster.Dial skips the server before this tick
	failures     uint64 // failed attempts and lost connections since the last message
	heardTick    uint64
	suspectUntil uint64 // other servers are preferred before this tick
	answersPings bool   // which it does outside its event loop, and so also while it waits for its disk

	linkError string // why the last connection ended
	linkCause Cause
	refusal   string // why the server refused the last query, if it did
}

// ID returns the server's id.
func (s *Server) ID() shard.ServerID { return s.id }

// Shard returns the id of the server's cluster.
func (s *Server) Shard() shard.ID { return s.cluster.config.Shard }

// Connected reports whether there is a connection to the server.
func (s *Server) Connected() bool { return s.up }

// SilentTicks returns the time since the server's last message, or since it was connected.
func (s *Server) SilentTicks(now uint64) uint64 { return now - s.heardTick }

// Dial appends the server to dst unless it is connected or being connected. It ignores the
// back-off. The caller must report the result with Up or Down.
func (s *Server) Dial(dst []shard.ServerID, now uint64) []shard.ServerID {
	if s.up || s.connecting {
		return dst
	}
	s.connecting, s.dialTick = true, now
	return append(dst, s.id)
}

// Up reports that a connection has been established.
func (s *Server) Up(now uint64) {
	s.up = true
	s.connecting = false
	s.linkError = ""
	s.linkCause = CauseOther
	s.suspectUntil, s.heardTick = 0, now
	s.cluster.reached = true
}

// Down reports that a connection has ended or could not be established. The cause is CauseOther
// unless connecting again cannot help.
func (s *Server) Down(now uint64, cause Cause, reason string) {
	s.dialFailed = !s.up
	s.up = false
	s.answersPings = false
	s.connecting = false
	s.linkError = reason
	s.linkCause = cause
	s.retryTick = now + min(uint64(2)<<min(s.failures, 6), maxRetryTicks)
	s.failures++
	if s.cluster.leader == s {
		s.cluster.loseLeader()
	}
}

// Heard reports any message from the server, which ends a suspicion.
func (s *Server) Heard(now uint64, r *wire.Reply) {
	s.heardTick = now
	s.suspectUntil = 0
	s.failures = 0
	// A reply to request 0 is a keepalive from a slow server, which may also say that it is the
	// leader.
	if r.Request == 0 && r.Leader == s.id && s.cluster.leader == nil {
		s.cluster.leader = s
	}
}

// Answered reports a reply with status OK.
func (s *Server) Answered() { s.refusal = "" }

// RefusedQuery reports that the server was too busy for a query. Queries have their own limits, so
// this does not pause the cluster.
func (s *Server) RefusedQuery(reason string) {
	s.refusal = "is busy: " + reason
	s.cluster.refusal = fmt.Sprintf("server %s %s", s.id, s.refusal)
}

// LacksTable reports that the server cannot answer because its placement table is outdated.
func (s *Server) LacksTable() { s.refusal = "has not applied the latest split yet" }

// Suspect reports that the server has stopped answering. Other servers are preferred until the given
// tick, or until it sends a message.
func (s *Server) Suspect(untilTick uint64) {
	s.suspectUntil = untilTick
	if s.cluster.leader == s {
		s.cluster.loseLeader()
	}
}

func (s *Server) suspected(now uint64) bool { return now < s.suspectUntil }

// SetAnswersPings reports whether the server answers pings. That only explains its silence.
func (s *Server) SetAnswersPings(yes bool) { s.answersPings = yes }

// reachable reports whether the server is connected, and answers pings or has sent a message since it
// was last suspected.
func (s *Server) reachable() bool { return s.up && (s.answersPings || s.suspectUntil == 0) }

// slow reports whether the server answers pings, but has left a request unanswered.
func (s *Server) slow() bool { return s.answersPings && s.suspectUntil != 0 }
