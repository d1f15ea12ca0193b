package bench

import (
	"context"
	"fmt"
	"math/big"
	"slices"
	"sync"
	"time"

	"raftbank/client"
	"raftbank/internal/frontend/loadtest"
)

// The payments whose latency is measured have accounts and a currency of their own, so they do not
// change the totals that are checked.
const (
	steadyAccounts = 100
	steadyCurrency = "USD"
)

// BooksLoad describes the steady load of single payments that runs while trial balances are
// computed.
type BooksLoad struct {
	Rate     int           // payments that are due per second
	Duration time.Duration // how long it runs alone, and its minimum duration during reports
}

// BooksColumns is the header of the row that BooksBench.Measure returns, for Table.
var BooksColumns = []string{">customers", ">payments", ">report s", ">servers' CPU s", ">usual p50 ms", ">p50 during", ">usual p99 ms", ">p99 during"}

// Measure times the report of the month's trial balance, checks its totals, and returns a row for
// BooksColumns. It first measures the servers' CPU time for one report without any load. It then
// measures the latency of a steady load twice: alone, and while reports run back to back. The row
// has the median duration of those reports.
func (b *BooksBench) Measure(ctx context.Context, load BooksLoad) (row []string, err error) {
	if err := awaitIndexed(ctx, b.bank.Client); err != nil { // background indexing would inflate the baseline latency
		return nil, err
	}
	steady, err := newSteadyLoad(ctx, b.bank.Client, load.Rate)
	if err != nil {
		return nil, err
	}
	cpu, err := b.cpuOfReport(ctx)
	if err != nil {
		return nil, err
	}
	usual, err := steady.sendDuring(ctx, func() error {
		select {
		case <-time.After(load.Duration):
		case <-ctx.Done():
		}
		return ctx.Err()
	})
	if err != nil {
		return nil, err
	}
	var reports []time.Duration
	withReports, err := steady.sendDuring(ctx, func() (err error) {
		for first := time.Now(); err == nil && (reports == nil || time.Since(first) < load.Duration); {
			began := time.Now()
			err = b.report(ctx)
			reports = append(reports, time.Since(began))
		}
		return err
	})
	if err != nil {
		return nil, err
	}
	ms := func(took []time.Duration, p int) string {
		return fmt.Sprintf("%.1f", percentile(took, p).Seconds()*1000)
	}
	return []string{
		Thousands(fmt.Sprint(b.size.Customers)), Thousands(fmt.Sprint(b.size.Payments)), fmt.Sprintf("%.2f", percentile(reports, 50).Seconds()), cpu,
		ms(usual, 50), ms(withReports, 50), ms(usual, 99), ms(withReports, 99),
	}, nil
}

// percentile returns the p-th percentile of took, which it sorts in place.
func percentile(took []time.Duration, p int) time.Duration {
	slices.Sort(took)
	return took[(len(took)-1)*p/100]
}

// cpuOfReport returns the seconds of CPU time that all servers use during one report, or "-" if the
// system does not report them.
func (b *BooksBench) cpuOfReport(ctx context.Context) (string, error) {
	var pids []int
	for _, n := range b.bank.All() {
		pids = append(pids, b.bank.Server(n).Pid())
	}
	before, errBefore := loadtest.ProcessUsage(pids...)
	err := b.report(ctx)
	after, errAfter := loadtest.ProcessUsage(pids...)
	if errBefore != nil || errAfter != nil {
		return "-", err
	}
	return fmt.Sprintf("%.2f", float64(after[loadtest.UsageCPU]-before[loadtest.UsageCPU])/1e6), err
}

// report gets the month's trial balance, and compares it with the deposits and payments that Fill
// has sent.
func (b *BooksBench) report(ctx context.Context) error {
	trial, err := b.bank.Client.Books().TrialBalance(ctx, client.ReportQuery{Period: client.Period{From: b.filled.Month}})
	if err != nil {
		return fmt.Errorf("get the trial balance: %w", err)
	}
	var got []string
	for _, c := range trial.Currencies {
		for _, l := range c.Lines {
			if c.Currency == "EUR" {
				got = append(got, fmt.Sprintf("%s: debits %s, credits %s", l.Name, l.Debits, l.Credits))
			}
		}
	}
	deposits := new(big.Int).Mul(big.NewInt(int64(b.size.Customers)), big.NewInt(loadtest.Opening))
	f := &b.filled
	want := []string{
		fmt.Sprintf("@world: debits %d, credits 0", deposits),
		fmt.Sprintf("*:eur: debits %d, credits %d", f.Amounts+f.Fees, new(big.Int).Add(deposits, new(big.Int).SetUint64(f.Amounts))),
		fmt.Sprintf("@fees: debits 0, credits %d", f.Fees),
	}
	if !slices.Equal(got, want) {
		return fmt.Errorf("the trial balance has the lines %q, but the payments add up to %q", got, want)
	}
	return nil
}

// steadyLoad sends single payments with a fee at a fixed rate, whether or not earlier ones have ended.
type steadyLoad struct {
	c        *client.Client
	accounts []client.Account
	interval time.Duration
}

func newSteadyLoad(ctx context.Context, c *client.Client, rate int) (*steadyLoad, error) {
	var openings []client.Opening
	for i := range steadyAccounts {
		openings = append(openings, client.Opening{Name: fmt.Sprintf("steady-%d:usd", i), Currency: steadyCurrency, CreditLine: client.Units(loadtest.Opening)})
	}
	accounts, err := c.OpenAccounts(ctx, openings...)
	if err != nil {
		return nil, fmt.Errorf("open the accounts of the steady load: %w", err)
	}
	return &steadyLoad{c, accounts, time.Second / time.Duration(rate)}, nil
}

// sendDuring sends payments until work returns, and returns their latencies. A latency counts from
// when the payment was due.
func (s *steadyLoad) sendDuring(ctx context.Context, work func() error) (took []time.Duration, err error) {
	ctx, fail := context.WithCancelCause(ctx)
	defer fail(nil)
	var running sync.WaitGroup
	var mu sync.Mutex // guards took
	worked := make(chan error, 1)
	go func() { worked <- work() }()
	for n, due := 0, time.Now(); ; n++ {
		paymentDue := due
		running.Go(func() {
			if err := s.pay(ctx, n); err != nil {
				fail(fmt.Errorf("send a payment of the steady load: %w", err))
			}
			latency := time.Since(paymentDue)
			mu.Lock()
			defer mu.Unlock()
			took = append(took, latency)
		})
		due = due.Add(s.interval)
		select {
		case <-time.After(time.Until(due)):
		case err := <-worked:
			running.Wait()
			if err == nil {
				err = context.Cause(ctx)
			}
			return took, err
		}
	}
}

func (s *steadyLoad) pay(ctx context.Context, n int) error {
	from, to := s.accounts[n%steadyAccounts], s.accounts[(n+1+n/steadyAccounts%(steadyAccounts-1))%steadyAccounts]
	_, err := s.c.Transfer(ctx, client.Transfer{
		ID: client.NewID(), From: from, To: to, Amount: client.Units(1000), Currency: steadyCurrency,
		And:  []client.Part{{From: from, To: client.Fees, Amount: client.Units(20), Currency: steadyCurrency}},
		Note: client.Note{Reference: fmt.Sprint("Order ", n)},
	})
	return err
}
