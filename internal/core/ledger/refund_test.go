package ledger

import (
	"slices"
	"testing"

	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"

	"raftbank/internal/core/shard"
)

// upgraded returns a shard at LevelFacts whose accounts have 1000 each.
func upgraded(id shard.ID) *machine {
	m := open(id, 1000)
	m.raiseToFacts()
	return m
}

// mustRefund returns a refund under the given id. units has the amount for each part of the
// payment.
func mustRefund(t failer, id uint64, payment Operation, units ...uint64) Operation {
	t.Helper()
	amounts := make([]Amount, len(units))
	for i, n := range units {
		amounts[i] = Units(n)
	}
	op, reason := NewRefund(testID(id), payment, amounts)
	require.Equal(t, ReasonNone, reason, "refund %d of %v", id, units)
	return op
}

// send posts an operation, or votes on it if it has other participants.
func (m *machine) send(op Operation) Result { return m.sendSettled(op, 0) }

// sendSettled is send for an operation that was deferred before (see Command.Settled).
func (m *machine) sendSettled(op Operation, settled shard.Account) Result {
	if route, _ := m.Route(op); route.Cross() {
		return m.do(Command{Kind: CmdPrepare, Settled: settled, Records: op, Digests: []Digest{op.Digest()}})
	}
	return m.do(Command{Kind: CmdTransfer, Settled: settled, Records: op})
}

// decideBy finishes a prepared operation with a fact of one other participant.
func (m *machine) decideBy(op Operation, other shard.ID, fact Fact) {
	m.do(Command{Kind: CmdFinish, Finishes: []Finish{{
		ID: op.ID(), Digest: op.Digest(), Commit: fact == FactCommitted, Reason: ReasonTimedOut, Facts: []ShardFact{{Shard: other, Fact: fact}},
	}}})
}

func wantOutcome(t *testing.T, got Result, code ResultCode, state TransferState, reason Reason) {
	t.Helper()
	require.Equal(t, code, got.Code)
	require.Equal(t, state, got.State)
	require.Equal(t, reason, got.Reason)
}

func (m *machine) wantCommitted(t *testing.T, op Operation) {
	t.Helper()
	wantOutcome(t, m.send(op), ResultState, Committed, ReasonNone)
}

const dollar shard.Currency = 'U' | 'S'<<8 | 'D'<<16

func inDollars(r Record) Record { return edit(r, func(x *Transfer) { x.Currency = dollar }) }

func TestRefundsNeverExceedThePayment(t *testing.T) {
	m := open(1, 1000)
	payment := Link(
		transfer{id: 1, from: 1, to: 2, amount: 100}.record(),
		transfer{id: 1, from: 2, to: shard.Fees, amount: 3}.record(),
	).WithText("order")
	m.wantCommitted(t, payment) // stored before the upgrade

	// A refund of 60 commits once the shard is upgraded.
	first := mustRefund(t, 2, payment, 60).WithText("damaged")
	wantOutcome(t, m.send(first), ResultNoEffect, None, ReasonBadFlags)
	m.raiseToFacts()
	m.wantCommitted(t, first)
	m.wantCommitted(t, first) // a retry

	// Another 60 is refused, because only 40 are left.
	second := mustRefund(t, 3, payment, 60, 1)
	for range 2 {
		got := m.send(second)
		wantOutcome(t, got, ResultState, Aborted, ReasonRefundExceeded)
		require.Equal(t, shard.Account(2), got.Account)
		require.Equal(t, Units(40), got.Available)
	}

	// Reversing the rest, with the fee, restores both balances.
	m.wantCommitted(t, mustRefund(t, 4, payment, 40, 3).AsReversal())
	wantOutcome(t, m.send(mustRefund(t, 5, payment, 0, 1)), ResultState, Aborted, ReasonRefundExceeded)
	wantAccount(t, m.State, 1, amounts{balance: 1000, spendable: 1000})
	wantAccount(t, m.State, 2, amounts{balance: 1000, spendable: 1000})

	// The statement links the refund to its payment.
	lines, _, err := m.Statement(1, 0, nil, 10)
	require.NoError(t, err)
	require.Equal(t, payment.ID(), lines[1].RefundOf)
	require.Equal(t, Units(60), lines[1].Amount)
	require.Len(t, lines[1].Parts, 1)
	require.True(t, lines[2].RefundOf.IsZero())

	// A refund still counts after its text is erased.
	m.do(Command{Kind: CmdChange, Changes: []Change{EraseText(first.ID())}})
	o, _ := m.Lookup(first.ID())
	require.Empty(t, o.Operation().Text())
	require.True(t, o.Operation().Same(first))
	require.Equal(t, 2, replayed(t, m.State, m.RowCount()).State().RefundCount(payment.ID()))
}

