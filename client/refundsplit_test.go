package client

import (
	"math/big"
	"math/rand/v2"
	"slices"
	"testing"
)

// partsOf builds parts from triples of payer, payee and amount, and returns their amounts.
func partsOf(triples ...uint64) (parts []Part, amounts []Amount) {
	for t := range slices.Chunk(triples, 3) {
		parts = append(parts, Part{From: Account(t[0]), To: Account(t[1]), Amount: Units(t[2])})
		amounts = append(amounts, Units(t[2]))
	}
	return parts, amounts
}

func units(numbers ...uint64) (amounts []Amount) {
	for _, n := range numbers {
		amounts = append(amounts, Units(n))
	}
	return amounts
}

func TestSplitRefund(t *testing.T) {
	for _, c := range []struct {
		name    string
		payment []uint64
		amount  uint64
		want    []Amount
	}{
		{"one part", []uint64{1, 2, 2000}, 1250, units(1250)},
		{"the payer paid the fee", []uint64{1, 2, 9500, 1, 3, 500}, 1000, units(950, 50)},
		{"the shop paid the fee", []uint64{1, 2, 10000, 2, 3, 290}, 2500, units(2500, 73)},
		{"the largest remainder gets the cent", []uint64{1, 2, 10, 1, 3, 20, 1, 4, 70}, 9, units(1, 2, 6)},
		{"the earlier part wins a tie", []uint64{1, 2, 100, 1, 3, 100, 1, 4, 100}, 100, units(34, 33, 33)},
		{"a platform passes everything on", []uint64{1, 2, 100, 2, 3, 33, 2, 4, 33, 2, 5, 34}, 50, units(50, 17, 16, 17)},
		{"parts out of order", []uint64{1, 2, 1, 1, 3, 1, 4, 5, 1, 3, 4, 1}, 1, units(1, 0, 0, 0)},
		{"a second payer", []uint64{1, 2, 90, 7, 2, 10}, 45, units(45, 5)},
	} {
		parts, left := partsOf(c.payment...)
		if got := splitRefund(parts, left, parts[0].payer(), Units(c.amount)); !slices.Equal(got, c.want) {
			t.Errorf("%s: got %v, want %v", c.name, got, c.want)
		}
	}
}

// TestSplitRefundAddsUp refunds random payments in random steps until the payer has everything back.
func TestSplitRefundAddsUp(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 2))
	for range 500 {
		var parts []Part
		var left []Amount
		for range 1 + random.IntN(MaxParts) {
			from, amount := random.IntN(5), Units(1+random.Uint64N(1000))
			if random.IntN(20) == 0 {
				amount.Hi = 1<<32 - 1
			}
			parts = append(parts, Part{From: Account(from), To: Account((from + 1 + random.IntN(4)) % 5), Amount: amount})
			left = append(left, amount)
		}
		payer := parts[0].payer()
		for rest := paidBy(parts, left, payer); rest.Sign() > 0; rest = paidBy(parts, left, payer) {
			amount := new(big.Int).Quo(rest, big.NewInt(1+random.Int64N(4)))
			if amount.Sign() == 0 {
				continue
			}
			shares := splitRefund(parts, left, payer, amountOf(amount))
			if back := paidBy(parts, shares, payer); back.Cmp(amount) != 0 {
				t.Fatalf("%v with %v left: the payer gets %s, want %s", parts, left, back, amount)
			}
			for i := range left {
				if shares[i].Cmp(left[i]) > 0 {
					t.Fatalf("%v with %v left: a refund of %s takes %v", parts, left, amount, shares)
				}
				left[i] = amountOf(new(big.Int).Sub(left[i].Big(), shares[i].Big()))
			}
		}
		if slices.ContainsFunc(left, func(a Amount) bool { return !a.IsZero() }) {
			t.Fatalf("%v: the payer has everything back, but %v is left", parts, left)
		}
	}
}
