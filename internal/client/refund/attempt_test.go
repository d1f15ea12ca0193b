package refund

import (
	"errors"
	"math/rand/v2"
	"slices"
	"testing"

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
	if err != nil {
		t.Fatal(err)
	}
	return NewAttempt(plan)
}

// TestCopiesHaveOneOutcome lets other copies, which have seen other refunds, run between any two
// requests of a copy. Any shard may refuse.
func TestCopiesHaveOneOutcome(t *testing.T) {
	payments := [][]uint64{{world, 6, 9, world, 16, 9, world, 26, 9}, {6, 7, 9, 16, 26, 9}, {6, 16, 9, 6, 26, 9}}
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
		committed := len(b.committed())
		if want := map[int]txn.Decision{0: txn.DecidedAborted, 1: txn.DecidedCommitted}[committed]; len(slices.Compact(append(slices.Clone(outcomes), want))) != 1 {
			t.Fatalf("seed %d: %d copies are committed, and the callers were told %v", seed, committed, outcomes)
		}
	}
}

func TestTombstonesOnlyWhereACopyCouldCommit(t *testing.T) {
	for _, c := range []struct {
		name    string
		payment []uint64
		q       Request
		want    []shard.ID
	}{
		{"parts without a common shard", []uint64{world, 6, 9, world, 16, 9}, amount(1), []shard.ID{2}},
		{"both parts are refunded", []uint64{world, 6, 9, world, 16, 9}, amount(2), nil},
		{"every copy reaches the payer", []uint64{6, 16, 9, 6, 26, 9}, amount(1), nil},
		{"amounts by part never differ", []uint64{world, 6, 9, world, 16, 9}, byPart(1, 0), nil},
		{"a drawn id has no copies", []uint64{world, 6, 9, world, 16, 9}, Request{Amount: ledger.Units(1), Sole: true}, nil},
	} {
		b := bank{}
		_, outcome := b.run(attemptOf(t, c.q, paymentOf(c.payment...)), never)
		got := slices.DeleteFunc([]shard.ID{1, 2, 3}, func(s shard.ID) bool { return b[s].State != ledger.Aborted })
		if outcome != txn.DecidedCommitted || !slices.Equal(got, c.want) {
			t.Errorf("%s: %s, with tombstones on %v; want %v", c.name, outcome, got, c.want)
		}
	}
}

// TestRetryOfAnEarlierRelease retries a refund that an earlier release has paid. That release
// interpreted an amount as the first account's.
func TestRetryOfAnEarlierRelease(t *testing.T) {
	for _, payer := range []uint64{platform, annGift} { // ambiguous today, or divided differently
		p, b := paymentOf(payer, shop, 20, annEUR, shop, 80), bank{}
		a := attemptOf(t, amount(10), p)
		if sent, _ := (bank{}).run(a, never); payer == platform && (sent != nil || a.Err() != ErrAmbiguous) {
			t.Errorf("under an unused id: sent %v, %v", sent, a.Err())
		}
		stored, _ := b.run(attemptOf(t, byPart(10, 40), p), never)
		if sent, outcome := b.run(attemptOf(t, amount(10), p), never); outcome != txn.DecidedCommitted || !stored.Same(sent) {
			t.Errorf("payer %d: the retry is %s", payer, outcome)
		}
		var no *Refusal
		a = attemptOf(t, amount(11), p)
		b.run(a, never)
		if !errors.As(a.Err(), &no) || no.Reason != ledger.ReasonIDConflict {
			t.Errorf("payer %d, another amount: %v", payer, a.Err())
		}
	}
}

func TestSplitRestartsACopy(t *testing.T) {
	a, m := attemptOf(t, amount(1), paymentOf(world, 6, 9, world, 7, 9)), threeShards()
	a.Looked(m, []wire.Result{{}})
	if step, _ := a.Next(m); step.Send == nil || step.Pin != m.Version() {
		t.Fatalf("a split could separate the parts, but the step is %+v", step)
	}
	a.pin++ // as if the table had changed since
	a.Sent(m, txn.DecidedUnknown)
	if step, ok := a.Next(m); !ok || step.Look == nil {
		t.Errorf("after the split: %+v", step)
	}
}
