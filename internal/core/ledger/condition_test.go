package ledger

import (
	"math/big"
	"slices"
	"testing"

	"github.com/stretchr/testify/require"

	"raftbank/internal/core/shard"
)

func between(a shard.Account, lowest, highest int64) Condition {
	return Condition{Account: a, Min: big.NewInt(lowest), Max: big.NewInt(highest)}
}

func (x transfer) when(conditions ...Condition) Operation {
	return Link(x.record()).WithConditions(conditions)
}

// conditionShard returns the first shard at the newest level, with 100 in each account.
func conditionShard() *machine {
	m := open(1, 100)
	m.do(changeCommand(RaiseLevel(Level)))
	return m
}

var afterSettling = SettledFor(ReasonConditionFailed)

func TestConditionBoundsTheBalanceBeforeThePayment(t *testing.T) {
	pay := transfer{id: 1, from: 1, to: 2, amount: 10}
	forced := Link(withTerms(pay.record(), Terms{Force: true}))
	for name, c := range map[string]struct {
		op   Operation
		want Reason
	}{
		"the payer's balance":    {pay.when(between(1, 100, 100)), ReasonNone},
		"the payee's balance":    {pay.when(between(2, 100, 100)), ReasonNone},
		"the balance afterwards": {pay.when(between(1, 90, 90)), ReasonConditionFailed},
		"one too low":            {pay.when(Condition{Account: 1, Min: big.NewInt(101)}), ReasonConditionFailed},
		"one too high":           {pay.when(Condition{Account: 1, Max: big.NewInt(99)}), ReasonConditionFailed},
		"a negative lower bound": {pay.when(Condition{Account: 1, Min: big.NewInt(-200)}), ReasonNone},
		"a negative upper bound": {pay.when(Condition{Account: 1, Max: big.NewInt(-200)}), ReasonConditionFailed},
		"forced":                 {forced.WithConditions([]Condition{between(1, 0, 0)}), ReasonConditionFailed},
		"without funds too":      {transfer{id: 1, from: 1, to: 2, amount: 101}.when(between(1, 0, 0)), ReasonConditionFailed},
		"only without funds":     {transfer{id: 1, from: 1, to: 2, amount: 101}.when(between(1, 0, 100)), ReasonInsufficientFunds},
		"as a vote":              {transfer{id: 1, from: 1, to: 11, amount: 1}.when(between(1, 0, 0)), ReasonConditionFailed},
		"on another shard":       {transfer{id: 1, from: 1, to: 11, amount: 1}.when(between(11, 0, 0)), ReasonNone},
	} {
		t.Run(name, func(t *testing.T) {
			m := conditionShard()
			got := m.send(c.op)
			require.Equal(t, ResultState, got.Code)
			require.Equal(t, c.want, got.Reason)
			if c.want == ReasonConditionFailed {
				require.Equal(t, shard.Account(1), got.Account)
			}
			m.wantReplayable(t)
		})
	}
}

func TestRetryGetsTheStoredOutcomeOfACondition(t *testing.T) {
	m := conditionShard()
	paid := transfer{id: 1, from: 1, to: 2, amount: 10}.when(between(1, 100, 100))
	early := transfer{id: 2, from: 1, to: 2, amount: 10}.when(between(1, 90, 90))
	wantOutcome(t, m.send(early), ResultState, Aborted, ReasonConditionFailed)
	m.wantCommitted(t, paid)

	// The balance is now 90.
	m.wantCommitted(t, paid)
	wantOutcome(t, m.send(early), ResultState, Aborted, ReasonConditionFailed)

	// Conditions are part of the content.
	wantOutcome(t, m.send(Link(transfer{id: 1, from: 1, to: 2, amount: 10}.record())), ResultConflict, Aborted, ReasonIDConflict)
	wantOutcome(t, m.send(transfer{id: 1, from: 1, to: 2, amount: 10}.when(between(1, 90, 100))), ResultConflict, Aborted, ReasonIDConflict)
}

