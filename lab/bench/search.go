package bench

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"math/rand/v2"
	"path/filepath"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"raftbank/client"
	"raftbank/internal/core/shard"
	"raftbank/internal/frontend/loadtest"
	"raftbank/lab/fixtures/process"
)

// The marketplace of the search benchmark.
const (
	searchCustomers = 10_000
	searchShops     = 100
	firstOrder      = 100_000_000
	// One payment in crossEvery goes to any shop. The others stay on their cluster, which makes the
	// bank fill several times as fast and does not change what the index stores.
	crossEvery    = 10
	fillBatch     = 4000
	fillsInFlight = 4
)

// goods are the words of the references. Each is in one payment of eight.
var goods = []string{"book", "cake", "coffee", "lunch", "night", "parcel", "ticket", "café crème"}

// SearchBench fills a bank with payments that have ids, references and metadata, and times searches.
type SearchBench struct {
	bank             *process.Bank
	customers, shops []client.Account
	localShops       map[shard.ID][]client.Account
	payments         int // the number of payments sent so far
}

// NewSearchBench opens the accounts in a running bank, which must be new.
func NewSearchBench(ctx context.Context, bank *process.Bank) (*SearchBench, error) {
	var openings []client.Opening
	for i := range searchShops {
		openings = append(openings, client.Opening{Name: fmt.Sprintf("shop-%d:eur", i), Currency: "EUR"})
	}
	for i := range searchCustomers {
		openings = append(openings, client.Opening{Name: fmt.Sprintf("user-%d:eur", i), Currency: "EUR", CreditLine: client.Units(loadtest.Opening)})
	}
	accounts, err := bank.Client.OpenAccounts(ctx, openings...)
	if err != nil {
		return nil, fmt.Errorf("open the accounts: %w", err)
	}
	b := &SearchBench{bank: bank, shops: accounts[:searchShops], customers: accounts[searchShops:], localShops: map[shard.ID][]client.Account{}}
	for _, shop := range b.shops {
		b.localShops[b.home(shop)] = append(b.localShops[b.home(shop)], shop)
	}
	return b, nil
}

func (b *SearchBench) home(a client.Account) shard.ID {
	id, _ := b.bank.Topology.ShardOf(shard.Account(a))
	return id
}

// payment returns the n-th payment, which is the same in every run.
func (b *SearchBench) payment(n int) client.Transfer {
	random := rand.New(rand.NewPCG(uint64(n), 0))
	customer, order := b.customers[random.IntN(len(b.customers))], fmt.Sprint(firstOrder+n)
	shops := b.localShops[b.home(customer)]
	if n%crossEvery == 0 || shops == nil {
		shops = b.shops
	}
	id, _ := client.TransferID("order-" + order) // the text is valid
	return client.Transfer{
		ID: id, From: customer, To: shops[random.IntN(len(shops))], Amount: client.Units(100 + random.Uint64N(9900)), Currency: "EUR",
		Note: client.Note{ID: "order-" + order, Reference: "Order " + order + ": " + goods[n%len(goods)], Metadata: map[string]string{"order": order}},
	}
}

// Fill sends payments until the bank has the given number of them, and waits until they are
// indexed.
func (b *SearchBench) Fill(ctx context.Context, payments int) error {
	ctx, fail := context.WithCancelCause(ctx)
	defer fail(nil)
	var next atomic.Int64
	next.Store(int64(b.payments))
	var wg sync.WaitGroup
	for range fillsInFlight {
		wg.Go(func() {
			for ctx.Err() == nil {
				first := int(next.Add(fillBatch)) - fillBatch
				if first >= payments {
					return
				}
				if err := b.send(ctx, first, min(first+fillBatch, payments)); err != nil {
					fail(err)
				}
			}
		})
	}
	wg.Wait()
	b.payments = payments
	return awaitIndexed(ctx, b.bank.Client)
}

// awaitIndexed waits until the search indexes have all payments.
func awaitIndexed(ctx context.Context, c *client.Client) error {
	for context.Cause(ctx) == nil {
		page, err := c.Search(ctx, client.SearchQuery{Text: "order", Limit: 1, AllowPartial: true})
		if err != nil || page.Incomplete() == nil {
			return err
		}
	}
	return context.Cause(ctx)
}

