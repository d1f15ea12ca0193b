package refund

import (
	"errors"
	"math/rand/v2"
	"slices"
	"testing"

	"raftbank/internal/core/ledger"
	"raftbank/internal/core/shard"
	"raftbank/internal/core/txn"
)

// A requested amount means the same with or without CompanyParts, and a reversal takes the rest.
func TestCompanyPartsDoNotChangeTheRequestedAmount(t *testing.T) {
	for seed := range uint64(150) {
		rng := rand.New(rand.NewPCG(seed, 4))
		p, company := randomPayment(rng), shard.Account(rng.IntN(12))
		for i := range p.Parts {
			for _, a := range []*shard.Account{&p.Parts[i].From, &p.Parts[i].To} {
				if *a <= company {
					*a += shard.Exchange
				}
			}
		}
		for range 4 {
			q, ok := proportional(p, rng)
			if !ok {
				break
			}
			q.CompanyParts = rng.IntN(3) > 0
			want := p.Summary().Left.MustSub(q.Amount.WideAdd(q.Total))
			got, err := p.refund(q)
			if err != nil || p.Summary().Left != want {
				t.Fatalf("seed %d: %+v of %v: got %v, %v", seed, q, p.Parts, got, err)
			}
			for i := range got {
				if p.Optional(i) && !q.CompanyParts && positive(got[i]) {
					t.Fatalf("seed %d: part %d of %v is refunded without the option", seed, i+1, p.Parts)
				}
			}
		}
		_, err := p.refund(Request{All: true, CompanyParts: true})
		if slices.ContainsFunc(p.Left(), positive) {
			t.Fatalf("seed %d: a reversal leaves %v: %v", seed, p.Left(), err)
		}
	}
}

// A restricted caller can get the vote of a shard that does not keep the forbidden part. A client
// with more rights must not complete that refund for it.
func TestOnlyTheKeepersVotePermitsARetry(t *testing.T) {
	one := ledger.Units(1)
	p := &Payment{ID: ledger.TransferID{1}, Parts: []Part{
		{From: 1, To: shard.Fees, Amount: one}, {From: 1, To: 11, Amount: one}, {From: shard.Fees, To: shard.World, Amount: one},
	}}
	plan, _ := NewPlan(Request{ID: ledger.TransferID{2}, All: true}, p)
	op, _ := plan.operation([]ledger.Amount{one, one})
	for voter, want := range map[shard.ID]error{1: nil, 2: ErrNeedsAccounts} {
		b, a := bank{}, NewAttempt(plan)
		b.vote(voter, op, ledger.Prepared)
		a.Restrict(&ledger.Chart{})
		_, outcome := b.run(a, func() bool { return false })
		if !errors.Is(a.Err(), want) || (outcome == txn.DecidedCommitted) != (want == nil) {
			t.Errorf("with the vote of %s: %s, %v", voter, outcome, a.Err())
		}
	}
}
