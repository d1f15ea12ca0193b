package ledger

import (
	"testing"

	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"

	"raftbank/internal/core/shard"
)

// A hold sets money aside for a payee, and a capture pays from it. An adjustment increases or
// decreases the hold, under an id of its own. A hold of "up to" an amount (UpTo) takes what is
// available if that is less. See docs/internals/protocol/holds.md.

// card is a shard on which account 1 has a balance of 100. place gives that account a hold for
// account 11, which is on another shard.
type card struct {
	*machine
	t      failer
	hold   Record // the request that placed the hold
	row    uint64 // the hold's row in the history
	lastID uint64
}

func newCard(t failer) *card {
	c := &card{machine: open(1, 100), t: t, lastID: 1}
	c.raiseToCorrections()
	return c
}

// holdRequest asks for an amount, or for as much of it as is available.
type holdRequest struct {
	amount uint64
	upTo   bool
}

// place requests the hold, under id 1. UserData is its expiry: second 100.
func (c *card) place(q holdRequest) Result {
	c.hold = Transfer{ID: testID(1), Debit: 1, Credit: 11, Amount: Units(q.amount), UserData: 100, Kind: KindHold, UpTo: q.upTo}.Record()
	r := c.transfer(c.hold)
	c.row = r.Row
	return r
}

// record returns an adjustment or a capture with a new id. Here UserData names the hold, by its row
// plus one.
func (c *card) record(kind Kind, amount uint64) Record {
	c.lastID++
	return Transfer{ID: testID(c.lastID), Debit: 1, Credit: 11, Amount: Units(amount), UserData: c.row + 1, Kind: kind}.Record()
}

func (c *card) forcedIncrease(amount uint64) Record {
	return edit(c.record(KindIncrease, amount), func(t *Transfer) { t.Terms.Force = true })
}

// want checks a result's reason and Result.Available. After a refusal for insufficient funds, that
// field is the amount that was available. After an accepted adjustment or UpTo hold, it is the
// amount that was applied.
func (c *card) want(r Result, reason Reason, amount uint64) {
	require.Equal(c.t, ResultState, r.Code)
	require.Equal(c.t, reason, r.Reason)
	require.Equal(c.t, Units(amount), r.Available)
}

func (c *card) wantDeferred(r Result) {
	require.Equal(c.t, ResultDefer, r.Code)
}

// holdAmounts are the expected amounts of a hold.
type holdAmounts struct {
	amount, rest uint64
}

// wantHold checks the hold's adjusted amount, and the rest that has not been captured. The hold
// must have ended if the rest is 0.
func (c *card) wantHold(want holdAmounts) {
	h, active := c.Hold(testID(1))
	if !active {
		h, _ = c.EndedHold(testID(1))
	}
	a, _ := c.Account(1)
	require.Equal(c.t, Units(want.amount), h.Amount)
	require.Equal(c.t, Units(want.rest), h.Rest)
	require.Equal(c.t, h.Rest, a.Held)
	require.Equal(c.t, want.rest > 0, active)
}

func (c *card) configure(state AccountState, creditLine Amount) {
	a, _ := c.Account(1)
	settings := Settings{Account: 1, State: state, CreditLine: creditLine, Version: a.Version}
	require.Equal(c.t, ResultChanged, c.do(changeCommand(settings.Change())).Code, "settings")
}

func TestAdjustmentAppliesOnce(t *testing.T) {
	c := newCard(t)
	c.place(holdRequest{amount: 50})
	more, less := c.record(KindIncrease, 20), c.record(KindDecrease, 5)
	for range 2 {
		c.want(c.transfer(more), ReasonNone, 20)
		c.want(c.transfer(less), ReasonNone, 5)
		c.want(c.transfer(c.hold), ReasonNone, 0)
		c.wantHold(holdAmounts{amount: 65, rest: 65}) // 50 + 20 - 5, also after the retries
	}
	r := c.transfer(edit(more, func(t *Transfer) { t.Kind = KindDecrease }))
	require.Equal(t, ResultConflict, r.Code, "a decrease under the id of an increase")
}

