package replica

import (
	"testing"

	"github.com/stretchr/testify/require"

	"raftbank/internal/core/ledger"
	"raftbank/internal/core/shard"
	"raftbank/internal/core/wire"
	"raftbank/internal/serverapi/query"
)

func forcedCaptureOfHold(n byte, releaseRest bool) ledger.Operation {
	op := ledger.Operation{transfer{id: n, from: 3, to: 1003, amount: 2}.record()}
	op.SetTerms(ledger.Terms{Force: true})
	return op.WithHoldLink(ledger.HoldLink{Hold: id(1), ReleaseRest: releaseRest})
}

func TestStrongReadsLowerTheHoldOfAnAcknowledgedCapture(t *testing.T) {
	b := newBank(t).boot()
	b.transfer(ledger.Transfer{ID: id(1), Debit: 3, Credit: 1003, Amount: ledger.Units(9), UserData: ledger.MaxHoldEnd, Kind: ledger.KindHold}.Record())
	wantHeld := func(want uint64) {
		t.Helper()
		got := b.ask(b.leader(1), &wire.BalanceRequest{Strong: true, Accounts: []shard.Account{3}}).Balances[0]
		require.Equal(t, ledger.Units(want), got.Held)
	}

	// Each capture takes 2 of the 9 that are held. An aborted one does not count.
	b.acknowledge(forcedCaptureOfHold(2, false))
	b.prepareAborted(forcedCaptureOfHold(3, true))
	wantHeld(7)

	// A query for the hold includes the next capture.
	b.acknowledge(forcedCaptureOfHold(4, false))
	hold := b.ask(b.leader(1), query.Holds.With(query.HoldsArgs{ID: id(1)}).Message(wire.Header{}, true)).Body
	require.Contains(t, string(hold), `"captured":"4"`)

	// The last capture releases the rest.
	b.acknowledge(forcedCaptureOfHold(5, true))
	wantHeld(0)
}

// Finishing and taking over need only the right transfer, so they must not supply a missing vote.
func TestForcedCaptureNeedsItsOwnPrepareOnEveryShard(t *testing.T) {
	b, op := newBank(t).boot(), forcedCaptureOfHold(2, true)
	wantResult(t, b.prepare(2, op...), "prepared")
	b.tick(100)
	wantResult(t, b.prepare(1, op...), "aborted(timed_out)")
	b.wantConsistent()
}
