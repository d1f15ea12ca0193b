package sim

import (
	"cmp"
	"encoding/json"
	"math/big"
	"slices"

	"raftbank/internal/core/ledger"
	"raftbank/internal/core/shard"
	"raftbank/internal/core/txn"
	"raftbank/internal/serverapi"
)

// A refund is a transfer with its own id that returns some or all of a committed payment. If Alice
// has paid a shop 100 and two clients each refund 60 at the same moment, at most one refund may
// commit. The limit applies to each leg of the payment, that is, to each amount that it moved from
// one account to another. One shard votes on all refunds of a leg, and finds the earlier refunds in
// an index.
//
// This file follows the votes on all shards. It checks that no leg is refunded beyond its amount,
// and that no refund is refused without cause. refunds.go creates the refunds. See
// docs/internals/protocol/refunds.md.

// refundFacts is what the checker knows about payments and their refunds, across all shards.
type refundFacts struct {
	// byPayment lists the refunds that the workload has created for each payment id, oldest first.
	byPayment map[ledger.TransferID][]*content
	// acceptedAt is an operation's commit point: the time at which its last participant voted yes.
	// abortedAt is the time at which a participant first aborted it.
	acceptedAt, abortedAt map[*content]int64
	// votedYes lists the shards that have voted yes on an operation.
	votedYes map[*content][]shard.ID
}

func newRefundFacts() refundFacts {
	return refundFacts{
		byPayment: map[ledger.TransferID][]*content{}, acceptedAt: map[*content]int64{}, abortedAt: map[*content]int64{},
		votedYes: map[*content][]shard.ID{},
	}
}

// followRefunds records the vote or abort in a new row, for any operation. It checks a refund when
// a shard refuses it, or when it reaches its commit point.
func (k *checker) followRefunds(t *shardTruth, r *ledger.Row) {
	f := &k.refunds
	for _, c := range k.w.load.byID[r.Record.ID()] {
		if slices.Contains(c.participants, t.id) && f.abortedAt[c] == 0 && t.stateOf(c) == ledger.Aborted {
			f.abortedAt[c] = k.w.now
		}
	}
	c := k.contentOf(t, r)
	if c == nil || r.Kind != ledger.RowIntra && r.Kind != ledger.RowPrepare {
		return
	}
	payment, isRefund := c.op.RefundOf()
	if r.State == ledger.Aborted {
		if isRefund {
			k.w.count("refund", "refused as "+r.Reason.String(), 1)
			k.refundRefusalIsJustified(t, c, r.Reason)
		}
		return
	}
	f.votedYes[c] = append(f.votedYes[c], t.id)
	if !slices.ContainsFunc(c.participants, func(p shard.ID) bool { return !slices.Contains(f.votedYes[c], p) }) {
		f.acceptedAt[c] = k.w.now
		if isRefund {
			k.w.count("refund", "committed", 1)
			k.refundFits(c, payment)
			k.refundMatchesRequest(c)
		}
	}
}

// paymentOf returns the committed payment that a refund mirrors, or nil. A refund mirrors a payment
// if it names the payment's id, and its parts reverse legs of that payment.
func (k *checker) paymentOf(refund *content) *content {
	id, _ := refund.op.RefundOf()
	for _, p := range k.w.load.byID[id] {
		if k.refunds.acceptedAt[p] != 0 && refundMismatch(refund.op, p.op) == ledger.ReasonNone {
			return p
		}
	}
	return nil
}

// refunded returns the total amount that refunds return of one leg of a payment. It adds up only
// the refunds r for which include(r) is true.
func (k *checker) refunded(payment *content, leg int, include func(*content) bool) *big.Int {
	sum := new(big.Int)
	for _, r := range k.refunds.byPayment[payment.ID] {
		if include(r) && k.paymentOf(r) == payment {
			sum.Add(sum, amountFor(r.op, leg))
		}
	}
	return sum
}

