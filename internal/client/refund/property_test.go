package refund

import (
	"errors"
	"math/big"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/stretchr/testify/require"

	"raftbank/internal/core/ledger"
	"raftbank/internal/core/shard"
	"raftbank/lab/fixtures/skip"
)

// forPayments calls check with random payments of 1 to 16 parts. A failure names its seed.
func forPayments(t *testing.T, check func(p *Payment, rng *rand.Rand, fail func(string, ...any))) {
	seeds := uint64(600)
	if testing.Short() {
		seeds = 100
	}
	for seed := range seeds {
		rng := rand.New(rand.NewPCG(seed, 44))
		p := randomPayment(rng)
		check(p, rng, func(format string, args ...any) {
			t.Helper()
			t.Fatalf("seed %d, parts %v, refunds %v: "+format, append([]any{seed, p.Parts, p.Refunds}, args...)...)
		})
	}
}

// randomPayment overlays paths through the accounts of paymentOf. That yields chains, circles, several
// sources, fees, parts within an owner, and many accounts that pass on all that they receive.
func randomPayment(rng *rand.Rand) *Payment {
	accounts := []shard.Account{1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 11, shard.Fees}
	p, parts := paymentOf(), 1+rng.IntN(ledger.MaxParts)
	scale, payer := []uint64{5, 100, 100_000}[rng.IntN(3)], accounts[rng.IntN(len(accounts))]
	for len(p.Parts) < parts {
		from, amount := payer, ledger.Units(1+rng.Uint64N(scale))
		if rng.IntN(4) == 0 {
			from = accounts[rng.IntN(len(accounts))]
		}
		if rng.IntN(50) == 0 {
			amount.Hi = 1 << 27
		}
		for range 1 + rng.IntN(4) {
			to := accounts[rng.IntN(len(accounts))]
			if i := slices.IndexFunc(p.Parts, func(x Part) bool { return x.From == from && x.To == to }); i >= 0 {
				p.Parts[i].Amount = p.Parts[i].Amount.MustAdd(amount)
			} else if to != from && len(p.Parts) < parts {
				p.Parts = append(p.Parts, Part{From: from, To: to, Amount: amount})
			}
			from = to
		}
	}
	return p
}

// inflow returns the net amount that the matching accounts receive if each part of p moves its
// entry in amounts.
func inflow(p *Payment, amounts []ledger.Amount, match func(shard.Account) bool) *big.Int {
	sum := new(big.Int)
	for i, part := range p.Parts {
		if match(part.To) {
			sum.Add(sum, amounts[i].Big())
		}
		if match(part.From) {
			sum.Sub(sum, amounts[i].Big())
		}
	}
	return sum
}

// reference states the rules for sources a second time, without the planner's code.
type reference struct{ *Payment }

func (r reference) sameOwner(a shard.Account) func(shard.Account) bool {
	owner := r.Owners[a]
	spread := slices.ContainsFunc(r.Parts, func(p Part) bool { return r.Owners[p.From] != owner || r.Owners[p.To] != owner })
	return func(b shard.Account) bool { return a == b || spread && owner != "" && r.Owners[b] == owner }
}

func (r reference) isSource(a shard.Account) bool {
	return inflow(r.Payment, r.paid(), r.sameOwner(a)).Sign() < 0
}

// returned returns what a refund of some amounts gives back, in the terms of a request.
func (r reference) returned(q Request, amounts []ledger.Amount) *big.Int {
	sum := new(big.Int)
	if positive(q.Total) {
		return sum.Neg(inflow(r.Payment, amounts, r.isSource))
	}
	payer := func(a shard.Account) bool { return a == r.Parts[0].From }
	if i := slices.IndexFunc(r.Parts, func(p Part) bool { return r.isSource(p.From) }); i >= 0 {
		payer = r.sameOwner(r.Parts[i].From)
	}
	for i, part := range r.Parts {
		if payer(part.From) && !payer(part.To) {
			sum.Add(sum, amounts[i].Big())
		}
	}
	return sum
}

// proportional draws a request that fits, as a frontend would from the summary. It may be tiny.
func proportional(p *Payment, rng *rand.Rand) (q Request, ok bool) {
	s := p.Summary()
	figure := amountOf(new(big.Int).Quo(s.Left.Big(), big.NewInt(1+rng.Int64N(6))))
	if figure.IsZero() || rng.IntN(4) == 0 {
		figure = ledger.Units(1)
	}
	if s.ByTotal {
		return Request{Total: figure}, positive(s.Left)
	}
	return Request{Amount: figure}, positive(s.Left)
}

// manual draws amounts by part that fit.
func manual(p *Payment, rng *rand.Rand) Request {
	q := Request{Amounts: p.Left()}
	for i, left := range q.Amounts {
		q.Amounts[i] = amountOf(new(big.Int).Quo(mul(left.Big(), big.NewInt(max(0, rng.Int64N(8)-4))), big.NewInt(3)))
	}
	return q
}

func TestRefundIsRefusedOrReturnsWhatWasAsked(t *testing.T) {
	skip.Slow(t)
	forPayments(t, func(p *Payment, rng *rand.Rand, fail func(string, ...any)) {
		for range 6 {
			if q := manual(p, rng); rng.IntN(3) == 0 && slices.ContainsFunc(q.Amounts, positive) {
				if got, err := p.refund(q); err != nil || !slices.Equal(got, q.Amounts) {
					fail("%v by part: got %v, %v", q.Amounts, got, err)
				}
			}
			figure := amountOf(new(big.Int).Quo(mul(p.Summary().Whole.Big(), big.NewInt(rng.Int64N(10))), big.NewInt(20))).MustAdd(ledger.Units(1))
			q := []Request{{Amount: figure}, {Total: figure}}[rng.IntN(2)]
			left := reference{p}.returned(q, p.Left())
			got, err := p.refund(q)
			switch fits := figure.Big().Cmp(left) <= 0; {
			case errors.Is(err, ErrAmbiguous) && p.Summary().ByTotal, errors.As(err, new(UsageError)) && left.Sign() == 0:
			case fits && err != nil, !fits && err != errExceeded:
				fail("%+v with %s left: got %v, %v", q, left, got, err)
			case reference{p}.returned(q, got).Cmp(figure.Big()) != 0: // a retry relies on this after a refusal too
				fail("%+v returns %v", q, got)
			}
		}
	})
}

