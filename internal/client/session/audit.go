package session

import (
	"fmt"
	"slices"

	"raftbank/internal/client/route"
	"raftbank/internal/core/ledger"
	"raftbank/internal/core/shard"
	"raftbank/internal/core/txn"
	"raftbank/internal/core/wire"
	"raftbank/internal/support/invariant"
)

// auditPhase is the step that an audit has reached.
type auditPhase uint8

const (
	auditAllocate auditPhase = iota // the first shard assigns a number
	auditReady                      // check that every shard serves, before any of them pauses
	auditBarrier                    // every shard cuts its log and pauses
	auditConfirm                    // every shard is still paused, so the snapshot is consistent
	auditRelease                    // the shards may resume
	auditCollect                    // fetch every shard's subtotal
	auditVoid                       // the attempt has failed, and the shards may resume
)

// auditSteps maps each phase to its message. In auditReady, CONFIRM is sent before any BARRIER, and
// serves only as a linearizable query that shows that the shard is available.
var auditSteps = [...]wire.AuditStep{
	auditAllocate: wire.AuditAllocate, auditReady: wire.AuditConfirm, auditBarrier: wire.AuditBarrier,
	auditConfirm: wire.AuditConfirm, auditRelease: wire.AuditRelease, auditCollect: wire.AuditCollect,
	auditVoid: wire.AuditVoid,
}

// auditNames are the phases in a timeline.
var auditNames = [...]string{
	auditAllocate: "ALLOCATE", auditReady: "CONFIRM, before the barrier,", auditBarrier: "BARRIER", auditConfirm: "CONFIRM",
	auditRelease: "RELEASE", auditCollect: "COLLECT", auditVoid: "VOID",
}

// The pause between two attempts, in ticks.
const (
	auditPause    = 2  // doubled with every failed attempt
	maxAuditPause = 50 // 500 ms
)

// Audit is the result of a successful audit.
type Audit struct {
	Number  uint32
	Version shard.Version // of the placement table whose shards took part
	Retries int           // failed attempts before this one
	Parts   [][]byte      // api.ShardAudit as JSON, one per shard in the order of their ids
	// Abandoned are the numbers of the failed attempts. Shards may have taken cuts for them.
	Abandoned []uint32
}

// audit is one audit in progress (docs/internals/protocol/audits.md). BARRIER makes a shard
// mark a position in its log, the cut, and pause its replies. The audit succeeds once every shard
// has answered BARRIER and has then confirmed that it is still paused. That proves that, at the
// instant of the last BARRIER, no client had learned of anything beyond any shard's cut.
type audit struct {
	phase   auditPhase
	number  uint32
	blocks  []txn.Block // the number's certificate
	retries int
	waiting bool       // in the pause before the next attempt
	open    []*cluster // the clusters that have not answered in this phase
	parts   map[shard.ID][]byte
	failure string // why the last attempt failed

	abandoned []uint32 // as in Audit
}

// Audit begins an audit, which computes a consistent total over all shards.
func (e *Engine) Audit() OpID {
	return e.beginOp(&op{kind: opAudit, audit: &audit{parts: map[shard.ID][]byte{}}}, e.o.AuditTicks)
}

// askAudit begins a phase. Answers to earlier phases are ignored from now on.
func (e *Engine) askAudit(o *op, phase auditPhase) {
	a := o.audit
	o.closeItems()
	a.phase, a.waiting = phase, false
	a.open = slices.Clone(e.clusters)
	if phase == auditAllocate {
		if i := slices.IndexFunc(e.clusters, e.failsFast); i >= 0 {
			a.open = a.open[i : i+1]
			e.fail(o)
			return
		}
		a.open = []*cluster{e.clusters[0]}
	}
	for _, c := range a.open {
		e.enqueue(&item{op: o, kind: itemAudit, cluster: c})
	}
	e.armReach(o)
	e.step(o, Step{Text: fmt.Sprintf("%s to %s", auditNames[phase], clusterNames(a.open))})
}

func clusterNames(clusters []*cluster) string {
	var s string
	for i, c := range clusters {
		if i > 0 {
			s += ", "
		}
		s += c.id.String()
	}
	return s
}

