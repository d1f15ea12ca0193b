package refund

import (
	"errors"
	"slices"
	"testing"

	"github.com/stretchr/testify/require"

	"raftbank/internal/core/ledger"
	"raftbank/internal/core/shard"
)

// Accounts 1 to 3 belong to ann, and 4 and 5 to the shop. All others are their own owners.
const (
	annGift, annEUR, annSavings = 1, 2, 3
	shop, shopCosts             = 4, 5
	platform, psp, seller, tax  = 6, 7, 8, 9
	world, fees, fx             = uint64(shard.World), uint64(shard.Fees), uint64(shard.Exchange)
)

// A testPart is a Part with a small amount, of which nothing is refunded.
type testPart struct{ from, to, amount uint64 }

func paymentOf(parts ...testPart) *Payment {
	p := &Payment{ID: ledger.TransferID{1}, Owners: map[shard.Account]string{1: "ann", 2: "ann", 3: "ann", 4: "shop", 5: "shop"}}
	for _, part := range parts {
		p.Parts = append(p.Parts, Part{From: shard.Account(part.from), To: shard.Account(part.to), Amount: ledger.Units(part.amount)})
	}
	return p
}

func units(numbers ...uint64) (amounts []ledger.Amount) {
	for _, n := range numbers {
		amounts = append(amounts, ledger.Units(n))
	}
	return amounts
}

func amount(n uint64) Request    { return Request{Amount: ledger.Units(n)} }
func total(n uint64) Request     { return Request{Total: ledger.Units(n)} }
func byPart(n ...uint64) Request { return Request{Amounts: units(n...)} }

var errExceeded = errors.New("a keeper would refuse the refund")

// refund plans a request, and records it in the payment if the keepers would accept it.
func (p *Payment) refund(q Request) ([]ledger.Amount, error) {
	plan, err := NewPlan(q, p)
	if err != nil {
		return nil, err
	}
	amounts, _, err := plan.amounts()
	if err != nil {
		return nil, err
	}
	for i, left := range p.Left() {
		if amounts[i].Cmp(left) > 0 {
			return amounts, errExceeded
		}
	}
	for i := range p.Parts {
		p.Parts[i].Refunded = p.Parts[i].Refunded.MustAdd(amounts[i])
	}
	p.Refunds = append(p.Refunds, amounts)
	return amounts, nil
}