func TestFalseRefundsAreRefused(t *testing.T) {
	m := upgraded(1)

	// The ids 1 to 5 are a payment, its refund, a refused payment, a hold and a cancellation.
	payment := Link(
		transfer{id: 1, from: 1, to: 2, amount: 100}.record(),
		transfer{id: 1, from: 2, to: 1, amount: 90}.record(),
	)
	refund, refused := mustRefund(t, 2, payment, 10), Operation{transfer{id: 3, from: 1, to: 2, amount: 5000}.record()}
	m.wantCommitted(t, payment)
	m.wantCommitted(t, refund)
	m.send(refused)
	m.holdTwo(t, 4, 2)
	m.cancel(testID(5))

	// Each refund is built from what its sender claims that the payment was.
	for i, c := range []struct {
		name    string
		claimed Operation
		units   []uint64
		want    Reason
	}{
		{"more than the leg", payment, []uint64{0, 91}, ReasonRefundExceeded},
		{"more than the leg, with a net that fits", payment, []uint64{91, 90}, ReasonRefundExceeded},
		{"to another account", Operation{transfer{id: 1, from: 3, to: 2, amount: 100}.record()}, []uint64{1}, ReasonBadRefund},
		{"from another account", Operation{transfer{id: 1, from: 1, to: 3, amount: 100}.record()}, []uint64{1}, ReasonBadRefund},
		{"from the bank", Operation{transfer{id: 1, from: 1, to: shard.World, amount: 100}.record()}, []uint64{1}, ReasonBadRefund},
		{"in another currency", Operation{inDollars(payment[0])}, []uint64{1}, ReasonBadRefund},
		{"under another leg's number", payment[1:], []uint64{1}, ReasonBadRefund},
		{"a leg that does not exist", Link(payment[0], payment[1], payment[0]), []uint64{0, 0, 1}, ReasonBadRefund},
		{"a refund", refund.Parts(), []uint64{1}, ReasonNotRefundable},
		{"a hold", Operation{transfer{id: 4, from: 1, to: 2, amount: 2}.record()}, []uint64{1}, ReasonNotRefundable},
		{"a refused payment", refused, []uint64{1}, ReasonNoPayment},
		{"a cancelled id", Operation{transfer{id: 5, from: 1, to: 2, amount: 9}.record()}, []uint64{1}, ReasonNoPayment},
		{"an unknown id", Operation{transfer{id: 6, from: 1, to: 2, amount: 9}.record()}, []uint64{1}, ReasonNoPayment},
	} {
		t.Run(c.name, func(t *testing.T) {
			wantOutcome(t, m.send(mustRefund(t, uint64(100+i), c.claimed, c.units...)), ResultState, Aborted, c.want)
		})
	}
	m.wantReplayable(t)
}

