package replica

import (
	"encoding/json"
	"slices"
	"testing"

	"github.com/stretchr/testify/require"

	"raftbank/api"
	"raftbank/internal/core/ledger"
	"raftbank/internal/core/wire"
	"raftbank/internal/serverapi"
	"raftbank/internal/serverapi/query"
)

// paymentToRefund moves 10 from C2 to account 3 on C1. C1 is therefore its keeper, the shard that
// tracks its refunds.
func paymentToRefund() ledger.Operation {
	return ledger.Operation{transfer{id: 1, from: 1003, to: 3, amount: 10}.record()}
}

func refundOf(t *testing.T, n byte, amount uint64) ledger.Operation {
	t.Helper()
	op, reason := ledger.NewRefund(id(n), paymentToRefund(), []ledger.Amount{ledger.Units(amount)})
	require.Equal(t, ledger.ReasonNone, reason)
	return op
}

// acknowledge gets both votes for an operation, and leaves it prepared.
func (b *bank) acknowledge(op ledger.Operation) {
	b.t.Helper()
	wantResult(b.t, b.prepare(1, op...), "prepared")
	wantResult(b.t, b.prepare(2, op...), "prepared")
}

// prepareAborted leaves an operation prepared on C1, and aborted on C2.
func (b *bank) prepareAborted(op ledger.Operation) {
	b.t.Helper()
	wantResult(b.t, b.prepare(1, op...), "prepared")
	b.ask(b.leader(2), &wire.CancelRequest{IDs: []ledger.TransferID{op.ID()}})
}

func TestRefundOfAPreparedPayment(t *testing.T) {
	b := newBank(t).boot()
	b.prepare(1, paymentToRefund()...)
	wantResult(t, b.prepare(1, refundOf(t, 2, 1)...), "aborted(no_payment)") // C2 has not voted
	b.prepare(2, paymentToRefund()...)
	wantResult(t, b.prepare(1, refundOf(t, 3, 6)...), "prepared")
	wantResult(t, b.prepare(1, refundOf(t, 4, 6)...), "aborted(refund_exceeded)") // the other is undecided
}

// TestRefundIsDeferredAgain: while a refund waits for one that is aborted, another such refund is
// prepared. Neither justifies a refusal.
func TestRefundIsDeferredAgain(t *testing.T) {
	b := newBank(t).boot()
	b.acknowledge(paymentToRefund())
	b.prepareAborted(refundOf(t, 2, 5))
	b.dropInquiries()
	reversal := b.call(b.leader(1), prepareOf(refundOf(t, 3, 10)...))
	b.settle()
	b.prepareAborted(refundOf(t, 4, 5))
	b.drop = nil
	b.tick(12)
	wantResult(t, b.onlyReply(reversal), "prepared")
}

func TestQueryShowsAcknowledgedRefunds(t *testing.T) {
	b := newBank(t).boot()
	b.acknowledge(paymentToRefund())

	// One refund is committed, one aborted, and one undecided.
	b.acknowledge(refundOf(t, 2, 3).WithText("damaged"))
	b.prepareAborted(refundOf(t, 3, 1))
	b.prepare(1, refundOf(t, 4, 2)...)
	var keeper, other serverapi.Refunds
	for s, into := range []*serverapi.Refunds{&keeper, &other} {
		reply := b.ask(b.leader(b.topology.Clusters[s].Shard), query.Refunds.With(query.ByID{ID: id(1)}).Message(wire.Header{}, true))
		require.NoError(t, json.Unmarshal(reply.Body, into))
	}

	// C1 keeps the refunds, and lists all but the aborted one.
	want := serverapi.RefundLeg{From: 1003, To: 3, Amount: api.Units(10), Keeper: 1, Kept: true,
		Refunded: api.Units(3), Pending: api.Units(2), Left: api.Units(7)}
	r := keeper.Refunds
	require.Equal(t, want, keeper.Legs[0])
	require.Len(t, r, 2)
	require.Equal(t, "committed", r[0].State)
	require.Equal(t, "damaged", r[0].Text)
	require.Equal(t, "prepared", r[1].State)

	// The payer's shard knows only the payment.
	require.Equal(t, "committed", other.State)
	require.Equal(t, serverapi.RefundLeg{Part: want.Part, Keeper: 1}, other.Legs[0])
	require.Empty(t, other.Refunds)
}

// A lookup settles nothing, so it may report on the refunds only if none can have been acknowledged.
func TestLookupIncludesRefundsOnlyIfNothingIsUnsettled(t *testing.T) {
	b := newBank(t).boot()
	lookUp := func(withRefunds bool) *serverapi.Refunds {
		args := query.ByID{ID: id(1), WithRefunds: withRefunds, Encoding: serverapi.Compact}
		reply := b.ask(b.leader(1), query.Transfer.With(args).Message(wire.Header{}, true))
		var found serverapi.Lookup
		require.NoError(t, found.UnmarshalBinary(reply.Body))
		return found.Refunds
	}

	b.acknowledge(paymentToRefund())
	require.Nil(t, lookUp(true), "the payment is prepared")

	// The query for the refunds finishes the payment.
	var want serverapi.Refunds
	reply := b.ask(b.leader(1), query.Refunds.With(query.ByID{ID: id(1)}).Message(wire.Header{}, true))
	require.NoError(t, json.Unmarshal(reply.Body, &want))
	require.Equal(t, &want, lookUp(true))
	require.Nil(t, lookUp(false), "they were not requested")

	b.acknowledge(refundOf(t, 2, 3))
	require.Nil(t, lookUp(true), "a refund is prepared")
}

func TestBatchOfRefundsIsPaced(t *testing.T) {
	b := newBank(t).boot()
	payment := ledger.Operation{transfer{id: 1, from: 3, to: 4, amount: 10}.record()}
	b.transfer(payment[0])
	var batch []ledger.Record
	for n := range 200 {
		op, _ := ledger.NewRefund(ledger.TransferID{byte(n), 1}, payment, []ledger.Amount{ledger.Units(1)})
		batch = append(batch, op...)
	}

	// Resend the deferred refunds in each tick, until all are decided.
	ticks := 0
	for ; len(batch) > 0; ticks++ {
		request := b.call(b.leader(1), &wire.TransferRequest{Records: slices.Clone(batch)})
		b.settle()
		var rest []ledger.Record
		for _, reply := range b.replies[request] {
			for _, res := range reply.Results {
				if res.Code == ledger.ResultDefer {
					rest = append(rest, batch[2*res.Item:][:2]...)
				}
			}
		}
		require.NotEqual(t, len(batch), len(rest), "tick %d accepted no refund", ticks)
		batch = rest
		b.tick(1)
	}

	// That takes several ticks, and the payment covers ten of the refunds.
	n := b.replicas[b.leader(1)].state.RefundCount(id(1))
	require.GreaterOrEqual(t, ticks, 2)
	require.Equal(t, 10, n)
}
