package ledger

import (
	"testing"

	"github.com/stretchr/testify/require"

	"raftbank/internal/core/shard"
)

func (m *machine) raiseToCorrections() { m.do(changeCommand(RaiseLevel(LevelCorrections))) }

func TestCompanyPartIsRefundedOnceAfterTheUpgrade(t *testing.T) {
	m := upgraded(1)
	payment := Operation{transfer{id: 1, from: shard.World, to: shard.Fees, amount: 95}.record()}
	m.wantCommitted(t, payment)

	// Below LevelCorrections, the reversal has no effect.
	reversal := mustRefund(t, 2, payment, 95)
	wantOutcome(t, m.send(reversal), ResultNoEffect, None, ReasonBadFlags)

	// Replicas of earlier releases store this reason for an ordinary refund that names such a payment.
	ordinary := mustRefund(t, 3, Operation{transfer{id: 1, from: 1, to: 2, amount: 95}.record()}, 1)
	wantOutcome(t, m.send(ordinary), ResultState, Aborted, ReasonNotRefundable)

	// After the upgrade it commits, and leaves nothing to refund.
	m.raiseToCorrections()
	m.wantCommitted(t, reversal)
	wantOutcome(t, m.send(mustRefund(t, 4, payment, 1)), ResultState, Aborted, ReasonRefundExceeded)
	require.Equal(t, 1, replayed(t, m.State, m.RowCount()).State().RefundCount(payment.ID()))
}

func TestCompanyPartHasOneKeeper(t *testing.T) {
	m := upgraded(1)
	m.raiseToCorrections()
	payment := Link(
		transfer{id: 1, from: shard.Fees, to: shard.World, amount: 9}.record(),
		transfer{id: 1, from: 11, to: shard.Fees, amount: 9}.record(),
		transfer{id: 1, from: 1, to: shard.Fees, amount: 9}.record(),
	)

	// Whichever parts a refund includes, C2 has both sides of the company part.
	for _, units := range [][]uint64{{1}, {1, 1}, {1, 0, 1}, {1, 1, 1}} {
		route, _ := m.Route(mustRefund(t, 2, payment, units...))
		require.Equal(t, shard.ID(2), route.Side(0, true), "a refund of %v", units)
		require.Equal(t, shard.ID(2), route.Side(0, false), "a refund of %v", units)
		require.True(t, route.Pays(2), "a refund of %v", units)
	}

	// Shard 1 stores the payment too, but does not track the refunds of its company part.
	m.send(payment)
	m.decideBy(payment, 2, FactCommitted)
	for i, claimed := range []Operation{Link(payment[0]), Link(payment[0], payment[2])} {
		wantOutcome(t, m.send(mustRefund(t, uint64(3+i), claimed, 9)), ResultState, Aborted, ReasonBadRefund)
	}
}

func TestMalformedCompanyRefunds(t *testing.T) {
	payment := Link(
		transfer{id: 1, from: 1, to: shard.Fees, amount: 9}.record(),
		transfer{id: 1, from: shard.Fees, to: shard.World, amount: 9}.record(),
	)
	good := mustRefund(t, 2, payment, 1, 1)
	plain := func(x *Transfer) { x.Kind = KindTransfer }
	for name, op := range map[string]Operation{
		"one part without a link":   Link(good[0]),
		"parts without a link":      Link(good[0], good[1]),
		"behind a transfer":         Link(edit(good[0], plain), good[1]),
		"behind an ordinary refund": Link(edit(good[0], plain), good[1], good[2]),
		"with an ordinary part":     Link(good[0], edit(good[1], plain), good[2]),
		"with two anchors":          Link(good[0], edit(good[1], func(x *Transfer) { x.UserData++ }), good[2]),
	} {
		require.NotEqual(t, ReasonNone, Check(op), "%s is well-formed", name)
	}

	// Only a refund that includes the company part needs the newer level.
	op := mustRefund(t, 2, payment, 1)
	require.Equal(t, LevelFacts, op.Level())
	require.Zero(t, op[0].data())
	require.Equal(t, LevelCorrections, good.Level())
}

func TestCompanyPartsOfAnExchangeFollowTheRest(t *testing.T) {
	m := upgraded(1)
	m.raiseToCorrections()
	payment := Link(
		transfer{id: 1, from: 11, to: 1, amount: 9}.record(),
		inDollars(transfer{id: 1, from: shard.Exchange, to: shard.World, amount: 8}.record()),
		inDollars(transfer{id: 1, from: shard.Exchange, to: shard.Fees, amount: 2}.record()),
	)

	// The two company parts cannot be refunded partly.
	for _, units := range [][3]uint64{{9, 8, 0}, {9, 8, 1}, {0, 8, 0}, {0, 7, 2}} {
		_, no := NewRefund(testID(2), payment, []Amount{Units(units[0]), Units(units[1]), Units(units[2])})
		require.Equal(t, ReasonPartialExchange, no, "a refund of %v", units)
	}

	// Nor can they be refunded before the customers' part.
	m.send(payment)
	m.decideBy(payment, 2, FactCommitted)
	wantOutcome(t, m.send(mustRefund(t, 2, payment, 0, 8, 2)), ResultState, Aborted, ReasonPartialExchange)

	// While that refund is prepared, theirs waits for its outcome.
	rest, company := mustRefund(t, 3, payment, 9), mustRefund(t, 4, payment, 0, 8, 2)
	wantOutcome(t, m.send(rest), ResultState, Prepared, ReasonNone)
	wantOutcome(t, m.send(company), ResultDefer, None, ReasonPartialExchange)
	for end, want := range map[TransferState]Reason{Committed: ReasonNone, Aborted: ReasonPartialExchange} {
		tally := m.TallyFor(company)
		tally.Finish(rest, end)
		require.Equal(t, want, tally.Refusal(), "when the rest is %s", end)
	}
	m.decideBy(rest, 2, FactCommitted)
	m.wantCommitted(t, company)
}