func TestConditionMustHoldForEveryOutcomeOfPreparedTransfers(t *testing.T) {
	for name, c := range map[string]struct {
		condition Condition
		code      ResultCode
		state     TransferState
		reason    Reason
	}{
		"all outcomes":         {between(1, 88, 103), ResultState, Committed, ReasonNone},
		"not with the debits":  {between(1, 89, 103), ResultDefer, None, ReasonConditionFailed},
		"not with the credit":  {between(1, 88, 102), ResultDefer, None, ReasonConditionFailed},
		"only with the credit": {between(1, 103, 200), ResultDefer, None, ReasonConditionFailed},
		"above all outcomes":   {between(1, 104, 200), ResultState, Aborted, ReasonConditionFailed},
		"below all outcomes":   {between(1, 0, 87), ResultState, Aborted, ReasonConditionFailed},
	} {
		t.Run(name, func(t *testing.T) {
			// A credit of 3, a debit of 5 and a capture of 7 are prepared.
			m := conditionShard()
			m.prepare(transfer{id: 1, from: 11, to: 1, amount: 3}.record())
			m.prepare(transfer{id: 2, from: 1, to: 11, amount: 5}.record())
			hold := m.transfer(Transfer{ID: testID(3), Kind: KindHold, Debit: 1, Credit: 11, Amount: Units(20), UserData: MaxHoldEnd}.Record())
			capture := Transfer{ID: testID(4), Kind: KindCapture, Debit: 1, Credit: 11, Amount: Units(7), UserData: hold.Row + 1}.Record()
			wantOutcome(t, m.prepare(capture), ResultState, Prepared, ReasonNone)

			// Settling changes nothing while they stay undecided.
			op := transfer{id: 5, from: 1, to: 2, amount: 1}.when(c.condition)
			wantOutcome(t, m.sendSettled(op, afterSettling), c.code, c.state, c.reason)
		})
	}
}

func TestOnlyAVoteWithAHigherIDGivesWay(t *testing.T) {
	rival := transfer{id: 5, from: 11, to: 1, amount: 1}
	for name, c := range map[string]struct {
		rival    Operation
		own      transfer
		settled  shard.Account
		givesWay bool
	}{
		"a higher id":       {rival.when(between(11, 0, 0)), transfer{id: 6, from: 1, to: 11, amount: 1}, afterSettling, true},
		"before settling":   {rival.when(between(11, 0, 0)), transfer{id: 6, from: 1, to: 11, amount: 1}, 0, false},
		"a lower id":        {rival.when(between(11, 0, 0)), transfer{id: 4, from: 1, to: 11, amount: 1}, afterSettling, false},
		"within the shard":  {rival.when(between(11, 0, 0)), transfer{id: 6, from: 1, to: 2, amount: 1}, afterSettling, false},
		"an ordinary rival": {Link(rival.record()), transfer{id: 6, from: 1, to: 11, amount: 1}, afterSettling, false},
	} {
		t.Run(name, func(t *testing.T) {
			m := conditionShard()
			wantOutcome(t, m.send(c.rival), ResultState, Prepared, ReasonNone)
			m.State = viaCheckpoint(t, m.State)
			got := m.sendSettled(c.own.when(between(1, 100, 100)), c.settled)
			if c.givesWay {
				wantOutcome(t, got, ResultState, Aborted, ReasonConditionFailed)
			} else {
				wantOutcome(t, got, ResultDefer, None, ReasonConditionFailed)
			}
		})
	}
}

func TestConditionIsNotEvaluatedAfterTheVote(t *testing.T) {
	m := conditionShard()
	op := transfer{id: 1, from: 1, to: 11, amount: 10}.when(between(1, 100, 100)).WithText("rent")
	wantOutcome(t, m.send(op), ResultState, Prepared, ReasonNone)

	// A fee comes after the commit point, but is posted first.
	m.wantCommitted(t, Link(transfer{id: 2, from: 1, to: shard.Fees, amount: 1}.record()))
	m.decideBy(op, 2, FactCommitted)
	m.wantCommitted(t, op)
	m.wantReplayable(t)
}

func TestRefundWithConditionsCountsTowardsItsPayment(t *testing.T) {
	m := conditionShard()
	payment := Link(transfer{id: 1, from: 1, to: 2, amount: 10}.record())
	m.wantCommitted(t, payment)
	m.wantCommitted(t, mustRefund(t, 2, payment, 4).WithConditions([]Condition{between(2, 110, 110)}))

	wantOutcome(t, m.send(mustRefund(t, 3, payment, 7)), ResultState, Aborted, ReasonRefundExceeded)
	m.wantCommitted(t, mustRefund(t, 4, payment, 6))
	m.wantReplayable(t)
}

