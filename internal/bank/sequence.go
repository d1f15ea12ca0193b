package bank

import "raftbank/client"

// Sequence says which payments must wait for which, so that their outcomes are the same as if they ran
// one at a time. The zero value is empty.
//
// Whether a payment is refused depends on its payers' balances. A payment that spends from an account
// therefore waits for all earlier ones that involve it, and one that pays into an account waits for the
// last earlier one that spends from it. Payments into the same account do not wait for each other,
// because their sum is the same in any order. The bank's own accounts have no limit, so no payment
// depends on them.
type Sequence struct {
	// Capped has the payees with a maximum balance. Payments into one of them do wait for each other.
	Capped map[client.Account]bool

	length   int
	accounts map[client.Account]*accountUse
}

// accountUse has positions in a Sequence.
type accountUse struct {
	spent []int // the last payment that spends from the account, if there is one
	paid  []int // those that pay into it since then
}

// Add appends a payment, and returns the positions of the earlier ones that it must wait for, apart
// from some that these wait for in turn. A position may be repeated. The account 0 is ignored.
func (s *Sequence) Add(parts ...client.Part) (earlier []int) {
	self := s.length
	s.length++
	wait := func(positions []int) {
		for _, p := range positions {
			if p != self {
				earlier = append(earlier, p)
			}
		}
	}
	spend := func(account client.Account) {
		if a := s.use(account); a != nil {
			wait(a.paid)
			if len(a.paid) == 0 { // otherwise those payments waited for it
				wait(a.spent)
			}
			a.spent, a.paid = append(a.spent[:0], self), nil
		}
	}
	for i := range parts {
		spend(parts[i].From)
		if s.Capped[parts[i].To] {
			spend(parts[i].To) // it uses up room
		}
	}
	for i := range parts {
		if a := s.use(parts[i].To); a != nil && (len(a.spent) == 0 || a.spent[0] != self) {
			wait(a.spent)
			a.paid = append(a.paid, self)
		}
	}
	return earlier
}

// use returns nil for an account on which no payment depends.
func (s *Sequence) use(a client.Account) *accountUse {
	if a == 0 || a.OfBank() {
		return nil
	}
	if s.accounts == nil {
		s.accounts = map[client.Account]*accountUse{}
	}
	if s.accounts[a] == nil {
		s.accounts[a] = &accountUse{}
	}
	return s.accounts[a]
}
