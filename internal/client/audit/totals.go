package audit

import (
	"fmt"
	"maps"
	"math/big"
	"slices"

	"raftbank/api"
)

// sums has the totals of each currency as numbers, in the order Customers, Bank, In, Out.
type sums map[string]*[4]big.Int

// add adds a cluster's totals. It fails if one of them is not a number.
func (s sums) add(totals []api.Total) error {
	for _, t := range totals {
		if s[t.Currency] == nil {
			s[t.Currency] = &[4]big.Int{}
		}
		for i, text := range []string{t.Customers, t.Bank, t.In, t.Out} {
			n, ok := new(big.Int).SetString(text, 10)
			if text == "" {
				n, ok = new(big.Int), true
			}
			if !ok {
				return fmt.Errorf("invalid total %q: not a number", text)
			}
			s[t.Currency][i].Add(&s[t.Currency][i], n)
		}
	}
	return nil
}

// totals returns the sums as text. wrong is the first currency in which the customer and company
// accounts do not add up to zero, or nil.
func (s sums) totals() (all []api.Total, wrong *api.Total) {
	all = []api.Total{}
	for _, currency := range slices.Sorted(maps.Keys(s)) {
		n := s[currency]
		all = append(all, api.Total{Currency: currency, Customers: n[0].String(), Bank: n[1].String(), In: n[2].String(), Out: n[3].String()})
		if wrong == nil && new(big.Int).Add(&n[0], &n[1]).Sign() != 0 {
			wrong = &all[len(all)-1]
		}
	}
	return all, wrong
}

// owed returns what the company accounts show as owed to customers, which is their negated balance.
func owed(t *api.Total) string {
	n, _ := new(big.Int).SetString(t.Bank, 10)
	return new(big.Int).Neg(n).String()
}

// inFlight returns the net amount of customers' money that was between clusters at the cut.
func inFlight(t *api.Total) *big.Int {
	in, _ := new(big.Int).SetString(t.In, 10)
	out, _ := new(big.Int).SetString(t.Out, 10)
	return in.Sub(in, out)
}

// Money formats an amount with its currency, or alone if the currency has no name.
func Money(amount, currency string) string {
	if currency == "" {
		return amount
	}
	return amount + " " + currency
}