func TestMalformedRefunds(t *testing.T) {
	payment := Link(
		transfer{id: 1, from: 1, to: 2, amount: 100}.record(),
		transfer{id: 1, from: 1, to: 3, amount: 100}.record(),
	)
	good := mustRefund(t, 2, payment, 1, 1)
	for at := range RecordSize { // every byte of the link is checked, or changes the digest
		op := slices.Clone(good)
		op[2][at] ^= 2
		require.NotEqual(t, good.Digest(), op.Digest(), "byte %d", at)
		require.False(t, op.Same(good), "byte %d", at)
		if at >= 16 {
			require.NotEqual(t, ReasonNone, Check(op), "byte %d", at)
		}
	}

	// A refund has plain parts, followed by one link.
	part := func(change func(*Transfer)) Operation { return Link(good[0], edit(good[1], change), good[2]) }
	own := slices.Clone(good)
	own[2].SetID(good.ID())
	for name, op := range map[string]Operation{
		"only a link":        Link(good[2]),
		"a link first":       Link(good[2], good[0], good[1]),
		"two links":          Link(good[0], good[1], good[2], good[2]),
		"a part is missing":  Link(good[0], good[2]),
		"text before a link": Link(append(Link(good[0], good[1]).WithText("x"), good[2])...),
		"its own payment":    own,
		"a capture":          part(func(x *Transfer) { x.Kind, x.UserData = KindCapture, 1 }),
		"everything":         part(func(x *Transfer) { x.All = true }),
		"within the bank":    part(func(x *Transfer) { x.Debit, x.Credit = shard.Fees, shard.World }),
	} {
		require.NotEqual(t, ReasonNone, Check(op), "%s is accepted", name)
	}

	// The mark of a reversal is part of the content.
	require.False(t, good.IsReversal())
	require.True(t, good.AsReversal().IsReversal())
	require.False(t, good.Same(good.AsReversal()))
	require.Equal(t, LevelFacts, good.Level())
}

func TestExchangesAreReversedWhole(t *testing.T) {
	m := upgraded(1)
	name := "b"
	for m.do(Command{Kind: CmdChange, Changes: []Change{Opening{Name: name, Currency: dollar}.Change()}}).Code != ResultChanged {
		name += "b" // until the name belongs to this shard
	}
	dollars, _ := m.Find(name)
	exchange := Link(
		transfer{id: 1, from: 1, to: shard.Exchange, amount: 10}.record(),
		inDollars(transfer{id: 1, from: shard.Exchange, to: dollars.Number, amount: 11}.record()),
		transfer{id: 1, from: shard.Exchange, to: shard.Fees, amount: 1}.record(),
	)
	m.wantCommitted(t, exchange)

	// NewRefund refuses a part of the exchange, and so does the ledger.
	for _, amounts := range [][]Amount{{Units(10)}, {Units(10), Units(10)}} {
		_, reason := NewRefund(testID(2), exchange, amounts)
		require.Equal(t, ReasonPartialExchange, reason, "a refund of %v", amounts)
	}
	wantOutcome(t, m.send(mustRefund(t, 2, exchange[:1], 10)), ResultState, Aborted, ReasonPartialExchange)

	// The whole exchange can be reversed once.
	m.wantCommitted(t, mustRefund(t, 3, exchange, 10, 11))
	wantOutcome(t, m.send(mustRefund(t, 4, exchange, 10, 11)), ResultState, Aborted, ReasonRefundExceeded)
}

func TestRefundsOfCapturesAndOfEverything(t *testing.T) {
	m := upgraded(1)

	// The refund of a capture does not go back into its hold.
	capture := Operation{edit(m.holdTwo(t, 1, 2), func(x *Transfer) { x.Amount = Units(1) })}
	m.wantCommitted(t, capture)
	m.wantCommitted(t, mustRefund(t, 2, capture, 1))
	h, _ := m.Hold(testID(1))
	require.Equal(t, Units(1), h.Rest)
	wantAccount(t, m.State, 1, amounts{balance: 1000, spendable: 999})

	// A transfer of everything can be refunded up to the amount that it moved.
	request := Operation{Transfer{ID: testID(3), Debit: 3, Credit: 4, All: true}.Record()}
	m.wantCommitted(t, request)
	wantOutcome(t, m.send(mustRefund(t, 4, request, 1001)), ResultState, Aborted, ReasonRefundExceeded)
	m.wantCommitted(t, mustRefund(t, 5, request, 1000))
}

