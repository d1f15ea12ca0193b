package sim

import (
	"slices"

	"raftbank/internal/client/session"
	"raftbank/internal/core/ledger"
	"raftbank/internal/core/txn"
	"raftbank/internal/core/wire"
	"raftbank/internal/serverapi/query"
)

// A refund is a transfer that returns all or some of a committed payment, and a reversal is a
// refund of all that is left. The bank must never return more than was paid: of two concurrent
// refunds of 60 from a payment of 100, at most one may commit. Each leg (part) of the payment
// therefore has a keeper, the shard that pays the leg back and votes on all its refunds. An
// exchange, which is a payment with legs in different currencies, cannot be refunded leg by leg
// (docs/internals/protocol/refunds.md).
//
// In most seeds, clients imitate merchants who refund earlier payments. Some refunds race with each
// other, and some misstate the payment. checkrefund.go checks the outcomes.

// refunder holds the state of the clients' refunds.
type refunder struct {
	rng   random
	share float64 // fraction of the clients' operations
	// payments lists the payments that clients have already picked for a refund. Clients pick them
	// again, so that the refunds of one payment span restarts and checkpoints.
	payments []*content
	// planned is set if clients make their ordinary refunds with package refund (refundplan.go).
	// Otherwise they compute the amounts themselves, as any client may.
	planned  bool
	requests map[ledger.TransferID]*refundRequest
	// contested lists the payments with a part between two company accounts that clients have raced
	// to refund (companyrefunds.go). The race is repeated if a split moves that part.
	contested []contestedPayment
}

func newRefunder(w *world) refunder {
	rng := newRandom(w.o.Seed, "refunds")
	r := refunder{rng: rng, share: pick(rng, []float64{0, 0.05, 0.15, 0.3}), requests: map[ledger.TransferID]*refundRequest{}}
	// Four of every 32 seeds plan their refunds with package refund.
	if r.planned = slices.Contains([]uint64{7, 15, 27, 31}, w.o.Seed%32); r.planned {
		r.share = max(r.share, 0.15)
	}
	return r
}

// drawRefund may use a client's turn to send or query refunds of a payment. It reports whether the
// turn is used up, which can be so even if the drawn refund could not be sent. A refund that
// bypasses the client (sendDirectly) does not use up the turn.
func (l *workload) drawRefund(c *clientProc) bool {
	l.contestMovedParts()
	rng := l.refunder.rng
	if len(l.order) == 0 || !rng.chance(l.refunder.share) {
		return false
	}
	payment := l.drawPayment()
	if rng.chance(0.1) && l.tryForbiddenRefund(c) {
		return true
	}
	if len(payment.participants) == 0 || ledger.Check(payment.op) != ledger.ReasonNone {
		return false
	}
	// If a shard's format level is too low, package client sends no refund, but a faulty client
	// may.
	if l.w.check.belowLevel(payment) {
		if k := l.refundOf(payment.op, l.partialAmounts(payment)); k != nil && len(k.participants) > 0 {
			l.sendDirectly(k)
		}
		return false
	}
	switch n := rng.IntN(100); {
	case n < 30 && l.refunder.planned:
		l.planRefunds(payment)
	case n < 60 && l.refunder.planned:
		l.payWithDisjointParts(c)
	case n < 30:
		l.submitRefund(c, l.refundOf(payment.op, l.partialAmounts(payment)))
	case n < 40:
		l.submitRefund(c, l.refundOf(payment.op, l.remainingAmounts(payment)))
	case n < 60:
		l.raceRefunds(payment)
	case n < 70:
		l.abandonRefund(payment)
	case n < 85:
		l.submitRefund(c, l.forgedRefund(payment))
	default:
		l.askRefunds(c, payment)
	}
	return true
}

// drawPayment picks an operation to refund. It usually picks a committed payment, but may pick any
// operation.
func (l *workload) drawPayment() *content {
	r := &l.refunder
	if len(r.payments) > 0 && r.rng.chance(0.35) {
		return pick(r.rng, r.payments)
	}
	var k *content
	for range pick(r.rng, []int{1, 8, 8, 8}) {
		k = l.order[len(l.order)-1-r.rng.IntN(min(len(l.order), pick(r.rng, []int{3, 30, 300})))]
		if k.told == txn.DecidedCommitted && k.op.Refundable() == ledger.ReasonNone {
			r.payments = append(r.payments, k)
			break
		}
	}
	return k
}

