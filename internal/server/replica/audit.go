package replica

import (
	"fmt"

	"raftbank/internal/core/ledger"
	"raftbank/internal/core/txn"
	"raftbank/internal/core/wire"
	"raftbank/internal/server/view"
	"raftbank/internal/support/invariant"
)

// auditTimeoutTicks is how long a leader lets its shard withhold replies before it proposes VOID:
// 500 ms.
const auditTimeoutTicks = 10

// maxCollects bounds the audits whose transfers a leader settles at a time.
const maxCollects = 16

// auditScan is the query kind under which the scans for COLLECT run. No real query has this kind,
// so their jobs have an owner of their own, and do not wait behind the caller's other scans.
const auditScan wire.QueryKind = 0

// auditTimer measures how long this leader has seen its shard withhold replies for one audit.
type auditTimer struct {
	number uint32 // the audit
	since  uint64 // tick at which the timer started
}

// audit serves one step of an audit (docs/internals/protocol/audits.md). The replies reveal
// nothing about entries after the BARRIER, so they are never withheld.
func (r *Replica) audit(c call, m *wire.AuditRequest) {
	if !r.leading(c) || !r.hasCapacity(c, 0) {
		return
	}
	kind := ledger.CommandKind(0)
	switch m.Step {
	case wire.AuditAllocate:
		if !r.audits.mayAllocate(c.conn, r.Group.Now()) {
			r.answers.audit(c, &ledger.Result{Code: ledger.ResultDefer})
			return
		}
		kind, m.Number = ledger.CmdAllocate, 0
	case wire.AuditBarrier:
		if m.Number > r.state.Epoch() && r.audits.busy(r.Group.Now()) {
			// A new BARRIER would void the running audit, or cut short the pause between two
			// audits.
			r.answers.audit(c, &ledger.Result{Code: ledger.ResultDefer})
			return
		}
		kind = ledger.CmdBarrier
	case wire.AuditRelease:
		kind = ledger.CmdRelease
	case wire.AuditVoid:
		kind = ledger.CmdVoid
	case wire.AuditConfirm, wire.AuditCollect:
		if r.canQueueRead(c) {
			r.reads.add(c, func() { r.readAuditStep(c, m) })
		}
		return
	default:
		r.answers.status(c, wire.StatusBadRequest, fmt.Sprintf("unknown audit step %d", m.Step))
		return
	}
	if kind != ledger.CmdAllocate {
		if why := r.badAuditNumber(m); why != "" {
			r.answers.status(c, wire.StatusBadRequest, why)
			return
		}
	}
	r.queue.add(ledger.Command{Kind: kind, Numbers: []uint32{m.Number}}, []waiter{oneWaiter(c, 0)}, 64)
}

// badAuditNumber returns "" if the request has the first shard's certificate for its audit number,
// and otherwise the reason to reject it. Without this check, a client could end another client's
// audit, or raise the epochs to their maximum and so prevent all further audits.
func (r *Replica) badAuditNumber(m *wire.AuditRequest) string {
	for i := range m.Blocks {
		b := &m.Blocks[i]
		allocatesNumber := b.Shard == r.smap.First() && len(b.Votes) == 1 && b.Votes[0].Fact == ledger.FactNumber
		if allocatesNumber && b.Votes[0].Epoch == m.Number && m.Number != 0 && r.options.Keys.Verify(b) == nil {
			return ""
		}
	}
	return fmt.Sprintf("the request has no certificate from %s for audit number %d", r.smap.First(), m.Number)
}

// readAuditStep serves CONFIRM or COLLECT once its read index has been applied.
func (r *Replica) readAuditStep(c call, m *wire.AuditRequest) {
	cut, known := r.state.Cut(m.Number)
	res := ledger.Result{Code: ledger.ResultVoid, Epoch: m.Number, Index: cut.Index}
	switch {
	case m.Number > r.state.Epoch() && r.audits.busy(r.Group.Now()):
		res.Code = ledger.ResultDefer // a BARRIER would be refused
	case m.Number > r.state.Epoch():
		res.Code = ledger.ResultNoEffect // no BARRIER yet
	case !known || !r.cutUsable(&cut):
	case m.Step == wire.AuditCollect:
		r.collect(c, m.Number)
		return
	case cut.Stage == ledger.StageWithholding:
		res.Code = ledger.ResultWithholding
	case cut.Stage == ledger.StageReleased:
		res.Code = ledger.ResultReleased
	}
	r.answers.audit(c, &res)
}

