package ledger

import (
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"raftbank/internal/core/shard"
)

// owners is a bank of one shard whose named accounts begin with 100 each.
type owners struct {
	*machine
	numbers map[string]shard.Account
	lastID  uint64
}

func newOwners(t *testing.T, level uint32) *owners {
	o := &owners{machine: openIn(mapOf(1), 1, 100)}
	o.numbers = map[string]shard.Account{"@world": shard.World, "@fees": shard.Fees, "1": 1, "2": 2}
	o.do(changeCommand(RaiseLevel(level)))
	for _, name := range []string{"eva:eur", "eva:save", "eva", "hotel:eur", "bob:eur"} {
		o.numbers[name] = o.do(changeCommand(Opening{Name: name}.Change())).Account
		o.wantCommitted(t, o.operation("@world "+name+" 100"))
	}
	return o
}

func (o *owners) nextID() uint64 {
	o.lastID++
	return o.lastID
}

// operation parses parts of the form "FROM TO AMOUNT", separated by commas. If a part ends with
// "held", it places a hold and makes the part a capture of that hold.
func (o *owners) operation(text string) (op Operation) {
	id := testID(o.nextID())
	for part := range strings.SplitSeq(text, ",") {
		words := strings.Fields(part)
		units, _ := strconv.ParseUint(words[2], 10, 64)
		x := Transfer{ID: id, Debit: o.numbers[words[0]], Credit: o.numbers[words[1]], Amount: Units(units)}
		if len(words) > 3 {
			hold := Transfer{ID: testID(o.nextID()), Debit: x.Debit, Credit: x.Credit, Amount: x.Amount, UserData: 100, Kind: KindHold}
			x.Kind = KindCapture
			x.UserData = o.transfer(hold.Record()).Row + 1
		}
		op = append(op, x.Record())
	}
	return Link(op...)
}

func (o *owners) blockDebits(names ...string) {
	for _, name := range names {
		o.do(changeCommand(Freeze{Account: o.numbers[name], State: AccountNoDebits}.Change()))
	}
}

func TestMoneyDoesNotPassThroughAFrozenAccount(t *testing.T) {
	for parts, want := range map[string]Reason{
		"eva:eur eva:save 9 held":                                       ReasonNone,
		"eva:eur eva:save 9 held, eva:save hotel:eur 9":                 ReasonNoDebits,
		"eva:eur eva:save 9 held, eva:save @fees 9":                     ReasonNoDebits,
		"eva:eur eva:save 9 held, eva:save eva 9":                       ReasonNoDebits,
		"eva:eur hotel:eur 9 held, hotel:eur bob:eur 9":                 ReasonNone,
		"bob:eur eva:eur 9, eva:eur hotel:eur 1":                        ReasonNoDebits,
		"bob:eur eva:eur 9, eva:eur @fees 9":                            ReasonNone,
		"bob:eur eva:eur 9 held, eva:eur @fees 1":                       ReasonNone,
		"@world eva:eur 9, eva:eur @fees 1":                             ReasonNone,
		"eva eva:eur 9, eva:eur @fees 1":                                ReasonNoDebits,
		"eva eva:eur 9, 2 eva:eur 2, eva:eur @fees 1, eva:eur @world 1": ReasonNone,
		"eva eva:eur 9, 2 eva:eur 2, eva:eur @fees 1, eva:eur @world 2": ReasonNoDebits,
		"2 1 9, 1 @fees 1":                                              ReasonNone,
	} {
		// The rule applies from LevelControls on, in any order of the parts.
		for level, want := range map[uint32]Reason{LevelCorrections: ReasonNone, LevelControls: want} {
			o := newOwners(t, level)
			op, reversed := o.operation(parts), o.operation(parts)
			slices.Reverse(reversed)
			o.blockDebits("eva:eur", "eva:save", "1")
			for _, op := range []Operation{op, Link(reversed...)} {
				got := o.send(op)
				require.Equal(t, ResultState, got.Code, "level %d, %s", level, parts)
				require.Equal(t, want, got.Reason, "level %d, %s", level, parts)
			}

			// A retry after the upgrade has the same outcome.
			o.do(changeCommand(RaiseLevel(Level)))
			require.Equal(t, want, o.send(op).Reason, "level %d, %s", level, parts)
			o.wantReplayable(t)
		}
	}
}

