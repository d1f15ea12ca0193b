package replica

import (
	"testing"

	"raftbank/internal/core/ledger"
	"raftbank/internal/core/shard"
	"raftbank/internal/core/wire"
)

func TestRestrictedRefundTakesNothingThatWasPassedOn(t *testing.T) {
	const vat = shard.Exchange + 1
	b := newBank(t).boot()
	opening := ledger.ChartEntry{Kind: ledger.ChartOpen, Account: vat, Type: ledger.TypeLiability, Text: "@vat"}
	b.ask(b.leader(1), &wire.ChangeRequest{Changes: []ledger.Change{opening.Change(0)}})
	for i, c := range []struct {
		path    []shard.Account
		allowed bool
	}{
		{[]shard.Account{1, shard.Fees, vat}, true},
		{[]shard.Account{1, shard.Fees, vat, shard.Fees}, true},
		{[]shard.Account{1, shard.Fees, shard.World}, false},
		{[]shard.Account{1, shard.Fees, vat, shard.Exchange}, false},
		{[]shard.Account{1, shard.Fees, 2, shard.World}, false},
	} {
		n := byte(1 + 2*i)
		var payment ledger.Operation
		for j := range c.path[1:] {
			payment = append(payment, record(n, c.path[j], c.path[j+1], 1))
		}
		refund := func(restricted bool) *wire.Reply {
			op, _ := ledger.NewRefund(id(n+1), payment, []ledger.Amount{ledger.Units(1)})
			return b.askLocally(&wire.TransferRequest{Records: op, Restricted: restricted})
		}
		wantBadRequest(t, refund(true), "a payment that the cluster does not have")
		wantResult(t, b.ask(b.leader(1), &wire.TransferRequest{Records: ledger.Link(payment...)}), "committed")
		if !c.allowed {
			wantBadRequest(t, refund(true), "passed money on")
			wantResult(t, refund(false), "committed") // as an earlier release would, so the next is a retry
		}
		wantResult(t, refund(true), "committed")
	}
}