// refundFits checks a refund at its commit point: it mirrors a committed payment, and no leg is
// refunded beyond its amount.
func (k *checker) refundFits(refund *content, id ledger.TransferID) {
	payment := k.paymentOf(refund)
	if payment == nil {
		k.w.fail(CheckRefunds, "%s is committed, but is not a refund of a committed payment %s", operationText(refund.op), id)
		return
	}
	if refund.op.IsCompanyRefund() {
		k.companyRefundFits(refund, payment)
	}
	for _, leg := range refund.op.RefundedLegs() {
		sum := k.refunded(payment, leg, func(r *content) bool { return k.refunds.acceptedAt[r] != 0 })
		if sum.Cmp(ledger.TransferOf(&payment.op[leg]).Amount.Big()) > 0 {
			k.w.fail(CheckRefunds, "too much is refunded: %s of leg %d of %s, most recently by %s", sum, leg+1, operationText(payment.op), refund.ID)
		}
	}
}

// refundMatchesRequest checks that a refund request pays at most once. Each attempt at the request
// uses the product's refund planner to build an operation, called a copy. When the copy c reaches
// its commit point, no other copy may have committed, and no client may have reported the request
// as refused.
//
// If the request names a total, c must return exactly that amount. The amount is not checked if the
// payment is an exchange or has a part between company accounts.
func (k *checker) refundMatchesRequest(c *content) {
	q := k.w.load.refunder.requests[c.ID]
	if q == nil || !slices.Contains(q.copies, c) {
		return
	}
	k.w.count("refund", "planned and committed", 1)
	if q.committed != nil && q.committed != c {
		k.w.fail(CheckRefunds, "two copies of one request are committed: %s and %s", operationText(q.committed.op), operationText(c.op))
	}
	q.committed = c
	if q.refusedBy != "" {
		k.w.fail(CheckRefunds, "%s is committed after %s was told that the request is refused", operationText(c.op), q.refusedBy)
	}
	// A refund's total is the net amount that it returns to the payment's sources, computed here as
	// back. Simulated accounts have no owners, so the sources are the accounts that paid more than
	// they received.
	paid, back := map[shard.Account]*big.Int{}, new(big.Int)
	for i := range q.payment.op.Parts() {
		t := ledger.TransferOf(&q.payment.op[i])
		if q.payment.op[i].IsCompanyPart() || q.payment.op.IsExchange() {
			return
		}
		paid[t.Debit] = new(big.Int).Add(cmp.Or(paid[t.Debit], new(big.Int)), t.Amount.Big())
		paid[t.Credit] = new(big.Int).Sub(cmp.Or(paid[t.Credit], new(big.Int)), t.Amount.Big())
	}
	for i := range c.op.Parts() {
		t := ledger.TransferOf(&c.op[i])
		if paid[t.Credit].Sign() > 0 {
			back.Add(back, t.Amount.Big())
		}
		if paid[t.Debit].Sign() > 0 {
			back.Sub(back, t.Amount.Big())
		}
	}
	if !q.Total.IsZero() && back.Cmp(q.Total.Big()) != 0 {
		k.w.fail(CheckRefunds, "%s returns %s to the sources of %s, but %s was requested", operationText(c.op), back, operationText(q.payment.op), q.Total)
	}
}

// noteRefundRefusal records that a client reported a refund request as refused, and checks that no
// copy of the request has committed.
func (k *checker) noteRefundRefusal(q *refundRequest, by string) {
	q.refusedBy = by
	if q.committed != nil {
		k.w.fail(CheckRefunds, "%s was told that a request is refused, but its copy %s is committed", by, operationText(q.committed.op))
	}
}

