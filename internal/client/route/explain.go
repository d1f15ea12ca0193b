package route

import (
	"fmt"
	"slices"

	"raftbank/internal/core/shard"
)

// Cause identifies why a request was not answered.
type Cause uint8

// Causes.
const (
	CauseOther              Cause = iota
	CauseNoServer                 // no server of the cluster is connected
	CauseUnreachable              // the one server that was asked is not connected
	CauseOtherConfiguration       // the servers' configuration differs from the client's
	CauseUnauthorised             // the servers refuse the client's token
	CauseOverloaded               // the transfer waited behind others, or a server was busy
	CauseOldServer                // the servers run a release that this client cannot talk to
	CauseMemoryFull               // the leader takes no new accounts or holds
	CauseOtherBank                // the servers have founded a new bank
	CauseQuota                    // a cancellation waited for the leader's quota
	CauseDamaged                  // the request needs a damaged block of the history
	CauseNotServing               // a server of the cluster has said why it does not take the request
)

// NotAuthorised begins the messages for CauseUnauthorised.
const NotAuthorised = "not authorised: "

// MemoryFull is the message for CauseMemoryFull.
func MemoryFull(id shard.ID) string {
	return fmt.Sprintf("%s has no memory for more accounts or holds: raise the memory limit of its servers or add a cluster, and then retry", id)
}

// Slow is the message for a cluster that is reachable, but has not answered a request.
func Slow(id shard.ID) string { return slow(id.String()) }

func slow(name string) string {
	return name + " is slow: it is reachable, but has not answered in time"
}

// permanent reports whether connecting again cannot help.
func (c Cause) permanent() bool {
	return c == CauseOtherConfiguration || c == CauseOtherBank || c == CauseUnauthorised || c == CauseOldServer
}

// Explain returns why the cluster does not answer, as a cause and as a message for the user.
func (c *Cluster) Explain() (Cause, string) {
	id := c.config.Shard
	var up, responding, pinged int
	var incompatible *Server
	for _, s := range c.servers {
		if s.up {
			up++
		}
		if s.reachable() {
			responding++
		}
		if s.answersPings {
			pinged++
		}
		if s.linkCause.permanent() {
			incompatible = s
		}
	}
	electing := c.doubtful && c.refusals > 0
	switch {
	case up == 0 && incompatible != nil:
		return incompatible.linkCause, incompatible.linkError
	case up == 0:
		return CauseNoServer, c.config.Silence()
	case c.UnreachedLeader() != 0:
		leader := c.hint.leader
		return CauseOther, fmt.Sprintf("the leader of %s is server %s (%s), but this client cannot reach it", id, leader.id, leader.addr)
	case c.busy && c.refusal != "":
		return CauseOverloaded, fmt.Sprintf("%s is unavailable: %s", id, c.refusal)
	case c.refusal != "":
		return CauseNotServing, fmt.Sprintf("%s is unavailable: %s", id, c.refusal)
	case pinged > len(c.servers)/2 && (!electing || slices.ContainsFunc(c.servers, (*Server).slow)):
		return CauseOther, Slow(id)
	case electing && responding <= len(c.servers)/2:
		return CauseOther, fmt.Sprintf("this client reaches no leader of %s, and only %d of its %d servers: the others are down, or cut off from this machine",
			id, responding, len(c.servers))
	case electing:
		return CauseOther, fmt.Sprintf("%s has no leader (%d of %d servers answer)", id, responding, len(c.servers))
	}
	return CauseOther, fmt.Sprintf("%s did not answer in time (%d of %d servers connected)", id, up, len(c.servers))
}

// Explain returns why the server does not answer, as a cause and as a message for the user.
func (s *Server) Explain() (Cause, string) {
	name := fmt.Sprintf("server %s of %s (%s)", s.id, s.Shard(), s.addr)
	switch {
	case s.linkCause.permanent():
		return s.linkCause, s.linkError
	case s.up && s.refusal != "":
		return CauseOther, name + " " + s.refusal
	case s.answersPings:
		return CauseOther, slow(name)
	case s.up:
		return CauseOther, name + " did not answer in time"
	case s.linkError == "":
		return CauseUnreachable, name + " does not answer"
	}
	return CauseUnreachable, name + " does not answer: " + s.linkError
}

// LinkError returns why the last connection ended. It is empty while the server is connected.
func (s *Server) LinkError() string { return s.linkError }