// tryForbiddenRefund tries to refund something that the bank must refuse to refund: a refund, a
// hold, or a single leg of an exchange. It reports whether it found such a committed operation.
func (l *workload) tryForbiddenRefund(c *clientProc) bool {
	exchange := l.refunder.rng.chance(0.5)
	for _, k := range slices.Backward(l.order) {
		if k.told == txn.DecidedCommitted && k.op.IsExchange() == exchange && (exchange || k.op.Refundable() != ledger.ReasonNone) {
			l.submitRefund(c, l.forgedRefund(k))
			return true
		}
	}
	return false
}

// partialAmounts draws refund amounts for at least one leg of a payment. An exchange is always
// refunded in full.
func (l *workload) partialAmounts(payment *content) []ledger.Amount {
	rng, legs := l.refunder.rng, payment.op.Parts()
	amounts := make([]ledger.Amount, len(legs))
	always := rng.IntN(len(legs))
	for i := range legs {
		paid := ledger.TransferOf(&legs[i]).Amount
		if payment.op.IsExchange() {
			amounts[i] = paid
		} else if i == always || rng.chance(0.5) {
			// Up to two thirds of the leg, so that two refunds sometimes fit and sometimes do not.
			amounts[i] = ledger.Units(uint64(rng.between(1, int64(max(1, min(paid.Lo, 1<<20)*2/3)))))
		}
	}
	return amounts
}

// remainingAmounts returns the amount of each leg minus its committed refunds.
func (l *workload) remainingAmounts(payment *content) []ledger.Amount {
	amounts := make([]ledger.Amount, len(payment.op.Parts()))
	for i := range amounts {
		refunded := l.w.check.refunded(payment, i, func(r *content) bool { return l.w.check.refunds.acceptedAt[r] != 0 })
		amounts[i] = ledger.Remaining(ledger.TransferOf(&payment.op[i]).Amount, amountOf(refunded))
	}
	return amounts
}

// refundOf registers a refund under a new id. It returns nil if ledger.NewRefund rejects it.
func (l *workload) refundOf(payment ledger.Operation, amounts []ledger.Amount) *content {
	op, reason := ledger.NewRefund(l.newID(), payment, amounts)
	if reason != ledger.ReasonNone {
		return nil
	}
	if l.refunder.rng.chance(0.3) {
		op = op.WithText("damaged")
	}
	return l.content(l.lenders.withConditions(l.withTerms(op))...)
}

// submitRefund submits a refund, unless it is nil or one of its shards is not upgraded yet.
func (l *workload) submitRefund(c *clientProc, k *content) {
	if k != nil && !l.w.check.belowLevel(k) {
		l.submit(c, k)
	}
}

// sendDirectly sends an operation straight to one of its shards, like a faulty client that does not
// check format levels.
func (l *workload) sendDirectly(k *content) {
	if len(k.participants) > 1 {
		l.sendPrepare(k, pick(l.refunder.rng, k.participants))
		return
	}
	k.sentDirectly = true
	for _, s := range l.w.serversOf(k.participants[0]) {
		h := l.w.header(l.refunder.rng.Uint64(), s.shard)
		l.sendRaw(s, 0, &wire.TransferRequest{Header: h, Records: k.op})
	}
}

// raceRefunds lets several clients refund or reverse one payment at about the same time.
func (l *workload) raceRefunds(payment *content) {
	rng := l.refunder.rng
	within, draw := pick(rng, []int64{1, 20, 200})*millisecond, pick(rng, []func(*content) []ledger.Amount{l.remainingAmounts, l.partialAmounts})
	for range rng.between(2, 3) {
		c := pick(rng, l.w.clients)
		l.soon(c, within, func() { l.submitRefund(c, l.refundOf(payment.op, draw(payment))) })
	}
}