// send sends the payments from first up to end. It retries if the bank is busy.
func (b *SearchBench) send(ctx context.Context, first, end int) (err error) {
	var batch []client.Transfer
	for n := first; n < end; n++ {
		batch = append(batch, b.payment(n))
	}
	for range 10 {
		var tally client.Tally
		if tally, err = b.bank.Client.TransferMany(ctx, batch); err == nil && len(tally.Others) == 0 {
			return nil
		}
	}
	return errors.Join(fmt.Errorf("payments %d to %d did not all commit", first, end-1), err)
}

// searchCase is one row of the result.
type searchCase struct {
	name string
	hits int // results that the first page must have; -1: any number but 0
	// query returns a search that concerns the n-th payment.
	query func(n int) client.SearchQuery
}

func (b *SearchBench) cases() []searchCase {
	order := func(n int) string { return fmt.Sprint(firstOrder + n) }
	shopOf := func(n int) string { return fmt.Sprintf("shop-%d", slices.Index(b.shops, b.payment(n).To)) }
	return []searchCase{
		{"rare word", 1, func(n int) client.SearchQuery { return client.SearchQuery{Text: order(n)} }},
		{"common word", -1, func(n int) client.SearchQuery { return client.SearchQuery{Text: goods[n%len(goods)]} }},
		{"rare and common word", 1, func(n int) client.SearchQuery { return client.SearchQuery{Reference: "order " + order(n)} }},
		{"metadata", 1, func(n int) client.SearchQuery {
			return client.SearchQuery{Metadata: map[string]string{"order": order(n)}}
		}},
		{"owner, rare word", 1, func(n int) client.SearchQuery { return client.SearchQuery{Text: order(n), Owner: shopOf(n)} }},
		{"owner, common word", -1, func(n int) client.SearchQuery { return client.SearchQuery{Text: "order", Owner: shopOf(n)} }},
		{"account", -1, func(n int) client.SearchQuery { return client.SearchQuery{Account: b.payment(n).From} }},
		{"no filter", -1, func(int) client.SearchQuery { return client.SearchQuery{} }},
		{"miss", 0, func(n int) client.SearchQuery { return client.SearchQuery{Text: "x" + order(n)} }},
	}
}

// SearchColumns is the header of the rows that Measure returns, for Table.
var SearchColumns = []string{">payments", "search", ">p50 ms", ">p99 ms"}

// Measure runs each kind of search for some random payments, checks the results, and returns the latencies.
func (b *SearchBench) Measure(ctx context.Context, searches int) (rows [][]string, err error) {
	random := rand.New(rand.NewPCG(uint64(b.payments), 1))
	for _, c := range b.cases() {
		var took []time.Duration
		for range searches {
			q, began := c.query(random.IntN(b.payments)), time.Now()
			page, err := b.bank.Client.Search(ctx, q)
			took = append(took, time.Since(began))
			if n := len(page.Transfers); err != nil || n != c.hits && (c.hits >= 0 || n == 0) {
				return nil, errors.Join(fmt.Errorf("the search %+v found %d payments", q, n), err)
			}
		}
		slices.Sort(took)
		ms := func(percentile int) string {
			return fmt.Sprintf("%.1f", took[(len(took)-1)*percentile/100].Seconds()*1000)
		}
		rows = append(rows, []string{Thousands(fmt.Sprint(b.payments)), c.name, ms(50), ms(99)})
	}
	return rows, nil
}

// IndexBytes returns the size of all servers' search indexes on disk.
func (b *SearchBench) IndexBytes() (size int64) {
	for _, n := range b.bank.All() {
		// A file that a compaction removes meanwhile does not count.
		_ = filepath.WalkDir(filepath.Join(b.bank.DataDir(n), "search"), func(_ string, entry fs.DirEntry, err error) error {
			if err == nil {
				if info, err := entry.Info(); err == nil {
					size += info.Size()
				}
			}
			return nil
		})
	}
	return size
}
