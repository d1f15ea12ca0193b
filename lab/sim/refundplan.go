package sim

import (
	"slices"

	"raftbank/internal/client/refund"
	"raftbank/internal/client/session"
	"raftbank/internal/core/ledger"
	"raftbank/internal/core/shard"
	"raftbank/internal/core/txn"
	"raftbank/internal/core/wire"
)

// An application can ask to refund a total, and the planner in package refund divides it among the
// payment's parts according to the earlier refunds. Two copies of one request, such as an attempt
// and its retry, can therefore differ: one returns 1 from a part on shard 1, and the other returns
// 1 from a part on shard 2. No shard sees both, so both could commit under the same id. To prevent
// that, the client looks for other copies with STATUS, and blocks the id with CANCEL (a tombstone)
// on shards that its own copy leaves out (docs/internals/protocol/refunds.md).
//
// This workload provokes that race. Several clients send copies of one request, while other refunds
// change the amounts that the planner computes. checkrefund.go checks the outcomes.

// refundRequest is a refund request and the outcomes of its copies.
type refundRequest struct {
	refund.Request
	payment   *content
	copies    []*content // the distinct contents that were sent
	committed *content   // the copy that committed, or nil
	refusedBy string     // a client whose copy the bank refused
	overtaken bool       // set if overtake must not delay any further copy
	then      func()     // called whenever a copy ends
}

// payWithDisjointParts makes a payment whose parts may have no shard in common, and then refunds
// it.
func (l *workload) payWithDisjointParts(c *clientProc) {
	rng, id := l.refunder.rng, l.newID()
	amount := ledger.Units(uint64(rng.between(4, 12)))
	var op ledger.Operation
	clusters := withAccounts(c.view())
	first := rng.IntN(len(clusters))
	for i := range rng.between(2, 3) {
		from := l.accountIn(clusters[(first+int(i))%len(clusters)].Range)
		to := pick(rng, l.accounts)
		for try := 0; try < 20 && (to == from || c.home(to) != c.home(from)); try++ {
			to = pick(rng, l.accounts)
		}
		op = append(op, ledger.Transfer{ID: id, Debit: from, Credit: to, Amount: amount}.Record())
	}
	k := l.content(ledger.Link(op...)...)
	if l.w.check.belowLevel(k) {
		return
	}
	l.submitThen(c, k, 0, func(r *session.Result) {
		if r.Decision == txn.DecidedCommitted {
			l.planRefunds(k)
		}
	})
}

// planRefunds sends up to three requests for refunds of a payment, each through up to four clients.
func (l *workload) planRefunds(payment *content) {
	// acceptedAt is 0 until all participants have voted yes.
	if l.w.check.refunds.acceptedAt[payment] == 0 || payment.op.Refundable() != ledger.ReasonNone {
		return
	}
	rng := l.refunder.rng
	within := pick(rng, []int64{20, 200, 1000}) * millisecond
	for range rng.between(1, 3) {
		q := &refundRequest{ID: l.newID(), payment: payment}
		figure := ledger.Units(1)
		if rng.chance(0.25) {
			figure = ledger.Units(uint64(rng.between(1, int64(min(l.paymentNow(payment).Summary().Whole.Lo, 1<<20)+1))))
		}
		switch n := rng.IntN(10); {
		case n < 2:
			q.Amount = figure
		case n < 8:
			q.Total = figure
		case n < 9:
			q.All = true
		default:
			q.Amounts = l.partialAmounts(payment)
		}
		q.CompanyParts = l.w.o.Books && rng.chance(0.7)
		l.refunder.requests[q.ID] = q
		for range rng.between(1, 4) {
			c := pick(rng, l.w.clients)
			l.soon(c, within, func() { l.beginCopy(c, q, pick(rng, []int64{0, within / 4, within})) })
		}
	}
}

// paymentNow returns a payment and its committed refunds, as strong queries would show them now.
func (l *workload) paymentNow(payment *content) *refund.Payment {
	k, p := l.w.check, &refund.Payment{ID: payment.ID}
	committed := func(r *content) bool { return k.refunds.acceptedAt[r] != 0 }
	for i := range payment.op.Parts() {
		t := ledger.TransferOf(&payment.op[i])
		p.Parts = append(p.Parts, refund.Part{From: t.Debit, To: t.Credit, Amount: t.Amount, Currency: t.Currency, Refunded: amountOf(k.refunded(payment, i, committed))})
	}
	for _, r := range k.refunds.byPayment[payment.ID] {
		if committed(r) && k.paymentOf(r) == payment {
			amounts := make([]ledger.Amount, len(p.Parts))
			for i := range amounts {
				amounts[i] = amountOf(amountFor(r.op, i))
			}
			p.Refunds = append(p.Refunds, amounts)
		}
	}
	return p
}

