package ledger

import (
	"testing"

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

// place requests the hold, under id 1. UserData is its expiry: second 100.
func (c *card) place(amount uint64, upTo bool) Result {
	c.hold = Transfer{ID: testID(1), Debit: 1, Credit: 11, Amount: Units(amount), UserData: 100, Kind: KindHold, UpTo: upTo}.Record()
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
	if r.Code != ResultState || r.Reason != reason || r.Available != Units(amount) {
		c.t.Fatalf("got %+v, want the reason %q and the amount %d", r, reason, amount)
	}
}

func (c *card) wantDeferred(r Result) {
	if r.Code != ResultDefer {
		c.t.Fatalf("got %+v, want it deferred", r)
	}
}

// wantHold checks the hold's adjusted amount, and the rest that has not been captured. The hold
// must have ended if the rest is 0.
func (c *card) wantHold(amount, rest uint64) {
	h, active := c.Hold(testID(1))
	if !active {
		h, _ = c.EndedHold(testID(1))
	}
	a, _ := c.Account(1)
	if h.Amount != Units(amount) || h.Rest != Units(rest) || a.Held != h.Rest || active != (rest > 0) {
		c.t.Fatalf("hold %+v, active %v, held %s; want %d of %d left", h, active, a.Held, rest, amount)
	}
}

func (c *card) configure(state AccountState, creditLine Amount) {
	a, _ := c.Account(1)
	settings := Settings{Account: 1, State: state, CreditLine: creditLine, Version: a.Version}
	if r := c.do(changeCommand(settings.Change())); r.Code != ResultChanged {
		c.t.Fatalf("settings: %+v, want ResultChanged", r)
	}
}

func TestAdjustmentAppliesOnce(t *testing.T) {
	c := newCard(t)
	c.place(50, false)
	more, less := c.record(KindIncrease, 20), c.record(KindDecrease, 5)
	for range 2 {
		c.want(c.transfer(more), ReasonNone, 20)
		c.want(c.transfer(less), ReasonNone, 5)
		c.want(c.transfer(c.hold), ReasonNone, 0)
		c.wantHold(65, 65) // 50 + 20 - 5, also after the retries
	}
	if r := c.transfer(edit(more, func(t *Transfer) { t.Kind = KindDecrease })); r.Code != ResultConflict {
		t.Errorf("a decrease under the id of an increase: got %+v, want ResultConflict", r)
	}
}

func TestRefusedIncreaseLeavesTheHold(t *testing.T) {
	c := newCard(t)
	c.place(50, false)
	c.want(c.transfer(c.record(KindIncrease, 51)), ReasonInsufficientFunds, 50)
	c.want(c.transfer(edit(c.record(KindIncrease, 1), func(t *Transfer) { t.Debit = 2 })), ReasonNoHold, 0)
	c.want(c.transfer(edit(c.forcedIncrease(1), func(t *Transfer) { t.Amount = MaxMoved })), ReasonOverflow, 0)
	c.configure(AccountNoDebits, Amount{})
	c.want(c.transfer(c.record(KindIncrease, 1)), ReasonNoDebits, 0)
	c.timeNs = 100e9 // the hold has expired
	c.want(c.transfer(c.forcedIncrease(1)), ReasonNoHold, 0)
	c.wantHold(50, 50)
}

func TestForcedIncreaseSkipsFundsAndFreeze(t *testing.T) {
	c := newCard(t)
	c.place(50, false)
	c.configure(AccountNoDebits, Amount{})
	c.want(c.transfer(c.forcedIncrease(80)), ReasonNone, 80)
	c.want(c.transfer(c.record(KindDecrease, 40)), ReasonNone, 40)
	c.wantHold(90, 90)
	c.wantReplayable(t)
}

func TestIncreaseWaitsForPreparedCredit(t *testing.T) {
	c := newCard(t)
	c.place(100, false)
	credit, more := testRecord(90, 11, 1, 5), c.record(KindIncrease, 5)
	c.prepare(credit)
	c.wantDeferred(c.transfer(more))
	funds := c.FundsFor(Operation{more}, 1)
	short := funds.Short()
	funds.Finish(Operation{credit}, Committed)
	if !short || funds.Short() {
		t.Errorf("the increase lacks funds: %v before the credit commits and %v after, want true and false", short, funds.Short())
	}
	// Settled names account 1: the leader has asked about the transfers prepared on it, so the
	// increase is now refused instead of deferred.
	c.want(c.do(Command{Kind: CmdTransfer, Records: []Record{more}, Settled: 1}), ReasonInsufficientFunds, 0)
}

// A prepared capture reserves 30 of a hold of 50. A decrease by 10 applies at once, but a decrease
// of everything must wait until the capture has committed or aborted.
func TestDecreaseLeavesWhatCapturesHaveReserved(t *testing.T) {
	for fact, captured := range map[Fact]uint64{FactYes: 30, FactAborted: 0} {
		c := newCard(t)
		c.place(50, false)
		capture, all := c.record(KindCapture, 30), c.record(KindDecrease, 999)
		c.prepare(capture)
		c.want(c.transfer(c.record(KindDecrease, 10)), ReasonNone, 10)
		c.wantDeferred(c.transfer(all))
		c.finish(capture, fact == FactYes, ShardFact{Shard: 2, Fact: fact})
		c.want(c.transfer(all), ReasonNone, 40-captured)
		c.wantHold(captured, 0)
		c.wantReplayable(t)
	}
}

func TestUpToComparesRetriesByTheRequestedAmount(t *testing.T) {
	c := newCard(t)
	c.configure(AccountOpen, Units(20))
	c.want(c.place(500, true), ReasonNone, 120) // the balance of 100 plus the credit line
	c.want(c.transfer(edit(c.hold, func(t *Transfer) { t.ID = testID(90) })), ReasonInsufficientFunds, 0)
	c.transfer(c.record(KindDecrease, 120))
	for _, retry := range []Operation{{c.hold}, Operation{c.hold}.WithText("x")} {
		c.want(c.do(Command{Kind: CmdTransfer, Records: retry}), ReasonNone, 120)
		if o, _ := c.Lookup(testID(1)); !o.Matches(retry.Digest()) {
			t.Errorf("a leader does not recognise the retry %v", retry)
		}
	}
	for _, upTo := range []bool{false, true} {
		if r := c.place(120, upTo); r.Code != ResultConflict {
			t.Errorf("a retry with the granted 120 instead of the requested 500: got %+v, want ResultConflict", r)
		}
	}
}

func TestUpToWaitsOnceForPreparedCredits(t *testing.T) {
	c := newCard(t)
	c.prepare(testRecord(90, 11, 1, 5))
	c.wantDeferred(c.place(500, true))
	if funds := c.FundsFor(Operation{c.hold}, 1); funds.Short() {
		t.Error("Short() = true, want false: a hold of up to 500 can take the available 100")
	}
	// SettledOnce says that the request has already waited, so it now takes the available 100.
	c.want(c.do(Command{Kind: CmdTransfer, Records: []Record{c.hold}, Settled: SettledOnce}), ReasonNone, 100)
}

func TestAdjustmentsAndUpToNeedTheirLevel(t *testing.T) {
	c := &card{machine: open(1, 100), lastID: 1}
	c.do(changeCommand(RaiseLevel(LevelNames)))
	upTo := c.place(50, true)
	c.place(50, false)
	for _, r := range []Result{upTo, c.transfer(c.record(KindIncrease, 1)), c.transfer(c.record(KindDecrease, 1))} {
		if r.Code != ResultNoEffect {
			t.Errorf("got %+v, want no effect", r)
		}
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
			c.wantHold(after, after)
			held = append(held, after)
		}
		c.wantReplayable(t)
		c.wantPast(held)
		live, _ := c.Hold(testID(1))
		if saved, _ := viaCheckpoint(t, c.State).Hold(testID(1)); saved != live {
			rt.Fatalf("a checkpoint has %+v, want %+v", saved, live)
		}
	})
}

