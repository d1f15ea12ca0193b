package session

import (
	"strings"

	"raftbank/internal/client/route"
)

// idleProbeTicks is how long a watched cluster may show no sign of a leader before it is probed: 1 s.
const idleProbeTicks = 100

// Readiness is the engine's verdict on whether the client can use the bank at all. It follows from
// the health of the clusters (health.go), and docs/operate/monitor.md states it for operators.
type Readiness uint8

// Verdicts.
const (
	// Undecided means that the clusters are not watched, or that the first probes are pending.
	Undecided Readiness = iota
	// Ready means that some cluster's leader has shown a sign of life, and has not been missing for
	// DeadlineTicks since. That outlasts an election. The other clusters may be down: they would be
	// down for any other client too, so sending traffic elsewhere would gain nothing.
	Ready
	// Unready means that the same is true of no cluster.
	Unready
)

// Watch makes the engine probe every cluster that is idle, so that its health is always current.
// Readiness needs that. Call it once.
func (e *Engine) Watch() {
	e.watching = true
	for _, c := range e.clusters {
		c.health.aliveTick = 0 // the evidence so far may be old
		e.probe(c)
	}
}

// probeIfIdle probes a watched cluster that is not in doubt, and doubts it if the probe is late.
func (e *Engine) probeIfIdle(c *cluster) {
	idle := e.now - c.health.aliveTick
	if c.health.aliveTick == 0 || idle >= idleProbeTicks+e.o.AnswerTicks {
		c.health.doubt(e.now)
	}
	if c.health.aliveTick == 0 || idle >= idleProbeTicks {
		e.probe(c)
	}
}

// Readiness returns the current verdict.
func (e *Engine) Readiness() Readiness {
	if !e.watching {
		return Undecided
	}
	verdict := Unready
	for _, c := range e.clusters {
		switch {
		case c.route.Rejects(), e.downForDeadline(c):
		case c.health.aliveTick != 0:
			return Ready
		case !c.health.down:
			verdict = Undecided
		}
	}
	return verdict
}

// ExplainUnready says why each cluster cannot be used. The cause is one that connecting again cannot
// remove if there is such a cause, and otherwise CauseNoServer if no server is connected.
func (e *Engine) ExplainUnready() (route.Cause, string) {
	cause := route.CauseNoServer
	var details []string
	for _, c := range e.clusters {
		_, own, detail := e.blameCluster(c.id)
		if c.route.Rejects() {
			return c.route.Explain()
		}
		if own != route.CauseNoServer {
			cause = route.CauseOther
		}
		details = append(details, detail)
	}
	return cause, strings.Join(details, ". ")
}
