package client

import "math/big"

// matchesNet reports whether some parts change the balance of the search's account by c.Net, in
// either direction. Without an account, it adds up the changes of the owner's accounts.
// Errors: those of owns.
func (c *searchCursor) matchesNet(parts []Part, owns func(Account) (bool, error)) (bool, error) {
	if c.Net.IsZero() {
		return true, nil
	}
	selected := owns
	if c.Filters.Account != 0 {
		selected = func(a Account) (bool, error) { return a == Account(c.Filters.Account), nil }
	}
	change, err := netChange(parts, c.Currency, selected)
	if err != nil {
		return false, err
	}
	return change.CmpAbs(c.Net.Big()) == 0, nil
}

// netChange returns what the selected accounts receive in a currency, minus what they pay.
func netChange(parts []Part, currency Currency, selected func(Account) (bool, error)) (*big.Int, error) {
	change := new(big.Int)
	for _, p := range parts {
		if p.Currency != currency {
			continue
		}
		pays, err := selected(p.From)
		if err != nil {
			return nil, err
		}
		receives, err := selected(p.To)
		if err != nil {
			return nil, err
		}
		if pays {
			change.Sub(change, p.Amount.Big())
		}
		if receives {
			change.Add(change, p.Amount.Big())
		}
	}
	return change, nil
}
