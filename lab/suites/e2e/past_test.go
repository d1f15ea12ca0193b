//go:build e2e

package e2e

import (
	"context"
	"encoding/json"
	"flag"
	"fmt"
	"math/big"
	"math/rand/v2"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"raftbank/client"
	"raftbank/lab/fixtures/process"
)

var (
	pastMoments  = flag.Int("past.moments", 8, "how many random moments TestPastAudits audits")
	pastPayments = flag.Int("past.payments", 400, "how many payments TestPastAudits makes before it chooses the moments, and again afterwards")
)

// skewVariable holds the error of a server's clock, in the program that buildSkewed builds.
const skewVariable = "E2E_CLOCK_SKEW"

// buildSkewed builds the program with a wall clock that is off by the duration in skewVariable. The
// product has no such setting, and Go programs do not read the clock through the C library.
func buildSkewed(t *testing.T) string {
	t.Helper()
	const reading = "WallNs: now.UnixNano()"
	path, _ := filepath.Abs("../../../internal/server/daemon/clock.go")
	source, err := os.ReadFile(path)
	if err != nil || strings.Count(string(source), reading) != 1 {
		t.Fatalf("%s must contain %q once: %v", path, reading, err)
	}
	text := strings.Replace(string(source), reading, "WallNs: now.Add(skew).UnixNano()", 1)
	text = strings.Replace(text, "import (", "import (\n\t\"os\"", 1) + fmt.Sprintf("\nvar skew, _ = time.ParseDuration(os.Getenv(%q))\n", skewVariable)
	b := &bank{&process.Bank{Dir: t.TempDir()}, t}
	overlay, _ := json.Marshal(map[string]any{"Replace": map[string]string{path: b.write("clock.go", text)}})
	program, err := process.Build(b.Dir, "raftbank", "-overlay", b.write("overlay.json", string(overlay)))
	b.must(err)
	return program
}

// startSkewed starts all servers. The clocks of C1 are 0.8 s behind, those of C3 are 0.8 s ahead,
// and those within a cluster differ by 20 ms.
func (b *bank) startSkewed(program string) {
	b.Program = program
	b.startWithSkew(b.All()...)
	b.serving(b.All()...)
}

// startWithSkew starts some servers as startSkewed does. Clusters from splits have the clocks of C3.
func (b *bank) startWithSkew(servers ...int) {
	for _, n := range servers {
		b.Env = []string{fmt.Sprintf("%s=%dms", skewVariable, 800*(min(int(process.ShardOf(n)), 3)-2)+20*(n%3-1))}
		b.must(b.Start(n))
	}
}

// traffic pays between accounts on different clusters until it is stopped. Every fourth payment is
// in euros and has a fee.
type traffic struct {
	committed atomic.Int64
	stop      func()
}

func (b *bank) startTraffic(euros []client.Account) *traffic {
	ctx, cancel := context.WithCancel(b.t.Context())
	var wg sync.WaitGroup
	load := &traffic{stop: func() { cancel(); wg.Wait() }}
	b.t.Cleanup(load.stop)
	for worker := range uint64(8) {
		wg.Go(func() {
			pace := time.NewTicker(25 * time.Millisecond) // leaves processor time for the audits
			defer pace.Stop()
			for rng := rand.New(rand.NewPCG(worker, 1)); ctx.Err() == nil; <-pace.C {
				from := rng.IntN(3)
				to := (from + 1 + rng.IntN(2)) % 3
				p := client.Transfer{From: client.Account(1000*from + 1 + rng.IntN(20)), To: client.Account(1000*to + 1 + rng.IntN(20)), Amount: client.Units(1)}
				if rng.IntN(4) == 0 {
					p = client.Transfer{From: euros[rng.IntN(3)], To: euros[3+rng.IntN(3)], Amount: client.Units(100 + rng.Uint64N(900))}
					p.And = []client.Part{{From: p.To, To: client.Fees, Amount: client.Units(3)}}
				}
				if _, err := b.Client.Transfer(ctx, p); err == nil {
					load.committed.Add(1)
				}
			}
		})
	}
	return load
}

// await waits for n more payments.
func (l *traffic) await(b *bank, n int) {
	b.t.Helper()
	want := l.committed.Load() + int64(n)
	_, err := process.Await(10*time.Minute, "payments commit", func() (bool, string) {
		return l.committed.Load() >= want, fmt.Sprint(l.committed.Load(), " of ", want)
	})
	b.must(err)
}

