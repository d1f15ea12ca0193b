package sim

import (
	"slices"

	"raftbank/internal/client/session"
	"raftbank/internal/core/ledger"
	"raftbank/internal/core/shard"
	"raftbank/internal/core/txn"
)

// A company part is a part of a payment between two company accounts, such as 5 from @world to
// @fees. Those accounts exist on every shard, so two shards could each refund the same 5. To
// prevent this, one shard, the keeper, votes on all refunds of the part. It is the shard of the
// payment's anchor: a customer account of the first part that has a customer. Without a customer,
// the anchor is 0 and the keeper is the first shard (docs/internals/protocol/refunds.md).
//
// This file makes such payments, and lets several clients race to refund them. It repeats the race
// when a split moves the anchor. checkrefund.go checks the refunded amounts.

// contestedPayment is a payment whose company part several clients try to refund at once.
type contestedPayment struct {
	payment *content
	// keeper is the shard that stored the payment's anchor at the time of the last race.
	keeper shard.ID
}

// contestMovedParts starts another race of refunds for each contested payment whose anchor has
// moved to another shard in a split.
func (l *workload) contestMovedParts() {
	for i := range l.refunder.contested {
		p := &l.refunder.contested[i]
		if keeper := l.w.home(anchorOf(p.payment.op)); keeper != p.keeper {
			p.keeper = keeper
			l.w.count("refund", "races for company parts that a split has moved", 1)
			l.raceForCompanyPart(p.payment)
		}
	}
}

// contestCompanyPart may make a payment with a company part. If the payment commits, several
// clients race to refund it.
func (l *workload) contestCompanyPart(c *clientProc) {
	rng := l.refunder.rng
	if l.refunder.share == 0 || !rng.chance(0.6) {
		return
	}
	id, one, other := l.newID(), pick(rng, l.clerks.accounts), pick(rng, l.clerks.accounts)
	part := func(from, to shard.Account, currency shard.Currency) ledger.Record {
		return ledger.Transfer{ID: id, Debit: from, Credit: to, Currency: currency, Amount: ledger.Units(uint64(rng.between(2, 9)))}.Record()
	}
	op := ledger.Operation{
		part(shard.World, shard.Fees, one.Currency),
		part(shard.Fees, one.Number, one.Currency),
		part(shard.Fees, other.Number, other.Currency),
	}[:pick(rng, []int{1, 2, 3, 3, 3})]
	rng.Shuffle(len(op), func(i, j int) { op[i], op[j] = op[j], op[i] })
	payment := l.content(ledger.Link(op...)...)
	l.submitThen(c, payment, 0, func(r *session.Result) {
		if r.Decision != txn.DecidedCommitted {
			return
		}
		if l.refunder.planned {
			l.planRefunds(payment)
		}
		l.refunder.contested = append(l.refunder.contested, contestedPayment{payment, l.w.home(anchorOf(payment.op))})
		l.raceForCompanyPart(payment)
	})
}

// raceForCompanyPart sends refunds of a payment through several clients, mostly at the same time.
func (l *workload) raceForCompanyPart(payment *content) {
	rng := l.refunder.rng
	for range 4 {
		c := pick(rng, l.w.clients)
		l.soon(c, pick(rng, []int64{20, 200, 4000})*millisecond, func() { l.refundCompanyPart(c, payment) })
	}
}

// refundCompanyPart sends a refund of a payment's company part, of its other parts, or of both.
// Some of these refunds name the wrong anchor, and some reach a shard that is not upgraded yet.
func (l *workload) refundCompanyPart(c *clientProc, payment *content) {
	rng := l.refunder.rng
	amounts := pick(rng, []func(*content) []ledger.Amount{l.remainingAmounts, l.partialAmounts})(payment)
	// claimed is the payment as the refund describes it. If n is 0, the refund leaves out the
	// company part, and if n is 1, it leaves out the other parts.
	claimed, n := slices.Clone(payment.op), rng.IntN(4)
	for i := range amounts {
		if company := claimed[i].IsCompanyPart(); n == 0 && company || n == 1 && !company {
			amounts[i] = ledger.Amount{}
		}
		t := ledger.TransferOf(&claimed[i])
		// Falsify the payee of a part that is not refunded, which may change the anchor.
		if amounts[i].IsZero() && rng.chance(0.3) {
			t.Credit = pick(rng, l.clerks.accounts).Number
			claimed[i] = t.Record()
		}
	}
	switch k := l.refundOf(ledger.Link(claimed...), amounts); {
	case k == nil:
	case l.w.check.belowLevel(k):
		l.sendDirectly(k)
	default:
		l.submit(c, k)
	}
}

// companyRefundFits checks, at a company refund's commit point, that the company parts of an
// exchange are not refunded before its other parts.
func (k *checker) companyRefundFits(refund, payment *content) {
	k.w.count("refund", "with company parts", 1)
	// The refund's UserData is the anchor.
	if home := k.w.home(shard.Account(refund.UserData)); home != 0 && !slices.Contains(k.w.founding.Map().Shards(), home) {
		k.w.count("refund", "with company parts that a new cluster keeps", 1)
	}
	// A refund of the company parts alone needs an accepted refund that involves a customer.
	if refundsOnlyCompanyParts(refund.op, payment.op) && !slices.ContainsFunc(k.refunds.byPayment[payment.ID], func(r *content) bool {
		return k.refunds.acceptedAt[r] != 0 && anchorOf(r.op) != 0
	}) {
		k.w.fail(CheckRefunds, "%s is committed before the rest of the exchange %s has been refunded", operationText(refund.op), payment.ID)
	}
}