// wantPast checks the rows, the statement and the past balances against what was held at each time.
func (c *card) wantPast(held []uint64) {
	for _, row := range c.Rows(c.row, 99) {
		var read Row
		err := read.Decode(c.RawRows(row.Position, 1))
		read.Position = row.Position
		if err != nil || read != row {
			c.t.Fatalf("stored %+v, read %+v: %v", row, read, err)
		}
		if row.Record.ID() != testID(1) {
			continue
		}
		h, second := c.HoldAt(&row), row.TimeNs/1e9
		rows, more := c.Adjustments(&h, 3)
		if h.Amount != Units(held[second]) || int64(len(rows)) != min(3, second) || more != (second > 3) {
			c.t.Fatalf("at %d: %+v with %d adjustments, want %d", second, h, len(rows), held[second])
		}
	}
	if _, _, err := c.Statement(1, 0, nil, 99); err != nil {
		c.t.Fatalf("statement: %v", err)
	}
	for at, want := range held {
		w := c.Rewind([]shard.Account{1})
		if _, _, err := c.Archive().Rewind(w, int64(at+1)*1e9-1, 999, nil); err != nil || w[0].Sums.Held != Units(want) {
			c.t.Fatalf("held at %d: %s, want %d: %v", at, w[0].Sums.Held, want, err)
		}
	}
}