// abandonRefund leaves a reversal prepared on a keeper after another shard has aborted it. A second
// reversal follows, and must not be refused because of the first.
func (l *workload) abandonRefund(payment *content) {
	rng, k := l.refunder.rng, l.refundOf(payment.op, l.remainingAmounts(payment))
	if k == nil || len(k.participants) < 2 || len(k.payerShards) == 0 {
		return
	}
	keeper := pick(rng, k.payerShards)
	l.sendPrepare(k, keeper)
	// An inquiry with Poison makes the other shard abort the reversal, on which it has not voted.
	other := k.participants[(slices.Index(k.participants, keeper)+1)%len(k.participants)]
	for _, s := range l.w.serversOf(other) {
		l.sendRaw(s, 0, &wire.InquireRequest{
			Header: l.w.header(rng.Uint64(), other),
			Poison: true, Reason: ledger.ReasonTimedOut,
			Items: []wire.Inquiry{{ID: k.ID, Digest: k.op.Digest(), Participants: k.participants}},
		})
	}
	c := pick(rng, l.w.clients)
	l.soon(c, second, func() { l.submitRefund(c, l.refundOf(payment.op, l.remainingAmounts(payment))) })
}

// forgedRefund returns a well-formed refund that usually misstates the payment's kind, legs,
// amounts, currency or accounts. It may return nil, like refundOf.
func (l *workload) forgedRefund(payment *content) *content {
	rng := l.refunder.rng
	var claimed ledger.Operation
	var amounts []ledger.Amount
	for i := range payment.op.Parts() { // a hold or a refund now looks like a payment
		t := ledger.TransferOf(&payment.op[i])
		t.Kind, t.All = ledger.KindTransfer, false
		claimed, amounts = append(claimed, t.Record()), append(amounts, t.Amount)
	}
	i := rng.IntN(len(claimed))
	leg := ledger.TransferOf(&claimed[i])
	switch n := rng.IntN(5); {
	case payment.op.Refundable() != ledger.ReasonNone: // the false kind is already a forgery
	case payment.op.IsExchange(): // the first leg, as if it were the only one
		return l.refundOf(ledger.Link(claimed[0]), amounts[:1])
	case n == 0: // one leg alone, in the first one's position
		claimed, amounts, i = claimed[i:i+1], amounts[i:i+1], 0
	case n == 1: // one unit more than was paid
		amounts[i] = amounts[i].WideAdd(ledger.Units(1))
	case n == 2 && payment.clerk:
		leg.Currency = pick(rng, clerkCurrencies)
	case payment.clerk && len(l.clerks.accounts) > 0:
		leg.Debit = pick(rng, l.clerks.accounts).Number
	case n == 3:
		leg.Debit = l.account()
	default:
		leg.Credit = l.account()
	}
	claimed[i] = leg.Record()
	return l.refundOf(ledger.Link(claimed...), amounts)
}

// askRefunds asks one participant of a payment for its refunds, with a strong query.
func (l *workload) askRefunds(c *clientProc, payment *content) {
	s := pick(l.refunder.rng, payment.placedBy(c.view().Map()).participants)
	op := c.call(session.Call{Shard: s, Build: func(h wire.Header) wire.Message {
		return query.Refunds.With(query.ByID{ID: payment.ID}).Message(h, true)
	}})
	l.track(c, op, &submission{kind: askRefunds, shard: s, id: payment.ID, version: c.view().Version()})
}

// submitRivalReversals submits up to three concurrent reversals of one payment on an idle bank, and
// returns them. It picks the reversible payment with the most participants.
func (l *workload) submitRivalReversals() (rivals []*content) {
	var best *content
	for _, p := range l.order {
		if l.reversible(p) && (best == nil || len(p.participants) > len(best.participants)) {
			best = p
		}
	}
	if best == nil || l.refunder.share == 0 || l.w.nemesis.hadSlowLeader() {
		return nil
	}
	for i := range 3 {
		if c := l.w.clients[i%len(l.w.clients)]; c.up {
			c.disarm() // the client must not crash during the race
			rivals = append(rivals, l.refundOf(best.op, l.remainingAmounts(best)))
			l.submit(c, rivals[len(rivals)-1])
		}
	}
	return rivals
}

// reversible reports whether a payment between founding accounts is committed, has never been named
// by a refund, and could be reversed now.
func (l *workload) reversible(p *content) bool {
	check := l.w.check
	if p.clerk || check.refunds.acceptedAt[p] == 0 || len(check.refunds.byPayment[p.ID]) > 0 || p.op.Refundable() != ledger.ReasonNone || check.belowLevel(p) {
		return false
	}
	// Every account that gained from the payment must be able to pay that amount back.
	return !slices.ContainsFunc(p.nets, func(n net) bool {
		home := l.w.home(n.account)
		a, _ := check.truth(home).state.Account(n.account)
		return n.credit && n.amount.Cmp(a.Spendable()) > 0
	})
}
