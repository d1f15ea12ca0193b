package refund

import (
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/stretchr/testify/require"

	"raftbank/internal/core/ledger"
	"raftbank/internal/core/shard"
	"raftbank/internal/core/txn"
)

// A requested amount means the same with or without CompanyParts, and a reversal takes the rest.
func TestCompanyPartsDoNotChangeTheRequestedAmount(t *testing.T) {
	for seed := range uint64(150) {
		rng := rand.New(rand.NewPCG(seed, 4))

		// Draw a payment, and turn some of its accounts into company accounts.
		p, company := randomPayment(rng), shard.Account(rng.IntN(12))
		for i := range p.Parts {
			for _, a := range []*shard.Account{&p.Parts[i].From, &p.Parts[i].To} {
				if *a <= company {
					*a += shard.Exchange
				}
			}
		}

		// Each refund takes exactly its amount from what is left.
		for range 4 {
			q, ok := proportional(p, rng)
			if !ok {
				break
			}
			q.CompanyParts = rng.IntN(3) > 0
			want := p.Summary().Left.MustSub(q.Amount.WideAdd(q.Total))
			got, err := p.refund(q)
			require.NoError(t, err, "seed %d", seed)
			require.Equal(t, want, p.Summary().Left, "seed %d", seed)
			for i := range got {
				// Optional parts are refunded only with CompanyParts.
				if p.Optional(i) && !q.CompanyParts {
					require.False(t, positive(got[i]), "seed %d", seed)
				}
			}
		}

		// A reversal leaves nothing.
		_, err := p.refund(Request{All: true, CompanyParts: true})
		require.False(t, slices.ContainsFunc(p.Left(), positive), "seed %d: a reversal leaves %v: %v", seed, p.Left(), err)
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
		require.ErrorIs(t, a.Err(), want, "with the vote of %s", voter)
		require.Equal(t, want == nil, outcome == txn.DecidedCommitted, "with the vote of %s", voter)
	}
}