// openCompanyAccounts adds an account for each case of AlwaysTakesPayouts.
func (o *owners) openCompanyAccounts(t *testing.T) {
	o.numbers["@fx"] = shard.Exchange
	for _, a := range []CompanyAccount{
		{Name: "@processor", Type: TypeAsset},
		{Name: "@network", Type: TypeLiability, NoRefund: true},
		{Name: "@vat", Type: TypeLiability},
		{Name: "@commission", Type: TypeRevenue, NoRefund: true},
	} {
		number := o.Chart().NextNumber()
		o.numbers[a.Name] = number
		o.addEntries(t, ChartEntry{Kind: ChartOpen, Account: number, Type: a.Type, Text: a.Name})
		if a.NoRefund {
			o.addEntries(t, ChartEntry{Kind: ChartNoRefund, Account: number})
		}
	}
	// @world and @fx are recognized by their account numbers, whatever types they have.
	o.addEntries(t, ChartEntry{Kind: ChartType, Account: shard.World, Type: TypeEquity})
	o.addEntries(t, ChartEntry{Kind: ChartType, Account: shard.Exchange, Type: TypeRevenue})
}

func TestFrozenAccountIsNotPaidOut(t *testing.T) {
	for parts, want := range map[string]Reason{
		"bob:eur eva:eur 9 held, eva:eur @world 9":                    ReasonNoDebits,
		"bob:eur eva:eur 9, eva:eur @fx 1":                            ReasonNoDebits,
		"bob:eur eva:eur 9, eva:eur @processor 1":                     ReasonNoDebits,
		"bob:eur eva:eur 9, eva:eur @fees 1, eva:eur @network 1":      ReasonNoDebits,
		"bob:eur eva:eur 9, eva:eur @vat 1, eva:eur @commission 1":    ReasonNone,
		"eva:eur @network 9 held":                                     ReasonNone,
		"eva:eur @network 9 held, @network eva:eur 1, eva:eur @vat 1": ReasonNone,
		"@processor eva:eur 9, eva:eur @processor 9":                  ReasonNone,
		"@processor eva:eur 9, eva:eur @world 1":                      ReasonNoDebits,
		"@world eva 9, bob:eur eva:eur 9, eva:eur @world 9":           ReasonNoDebits,
		"@fx eva:eur 3, 2 eva:eur 9, eva:eur @fx 2, eva:eur @fx 2":    ReasonNoDebits,
		"bob:eur eva:eur 9, bob:eur @world 9":                         ReasonNone,
	} {
		// The rule applies from LevelSafeguards on.
		for level, want := range map[uint32]Reason{LevelControls: ReasonNone, LevelSafeguards: want} {
			o := newOwners(t, level)
			o.openCompanyAccounts(t)
			op, forced := o.operation(parts), o.operation(strings.ReplaceAll(parts, " held", ""))
			o.blockDebits("eva:eur")
			got := o.send(op)
			require.Equal(t, ResultState, got.Code, "level %d, %s", level, parts)
			require.Equal(t, want, got.Reason, "level %d, %s", level, parts)

			// A retry after the upgrade has the same outcome.
			o.do(changeCommand(RaiseLevel(Level)))
			require.Equal(t, want, o.send(op).Reason, "level %d, %s", level, parts)

			// With force, the same parts commit.
			forced.SetTerms(Terms{Force: true})
			o.wantCommitted(t, forced)
			o.wantReplayable(t)
		}
	}
}

func TestForcedMoneyPassesThroughAFrozenAccount(t *testing.T) {
	o := newOwners(t, Level)
	o.blockDebits("eva:eur")
	op := o.operation("bob:eur eva:eur 9, eva:eur hotel:eur 9")
	op.SetTerms(Terms{Force: true})
	o.wantCommitted(t, op)
}