func TestRefusedIncreaseLeavesTheHold(t *testing.T) {
	c := newCard(t)
	c.place(holdRequest{amount: 50})
	c.want(c.transfer(c.record(KindIncrease, 51)), ReasonInsufficientFunds, 50)
	c.want(c.transfer(edit(c.record(KindIncrease, 1), func(t *Transfer) { t.Debit = 2 })), ReasonNoHold, 0)
	c.want(c.transfer(edit(c.forcedIncrease(1), func(t *Transfer) { t.Amount = MaxMoved })), ReasonOverflow, 0)
	c.configure(AccountNoDebits, Amount{})
	c.want(c.transfer(c.record(KindIncrease, 1)), ReasonNoDebits, 0)
	c.timeNs = 100e9 // the hold has expired
	c.want(c.transfer(c.forcedIncrease(1)), ReasonNoHold, 0)
	c.wantHold(holdAmounts{amount: 50, rest: 50})
}

func TestForcedIncreaseSkipsFundsAndFreeze(t *testing.T) {
	c := newCard(t)
	c.place(holdRequest{amount: 50})
	c.configure(AccountNoDebits, Amount{})
	c.want(c.transfer(c.forcedIncrease(80)), ReasonNone, 80)
	c.want(c.transfer(c.record(KindDecrease, 40)), ReasonNone, 40)
	c.wantHold(holdAmounts{amount: 90, rest: 90})
	c.wantReplayable(t)
}

func TestIncreaseWaitsForPreparedCredit(t *testing.T) {
	c := newCard(t)
	c.place(holdRequest{amount: 100})
	credit, more := transfer{id: 90, from: 11, to: 1, amount: 5}.record(), c.record(KindIncrease, 5)
	c.prepare(credit)
	c.wantDeferred(c.transfer(more))

	// The increase lacks funds until the credit commits.
	funds := c.FundsFor(Operation{more}, 1)
	require.True(t, funds.Short())
	funds.Finish(Operation{credit}, Committed)
	require.False(t, funds.Short())

	// Settled names account 1: the leader has asked about the transfers prepared on it, so the
	// increase is now refused instead of deferred.
	c.want(c.do(Command{Kind: CmdTransfer, Records: []Record{more}, Settled: 1}), ReasonInsufficientFunds, 0)
}

// A prepared capture reserves 30 of a hold of 50. A decrease by 10 applies at once, but a decrease
// of everything must wait until the capture has committed or aborted.
func TestDecreaseLeavesWhatCapturesHaveReserved(t *testing.T) {
	for fact, captured := range map[Fact]uint64{FactYes: 30, FactAborted: 0} {
		c := newCard(t)
		c.place(holdRequest{amount: 50})
		capture, all := c.record(KindCapture, 30), c.record(KindDecrease, 999)
		c.prepare(capture)
		c.want(c.transfer(c.record(KindDecrease, 10)), ReasonNone, 10)
		c.wantDeferred(c.transfer(all))
		c.finish(capture, fact == FactYes, ShardFact{Shard: 2, Fact: fact})
		c.want(c.transfer(all), ReasonNone, 40-captured)
		c.wantHold(holdAmounts{amount: captured, rest: 0})
		c.wantReplayable(t)
	}
}

func TestUpToComparesRetriesByTheRequestedAmount(t *testing.T) {
	c := newCard(t)
	c.configure(AccountOpen, Units(20))
	c.want(c.place(holdRequest{amount: 500, upTo: true}), ReasonNone, 120) // the balance of 100 plus the credit line

	// Nothing is left for a second hold.
	c.want(c.transfer(edit(c.hold, func(t *Transfer) { t.ID = testID(90) })), ReasonInsufficientFunds, 0)

	// A retry returns the granted amount, even after the hold has ended.
	c.transfer(c.record(KindDecrease, 120))
	for _, retry := range []Operation{{c.hold}, Operation{c.hold}.WithText("x")} {
		c.want(c.do(Command{Kind: CmdTransfer, Records: retry}), ReasonNone, 120)
		o, _ := c.Lookup(testID(1))
		require.True(t, o.Matches(retry.Digest()), "a leader does not recognise the retry %v", retry)
	}

	// A request for the granted 120 is not a retry.
	for _, upTo := range []bool{false, true} {
		require.Equal(t, ResultConflict, c.place(holdRequest{amount: 120, upTo: upTo}).Code, "upTo %t", upTo)
	}
}