// cutUsable reports whether a cut, the log position of an audit's snapshot, is recent enough to
// collect, and was made under the applied placement table.
func (r *Replica) cutUsable(cut *ledger.Cut) bool {
	row, split := r.state.SplitRow(r.smap.Version())
	return r.state.RowCount()-cut.Rows <= r.options.Limits.CutRows && (!split || cut.Rows > row)
}

// collect replies with this shard's subtotal for an audit. It first settles the transfers that were
// prepared before the cut. That finishes the decided ones, and their commit epochs determine
// whether the snapshot contains them.
//
// collect need not wait for an undecided transfer. All shards are past their cuts by now, so the
// epoch of the missing vote will be at least the audit's number. The snapshot therefore excludes
// the transfer, whatever its outcome.
func (r *Replica) collect(c call, number uint32) {
	ids := r.state.PreparedBefore(number)
	switch {
	case len(ids) == 0:
		r.answerSnapshot(c, number)
	case r.settling.count[settleAudit] >= maxCollects:
		r.busy(c, "too many audits are being settled")
	default:
		invariant.Sometimes("replica: settled what an audit's cut found prepared")
		r.settle(ids, &settleWait{kind: settleAudit, call: c, done: func(*txn.Settlement) { r.answerSnapshot(c, number) }})
	}
}

// answerSnapshot computes the subtotal. It counts all accounts (recount.go), and then, outside the
// event loop, subtracts the rows since the cut. The age of the cut is checked only before the
// count, so payments made during the computation cannot void the audit.
func (r *Replica) answerSnapshot(c call, number uint32) {
	cut, known := r.state.Cut(number)
	if !known || !r.cutUsable(&cut) { // settling may have taken long
		r.answers.audit(c, &ledger.Result{Code: ledger.ResultVoid, Epoch: number})
		return
	}
	r.answerAfterCount(c, auditScan, func(_ *view.View, count *ledger.Count) any {
		var n ledger.Snapshot
		return &view.Scan{
			Run: func(a *ledger.Archive) { n = a.Snapshot(cut, count) },
			Answer: func(v *view.View) (any, error) {
				r.answers.audit(c, &ledger.Result{Code: ledger.ResultReleased, Epoch: number, Index: cut.Index})
				return v.Audit(&n), nil
			},
		}
	})
}

// checkAuditTimeout proposes VOID if the shard has withheld replies for too long. The replies stay
// withheld until that entry is applied. If the leader released them on its own and was then
// deposed, its successor could still confirm the audit.
func (r *Replica) checkAuditTimeout() {
	number, p := r.state.Withholding(), &r.lead.auditTimer
	switch {
	case r.lead.participant == nil || number == 0:
	case p.number != number:
		*p = auditTimer{number: number, since: r.Group.Now()}
	case r.Group.Now()-p.since >= auditTimeoutTicks:
		p.since = r.Group.Now() // try again later in case this proposal is dropped
		r.voidAudit(number)
	}
}

func (r *Replica) voidAudit(number uint32) {
	invariant.Sometimes("replica: lost patience with an audit")
	r.queue.add(ledger.Command{Kind: ledger.CmdVoid, Numbers: []uint32{number}}, noWaiter(1), 64)
}

// canWithhold replies BUSY and returns false if the withheld replies exceed Limits.WithheldBytes.
// It must be called before any item of the request is queued.
func (r *Replica) canWithhold(c call) bool {
	if r.withheld.bytes <= r.options.Limits.WithheldBytes {
		return true
	}
	r.busy(c, "too many replies are waiting for an audit to finish")
	return false
}