func TestShares(t *testing.T) {
	type requests = []Request
	type parts = []testPart
	type numbers = []uint64
	twoShops := parts{{annEUR, seller, 4990}, {annEUR, shop, 6000}, {seller, fees, 145}, {shop, fees, 174}}
	for _, c := range []struct {
		name     string
		payment  parts // each is {from, to, amount}
		requests requests
		want     numbers // of the last request
		err      error
	}{
		{"one part", parts{{annEUR, shop, 2000}}, requests{amount(1250)}, numbers{1250}, nil},
		{"the payer paid the fee", parts{{annEUR, shop, 9500}, {annEUR, fees, 500}}, requests{amount(1000)}, numbers{950, 50}, nil},
		{"the shop paid the fee", parts{{annEUR, shop, 10000}, {shop, fees, 290}}, requests{amount(2500)}, numbers{2500, 73}, nil},
		{"the fee comes first", parts{{shop, fees, 290}, {annEUR, shop, 10000}}, requests{amount(200)}, numbers{6, 200}, nil},
		{"the shop paid the fee from another account", parts{{shopCosts, fees, 290}, {annEUR, shop, 10000}}, requests{amount(200)}, numbers{6, 200}, nil},
		{"the largest remainder gets the cent", parts{{2, 6, 10}, {2, 7, 20}, {2, 8, 70}}, requests{amount(9)}, numbers{1, 2, 6}, nil},
		{"the larger part wins a tie", parts{{annEUR, fees, 500}, {annEUR, shop, 9500}}, requests{amount(10)}, numbers{0, 10}, nil},
		{"then the lower account", parts{{2, 8, 100}, {2, 6, 100}, {2, 7, 100}}, requests{amount(100)}, numbers{33, 34, 33}, nil},
		{"a platform passes everything on", parts{{2, 6, 100}, {6, 7, 33}, {6, 8, 33}, {6, 9, 34}}, requests{amount(50)}, numbers{50, 17, 16, 17}, nil},

		{"two accounts of one owner", parts{{annGift, shop, 2000}, {annEUR, shop, 8000}}, requests{amount(1000)}, numbers{200, 800}, nil},
		{"a shortfall goes to the other part", parts{{annGift, shop, 2000}, {annEUR, shop, 8000}}, requests{byPart(2000, 0), amount(500)}, numbers{0, 500}, nil},
		{"a part within the source does not count", parts{{annSavings, annEUR, 5000}, {annEUR, shop, 10000}}, requests{amount(1000)}, numbers{500, 1000}, nil},
		{"a payment within one owner", parts{{annEUR, annGift, 10}, {annSavings, annEUR, 100}}, requests{amount(50)}, numbers{5, 50}, nil},
		{"money that passes through the bank", parts{{world, shop, 100}, {fees, world, 100}, {annEUR, fees, 100}}, requests{amount(10)}, numbers{10, 0, 10}, nil},
		{"cashback does not reduce an amount", parts{{shop, annEUR, 10}, {annEUR, shop, 100}}, requests{amount(50)}, numbers{5, 50}, nil},
		{"cashback reduces a total", parts{{shop, annEUR, 10}, {annEUR, shop, 100}}, requests{total(45)}, numbers{5, 50}, nil},
		{"a total above the net", parts{{shop, annEUR, 10}, {annEUR, shop, 100}}, requests{total(91)}, nil, errExceeded},
		{"a circle", parts{{6, 7, 100}, {7, 8, 100}, {8, 6, 100}}, requests{amount(10)}, numbers{10, 10, 10}, nil},

		{"a kept fee stays kept", parts{{annEUR, shop, 10000}, {shop, fees, 1000}}, requests{byPart(9000, 0), amount(500)}, numbers{500, 50}, nil},
		{"also at the end", parts{{annEUR, shop, 10000}, {shop, fees, 1000}}, requests{byPart(9000, 0), amount(1000)}, numbers{1000, 100}, nil},
		{"a fee follows a shortfall", parts{{2, 6, 50}, {2, shop, 50}, {shop, fees, 10}}, requests{byPart(50, 0, 0), amount(50)}, numbers{0, 50, 10}, nil},
		{"half of a sale returns half of its fee", twoShops, requests{byPart(4990, 0, 145, 0), amount(3000)}, numbers{0, 3000, 0, 87}, nil},
		{"a returned fee is not taken from another", parts{{2, shop, 100}, {shop, fees, 10}, {shop, tax, 10}}, requests{byPart(0, 10, 0), amount(50)}, numbers{50, 0, 5}, nil},
		{"a platform returns what it already has", parts{{2, 6, 100}, {6, 7, 60}, {6, 8, 40}}, requests{byPart(0, 60, 0), amount(50)}, numbers{50, 0, 20}, nil},
		{"a platform collects from the other sellers", parts{{2, 6, 100}, {6, 7, 60}, {6, 8, 20}, {6, 9, 20}}, requests{byPart(60, 60, 0, 0), amount(20)}, numbers{20, 0, 10, 10}, nil},

		{"a coupon first", parts{{platform, shop, 500}, {annEUR, shop, 9500}}, requests{amount(500)}, nil, ErrAmbiguous},
		{"a coupon last", parts{{annEUR, shop, 9500}, {platform, shop, 500}}, requests{amount(950)}, numbers{950, 50}, nil},
		{"equal sources", parts{{annEUR, shop, 500}, {platform, shop, 500}}, requests{amount(100)}, nil, ErrAmbiguous},
		{"a total over two sources", parts{{platform, shop, 500}, {annEUR, shop, 9500}}, requests{total(1000)}, numbers{50, 950}, nil},
		{"one source paid the other", parts{{psp, annEUR, 10000}, {platform, psp, 175}}, requests{total(10000)}, numbers{10000, 175}, nil},
		{"a reversal is never ambiguous", parts{{platform, shop, 5}, {annEUR, shop, 5}}, requests{{All: true}}, numbers{5, 5}, nil},
		{"nor is a second one", parts{{platform, shop, 5}, {annEUR, shop, 5}}, requests{{All: true}, {All: true}}, nil, errExceeded},
	} {
		p := paymentOf(c.payment...)
		var got []ledger.Amount
		var err error
		for _, q := range c.requests {
			got, err = p.refund(q)
		}
		require.ErrorIs(t, err, c.err, c.name)
		if err == nil {
			require.Equal(t, units(c.want...), got, c.name)
		}
	}
}