// refundCopy is one client's copy of a request. It is dropped if a shard does not answer.
type refundCopy struct {
	*refund.Attempt
	l       *workload
	c       *clientProc
	request *refundRequest
	pauseUs int64 // the longest pause between two steps
	refused bool
	level   uint32 // the format level that its shards need
}

// beginCopy plans and starts client c's copy of a request, unless the planner rejects the request.
func (l *workload) beginCopy(c *clientProc, q *refundRequest, pauseUs int64) {
	if plan, err := refund.NewPlan(q.Request, l.paymentNow(q.payment)); err == nil {
		level := ledger.LevelFacts
		if plan.HasCompanyParts() {
			level = ledger.LevelCorrections
		}
		(&refundCopy{Attempt: refund.NewAttempt(plan), l: l, c: c, request: q, pauseUs: pauseUs, level: level}).proceed()
	}
}

func (r *refundCopy) proceed() { r.l.soon(r.c, r.pauseUs, r.step) }

// step carries out the attempt's next step: it sends the refund, or asks shards about the refund's
// id. If no step is left, it records the end of the copy.
func (r *refundCopy) step() {
	m := r.c.view().Map()
	step, ok := r.Next(m)
	switch {
	case !ok:
		if r.refused && r.Err() == nil {
			r.l.w.check.noteRefundRefusal(r.request, r.c.name())
		}
		if r.request.then != nil {
			r.request.then()
		}
	// The copy is about to write tombstones, or to be sent under a fixed version of the placement
	// table (Pin). Both steps guard against other copies, so this is the moment to start a race.
	case (step.Pin != 0 || step.Tombstone != nil) && !r.request.overtaken && r.l.refunder.rng.chance(0.6):
		r.overtake()
	case step.Send == nil:
		r.ask(m, step, nil)
	default:
		k := r.l.content(step.Send...)
		if !slices.Contains(r.request.copies, k) {
			r.request.copies = append(r.request.copies, k)
			r.l.w.count("refund", "planned copies that differ from an earlier one", min(len(r.request.copies)-1, 1))
		}
		r.l.submitThen(r.c, k, step.Pin, func(res *session.Result) {
			r.refused = res.Decision == txn.DecidedAborted
			r.Sent(r.c.view().Map(), res.Decision)
			r.proceed()
		})
	}
}

// overtake delays a copy whose amounts are already computed. Meanwhile a client makes a small
// refund, and then sends a second copy, which may get different amounts. The two copies then race.
func (r *refundCopy) overtake() {
	l, q := r.l, r.request
	other := pick(l.refunder.rng, l.w.clients)
	small := &refundRequest{ID: l.newID(), Total: ledger.Units(1), payment: q.payment, overtaken: true}
	boot := r.c.boot
	small.then = func() {
		l.beginCopy(other, q, 0)
		if r.c.alive(boot) {
			l.soon(r.c, second, r.step)
		}
	}
	l.refunder.requests[small.ID], q.overtaken = small, true
	l.soon(other, 0, func() { l.beginCopy(other, small, 0) })
}

// ask sends the next request of a step: CANCEL while shards are left to tombstone, and then STATUS.
func (r *refundCopy) ask(m shard.Map, step refund.Step, answers []wire.Result) {
	if len(answers) == len(step.Look) {
		r.Looked(m, answers)
		r.proceed()
		return
	}
	ids, cancel := []ledger.TransferID{r.request.ID}, len(step.Tombstone) > 0
	call := session.Call{Shard: step.Look[len(answers)], Version: m.Version(), Build: func(h wire.Header) wire.Message {
		return &wire.StatusRequest{Header: h, IDs: ids}
	}}
	if cancel {
		call.Shard, call.Build = step.Tombstone[0], func(h wire.Header) wire.Message { return &wire.CancelRequest{Header: h, IDs: ids} }
	}
	r.l.track(r.c, r.c.call(call), &submission{kind: askRefundID, shard: call.Shard, id: ids[0], answered: func(res *session.Result) {
		switch {
		case res.Outdated: // the placement table has changed
			r.proceed()
		case res.Reply == nil || len(res.Reply.Results) != 1: // no usable answer: drop the copy
		case cancel:
			step.Tombstone = step.Tombstone[1:]
			r.l.soon(r.c, r.pauseUs, func() { r.ask(m, step, answers) })
		case res.Reply.Level >= r.level:
			answers = append(answers, res.Reply.Results[0])
			r.l.soon(r.c, 0, func() { r.ask(m, step, answers) })
		}
	}})
}

// submitThen submits a transfer and passes its result to the callback. A nonzero pin ties the
// transfer to that version of the placement table.
func (l *workload) submitThen(c *clientProc, k *content, pin shard.Version, then func(*session.Result)) {
	k.submissions++
	op := c.driver.Transfer(k.op, l.originOf(k.op))
	if pin != 0 {
		c.driver.Pin(op, pin)
	}
	l.track(c, op, &submission{kind: askTransfer, content: k, id: k.ID, belowLevel: l.w.check.belowLevel(k), answered: then})
}
