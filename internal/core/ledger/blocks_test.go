package ledger

import (
	"slices"
	"testing"

	"github.com/stretchr/testify/require"
)

func (o *owners) block(name string, state AccountState) {
	o.do(changeCommand(Freeze{Account: o.numbers[name], State: state}.Change()))
}

// wantReason sends an operation, and requires a recorded outcome. ReasonNone means a commit.
func (o *owners) wantReason(t *testing.T, op Operation, want Reason) {
	t.Helper()
	got := o.send(op)
	require.Equal(t, ResultState, got.Code)
	require.Equal(t, want, got.Reason)
}

func TestNoPartPaysAnAccountWithoutCredits(t *testing.T) {
	for name, c := range map[string]struct {
		state AccountState // of hotel:eur
		parts string
	}{
		"passed on whole":       {AccountNoCredits, "bob:eur hotel:eur 9, hotel:eur @world 9"},
		"passed on with more":   {AccountNoCredits, "bob:eur hotel:eur 9, hotel:eur eva:eur 10"},
		"a capture":             {AccountNoCredits, "bob:eur hotel:eur 9 held, hotel:eur eva:eur 9"},
		"cashback":              {AccountNoCredits, "hotel:eur bob:eur 9, @fees hotel:eur 1"},
		"a fee of a frozen one": {AccountFrozen, "bob:eur hotel:eur 9 held, hotel:eur @fees 9"},
	} {
		t.Run(name, func(t *testing.T) {
			o := newOwners(t, LevelSafeguards)
			early := o.operation(c.parts)
			late := o.operation(c.parts)
			reversed := o.operation(c.parts)
			slices.Reverse(reversed)
			o.block("hotel:eur", c.state)

			// The level before looks only at the net amount.
			o.wantReason(t, early, ReasonNone)

			// After the upgrade, the parts are refused in either order.
			o.do(changeCommand(RaiseLevel(LevelBlocks)))
			o.wantReason(t, late, ReasonNoCredits)
			o.wantReason(t, Link(reversed...), ReasonNoCredits)

			// The earlier payment keeps its answer, and the history can be replayed.
			o.wantReason(t, early, ReasonNone)
			o.wantReplayable(t)
		})
	}
}

func TestAccountWithoutCreditsStillPaysAndRefunds(t *testing.T) {
	o := newOwners(t, Level)
	sale := o.operation("bob:eur hotel:eur 50, hotel:eur @fees 2")
	o.wantReason(t, sale, ReasonNone)
	o.block("hotel:eur", AccountNoCredits)

	// It pays, also through a hold.
	o.wantReason(t, o.operation("hotel:eur bob:eur 5, hotel:eur @fees 1"), ReasonNone)
	o.wantReason(t, o.operation("hotel:eur bob:eur 5 held"), ReasonNone)

	// It gets its fee back with a refund of the sale, but not alone.
	o.wantReason(t, mustRefund(t, o.nextID(), sale, 0, 2), ReasonNoCredits)
	o.wantReason(t, mustRefund(t, o.nextID(), sale, 50, 2), ReasonNone)

	// A forced payment passes through it.
	forced := o.operation("bob:eur hotel:eur 9, hotel:eur eva:eur 9")
	forced.SetTerms(Terms{Force: true})
	o.wantReason(t, forced, ReasonNone)
}

// openSalesAccount opens the liability @sales, and returns the entry that marks it as a payout account.
func (o *owners) openSalesAccount(t *testing.T) ChartEntry {
	sales := o.Chart().NextNumber()
	o.numbers["@sales"] = sales
	o.addEntries(t, ChartEntry{Kind: ChartOpen, Account: sales, Type: TypeLiability, Text: "@sales"})
	return ChartEntry{Kind: ChartPayout, Account: sales}
}

func TestMarkedAccountIsNotPaidAsAFee(t *testing.T) {
	const passOn = "bob:eur hotel:eur 9 held, hotel:eur @sales 9"
	o := newOwners(t, Level)
	o.openCompanyAccounts(t)
	mark := o.openSalesAccount(t)
	o.block("hotel:eur", AccountNoDebits)

	// Without the mark, @sales cannot be told from @vat.
	o.wantReason(t, o.operation(passOn), ReasonNone)

	// The mark survives a change of the type and a restart.
	o.addEntries(t, mark, ChartEntry{Kind: ChartType, Account: mark.Account, Type: TypeRevenue})
	o.State = viaCheckpoint(t, o.State)
	o.wantReason(t, o.operation(passOn), ReasonNoDebits)

	// A sale with a fee and a tax still commits, as does a settlement with a fee.
	o.wantReason(t, o.operation("bob:eur hotel:eur 9, hotel:eur @fees 1, hotel:eur @vat 2"), ReasonNone)
	o.wantReason(t, o.operation("@sales hotel:eur 9, hotel:eur @fees 1"), ReasonNone)

	// The mark can be removed.
	o.addEntries(t, ChartEntry{Kind: ChartNoPayout, Account: mark.Account})
	o.wantReason(t, o.operation(passOn), ReasonNone)
	o.wantReplayable(t)
}

func TestPayoutMarkLeavesRefundsAlone(t *testing.T) {
	o := newOwners(t, Level)
	mark := o.openSalesAccount(t)
	o.addEntries(t, mark)
	require.True(t, o.Chart().Refundable(mark.Account))

	// A refund returns money to @sales through the blocked account that it came through.
	payment := o.operation("@sales hotel:eur 9, hotel:eur bob:eur 9")
	o.wantReason(t, payment, ReasonNone)
	o.block("hotel:eur", AccountNoDebits)
	o.wantReason(t, mustRefund(t, o.nextID(), payment, 9, 9), ReasonNone)
}

func TestPayoutMarkNeedsItsLevel(t *testing.T) {
	o := newOwners(t, LevelSafeguards)
	mark := o.openSalesAccount(t)
	require.Equal(t, ResultNoEffect, o.do(changeCommand(mark.Change(0))).Code)
	require.False(t, o.Chart().Account(mark.Account).TakesPayouts())
}
