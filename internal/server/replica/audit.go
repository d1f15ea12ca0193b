package replica

import (
	"fmt"

	"raftbank/internal/core/ledger"
	"raftbank/internal/core/txn"
	"raftbank/internal/core/wire"
	"raftbank/internal/server/view"
	"raftbank/internal/support/invariant"
)

// auditPatienceTicks is for how long a leader lets its shard withhold before it logs VOID: 500 ms.
const auditPatienceTicks = 10

// maxCollects bounds the audits whose transfers a leader settles at a time.
const maxCollects = 16

// auditScan is the kind of the scans for COLLECT. No query has it, so they do not queue up behind
// their caller's other scans.
const auditScan wire.QueryKind = 0

// patience is a leader's clock on the number for which its shard withholds.
type patience struct {
	number uint32
	since  uint64 // tick
}

// audit serves the steps of an audit (docs/internals/protocol.md, section 9). What they are answered says nothing of
// any entry after a BARRIER, so these answers are never withheld.
func (r *Replica) audit(c call, m *wire.AuditRequest) {
	if !r.leading(c) || !r.room(c, 0) {
		return
	}
	kind := ledger.CommandKind(0)
	switch m.Step {
	case wire.AuditAllocate:
		if !r.audits.turn(c.conn, r.Group.Now()) {
			r.answers.audit(c, &ledger.Result{Code: ledger.ResultDefer})
			return
		}
		kind, m.Number = ledger.CmdAllocate, 0
	case wire.AuditBarrier:
		if m.Number > r.state.Epoch() && r.audits.busy(r.Group.Now()) {
			// It would void the audit that runs, or leave callers no time between two.
			r.answers.audit(c, &ledger.Result{Code: ledger.ResultDefer})
			return
		}
		kind = ledger.CmdBarrier
	case wire.AuditRelease:
		kind = ledger.CmdRelease
	case wire.AuditVoid:
		kind = ledger.CmdVoid
	case wire.AuditConfirm, wire.AuditCollect:
		if r.roomToRead(c) {
			r.reads.add(c, func() { r.readAuditStep(c, m) })
		}
		return
	default:
		r.answers.status(c, wire.StatusBadRequest, fmt.Sprintf("unknown audit step %d", m.Step))
		return
	}
	if kind != ledger.CmdAllocate {
		if why := r.badNumber(m); why != "" {
			r.answers.status(c, wire.StatusBadRequest, why)
			return
		}
	}
	r.queue.add(ledger.Command{Kind: kind, Numbers: []uint32{m.Number}}, []waiter{one(c, 0)}, 64)
}

// badNumber says why a number was not given out to this client; "": it was. With any number a client could push the shards'
// epochs to their end, after which no audit were possible, or end the audit of somebody else.
func (r *Replica) badNumber(m *wire.AuditRequest) string {
	for i := range m.Blocks {
		b := &m.Blocks[i]
		if b.Shard == r.smap.First() && len(b.Votes) == 1 && b.Votes[0].Fact == ledger.FactNumber &&
			b.Votes[0].Epoch == m.Number && m.Number != 0 && r.options.Keys.Verify(b) == nil {
			return ""
		}
	}
	return fmt.Sprintf("the request has no certificate from %s for audit number %d", r.smap.First(), m.Number)
}

// readAuditStep serves CONFIRM and COLLECT at a read point that is applied.
func (r *Replica) readAuditStep(c call, m *wire.AuditRequest) {
	cut, known := r.state.Cut(m.Number)
	res := ledger.Result{Code: ledger.ResultVoid, Epoch: m.Number, Index: cut.Index}
	switch {
	case m.Number > r.state.Epoch() && r.audits.busy(r.Group.Now()):
		res.Code = ledger.ResultDefer // a BARRIER would be refused
	case m.Number > r.state.Epoch():
		res.Code = ledger.ResultNoEffect // no BARRIER yet
	case !known || !r.usable(&cut):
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

// usable reports whether a cut is recent enough to collect, and was made under the applied table.
func (r *Replica) usable(cut *ledger.Cut) bool {
	row, split := r.state.SplitRow(r.smap.Version())
	return r.state.RowCount()-cut.Rows <= r.options.Limits.CutRows && (!split || cut.Rows > row)
}

// collect answers with this shard's part of a snapshot, after it has settled the transfers that voted before
// the cut: those that are decided are finished here, and their commit epoch says whether they are contained.
// All shards are past their cuts by now, so one that has not voted will vote with this number or a higher one:
// the transfer is not contained, whatever becomes of it, and is not waited for.
func (r *Replica) collect(c call, number uint32) {
	ids := r.state.PreparedBefore(number)
	switch {
	case len(ids) == 0:
		r.answerSnapshot(c, number)
	case r.settling.count[settleAudit] >= maxCollects:
		r.busy(c, "too many audits are being settled")
	default:
		invariant.Sometimes("replica: settled what an audit's cut found prepared")
		r.settle(ids, &settler{kind: settleAudit, call: c, done: func(*txn.Settlement) { r.answerSnapshot(c, number) }})
	}
}

// answerSnapshot counts the accounts, and then takes back the rows since the cut outside the event
// loop. The cut's age is not judged again, so the payments made meanwhile cannot void the audit.
func (r *Replica) answerSnapshot(c call, number uint32) {
	cut, known := r.state.Cut(number)
	if !known || !r.usable(&cut) { // settling may have taken long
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

// losePatience logs VOID if this leader's shard has withheld for too long. Nothing is disclosed before it is
// applied: a leader that just gave up might be deposed, and the next one confirm what is no longer withheld.
func (r *Replica) losePatience() {
	number, p := r.state.Withholding(), &r.lead.patience
	switch {
	case r.lead.part == nil || number == 0:
	case p.number != number:
		*p = patience{number: number, since: r.Group.Now()}
	case r.Group.Now()-p.since >= auditPatienceTicks:
		p.since = r.Group.Now() // once more if this one is lost
		r.giveUpAudit(number)
	}
}

func (r *Replica) giveUpAudit(number uint32) {
	invariant.Sometimes("replica: lost patience with an audit")
	r.queue.add(ledger.Command{Kind: ledger.CmdVoid, Numbers: []uint32{number}}, nobody(1), 64)
}

// roomToWithhold answers BUSY if too much is withheld already. Nothing of the request has been taken then.
func (r *Replica) roomToWithhold(c call) bool {
	if r.withheld.bytes <= r.options.Limits.WithheldBytes {
		return true
	}
	r.busy(c, "too many replies are waiting for an audit to finish")
	return false
}