func TestFinalRefundIsAlwaysAllowed(t *testing.T) {
	m := upgraded(1)
	payment := Link(
		transfer{id: 1, from: 1, to: 2, amount: 500}.record(),
		transfer{id: 1, from: 1, to: 3, amount: 7}.record(),
	)
	m.wantCommitted(t, payment)
	for id := range uint64(MaxPartialRefunds) {
		m.wantCommitted(t, mustRefund(t, 10+id, payment, 1))
	}

	// At the limit, a refund must take all that is left of each part that it names.
	wantOutcome(t, m.send(mustRefund(t, 2, payment, 1)), ResultState, Aborted, ReasonTooManyRefunds)
	wantOutcome(t, m.send(mustRefund(t, 3, payment, 400, 6)), ResultState, Aborted, ReasonTooManyRefunds)
	m.wantCommitted(t, mustRefund(t, 4, payment, 400))
	m.wantCommitted(t, mustRefund(t, 5, payment, 0, 7))
}

func TestReversalOfTheLargestPayment(t *testing.T) {
	m := upgraded(1)
	var payment Operation
	var units []uint64
	for i := range shard.Account(MaxParts) {
		payment, units = append(payment, transfer{id: 1, from: 11, to: []shard.Account{shard.Fees, 1}[i%2], amount: 5}.record()), append(units, 5)
	}
	m.send(Link(payment...))
	m.decideBy(payment, 2, FactCommitted)

	// The reversal has the most parts and the longest text, and is prepared across a checkpoint.
	reversal := mustRefund(t, 2, payment, units...).WithText(string(slices.Repeat([]byte{'x'}, MaxText)))
	wantOutcome(t, m.send(reversal), ResultState, Prepared, ReasonNone)
	m.State = viaCheckpoint(t, m.State)
	wantOutcome(t, m.send(mustRefund(t, 3, payment, 0, 1)), ResultDefer, None, ReasonRefundExceeded)
	m.decideBy(reversal, 2, FactCommitted)
	wantAccount(t, m.State, 1, amounts{balance: 1000, spendable: 1000})
	got := m.RefundsOf(payment.ID())
	require.Len(t, got, 1)
	require.True(t, got[0].Operation.Same(reversal))
	m.wantReplayable(t)
}

func TestKeepersArePayerShards(t *testing.T) {
	// In the reversal, account 11 has a net of zero and shard 1 debits only @fees.
	payment := Link(
		transfer{id: 1, from: 1, to: shard.Fees, amount: 5}.record(),
		transfer{id: 1, from: 1, to: 11, amount: 5}.record(),
		transfer{id: 1, from: 11, to: 21, amount: 5}.record(),
	)
	all, _ := Route(testMap(), mustRefund(t, 2, payment, 5, 5, 5))
	last, _ := Route(testMap(), mustRefund(t, 3, payment, 0, 0, 5))
	require.True(t, all.Pays(1))
	require.True(t, all.Pays(2))
	require.True(t, all.Pays(3))
	require.False(t, last.Pays(2))
	require.True(t, last.Pays(3))
}

func TestRefundWaitsForWhatIsPrepared(t *testing.T) {
	m := upgraded(1)
	payment := Operation{transfer{id: 1, from: 11, to: 1, amount: 100}.record()}
	m.send(payment)
	first, second := mustRefund(t, 2, payment, 60), mustRefund(t, 3, payment, 60)

	// While the payment is prepared, a refund is deferred, or refused if it has already waited.
	wantOutcome(t, m.send(first), ResultDefer, None, ReasonNoPayment)
	wantOutcome(t, m.sendSettled(mustRefund(t, 4, payment, 1), SettledFor(ReasonNoPayment)), ResultState, Aborted, ReasonNoPayment)

	// After the commit, a second refund waits for the first, unless it has waited for just that.
	m.decideBy(payment, 2, FactCommitted)
	wantOutcome(t, m.send(first), ResultState, Prepared, ReasonNone)
	for _, settled := range []shard.Account{0, 1, SettledOnce, SettledFor(ReasonNoPayment)} {
		wantOutcome(t, m.sendSettled(second, settled), ResultDefer, None, ReasonRefundExceeded)
	}
	wantOutcome(t, m.sendSettled(mustRefund(t, 5, payment, 41), SettledFor(ReasonRefundExceeded)), ResultState, Aborted, ReasonRefundExceeded)

	// The first one's abort makes room for the second.
	m.decideBy(first, 2, FactAborted)
	wantOutcome(t, m.send(second), ResultState, Prepared, ReasonNone)
}

