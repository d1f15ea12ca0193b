//go:build e2e

package e2e

import (
	"context"
	"flag"
	"fmt"
	"sync"
	"testing"

	"raftbank/client"
	"raftbank/internal/frontend/loadtest"
	"raftbank/internal/support/freeport"
	"raftbank/lab/fixtures/process"
)

var rankedAccounts = flag.Int("ranked-accounts", 1_000_000, "how many accounts BenchmarkRankingUnderLoad ranks")

// BenchmarkRankingUnderLoad ranks the accounts of one cluster of three servers while they pay each
// other. It fails if the cluster holds an election meanwhile.
func BenchmarkRankingUnderLoad(t *testing.B) {
	b := &bank{t: t}
	ports, err := freeport.Take(3)
	b.must(err)
	b.Bank, err = process.NewBank(binary, t.TempDir(), loadtest.Topology(1, 2, ports))
	b.must(err)
	t.Cleanup(func() { b.must(b.Close()) })
	b.must(b.Start(b.All()...))
	b.serving(b.All()...)
	accounts := b.openWithCredit(*rankedAccounts)

	before := b.terms()
	ctx, stop := context.WithCancel(t.Context())
	defer stop()
	var load sync.WaitGroup
	var committed int
	var loadErr error
	load.Go(func() { committed, loadErr = payAround(ctx, b.Client, accounts) })
	for t.Loop() {
		ranked, _, err := b.Client.Accounts(ctx, client.AccountQuery{Currency: "EUR", Sort: client.HighestBalanceFirst, Limit: 100})
		b.must(err)
		if len(ranked) != 100 {
			t.Fatalf("the ranking has %d accounts, want 100", len(ranked))
		}
	}
	stop()
	load.Wait()
	b.must(loadErr)
	t.ReportMetric(float64(committed)/t.Elapsed().Seconds(), "payments/s")
	if after := b.terms(); after != before || committed == 0 {
		t.Errorf("the sum of the terms went from %d to %d during %d payments", before, after, committed)
	}
}

// openWithCredit opens n accounts with a credit line. Their names are not in the order of their
// numbers, as in a real bank.
func (b *bank) openWithCredit(n int) (accounts []client.Account) {
	for len(accounts) < n {
		var openings []client.Opening
		for i := len(accounts); i < min(n, len(accounts)+10_000); i++ {
			name := fmt.Sprintf("user-%08x:eur", uint32(i)*2654435761)
			openings = append(openings, client.Opening{Name: name, Currency: "EUR", CreditLine: client.Units(1 << 40)})
		}
		opened, err := b.Client.OpenAccounts(b.t.Context(), openings...)
		b.must(err)
		accounts = append(accounts, opened...)
	}
	return accounts
}

// payAround sends batches of payments, one after the other, until the context ends.
func payAround(ctx context.Context, c *client.Client, accounts []client.Account) (committed int, err error) {
	batch := make([]client.Transfer, 1000)
	for sent := 0; ctx.Err() == nil; sent += len(batch) {
		for i := range batch {
			from := (sent + i) * 7919 % (len(accounts) - 1)
			batch[i] = client.Transfer{From: accounts[from], To: accounts[from+1], Amount: client.Units(uint64(i + 1)), Currency: "EUR"}
		}
		tally, err := c.TransferMany(context.WithoutCancel(ctx), batch)
		if err != nil {
			return committed, err
		}
		committed += len(batch) - len(tally.Others)
	}
	return committed, nil
}
