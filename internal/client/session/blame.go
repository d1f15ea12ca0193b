package session

import (
	"fmt"

	"raftbank/internal/client/route"
	"raftbank/internal/core/shard"
)

// blame returns the cluster that kept an operation other than a transfer from ending, and why.
func (e *Engine) blame(o *op) (shard.ID, route.Cause, string) {
	if o.damage.explains(e.now) {
		return o.damage.blame()
	}
	if c := e.quotaAwaitedBy(o); c != nil {
		return c.id, route.CauseQuota, fmt.Sprintf("the id is not cancelled yet, because the quota of %s on cancellations is used up", c.id)
	}
	switch {
	case o.kind == opCall && o.call.Server != 0:
		s := e.servers[o.call.Server]
		if s == nil {
			return 0, route.CauseOther, fmt.Sprintf("this bank has no server %s", o.call.Server)
		}
		cause, detail := s.Explain()
		return s.Shard(), cause, detail
	case o.kind == opCall && o.call.awaits != nil && !e.cluster(o.call.Shard).health.down:
		return o.call.awaits.id, route.CauseOther, e.explainWait(o.call.Shard, o.call.awaits)
	case o.kind == opCall && e.awaitsPlace(o):
		return o.call.Shard, route.CauseOther, fmt.Sprintf("%s is slow, and other lists of this client are waiting for it", o.call.Shard)
	case o.kind == opCall:
		return e.blameCluster(o.call.Shard)
	case o.kind == opResolve:
		return e.blameAny(o.resolution.silent(e.clusters))
	case o.kind == opAudit:
		return e.blameAudit(o.audit)
	}
	panic("unreachable: op kind")
}

// blameTransfer returns the participant that kept a transfer from ending, and why.
func (e *Engine) blameTransfer(t *transfer) (shard.ID, route.Cause, string) {
	if r := t.forbidden; r != nil {
		return r.Shard, r.Cause, r.Detail
	}
	if t.damage.explains(e.now) {
		return t.damage.blame()
	}
	participants := t.coord.Participants()
	for _, id := range participants {
		if c := e.cluster(id); e.failsFast(c) || c.health.down && t.admitted {
			return e.blameCluster(id)
		}
	}
	if !t.admitted {
		return participants[0], route.CauseOverloaded, fmt.Sprintf("this client has reached its limit of %d transfers in flight", e.inFlight)
	}
	if t.check.phase == checkLooking && t.check.silent != 0 {
		return e.blameCheck(e.cluster(t.check.silent))
	}
	for _, id := range participants {
		if c := e.cluster(id); c.route.Busy() || !e.canServe(c) {
			return e.blameCluster(id)
		}
	}
	if t.check.phase == checkLooking {
		return participants[0], route.CauseOther, "the other clusters have not yet said whether the id is in use"
	}
	for _, id := range participants {
		if t.coord.Cross() && !t.coord.MayBeApplied() && t.needsNewerSign(e.cluster(id).health.aliveTick) {
			return e.blameCluster(id)
		}
	}
	if c := e.cluster(participants[0]); c.lane.Full() && !t.coord.MayBeApplied() {
		waiting := c.lane.InFlight() + c.lane.Queued()
		return c.id, route.CauseOverloaded, fmt.Sprintf("%s is slow, and %d transfers of this client are waiting for it", c.id, waiting)
	}
	id, ok := t.coord.MissingVote()
	if !ok {
		id = participants[0]
	}
	return e.blameCluster(id)
}

// blameCheck explains the end of a transfer whose id check has waited for a cluster.
func (e *Engine) blameCheck(silent *cluster) (shard.ID, route.Cause, string) {
	id, cause, detail := e.blameCluster(silent.id)
	if e.isWorking(silent) && !silent.route.Rejects() {
		cause, detail = route.CauseOther, route.Slow(id)
	}
	return id, cause, "cannot check whether the id is in use: " + detail
}

// explainBusy returns why a participant refuses transfers as BUSY, or "" if none does.
func (e *Engine) explainBusy(t *transfer) string {
	for _, id := range t.coord.Participants() {
		if c := e.cluster(id); c != nil && c.route.Busy() {
			_, _, why := e.blameCluster(id)
			return why
		}
	}
	return ""
}

// blameAny chooses among clusters that have not answered, preferring one with a known problem.
func (e *Engine) blameAny(silent []*cluster) (shard.ID, route.Cause, string) {
	for _, c := range silent {
		if !e.canServe(c) {
			return e.blameCluster(c.id)
		}
	}
	if len(silent) > 0 {
		return e.blameCluster(silent[0].id)
	}
	return 0, route.CauseOther, "the outcome could not be determined in time"
}

func (e *Engine) blameCluster(id shard.ID) (shard.ID, route.Cause, string) {
	c := e.cluster(id)
	if c == nil {
		return id, route.CauseOther, "this bank has no such cluster"
	}
	cause, detail := c.route.Explain()
	if e.failsFast(c) {
		detail += fmt.Sprintf("; this has lasted %d s", (e.now-c.health.doubtTick)/ticksPerSecond)
	}
	return id, cause, detail
}

const ticksPerSecond = 100

// explainWait says why a working cluster cannot answer: it needs an outcome from a silent one.
func (e *Engine) explainWait(working shard.ID, silent *cluster) string {
	why := fmt.Sprintf("%s does not answer %s", silent.id, working)
	if silent.health.down {
		_, _, why = e.blameCluster(silent.id)
	}
	return fmt.Sprintf("an unfinished transfer waits for %s: %s", silent.id, why)
}
