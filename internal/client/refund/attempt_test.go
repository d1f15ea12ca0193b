package refund

import (
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/stretchr/testify/require"

	"raftbank/internal/core/ledger"
	"raftbank/internal/core/shard"
	"raftbank/internal/core/txn"
	"raftbank/internal/core/wire"
)

// threeShards has the accounts 1-10, 11-20 and 21-30.
func threeShards() shard.Map {
	t := &shard.Topology{}
	for c := range shard.Account(3) {
		t.Clusters = append(t.Clusters, shard.Cluster{Shard: shard.ID(c + 1), Range: shard.Range{First: 10*c + 1, Last: 10*c + 10}})
	}
	return t.Map()
}

// bank is what the shards have under one refund's id.
type bank map[shard.ID]wire.Result

// vote has a shard vote on an operation unless it knows the id, and reports whether it has voted yes.
func (b bank) vote(s shard.ID, op ledger.Operation, state ledger.TransferState) bool {
	if _, known := b[s]; !known {
		b[s] = wire.Result{State: state, Content: &wire.Content{Records: op}}
	}
	return b[s].State == ledger.Prepared && op.Same(b[s].Content.Records)
}

// committed returns the operations for which all participants have voted.
func (b bank) committed() (ops []ledger.Operation) {
	for _, r := range b {
		if r.Content == nil || slices.ContainsFunc(ops, ledger.Operation(r.Content.Records).Same) {
			continue
		}
		route, _ := ledger.Route(threeShards(), r.Content.Records)
		if !slices.ContainsFunc(route.Shards(), func(s shard.ID) bool {
			return b[s].State != ledger.Prepared || !ledger.Operation(r.Content.Records).Same(b[s].Content.Records)
		}) {
			ops = append(ops, r.Content.Records)
		}
	}
	return ops
}

// run carries out an attempt, and calls pause before each request. It returns the last operation sent.
func (b bank) run(a *Attempt, pause func() (refuse bool)) (sent ledger.Operation, outcome txn.Decision) {
	m := threeShards()
	for step, ok := a.Next(m); ok; step, ok = a.Next(m) {
		if step.Send != nil {
			route, _ := ledger.Route(m, step.Send)
			sent, outcome = step.Send, txn.DecidedCommitted
			keepersFirst := slices.Clone(route.Shards()) // in these tests, payees are on the higher shards
			slices.Reverse(keepersFirst)
			if slices.ContainsFunc(keepersFirst, func(s shard.ID) bool {
				return !b.vote(s, sent, map[bool]ledger.TransferState{false: ledger.Prepared, true: ledger.Aborted}[pause()])
			}) {
				outcome = txn.DecidedAborted
			}
			a.Sent(m, outcome)
			continue
		}
		for _, s := range step.Tombstone {
			pause()
			if b[s].State == ledger.None {
				b[s] = wire.Result{State: ledger.Aborted}
			}
		}
		var answers []wire.Result
		for _, s := range step.Look {
			pause()
			answers = append(answers, b[s])
		}
		a.Looked(m, answers)
	}
	return sent, outcome
}

func never() bool { return false }

func attemptOf(t *testing.T, q Request, p *Payment) *Attempt {
	t.Helper()
	q.ID = ledger.TransferID{2}
	plan, err := NewPlan(q, p)
	require.NoError(t, err)
	return NewAttempt(plan)
}

// TestCopiesHaveOneOutcome lets other copies, which have seen other refunds, run between any two
// requests of a copy. Any shard may refuse.
func TestCopiesHaveOneOutcome(t *testing.T) {
	payments := [][]testPart{
		{{from: world, to: 6, amount: 9}, {from: world, to: 16, amount: 9}, {from: world, to: 26, amount: 9}},
		{{from: 6, to: 7, amount: 9}, {from: 16, to: 26, amount: 9}},
		{{from: 6, to: 16, amount: 9}, {from: 6, to: 26, amount: 9}},
	}
	for seed := range uint64(1500) {
		rng, b := rand.New(rand.NewPCG(seed, 0)), bank{}
		parts, q := payments[seed%3], total(1+seed/3%2)
		var outcomes []txn.Decision
		var send func()
		copies := 0
		send = func() {
			copies++
			p := paymentOf(parts...)
			for range rng.IntN(3) {
				_, _ = p.refund(total(1))
			}
			own := q
			own.Sole = copies == 2 && seed%4 == 0 // like an earlier release, it writes no tombstones
			_, outcome := b.run(attemptOf(t, own, p), func() bool {
				if copies < 3 && rng.IntN(6) == 0 {
					send()
				}
				return rng.IntN(6) == 0
			})
			if !own.Sole {
				outcomes = append(outcomes, outcome)
			}
		}
		for copies < 3 {
			send()
		}

		// At most one copy has committed, and every caller was told the truth.
		committed := len(b.committed())
		require.LessOrEqual(t, committed, 1, "seed %d", seed)
		want := map[int]txn.Decision{0: txn.DecidedAborted, 1: txn.DecidedCommitted}[committed]
		for _, outcome := range outcomes {
			require.Equal(t, want, outcome, "seed %d", seed)
		}
	}
}