func TestSmallRefundsReturnTheirShareOfAFee(t *testing.T) {
	p := paymentOf(testPart{from: annEUR, to: shop, amount: 10000}, testPart{from: shop, to: fees, amount: 40})
	for range 30 {
		_, err := p.refund(amount(100))
		require.NoError(t, err)
	}
	require.Equal(t, ledger.Units(12), p.Parts[1].Refunded)
}

// TestRoundingOfOtherClientsIsCorrected commits two refunds that were planned at the same moment.
func TestRoundingOfOtherClientsIsCorrected(t *testing.T) {
	p := paymentOf(testPart{from: annEUR, to: shop, amount: 10000}, testPart{from: shop, to: fees, amount: 40})
	for _, q := range []Request{byPart(100, 0), byPart(100, 0), amount(9800)} {
		_, err := p.refund(q)
		require.NoError(t, err)
	}
	left := p.Left()
	require.False(t, slices.ContainsFunc(left, positive), "%v is left", left)
}

func TestCircleHasNoTotal(t *testing.T) {
	_, err := paymentOf(testPart{from: 6, to: 7, amount: 100}, testPart{from: 7, to: 6, amount: 100}).refund(total(10))
	require.ErrorAs(t, err, new(UsageError))
}

func TestExchangeIsRefundedWhole(t *testing.T) {
	p := paymentOf(
		testPart{from: annGift, to: fx, amount: 20},
		testPart{from: annEUR, to: fx, amount: 80},
		testPart{from: fx, to: annSavings, amount: 110},
	)
	p.Parts[2].Currency++

	// The amount of the first part alone is refused.
	var no *Refusal
	_, err := p.refund(amount(20))
	require.ErrorAs(t, err, &no)
	require.Equal(t, ledger.ReasonPartialExchange, no.Reason)

	// The whole amount refunds all parts.
	got, err := p.refund(amount(100))
	require.NoError(t, err)
	require.Equal(t, units(20, 80, 110), got)
}

// TestOwnerSeesOnlyItsParts checks that a shop learns nothing about the rest of an order.
func TestOwnerSeesOnlyItsParts(t *testing.T) {
	p := paymentOf(
		testPart{from: platform, to: seller, amount: 9000},
		testPart{from: annEUR, to: shop, amount: 1000},
		testPart{from: shop, to: fees, amount: 30},
	)
	p.Parts[0].Hidden, p.Parts[0].Foreign, p.Parts[2].Foreign = true, true, true
	require.Equal(t, Summary{Whole: ledger.Units(1000), Left: ledger.Units(1000)}, p.Summary())
	for _, q := range []Request{amount(100), total(100), byPart(100, 0)} {
		got, err := p.refund(q)
		require.NoError(t, err, "%+v", q)
		require.Equal(t, units(0, 100, 0), got, "%+v", q)
	}
	_, err := p.refund(byPart(0, 1))
	require.ErrorIs(t, err, ErrNotPayee, "the fee")
}

func TestNeedOwners(t *testing.T) {
	a, b, c := shard.InSeries(7, 1), shard.InSeries(7, 2), shard.InSeries(8, 1)
	p := paymentOf(
		testPart{from: uint64(a), to: uint64(c), amount: 1},
		testPart{from: uint64(b), to: uint64(c), amount: 1},
		testPart{from: 1, to: 2, amount: 1},
		testPart{from: uint64(c), to: fees, amount: 1},
	)

	// Only the two accounts of one series may have the same owner.
	require.Equal(t, []shard.Account{a, b}, p.NeedOwners())
}