func TestOrderOfPartsDoesNotMatter(t *testing.T) {
	forPayments(t, func(p *Payment, rng *rand.Rand, fail func(string, ...any)) {
		if !slices.ContainsFunc(p.Parts, func(part Part) bool { return reference{p}.isSource(part.From) }) {
			return // in a circle, the first part says who the payer is
		}
		order, shuffled := rng.Perm(len(p.Parts)), paymentOf()
		permuted := func(amounts []ledger.Amount) (out []ledger.Amount) {
			for _, i := range order {
				out = append(out, amounts[i])
			}
			return out
		}
		for _, i := range order {
			shuffled.Parts = append(shuffled.Parts, p.Parts[i])
		}
		for range 4 {
			q, ok := proportional(p, rng)
			same := q
			if ok {
				if m := manual(p, rng); rng.IntN(4) == 0 && slices.ContainsFunc(m.Amounts, positive) {
					q, same = m, Request{Amounts: permuted(m.Amounts)}
				}
				want, _ := p.refund(q)
				if got, err := shuffled.refund(same); err != nil || !slices.Equal(got, permuted(want)) || shuffled.Summary() != p.Summary() {
					fail("%+v in the order %v: got %v, %v; want %v", q, order, got, err, permuted(want))
				}
			}
		}
	})
}

// TestProportionalRefunds refunds each payment in random steps until its sources have everything back.
func TestProportionalRefunds(t *testing.T) {
	skip.Slow(t)
	forPayments(t, func(p *Payment, rng *rand.Rand, fail func(string, ...any)) {
		whole := p.Summary().Whole.Big()
		for q, ok := proportional(p, rng); ok; q, ok = proportional(p, rng) {
			got, err := p.refund(q)
			if err != nil {
				fail("%+v: got %v, %v", q, got, err)
			}
			back := sub(whole, p.Summary().Left.Big())
			for i, part := range p.Parts {
				// Rounding errors can add up along a chain of parts, but not over time.
				off := new(big.Rat).SetFrac(mul(part.Amount.Big(), back), whole)
				if off.Sub(off, ratio(part.Refunded.Big())).Abs(off).Cmp(big.NewRat(int64(min(len(p.Parts), 5)), 1)) >= 0 {
					fail("part %d has drifted by %s", i, off.FloatString(2))
				}
				is := func(a shard.Account) bool { return a == part.To }
				payer := reference{p}.isSource(part.To) || reference{p}.returned(Request{Total: ledger.Units(1)}, p.paid()).Sign() == 0 && part.To == p.Parts[0].From
				if inflow(p, p.paid(), is).Sign() == 0 && !payer && inflow(p, got, is).Sign() > 0 {
					fail("account %d only passed money on, but needs its own for %v", part.To, got)
				}
			}
		}
		if left := p.Left(); slices.ContainsFunc(left, positive) {
			fail("the sources have everything back, but %v is left", left)
		}
	})
}

// TestNoDriftAfterAKeptPart makes many refunds of one unit, after one that was not proportional.
func TestNoDriftAfterAKeptPart(t *testing.T) {
	p := paymentOf(
		testPart{from: annEUR, to: shop, amount: 6000},
		testPart{from: annEUR, to: seller, amount: 6000},
		testPart{from: annEUR, to: fees, amount: 200},
		testPart{from: annEUR, to: tax, amount: 1800},
	)
	_, err := p.refund(byPart(1400, 0, 0, 0))
	require.NoError(t, err)
	for range 70 {
		_, err := p.refund(amount(1))
		require.NoError(t, err)
	}
	require.Equal(t, units(4570, 5970, 199, 1791), p.Left())
}

// TestFeesFollowTheirShops refunds an order from several shops, each of which paid two fees. One shop
// first returns money without its fees, and proportional refunds then return the rest.
func TestFeesFollowTheirShops(t *testing.T) {
	for seed := range uint64(200) {
		rng := rand.New(rand.NewPCG(seed, 45))
		var parts []testPart
		for _, payee := range []uint64{platform, psp, seller} {
			price := 500 + rng.Uint64N(10_000)
			parts = append(parts, testPart{annEUR, payee, price}, testPart{payee, fees, price * 29 / 1000}, testPart{payee, tax, price / 6})
		}
		p := paymentOf(parts...)
		first := make([]uint64, len(parts))
		first[0] = parts[0].amount - rng.Uint64N(2)*200
		_, err := p.refund(byPart(first...))
		require.NoError(t, err)

		// No shop gains from a refund.
		for q, ok := proportional(p, rng); ok; q, ok = proportional(p, rng) {
			got, err := p.refund(q)
			require.NoError(t, err)
			for i := 0; i < len(parts); i += 3 {
				gotBack := got[i+1].MustAdd(got[i+2])
				require.LessOrEqual(t, gotBack.Cmp(got[i]), 0, "seed %d: shares %v", seed, got)
			}
		}

		// The other shops have returned everything in proportion, and so have all their fees back.
		require.Equal(t, units(0, 0, 0, 0, 0, 0), p.Left()[3:], "seed %d", seed)
	}
}
