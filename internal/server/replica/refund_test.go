package replica

import (
	"encoding/json"
	"slices"
	"testing"

	"raftbank/api"
	"raftbank/internal/core/ledger"
	"raftbank/internal/core/wire"
	"raftbank/internal/serverapi"
	"raftbank/internal/serverapi/query"
)

// paymentToRefund moves 10 from C2 to account 3 on C1. C1 is therefore its keeper, the shard that
// tracks its refunds.
func paymentToRefund() ledger.Operation { return ledger.Operation{record(1, 1003, 3, 10)} }

func refundOf(t *testing.T, n byte, amount uint64) ledger.Operation {
	t.Helper()
	op, reason := ledger.NewRefund(id(n), paymentToRefund(), []ledger.Amount{ledger.Units(amount)})
	if reason != ledger.ReasonNone {
		t.Fatal(reason)
	}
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
	b.acknowledge(refundOf(t, 2, 3).WithText("damaged"))
	b.prepareAborted(refundOf(t, 3, 1))
	b.prepare(1, refundOf(t, 4, 2)...)
	var keeper, other serverapi.Refunds
	for s, into := range []*serverapi.Refunds{&keeper, &other} {
		reply := b.ask(b.leader(b.topology.Clusters[s].Shard), &wire.QueryRequest{Kind: query.Refunds.Number, Strong: true, ID: id(1)})
		if err := json.Unmarshal(reply.Body, into); err != nil {
			t.Fatal(err)
		}
	}
	want := serverapi.RefundLeg{Part: serverapi.Part{From: 1003, To: 3, Amount: api.Units(10)}, Keeper: 1, Kept: true,
		Refunded: api.Units(3), Pending: api.Units(2), Left: api.Units(7)}
	if r := keeper.Refunds; keeper.Legs[0] != want || len(r) != 2 || r[0].State != "committed" || r[0].Text != "damaged" || r[1].State != "prepared" {
		t.Errorf("the keeper says %+v", keeper)
	}
	if other.State != "committed" || other.Legs[0] != (serverapi.RefundLeg{Part: want.Part, Keeper: 1}) || len(other.Refunds) != 0 {
		t.Errorf("the payer's shard says %+v", other)
	}
}

func TestBatchOfRefundsIsPaced(t *testing.T) {
	b := newBank(t).boot()
	payment := ledger.Operation{record(1, 3, 4, 10)}
	b.transfer(payment[0])
	var batch []ledger.Record
	for n := range 200 {
		op, _ := ledger.NewRefund(ledger.TransferID{byte(n), 1}, payment, []ledger.Amount{ledger.Units(1)})
		batch = append(batch, op...)
	}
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
		if len(rest) == len(batch) {
			t.Fatalf("tick %d accepted none of %d refunds", ticks, len(batch)/2)
		}
		batch = rest
		b.tick(1)
	}
	if n := b.replicas[b.leader(1)].state.RefundCount(id(1)); ticks < 2 || n != 10 {
		t.Errorf("%d refunds committed in %d ticks, want 10 in more than one", n, ticks)
	}
}