func TestRefundsOfTwoPaymentsWithOneID(t *testing.T) {
	one, two := upgraded(1), upgraded(2)
	first := Operation{transfer{id: 1, from: 1, to: 2, amount: 10}.record()}
	second := Operation{transfer{id: 1, from: 11, to: 12, amount: 70}.record()}
	one.wantCommitted(t, first)
	two.wantCommitted(t, second)

	// Neither keeper accepts the other payment's amount, or pays the other payment's payer.
	wantOutcome(t, one.send(mustRefund(t, 2, first, 70)), ResultState, Aborted, ReasonRefundExceeded)
	otherPayer := Operation{transfer{id: 1, from: 1, to: 12, amount: 70}.record()}
	wantOutcome(t, two.send(mustRefund(t, 3, otherPayer, 70)), ResultState, Aborted, ReasonBadRefund)
	one.wantCommitted(t, mustRefund(t, 4, first, 10))
	two.wantCommitted(t, mustRefund(t, 5, second, 70))
}

// TestRefundsAgainstModel sends random refunds of one payment to the keeper of two of its three
// legs, and finishes them in any order, with checkpoints in between. A leg's keeper is the shard
// that tracks how much of the leg has been refunded.
func TestRefundsAgainstModel(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		m, id := upgraded(1), uint64(1)
		payment := Link(
			transfer{id: 1, from: 11, to: 1, amount: 9}.record(),
			transfer{id: 1, from: 2, to: shard.Fees, amount: 9}.record(),
			transfer{id: 1, from: 1, to: 12, amount: 9}.record(),
		)
		m.send(payment)
		m.decideBy(payment, 2, FactCommitted)

		// taken is the amount of each leg that committed and prepared refunds have used.
		var taken [3]uint64
		var prepared []Operation
		keeps := func(op Operation) bool { return op.RefundedLegs()[0] < 2 }
		t.Repeat(map[string]func(*rapid.T){
			"refund": func(t *rapid.T) {
				units := rapid.SliceOfN(rapid.Uint64Range(0, 6), 3, 3).Draw(t, "units")
				if slices.Max(units) == 0 {
					t.Skip()
				}
				id++
				op := mustRefund(t, id, payment, units...)
				got := m.send(op)
				fits := taken[0]+units[0] <= 9 && taken[1]+units[1] <= 9
				accepted := got.State == Prepared || got.State == Committed
				require.Equal(t, fits, accepted, "%v after %v", units, taken)
				require.Equal(t, !fits && slices.ContainsFunc(prepared, keeps), got.Code == ResultDefer, "%v after %v", units, taken)
				if fits {
					taken[0], taken[1] = taken[0]+units[0], taken[1]+units[1]
				}
				if got.State == Prepared {
					prepared = append(prepared, op)
				}
			},
			"finish": func(t *rapid.T) {
				if len(prepared) == 0 {
					t.Skip()
				}
				i := rapid.IntRange(0, len(prepared)-1).Draw(t, "which")
				op, fact := prepared[i], rapid.SampledFrom([]Fact{FactCommitted, FactAborted, FactAborted}).Draw(t, "fact")
				m.decideBy(op, 2, fact)
				prepared = slices.Delete(prepared, i, i+1)
				for part, leg := range op.RefundedLegs() {
					taken[leg] -= op[part].amount().Lo * uint64(flag(fact == FactAborted))
				}
			},
			"checkpoint": func(t *rapid.T) {
				m.State = viaCheckpoint(t, m.State)
			},
		})
	})
}
