package refund

import (
	"math/big"
	"slices"

	"raftbank/internal/core/ledger"
	"raftbank/internal/core/shard"
)

// measure reduces the amounts of a refund, by part, to the single number that a request gives as
// Amount or Total. It has a weight for each part: 1 if the part is added, -1 if it is subtracted,
// and 0 if it is ignored.
type measure []int8

func (m measure) of(amounts []ledger.Amount) *big.Int {
	sum := new(big.Int)
	for i, sign := range m {
		sum.Add(sum, new(big.Int).Mul(amounts[i].Big(), big.NewInt(int64(sign))))
	}
	return sum
}

// amount is like the method of, but returns an Amount, which is zero if the sum is negative.
func (m measure) amount(amounts []ledger.Amount) ledger.Amount { return amountOf(m.of(amounts)) }

// party is an owner, or an account that counts by itself.
type party struct {
	owner   string
	account shard.Account
}

// sources says who paid for the caller's parts of a payment. If the payment has several currencies,
// only the currency of the first of these parts is considered.
type sources struct {
	payment  *Payment
	currency shard.Currency
	parts    []int // indexes of the parts that count; never empty
	partyOf  map[shard.Account]party
	owners   []party // those that pay more than they receive; none if money moved in a circle
}

// findSources determines a payment's sources. The caller must be able to refund at least one part.
func findSources(p *Payment) *sources {
	scope := p.scope()
	s := &sources{payment: p, currency: p.Parts[scope[0]].Currency, partyOf: map[shard.Account]party{}}
	s.parts = slices.DeleteFunc(scope, func(i int) bool { return p.Parts[i].Currency != s.currency })
	s.findParties()
	for _, i := range s.parts {
		if from := s.partyOf[p.Parts[i].From]; s.net(from).Sign() > 0 && !slices.Contains(s.owners, from) {
			s.owners = append(s.owners, from)
		}
	}
	return s
}

func (s *sources) findParties() {
	p := s.payment
	first, oneOwner := p.Owners[p.Parts[s.parts[0]].From], true
	for _, i := range s.parts {
		oneOwner = oneOwner && p.Owners[p.Parts[i].From] == first && p.Owners[p.Parts[i].To] == first
	}
	for _, part := range p.Parts {
		for _, a := range []shard.Account{part.From, part.To} {
			s.partyOf[a] = party{account: a}
			if !oneOwner && p.Owners[a] != "" {
				s.partyOf[a] = party{owner: p.Owners[a]}
			}
		}
	}
	// An optional part never counts towards a request's Amount or Total, so its two accounts count
	// as one. Otherwise the second would look like a source of the money that it passes on.
	for i, part := range p.Parts {
		if !p.Optional(i) || part.Hidden || part.Currency != s.currency {
			continue
		}
		from, to := s.partyOf[part.From], s.partyOf[part.To]
		for _, other := range p.Parts {
			for _, a := range []shard.Account{other.From, other.To} {
				if s.partyOf[a] == to {
					s.partyOf[a] = from
				}
			}
		}
	}
}

// measure gives the weight 1 to the parts that pay from an account inside a group to one outside.
// Parts in the opposite direction get the weight passed as back.
func (s *sources) measure(back int8, inside func(shard.Account) bool) measure {
	m := make(measure, len(s.payment.Parts))
	for _, i := range s.parts {
		switch from, to := inside(s.payment.Parts[i].From), inside(s.payment.Parts[i].To); {
		case from && !to:
			m[i] = 1
		case to && !from:
			m[i] = back
		}
	}
	return m
}

func (s *sources) among(parties ...party) func(shard.Account) bool {
	return func(a shard.Account) bool { return slices.Contains(parties, s.partyOf[a]) }
}

// net returns what a party pays, less what it receives.
func (s *sources) net(p party) *big.Int { return s.measure(-1, s.among(p)).of(s.payment.paid()) }

// byTotal measures what all sources get back, less what they return.
func (s *sources) byTotal() measure { return s.measure(-1, s.among(s.owners...)) }

// byFirstPayer measures what the account that paid the first part gets back.
func (s *sources) byFirstPayer() measure {
	return s.measure(0, func(a shard.Account) bool { return a == s.payment.Parts[s.parts[0]].From })
}

// byAmount measures what the single source gets back of the parts that it paid to others. With
// several sources, it uses the first part's payer if that paid more in net than every other source,
// and otherwise returns nil.
func (s *sources) byAmount() measure {
	switch len(s.owners) {
	case 0:
		return s.byFirstPayer()
	case 1:
		return s.measure(0, s.among(s.owners[0]))
	}
	first := s.partyOf[s.payment.Parts[s.parts[0]].From]
	if slices.ContainsFunc(s.owners, func(p party) bool { return p != first && s.net(p).Cmp(s.net(first)) >= 0 }) {
		return nil
	}
	return s.measure(0, s.among(first))
}
