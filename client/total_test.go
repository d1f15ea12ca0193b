package client

import (
	"fmt"
	"math/rand/v2"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestTotalOf(t *testing.T) {
	part := func(from, to Account, amount uint64, currency Currency) Part {
		return Part{From: from, To: to, Amount: Units(amount), Currency: currency}
	}
	for _, x := range []struct {
		name  string
		parts []Part
		want  string
	}{
		{"two payers", []Part{part(1, 3, 2000, "EUR"), part(2, 3, 8000, "EUR")}, "[{EUR 10000}]"},
		{"a fee from the payee", []Part{part(1, 2, 10000, "EUR"), part(2, Fees, 1000, "EUR")}, "[{EUR 10000}]"},
		{"a cost that is paid to the payer", []Part{part(1, 2, 10000, "EUR"), part(3, 1, 175, "EUR")}, "[{EUR 10000}]"},
		{"an exchange", []Part{part(Exchange, 2, 1100, "USD"), part(1, Exchange, 1000, "EUR")}, "[{EUR 1000} {USD 1100}]"},
		{"a circle", []Part{part(1, 2, 5, ""), part(2, 1, 5, "")}, "[{ 0}]"},
	} {
		require.Equal(t, x.want, fmt.Sprint(TotalOf(x.parts)), x.name)
	}
}

// The total is also what the accounts receive in net, whatever the order of the parts.
func TestTotalDoesNotDependOnTheOrderOfTheParts(t *testing.T) {
	rng := rand.New(rand.NewPCG(1, 0))
	for range 2000 {
		parts, net := make([]Part, 1+rng.IntN(MaxParts)), map[Currency]map[Account]int64{"EUR": {}, "USD": {}}
		for i := range parts {
			from, amount := Account(1+rng.IntN(6)), 1+rng.Int64N(1000)
			p := Part{From: from, To: 1 + (from+Account(rng.IntN(5)))%6, Amount: Units(uint64(amount)), Currency: []Currency{"EUR", "USD"}[rng.IntN(2)]}
			parts[i] = p
			net[p.Currency][p.From] -= amount
			net[p.Currency][p.To] += amount
		}
		total := TotalOf(parts)
		for _, m := range total {
			received := int64(0)
			for _, n := range net[m.Currency] {
				received += max(n, 0)
			}
			require.Equal(t, Units(uint64(received)), m.Amount, "%s of %v", m.Currency, parts)
		}
		rng.Shuffle(len(parts), func(i, j int) { parts[i], parts[j] = parts[j], parts[i] })
		require.Equal(t, total, TotalOf(parts))
	}
}
