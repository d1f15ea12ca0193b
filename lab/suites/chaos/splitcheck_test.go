//go:build chaos && linux

package chaos

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"sync"
	"time"

	"raftbank/client"
	"raftbank/internal/opsclient"
	"raftbank/lab/fixtures/process"
)

// verify stops the payers, and compares the bank with their journals.
func (b *growingBank) verify() {
	for _, p := range []*process.Process{b.steady, b.victim} {
		p.EndInput()
		b.await("a payer ends", func() (bool, string) { return !p.Running(), p.Log() })
		if p.ExitCode() != 0 {
			b.t.Fatalf("a payer has failed: %s", p.Log())
		}
	}
	var all []payment
	for i, name := range b.journals {
		payments, err := readJournal(name)
		b.must(err)
		if i == 0 {
			b.measurePauses(payments)
		}
		all = append(all, payments...)
	}
	_, err := b.Settled()
	b.must(err)
	b.checkOutcomes(all)
	b.sendAgain(all)
	b.checkBalances(all)
	b.checkTotals()
}

// measurePauses records the slowest payment of each split. Without kills, none may fail.
func (b *growingBank) measurePauses(payments []payment) {
	for _, split := range b.periods {
		var longest time.Duration
		for _, p := range payments {
			if p.Began.After(split.to) || p.Began.Add(p.Took).Before(split.from) {
				continue
			}
			longest = max(longest, p.Took)
			if !definite(p.Outcome) && split.kind == "without kills" {
				b.t.Errorf("a split without kills made a payment fail: %+v", p)
			}
		}
		b.times["pause of payments "+split.kind] = append(b.times["pause of payments "+split.kind], longest)
	}
}

func definite(o client.Outcome) bool { return o == client.Committed || o == client.Aborted }

// checkOutcomes looks up every payment. What a payer was told must still be true.
func (b *growingBank) checkOutcomes(all []payment) {
	for payments := range slices.Chunk(all, 2000) {
		var transfers []client.Transfer
		for _, p := range payments {
			transfers = append(transfers, p.transfer())
		}
		known, err := b.Client.LookUp(context.Background(), transfers)
		b.must(err)
		for i, p := range payments {
			now := known[i].Result.Outcome
			if definite(p.Outcome) && now != p.Outcome || p.Outcome == client.Unavailable && now == client.Committed {
				b.t.Fatalf("payment %+v is now %q", p, now)
			}
			if p.Outcome == "" {
				b.counts["payments whose client was killed"]++
			} else {
				b.counts["payments "+string(p.Outcome)]++
			}
		}
	}
}

// sendAgain sends every payment once more, as a careful caller would. It fills in the outcomes that
// were open, and checkBalances then notices a payment that was made twice.
func (b *growingBank) sendAgain(all []payment) {
	b.must(inParallel(len(all), func(i int) error {
		p := &all[i]
		r, err := b.Client.Transfer(context.Background(), p.transfer())
		if !definite(r.Outcome) || definite(p.Outcome) && r.Outcome != p.Outcome {
			return fmt.Errorf("payment %+v, sent again, is %q: %v", *p, r.Outcome, err)
		}
		p.Outcome = r.Outcome
		return nil
	}))
}

// checkBalances compares every account with the payments that were committed.
func (b *growingBank) checkBalances(all []payment) {
	want := map[client.Account]uint64{}
	for a := range client.Account(3000) {
		want[a+1] = b.Topology.OpeningBalance
	}
	for _, a := range b.accounts[:namedAccounts] {
		want[a] = namedFunds
	}
	for _, p := range all {
		if p.Outcome == client.Committed {
			want[p.From] -= p.Amount
			want[p.To] += p.Amount
		}
	}
	accounts := slices.Sorted(maps.Keys(want))
	b.must(inParallel(len(accounts), func(i int) error {
		got, err := b.Client.Balance(context.Background(), accounts[i])
		if err != nil || fmt.Sprint(got.Balance) != fmt.Sprint(want[accounts[i]]) {
			return fmt.Errorf("account %s has %+v, want the balance %d: %v", accounts[i], got, want[accounts[i]], err)
		}
		return nil
	}))
	b.counts["balances checked"] += len(accounts)
}

// checkTotals audits the bank, and compares the replicas of every cluster.
func (b *growingBank) checkTotals() {
	_, err := b.Settled()
	b.must(err)
	want := fmt.Sprint(b.Topology.Total().Uint64() + namedAccounts*namedFunds)
	audit, err := b.Client.Audit(context.Background())
	if err != nil || audit.OK == nil || !*audit.OK || audit.Total != want || len(audit.Shards) != len(b.Topology.Clusters) {
		b.t.Fatalf("audit: %+v, %v; want the total %s", audit, err, want)
	}
	check, err := opsclient.Wrap(b.Client).CheckConservation(context.Background())
	if err != nil || check.OK == nil || !*check.OK || check.Total != want {
		b.t.Fatalf("conservation: %+v, %v", check, err)
	}
	for _, s := range check.Shards {
		if s.HashesOK == nil || !*s.HashesOK {
			b.t.Fatalf("the servers of %s differ: %+v", s.Cluster, s)
		}
	}
}

// inParallel calls do for 0 to n-1. Each worker stops at its first error.
func inParallel(n int, do func(int) error) error {
	errs := make([]error, 128)
	var workers sync.WaitGroup
	for w := range errs {
		workers.Go(func() {
			for i := w; i < n && errs[w] == nil; i += len(errs) {
				errs[w] = do(i)
			}
		})
	}
	workers.Wait()
	return errors.Join(errs...)
}