func TestUpToWaitsOnceForPreparedCredits(t *testing.T) {
	c := newCard(t)
	c.prepare(transfer{id: 90, from: 11, to: 1, amount: 5}.record())
	c.wantDeferred(c.place(holdRequest{amount: 500, upTo: true}))
	funds := c.FundsFor(Operation{c.hold}, 1)
	require.False(t, funds.Short(), "Short() = true, want false: a hold of up to 500 can take the available 100")

	// SettledOnce says that the request has already waited, so it now takes the available 100.
	c.want(c.do(Command{Kind: CmdTransfer, Records: []Record{c.hold}, Settled: SettledOnce}), ReasonNone, 100)
}

func TestAdjustmentsAndUpToNeedTheirLevel(t *testing.T) {
	c := &card{machine: open(1, 100), lastID: 1}
	c.do(changeCommand(RaiseLevel(LevelNames)))
	upTo := c.place(holdRequest{amount: 50, upTo: true})
	c.place(holdRequest{amount: 50})
	for i, r := range []Result{upTo, c.transfer(c.record(KindIncrease, 1)), c.transfer(c.record(KindDecrease, 1))} {
		require.Equal(t, ResultNoEffect, r.Code, "request %d", i)
	}
}

// After random adjustments, one per second, a replay, the reads of the history and a checkpoint
// must all agree with the live hold.
func TestAdjustedHoldsAgreeInReplayHistoryAndCheckpoint(t *testing.T) {
	rapid.Check(t, func(rt *rapid.T) {
		c := newCard(rt)
		c.hold = Transfer{ID: testID(1), Debit: 1, Credit: 11, Amount: MaxMoved, UserData: 100, Kind: KindHold, UpTo: true}.Record()
		c.row = c.transfer(c.hold).Row
		held := []uint64{100} // the amount held at each second
		for now := int64(1); now < 6 && held[now-1] > 0; now++ {
			n, rest := rapid.Uint64Range(1, 120).Draw(rt, "amount"), held[now-1]
			op, after := Operation{c.forcedIncrease(n)}, rest+n
			if rapid.Bool().Draw(rt, "decrease") {
				op, after = Operation{c.record(KindDecrease, n)}, rest-min(n, rest)
			}
			extension := Transfer{ID: testID(1), Debit: 1, UserData: uint64(100 + now), Kind: KindExtend}.Record()
			c.at(now*1e9, Command{Kind: CmdTransfer, Records: append(op.WithText(rapid.StringMatching(`x{0,70}`).Draw(rt, "text")), extension)})
			c.wantHold(holdAmounts{amount: after, rest: after})
			held = append(held, after)
		}
		c.wantReplayable(t)
		c.wantPast(held)
		live, _ := c.Hold(testID(1))
		saved, _ := viaCheckpoint(t, c.State).Hold(testID(1))
		require.Equal(rt, live, saved)
	})
}

// wantPast checks the rows, the statement and the past balances against what was held at each time.
func (c *card) wantPast(held []uint64) {
	for _, row := range c.Rows(c.row, 99) {
		var read Row
		err := read.Decode(c.RawRows(row.Position, 1))
		read.Position = row.Position
		require.NoError(c.t, err, "row %d", row.Position)
		require.Equal(c.t, row, read, "row %d", row.Position)
		if row.Record.ID() != testID(1) {
			continue
		}
		h, second := c.HoldAt(&row), row.TimeNs/1e9
		rows, more := c.Adjustments(&h, 3)
		require.Equal(c.t, Units(held[second]), h.Amount, "at %d", second)
		require.Equal(c.t, min(3, second), int64(len(rows)), "at %d", second)
		require.Equal(c.t, second > 3, more, "at %d", second)
	}
	_, _, err := c.Statement(1, 0, nil, 99)
	require.NoError(c.t, err, "statement")
	for at, want := range held {
		w := c.Rewind([]shard.Account{1})
		_, _, err := c.Archive().Rewind(w, int64(at+1)*1e9-1, 999, nil)
		require.NoError(c.t, err, "held at %d", at)
		require.Equal(c.t, Units(want), w[0].Sums.Held, "held at %d", at)
	}
}