// request builds the message of the current phase.
func (a *audit) request(h wire.Header) wire.Message {
	m := &wire.AuditRequest{Header: h, Step: auditSteps[a.phase], Number: a.number}
	switch a.phase {
	case auditBarrier, auditRelease, auditVoid:
		m.Blocks = a.blocks
	case auditAllocate, auditReady, auditConfirm, auditCollect:
	}
	return m
}

// onAudit handles a shard's answer in the current phase.
func (e *Engine) onAudit(it *item, reply *wire.Reply) {
	o := it.op
	if o.over || it.closed {
		return // a copy, or an answer to an earlier phase
	}
	if len(reply.Results) != 1 {
		e.retryLater(it, route.ElectionTicks)
		return
	}
	it.closed = true
	a := o.audit
	res := &reply.Results[0]
	e.step(o, Step{Actor: it.cluster.id, Text: res.Code.String()})
	if !e.auditAnswer(o, it.cluster, res, reply) {
		return
	}
	a.open = slices.DeleteFunc(a.open, func(c *cluster) bool { return c == it.cluster })
	if len(a.open) > 0 {
		return
	}
	switch a.phase {
	case auditCollect:
		e.audited(o)
	case auditVoid:
		e.nextNumber(o)
	default:
		e.askAudit(o, a.phase+1)
	}
}

// auditAnswer checks a shard's answer, and reports whether the phase can continue. If not, it has
// already voided the attempt or scheduled the next one.
func (e *Engine) auditAnswer(o *op, from *cluster, res *wire.Result, reply *wire.Reply) bool {
	a := o.audit
	want := ledger.ResultWithholding
	switch a.phase {
	case auditAllocate:
		if res.Code != ledger.ResultAllocated || len(reply.Blocks) == 0 {
			a.failure = fmt.Sprintf("other audits are running, and %s allows only one at a time", from.id)
			e.nextNumber(o)
			return false
		}
		a.number, a.blocks = res.Epoch, reply.Blocks
		return true
	case auditReady:
		want = ledger.ResultNoEffect
	case auditCollect:
		if len(reply.Body) > 0 {
			a.parts[from.id] = reply.Body
			return true
		}
	case auditRelease, auditVoid:
		return true // the result does not depend on how the pause ended
	case auditBarrier, auditConfirm:
	}
	if res.Code == want {
		return true
	}
	invariant.Sometimes("session: an audit's number proved nothing")
	a.failure = fmt.Sprintf("%s did not stay paused for audit %d until all clusters had paused (%s)", from.id, a.number, res.Code)
	a.retries++
	if a.phase == auditBarrier || a.phase == auditConfirm {
		e.askAudit(o, auditVoid)
	} else {
		e.nextNumber(o)
	}
	return false
}

// nextNumber abandons the current audit number, and schedules a new attempt after a pause.
func (e *Engine) nextNumber(o *op) {
	if a := o.audit; a.number != 0 {
		a.abandoned = append(a.abandoned, a.number)
	}
	o.audit.waiting, o.audit.number = true, 0
	o.closeItems()
	clear(o.audit.parts)
	e.arm(uint64(min(auditPause<<min(o.audit.retries, 8), maxAuditPause)), timerAudit, uint64(o.id))
}

// resumeAudit begins the attempt that nextNumber has scheduled.
func (e *Engine) resumeAudit(o *op) {
	if o.audit != nil && o.audit.waiting {
		e.askAudit(o, auditAllocate)
	}
}

// audited completes an audit.
func (e *Engine) audited(o *op) {
	a := o.audit
	res := &Audit{Number: a.number, Version: e.placement.Version(), Retries: a.retries, Abandoned: a.abandoned}
	for _, c := range e.clusters {
		res.Parts = append(res.Parts, a.parts[c.id])
	}
	e.complete(o, Result{Audit: res})
}

// blameAudit returns the cluster that kept an audit from ending, and why.
func (e *Engine) blameAudit(a *audit) (shard.ID, route.Cause, string) {
	if a.waiting || a.phase == auditVoid {
		return 0, route.CauseOther, a.failure
	}
	s, cause, why := e.blameAny(a.open)
	if a.phase == auditCollect {
		why += ", or could not settle the transfers that were prepared at the time of the snapshot"
	}
	return s, cause, why
}