func TestTombstonesOnlyWhereACopyCouldCommit(t *testing.T) {
	for _, c := range []struct {
		name    string
		payment []testPart
		q       Request
		want    []shard.ID
	}{
		{"parts without a common shard", []testPart{{from: world, to: 6, amount: 9}, {from: world, to: 16, amount: 9}}, amount(1), []shard.ID{2}},
		{"both parts are refunded", []testPart{{from: world, to: 6, amount: 9}, {from: world, to: 16, amount: 9}}, amount(2), nil},
		{"every copy reaches the payer", []testPart{{from: 6, to: 16, amount: 9}, {from: 6, to: 26, amount: 9}}, amount(1), nil},
		{"amounts by part never differ", []testPart{{from: world, to: 6, amount: 9}, {from: world, to: 16, amount: 9}}, byPart(1, 0), nil},
		{"a drawn id has no copies", []testPart{{from: world, to: 6, amount: 9}, {from: world, to: 16, amount: 9}}, Request{Amount: ledger.Units(1), Sole: true}, nil},
	} {
		b := bank{}
		_, outcome := b.run(attemptOf(t, c.q, paymentOf(c.payment...)), never)
		got := slices.DeleteFunc([]shard.ID{1, 2, 3}, func(s shard.ID) bool { return b[s].State != ledger.Aborted })
		require.Equal(t, txn.DecidedCommitted, outcome, c.name)
		require.ElementsMatch(t, c.want, got, c.name)
	}
}

// TestRetryOfAnEarlierRelease retries a refund that an earlier release has paid. That release
// interpreted an amount as the first account's.
func TestRetryOfAnEarlierRelease(t *testing.T) {
	for _, payer := range []uint64{platform, annGift} { // ambiguous today, or divided differently
		p, b := paymentOf(testPart{from: payer, to: shop, amount: 20}, testPart{from: annEUR, to: shop, amount: 80}), bank{}
		a := attemptOf(t, amount(10), p)
		sent, _ := (bank{}).run(a, never)
		if payer == platform {
			require.Nil(t, sent, "under an unused id")
			require.Equal(t, ErrAmbiguous, a.Err(), "under an unused id")
		}

		// The retry finds the stored refund.
		stored, _ := b.run(attemptOf(t, byPart(10, 40), p), never)
		sent, outcome := b.run(attemptOf(t, amount(10), p), never)
		require.Equal(t, txn.DecidedCommitted, outcome, "payer %d", payer)
		require.True(t, stored.Same(sent), "payer %d", payer)

		// Another amount is a conflict.
		var no *Refusal
		a = attemptOf(t, amount(11), p)
		b.run(a, never)
		require.ErrorAs(t, a.Err(), &no, "payer %d, another amount", payer)
		require.Equal(t, ledger.ReasonIDConflict, no.Reason, "payer %d, another amount", payer)
	}
}

func TestSplitRestartsACopy(t *testing.T) {
	a, m := attemptOf(t, amount(1), paymentOf(testPart{from: world, to: 6, amount: 9}, testPart{from: world, to: 7, amount: 9})), threeShards()
	a.Looked(m, []wire.Result{{}})

	// A split could separate the parts, so the request is pinned to this table.
	step, _ := a.Next(m)
	require.NotNil(t, step.Send)
	require.Equal(t, m.Version(), step.Pin)

	// After a split, the copy looks its id up again.
	a.pin++ // as if the table had changed since
	a.Sent(m, txn.DecidedUnknown)
	step, ok := a.Next(m)
	require.True(t, ok)
	require.NotNil(t, step.Look)
}
