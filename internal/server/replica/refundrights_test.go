package replica

import (
	"testing"

	"github.com/stretchr/testify/require"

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
			payment = append(payment, transfer{id: n, from: c.path[j], to: c.path[j+1], amount: 1}.record())
		}
		refund := func(restricted bool) *wire.Reply {
			op, _ := ledger.NewRefund(id(n+1), payment, []ledger.Amount{ledger.Units(1)})
			return b.askLocally(&wire.TransferRequest{Records: op, Restricted: restricted})
		}
		wantBadRequest(t, refund(true), "a payment that the cluster does not have")
		wantResult(t, b.ask(b.leader(1), &wire.TransferRequest{Records: ledger.Link(payment...)}), "committed")
		if !c.allowed {
			wantBadRequest(t, refund(true), "passed money on")
			require.Equal(t, wire.CodeMissingRight, refund(true).Code)

			// Commit the refund as an earlier release would, so that the next request is a retry.
			wantResult(t, refund(false), "committed")
		}
		wantResult(t, refund(true), "committed")
	}
}

func TestLeaderEnforcesTheRefundSetting(t *testing.T) {
	const network = shard.Exchange + 1
	for why, payment := range map[string]ledger.Operation{
		"set to not refundable": {transfer{id: 1, from: 1, to: network, amount: 5}.record()},
		"passed money on": {
			transfer{id: 1, from: 1, to: shard.Fees, amount: 5}.record(),
			transfer{id: 1, from: shard.Fees, to: network, amount: 5}.record(),
		},
	} {
		b := newBank(t).boot()
		add := func(index int, e ledger.ChartEntry) {
			b.ask(b.leader(1), &wire.ChangeRequest{Changes: []ledger.Change{e.Change(index)}})
		}
		refund := func(n byte) *wire.Reply {
			op, _ := ledger.NewRefund(id(n), payment, []ledger.Amount{ledger.Units(1)})
			return b.askLocally(&wire.TransferRequest{Records: op, Restricted: true})
		}

		// The payment can be refunded at first.
		add(0, ledger.ChartEntry{Kind: ledger.ChartOpen, Account: network, Type: ledger.TypeLiability, Text: "@network"})
		wantResult(t, b.ask(b.leader(1), &wire.TransferRequest{Records: ledger.Link(payment...)}), "committed")
		wantResult(t, refund(2), "committed")

		// With the setting, a new refund is refused, but a retry is still answered.
		add(0, ledger.ChartEntry{Kind: ledger.ChartNoRefund, Account: network})
		wantBadRequest(t, refund(3), why)
		wantResult(t, refund(2), "committed")

		// Without it, the refused id succeeds.
		add(1, ledger.ChartEntry{Kind: ledger.ChartAllowRefund, Account: network})
		wantResult(t, refund(3), "committed")
	}
}