func TestRefundWithinOneOwnerObeysCaps(t *testing.T) {
	const circle = "eva:save eva:eur 50, eva:eur eva:save 50"
	for name, c := range map[string]struct {
		payment string
		amounts []uint64
		terms   Terms
		want    Reason
	}{
		"up to the cap":         {circle, []uint64{10}, Terms{}, ReasonNone},
		"one more":              {circle, []uint64{11}, Terms{}, ReasonMaxBalance},
		"the whole circle":      {circle, []uint64{50, 50}, Terms{}, ReasonNone},
		"with overdraw":         {circle, []uint64{11}, Terms{Overdraw: true}, ReasonMaxBalance},
		"forced":                {circle, []uint64{50}, Terms{Force: true}, ReasonNone},
		"from a shop":           {"eva:save hotel:eur 50, @world eva:save 50", []uint64{50}, Terms{}, ReasonNone},
		"beside a shop's":       {"eva:save hotel:eur 50, eva:save eva 20, @world eva:save 70", []uint64{50, 10}, Terms{}, ReasonNone},
		"too much beside it":    {"eva:save hotel:eur 50, eva:save eva 20, @world eva:save 70", []uint64{50, 11}, Terms{}, ReasonMaxBalance},
		"passed on to a payer":  {"bob:eur eva:save 50, eva:save eva 50", []uint64{50, 50}, Terms{}, ReasonNone},
		"more than the payment": {circle, []uint64{51}, Terms{}, ReasonRefundExceeded},
	} {
		// After each payment, eva:save has 100 again, which is 10 below its cap.
		o := newOwners(t, Level)
		o.setCap(o.numbers["eva:save"], capAt(110))
		payment := o.operation(c.payment)
		o.wantCommitted(t, payment)
		refund := mustRefund(t, o.nextID(), payment, c.amounts...)
		refund.SetTerms(c.terms)
		funds := o.FundsFor(refund, o.numbers["eva:save"])
		got := o.send(refund)
		require.Equal(t, ResultState, got.Code, name)
		require.Equal(t, c.want, got.Reason, name)

		// A leader that had deferred the refund would come to the same answer.
		require.Equal(t, c.want != ReasonNone, funds.Short(), name)
		o.wantReplayable(t)
	}
}

func TestRefundAboveACapFromAnEarlierLevelReplays(t *testing.T) {
	o := newOwners(t, LevelCorrections)
	o.setCap(o.numbers["eva:save"], capAt(100))
	payment := o.operation("eva:save eva:eur 50, eva:eur eva:save 50")
	o.wantCommitted(t, payment)
	refund := mustRefund(t, o.nextID(), payment, 50)
	o.wantCommitted(t, refund)
	o.do(changeCommand(RaiseLevel(Level)))
	o.wantCommitted(t, refund)
	o.wantReplayable(t)
}

func forcedSweep(id uint64, to shard.Account) Record {
	return Transfer{ID: testID(id), Debit: 1, Credit: to, All: true, Terms: Terms{Force: true}}.Record()
}

func TestForcedSweepSkipsStatesAndNeverOverdraws(t *testing.T) {
	m := forcingShard(1)

	// Account 1 has 10, of which 2 are held. Both accounts are frozen, and the payee has a cap.
	m.transfer(authorize(1, 2))
	m.do(changeCommand(Settings{Account: 1, State: AccountFrozen, CreditLine: Units(50)}.Change()))
	m.do(changeCommand(Settings{Account: 2, State: AccountFrozen, SetsCap: true, Cap: capAt(0)}.Change()))
	wantOutcome(t, m.transfer(forcedSweep(1, 2)), ResultNoEffect, None, ReasonBadFlags)

	// From LevelControls on, the sweep takes the other 8, but nothing from the credit line.
	m.do(changeCommand(RaiseLevel(LevelControls)))
	m.wantCommitted(t, Link(forcedSweep(1, 2)))
	wantWallet(t, m.State, wallet{balance: 2, held: 2})
	wantOutcome(t, m.transfer(forcedSweep(2, 2)), ResultState, Aborted, ReasonInsufficientFunds)
	invented := Link(forcedSweep(3, 2)).WithAmount(Units(51))
	wantOutcome(t, m.send(invented), ResultState, Aborted, ReasonInsufficientFunds)

	// After the hold's release, a sweep to another shard takes the last 2.
	m.transfer(Transfer{ID: testID(authorization), Debit: 1, Kind: KindRelease}.Record())
	wantOutcome(t, m.transfer(forcedSweep(4, 11)), ResultState, Prepared, ReasonNone)
	m.decideBy(Link(forcedSweep(4, 11)).WithAmount(Units(2)), 2, FactCommitted)
	wantWallet(t, m.State, wallet{balance: 0, held: 0})
}

func TestForcedCaptureCannotTakeEverything(t *testing.T) {
	op := Link(forcedSweep(1, 2)).WithHoldLink(HoldLink{Hold: testID(authorization)})
	require.Equal(t, ReasonBadFlags, Check(op))
}