// refundRefusalIsJustified checks that the reason for refusing a refund could have been true at
// some time after the refund was first sent. Competing refunds that were aborted before then do not
// count.
func (k *checker) refundRefusalIsJustified(t *shardTruth, refund *content, reason ledger.Reason) {
	f, payment := &k.refunds, k.paymentOf(refund)
	switch {
	case payment == nil:
	case reason == ledger.ReasonNoPayment && f.acceptedAt[payment] < refund.createdAt:
		k.w.fail(CheckRefunds, "%s found no payment for the refund %s, but %s had committed before the refund was sent", t.id, refund.ID, payment.ID)
	case reason == ledger.ReasonRefundExceeded:
		for _, leg := range refund.op.RefundedLegs() {
			sum := k.refunded(payment, leg, func(r *content) bool {
				// Count this refund, and the refunds that t voted for and that were not yet aborted
				// when this refund was first sent.
				return r == refund || slices.Contains(f.votedYes[r], t.id) && (f.abortedAt[r] == 0 || f.abortedAt[r] >= refund.createdAt)
			})
			if sum.Cmp(ledger.TransferOf(&payment.op[leg]).Amount.Big()) > 0 {
				return
			}
		}
		k.w.fail(CheckRefunds, "%s refused %s as too large, but enough of %s was refundable ever since the refund was first sent", t.id, operationText(refund.op), payment.ID)
	}
}

// oneReversalWins checks competing reversals (full refunds) of one payment. Each of them could
// commit alone, so they must not all be refused for exceeding the payment.
func (k *checker) oneReversalWins(rivals []*content) {
	if len(rivals) < 2 {
		return
	}
	k.w.count("refund", "races of reversals", 1)
	if !slices.ContainsFunc(rivals, func(c *content) bool { return c.toldReason != ledger.ReasonRefundExceeded }) {
		k.w.fail(CheckRefunds, "%d reversals of one payment were all refused, the first of them %s; they must not all refuse each other", len(rivals), rivals[0].ID)
	}
}

// refundQueryIsFresh checks that a strong query shows a payment and its refunds as committed if
// they were acknowledged before the query began.
func (k *checker) refundQueryIsFresh(s *submission, by string, body []byte) {
	var answer serverapi.Refunds
	if json.Unmarshal(body, &answer) != nil {
		return // the query was rejected
	}
	acknowledged := func(c *content) bool { return c.told == txn.DecidedCommitted && c.toldAt < s.start }
	table := k.w.table.At(s.version)
	for _, p := range k.w.load.byID[s.id] {
		if acknowledged(p) && slices.Contains(p.placedBy(table).participants, s.shard) && answer.State != "committed" {
			k.w.fail(CheckRefunds, "%s read %s as %s on %s after its commit was acknowledged; want committed", by, s.id, answer.State, s.shard)
		}
	}
	for _, r := range k.refunds.byPayment[s.id] {
		shown := slices.ContainsFunc(answer.Refunds, func(a serverapi.Refund) bool { return ledger.TransferID(a.ID) == r.ID && a.State == "committed" })
		if acknowledged(r) && slices.Contains(r.placedBy(table).payerShards, s.shard) && !shown {
			k.w.fail(CheckRefunds, "%s read the refunds of %s on %s without %s, which was acknowledged", by, s.id, s.shard, r.ID)
		}
	}
}

// refundIndexIsRight checks that state finds the same refunds of each payment as the reference
// model. A refund that is missing from the index would allow a payment to be refunded twice. state
// must be at the end of the shard's log.
func (k *checker) refundIndexIsRight(t *shardTruth, state *ledger.State, name string) {
	for _, c := range k.w.load.order {
		payment, ok := c.op.RefundOf()
		if !ok || k.refunds.byPayment[payment][0] != c { // check each payment only once
			continue
		}
		var got, want []ledger.TransferID
		for _, r := range state.RefundsOf(payment) {
			got = append(got, r.Operation.ID())
		}
		for _, o := range t.ref.liveRefunds(payment) {
			want = append(want, o.op.ID())
		}
		slices.SortFunc(got, ledger.TransferID.Compare)
		slices.SortFunc(want, ledger.TransferID.Compare)
		if !slices.Equal(got, want) {
			k.w.fail(CheckRefunds, "%s finds the refunds %v of %s, the model has %v", name, got, payment, want)
		}
	}
}
