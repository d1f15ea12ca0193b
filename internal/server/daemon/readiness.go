package daemon

import (
	"fmt"
	"time"

	"raftbank/internal/core/shard"
	"raftbank/internal/serverapi/opsapi"
)

// A rollout or a drain stops the next server once this one is ready. So a server is ready only if
// its cluster can rely on it: it has caught up, is not rebuilding its search index, and none of its
// links with a voter works in only one direction. A peer that is silent in both directions does not
// count. It is probably down, and one failure must not make the healthy servers unready.
const (
	// judgeEveryTicks is how often the rule is checked.
	judgeEveryTicks = 2
	// readyAfterChecks is how many checks in a row must pass. A follower that has just regained
	// contact needs a round trip to learn how far behind it is.
	readyAfterChecks = 3
	// obstacleGrace is how long an obstacle must last before a ready server becomes unready. A peer
	// that restarts is dialled back within a second, and a busy follower lags for moments.
	obstacleGrace = 3 * time.Second
)

// readiness decides whether a serving replica's cluster can rely on it. The zero value is unready.
type readiness struct {
	ready    bool
	obstacle string    // the last one that was found
	since    time.Time // when obstacles began; zero if the last check has passed
	passed   int       // checks in a row that found no obstacle
	ticks    int
}

// note records the result of a check. obstacle is "" if there is none.
func (r *readiness) note(obstacle string, now time.Time) {
	if obstacle == "" {
		r.since = time.Time{}
		r.passed++
		r.ready = r.ready || r.passed >= readyAfterChecks
		return
	}
	r.obstacle = obstacle
	r.passed = 0
	if r.since.IsZero() {
		r.since = now
	}
	if now.Sub(r.since) >= obstacleGrace {
		r.ready = false
	}
}

// reason returns why the server is unready, or "".
func (r *readiness) reason() string {
	switch {
	case r.ready:
		return ""
	case r.obstacle == "":
		return catchingUp
	}
	return r.obstacle
}

const catchingUp = "has not caught up with its leader yet"

// judgeReadiness checks the rule, if that is due. It runs at every tick.
func (n *node) judgeReadiness() {
	r := &n.readiness
	r.ticks++
	if n.o.Monitor == nil || r.ticks%judgeEveryTicks != 0 {
		return
	}
	replica := n.server.Replica()
	if replica == nil || replica.Group.NotServing() != "" { // the monitor reports that
		*r = readiness{}
		return
	}
	r.note(n.obstacle(), time.Now())
}

// obstacle returns why the cluster cannot rely on the serving replica at this moment, or "".
func (n *node) obstacle() string {
	replica := n.server.Replica()
	for _, peer := range replica.Group.OtherVoters() {
		if text := n.oneWayLink(peer); text != "" {
			return text
		}
	}
	if lag := replica.Group.Lag(); lag != "" {
		return lag
	}
	if !n.readiness.ready && !replica.Group.IsLeader() && !n.list.hasLeadersLog(replica) {
		return catchingUp
	}
	if rows := n.search.rebuildRows(replica); rows > 0 {
		return opsapi.SearchRebuild(rows, n.server.Storage())
	}
	return ""
}

// oneWayLink describes the link with a peer if it works in only one direction, or returns "".
func (n *node) oneWayLink(peer shard.ServerID) string {
	outgoing, incoming := n.net.Directions(peer)
	switch {
	case outgoing && !incoming:
		return fmt.Sprintf("reaches server %s, but that server has not connected back: see raftbank status", peer)
	case incoming && !outgoing:
		return fmt.Sprintf("hears server %s, but cannot connect to it: see raftbank status", peer)
	}
	return ""
}