func TestConditionsNeedTheirFormatLevel(t *testing.T) {
	m := open(1, 100)
	m.do(changeCommand(RaiseLevel(LevelConditions - 1)))
	op := transfer{id: 1, from: 1, to: 2, amount: 10}.when(between(1, 100, 100))
	wantOutcome(t, m.send(op), ResultNoEffect, None, ReasonBadFlags)
}

func TestMalformedConditions(t *testing.T) {
	own := func(n uint64) shard.Account { return shard.InSeries(7, n) }
	pay := transfer{id: 1, from: own(1), to: 2, amount: 1}
	zero := func(accounts ...shard.Account) (conditions []Condition) {
		for _, a := range accounts {
			conditions = append(conditions, between(a, 0, 0))
		}
		return conditions
	}
	changed := func(change func(*Transfer)) Operation {
		return Link(edit(pay.record(), change)).WithConditions(zero(2))
	}
	withByte := func(offset int, value byte) Operation {
		op := pay.when(zero(2)...)
		op[1][offset] = value
		return op
	}
	good := pay.when(zero(own(1), own(2))...)
	for name, c := range map[string]struct {
		op   Operation
		want Reason
	}{
		"four accounts in no part":  {pay.when(zero(own(5), own(4), own(3), own(2))...), ReasonNone},
		"five accounts":             {pay.when(zero(own(1), own(2), own(3), own(4), own(5))...), ReasonBadParts},
		"an account twice":          {pay.when(zero(2, 2)...), ReasonBadParts},
		"two owners":                {pay.when(zero(own(1), 2)...), ReasonBadParts},
		"an owner in no part":       {pay.when(zero(3)...), ReasonBadParts},
		"a company account":         {transfer{id: 1, from: 1, to: shard.Fees, amount: 1}.when(zero(shard.Fees)...), ReasonBadParts},
		"no bound":                  {pay.when(Condition{Account: 2}), ReasonBadAmount},
		"reversed bounds":           {pay.when(between(2, 1, 0)), ReasonBadAmount},
		"everything available":      {changed(func(x *Transfer) { x.All, x.Amount = true, Amount{} }), ReasonBadParts},
		"a hold":                    {changed(func(x *Transfer) { x.Kind, x.UserData = KindHold, MaxHoldEnd }), ReasonBadParts},
		"unsorted":                  {Link(good[0], good[2], good[1]), ReasonBadParts},
		"before a part":             {Link(good[0], good[1], good[0]), ReasonBadParts},
		"alone":                     {Link(good[1]), ReasonBadParts},
		"another id":                {withByte(0, 9), ReasonBadFlags},
		"a byte of the commit time": {withByte(44, 1), ReasonBadFlags},
		"minus zero":                {withByte(codeOffset, 15), ReasonBadFlags},
		"the flag of a link":        {withByte(62, byte(FlagRefund)), ReasonBadID},
	} {
		require.Equal(t, c.want, Check(c.op), name)
	}
}

func TestLargestOperationWithConditions(t *testing.T) {
	owner := shard.InSeries(7, 1)
	payment := Link(slices.Repeat([]Record{transfer{id: 1, from: owner, to: 2, amount: 1}.record()}, MaxParts)...)
	highest := MaxMoved.Big()
	var conditions []Condition
	for i := range shard.Account(MaxConditions) {
		conditions = append(conditions, Condition{Account: owner + i, Min: new(big.Int).Neg(highest), Max: highest})
	}
	op := mustRefund(t, 2, payment, slices.Repeat([]uint64{1}, MaxParts)...).WithConditions(conditions).WithText("back")

	require.Equal(t, ReasonNone, Check(op))
	require.Len(t, op.WithoutText(), MaxDigested)
	require.Len(t, op.Parts(), MaxParts)
	require.Len(t, op.RefundedLegs(), MaxParts)
	require.Equal(t, conditions, op.Conditions())
	require.Equal(t, "back", op.Text())
}