// TestPastAudits audits random past moments of a bank with skewed clocks, while payments between
// clusters continue. Each closes to zero, and is identical after more payments and after a restore.
func TestPastAudits(t *testing.T) {
	skewed := buildSkewed(t)
	files, err := process.NewBank(skewed, t.TempDir(), nil)
	b := &bank{files, t}
	b.must(err)
	t.Cleanup(func() { b.must(b.Close()) })
	b.startSkewed(skewed)
	var euros []client.Account
	for i := range 6 {
		a, err := b.Client.OpenAccount(t.Context(), client.Opening{Name: fmt.Sprintf("shop-%d:eur", i), Currency: "EUR", CreditLine: client.Units(1 << 40)})
		b.must(err)
		euros = append(euros, a)
	}
	began, load := time.Now(), b.startTraffic(euros)
	load.await(b, *pastPayments)

	audits, span := map[time.Time]string{}, time.Since(began)
	for i := range *pastMoments {
		at := began.Add(rand.N(span))
		if i == 0 {
			at = time.Now() // not final yet on the cluster whose clocks are behind
		}
		v, text := b.auditAt(at)
		require.Empty(t, v.InTransit)
		audits[at] = text
		if i%10 == 0 {
			b.want(0, "audit -o json --at "+at.Format(time.RFC3339Nano), text)
			b.closesAt(at, &v, euros[i/10%len(euros)])
		}
	}
	load.await(b, *pastPayments)
	b.auditsAre(audits, "after more payments")
	b.want(2, "audit --at 2999-01-01", "is in the future")
	b.want(2, "audit --at 2001-01-01", "the bank did not exist")
	b.want(0, "balance shop-0:eur --at 2999-01-01 -o json", `"provisional":true`)
	backups := filepath.Join(b.Dir, "backups")
	b.want(0, "backup "+backups)
	load.stop()
	b.must(b.Kill(process.ServersOf(2)...))
	b.want(4, "audit --wait 1s --at "+began.Format(time.RFC3339Nano), "waiting for C2")
	b.must(b.Close())

	dir := filepath.Join(t.TempDir(), "restored")
	b.want(0, "restore "+backups+" --to "+dir)
	b.Bank, err = process.NewBank(skewed, dir, b.Topology)
	b.must(err)
	b.startSkewed(skewed)
	b.startTraffic(euros).await(b, 100)
	b.auditsAre(audits, "after a restore")
	t.Logf("%d moments over %s, %d payments", len(audits), span.Round(time.Millisecond), load.committed.Load())
}

// auditAt returns the audit of a moment, which must close to zero, and its JSON.
func (b *bank) auditAt(at time.Time) (client.PastAudit, string) {
	b.t.Helper()
	v, err := b.Client.AuditAt(b.t.Context(), at, client.AuditAtOptions{})
	text, _ := json.Marshal(v)
	if err != nil || !v.OK {
		b.t.Fatalf("audit at %s: %s, %v", at, text, err)
	}
	return v, string(text)
}

func (b *bank) auditsAre(audits map[time.Time]string, when string) {
	b.t.Helper()
	for moment, was := range audits {
		if _, now := b.auditAt(moment); now != was {
			b.t.Errorf("the audit at %s was\n%s\nand %s it is\n%s", moment, was, when, now)
		}
	}
}

// closesAt checks that all balances at a time add up to zero with what the audit has in transit, and
// that one account's statement up to then leads to its balance.
func (b *bank) closesAt(at time.Time, audit *client.PastAudit, a client.Account) {
	b.t.Helper()
	sums, balance := map[string]*big.Int{}, ""
	add := func(currency, amount string) {
		n, _ := new(big.Int).SetString(amount, 10)
		if sums[currency] != nil {
			n.Add(n, sums[currency])
		}
		sums[currency] = n
	}
	for _, t := range audit.Totals {
		add(t.Currency, t.InTransit)
	}
	for after, more := "", true; more; more = after != "" {
		accounts, next, err := b.Client.ClosingAt(b.t.Context(), at, after)
		b.must(err)
		for _, x := range accounts {
			add(x.Currency, x.Balance)
			if x.Number() == a {
				balance = x.Balance
			}
		}
		after = next
	}
	var page client.History
	for o := (client.HistoryOptions{From: at.Add(-time.Second), To: at.Add(1), Limit: 37}); page.OpeningBalance == ""; o.Cursor = page.Next {
		var err error
		page, err = b.Client.History(b.t.Context(), a, o)
		b.must(err)
		for _, l := range page.Lines {
			if l.Result == client.LinePosted {
				add("statement", l.Amount)
			}
		}
	}
	add("statement", page.OpeningBalance)
	if got := sums["statement"].String(); balance != "" && (got != balance || page.ClosingBalance != balance) || page.Provisional {
		b.t.Errorf("at %s account %s has %s, its statement adds up to %s and closes with %+v", at, a, balance, got, page)
	}
	delete(sums, "statement")
	for currency, sum := range sums {
		if sum.Sign() != 0 {
			b.t.Errorf("at %s the balances in %q add up to %s", at, currency, sum)
		}
	}
}
