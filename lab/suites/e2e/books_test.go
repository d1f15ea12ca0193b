//go:build e2e

package e2e

import (
	"context"
	"encoding/json"
	"errors"
	"flag"
	"fmt"
	"maps"
	"math/rand/v2"
	"os"
	"path/filepath"
	"reflect"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"raftbank/client"
	"raftbank/internal/client/clienthook"
	"raftbank/internal/core/shard"
	"raftbank/lab/fixtures/process"
)

var (
	booksCloses   = flag.Int("books.closes", 3, "how many periods TestClosedBooks closes, each while it kills servers")
	booksPayments = flag.Int("books.payments", 80, "how many payments TestClosedBooks awaits between two of its steps")
)

// TestClosedBooks closes one period after another on a bank with skewed clocks, while backdated
// payments cross clusters and servers are killed. Every trial balance adds up to zero. A closed period
// has exactly the payments that were acknowledged, and keeps its amounts whatever happens afterwards.
func TestClosedBooks(t *testing.T) {
	skewed := buildSkewed(t)
	files, err := process.NewBank(skewed, t.TempDir(), nil)
	b := &bank{files, t}
	b.must(err)
	t.Cleanup(func() { b.must(b.Close()) })
	b.startSkewed(skewed)
	c := b.openCompany(*booksCloses + 2)
	load, stopReports := c.trade(b), b.keepReporting(c)

	closed := closedPeriods{}
	for day := range *booksCloses {
		load.await(b, *booksPayments)
		b.closeUnderKill(c.date(day), shard.ID(day%3+1), day%4 == 2)
		closed[c.date(day)] = b.closedPeriod(c.date(day))
	}
	load.await(b, *booksPayments)
	closed.check(b, "after more payments")

	erased, err := b.Client.Erase(t.Context(), client.Erasure{Account: c.wallets[0]})
	b.must(err)
	if erased.Operations == 0 {
		t.Error("nothing was erased")
	}
	closed.check(b, "after an erasure")

	// The traffic's goroutines use only the bank's client, which NextSplit leaves alone.
	s, err := b.NextSplit(1)
	b.must(err)
	b.want(0, "grow C1 --prepare --hosts "+process.Hosts(s))
	b.startWithSkew(10, 11, 12)
	b.want(0, "grow C1 --yes")
	load.await(b, *booksPayments)
	load.stop()
	reports := stopReports()
	closed.check(b, "after a split")
	for _, date := range append(slices.Collect(maps.Keys(closed)), "") {
		if got, want := b.movements(date), c.through(date); !maps.Equal(got, want) {
			t.Errorf("through %q, the trial balance has %v, but the acknowledged payments add up to %v", date, got, want)
		}
	}
	if c.locked.Load() == 0 {
		t.Error("no payment was dated in a closed period")
	}
	t.Logf("%d closes, %d payments, %d refused by a lock, %d trial balances meanwhile", len(closed), len(c.paid), c.locked.Load(), reports)
	b.restoresKeepBooks(c, closed)
}

// closeUnderKill closes the books while it kills the leader of a cluster, or all of its servers.
func (b *bank) closeUnderKill(date string, cluster shard.ID, all bool) {
	leader, err := b.Leader(cluster, 0)
	b.must(err)
	victims := []int{leader}
	if all {
		victims = process.ServersOf(cluster)
	}
	closed := make(chan error, 1)
	go func() {
		closed <- untilAvailable(func() error {
			_, err := b.Client.Books().Close(b.t.Context(), date)
			return err
		})
	}()
	<-time.After(rand.N(30 * time.Millisecond)) // so that the kill meets different steps of the close
	b.must(b.Kill(victims...))
	b.startWithSkew(victims...)
	b.must(<-closed)
	b.serving(b.All()...)
}

// untilAvailable repeats a call while it fails for lack of a leader.
func untilAvailable(call func() error) (err error) {
	_, gaveUp := process.Await(runBound, "the bank answers", func() (bool, string) {
		err = call()
		return !errors.Is(err, client.ErrUnavailable) && !errors.Is(err, client.ErrUnknownOutcome), fmt.Sprint(err)
	})
	return errors.Join(err, gaveUp)
}

// keepReporting checks trial balances of random periods until stop, which returns how many there were.
func (b *bank) keepReporting(c *company) (stop func() int) {
	ctx, cancel := context.WithCancel(b.t.Context())
	var wg sync.WaitGroup
	reports := 0
	wg.Go(func() {
		for ctx.Err() == nil {
			from := rand.IntN(c.days)
			p := client.Period{From: c.date(from)}
			if rand.IntN(2) == 0 {
				p.To = c.date(from + rand.IntN(c.days-from))
			}
			trial, err := b.Client.Books().TrialBalance(ctx, client.ReportQuery{Period: p})
			if err == nil {
				err = addsUpToZero(&trial)
				reports++
			}
			if err != nil && !errors.Is(err, client.ErrUnavailable) && ctx.Err() == nil {
				b.t.Errorf("the trial balance of %+v: %v", p, err)
				return
			}
		}
	})
	stop = func() int { cancel(); wg.Wait(); return reports }
	b.t.Cleanup(func() { stop() })
	return stop
}

// addsUpToZero adds up the lines of a trial balance, without trusting its totals.
func addsUpToZero(trial *client.TrialBalance) error {
	for _, c := range trial.Currencies {
		var sums [3]int64
		for _, l := range c.Lines {
			if l.Kind == client.LineInTransit {
				return fmt.Errorf("money is in transit: %+v", c)
			}
			for i, pair := range [][2]string{{l.OpeningDebit, l.OpeningCredit}, {l.Debits, l.Credits}, {l.ClosingDebit, l.ClosingCredit}} {
				sums[i] += int64(number(pair[0])) - int64(number(pair[1]))
			}
		}
		if sums != [3]int64{} {
			return fmt.Errorf("the opening balances, movements and closing balances add up to %v: %+v", sums, c)
		}
	}
	return nil
}

func number(text string) uint64 {
	n, err := strconv.ParseUint(text, 10, 63)
	if err != nil {
		panic(err)
	}
	return n
}

func (b *bank) trialBalance(through string) (trial client.TrialBalance) {
	b.t.Helper()
	b.must(untilAvailable(func() (err error) {
		trial, err = b.Client.Books().TrialBalance(b.t.Context(), client.ReportQuery{To: through})
		return err
	}))
	b.must(addsUpToZero(&trial))
	return trial
}

// movements returns the debits and credits in euros up to a day.
func (b *bank) movements(through string) movements {
	m := movements{}
	for _, c := range b.trialBalance(through).Currencies {
		for _, l := range c.Lines {
			if c.Currency == "EUR" {
				m[l.Name] = [2]uint64{number(l.Debits), number(l.Credits)}
			}
		}
	}
	return m
}

// closedPeriods has what closedPeriod returned when each day was closed.
type closedPeriods map[string]string

// closedPeriod returns the trial balance and the journal up to a closed day, without erasable text.
func (b *bank) closedPeriod(through string) string {
	b.t.Helper()
	trial := b.trialBalance(through)
	if !trial.Closed {
		b.t.Errorf("the trial balance through %s is not marked as closed", through)
	}
	var lines []string
	for q, more := (client.JournalQuery{To: through}), true; more; more = q.After != "" {
		page, err := b.Client.Books().Journal(b.t.Context(), q)
		b.must(err)
		for _, p := range page.Payments {
			lines = append(lines, fmt.Sprint(p.Key, p.EffectiveDate, p.CommittedAt.UnixNano(), p.Overdraw, p.Postings))
		}
		q.After = page.Next
	}
	slices.Sort(lines)
	sums, _ := json.Marshal(trial.Currencies)
	return string(sums) + "\n" + strings.Join(lines, "\n")
}

func (p closedPeriods) check(b *bank, when string) {
	b.t.Helper()
	var wg sync.WaitGroup // each report waits for the clocks that are behind
	for date, was := range p {
		wg.Go(func() {
			if now := b.closedPeriod(date); now != was {
				b.t.Errorf("the books through %s were\n%s\nand %s they are\n%s", date, was, when, now)
			}
		})
	}
	wg.Wait()
}

// restoresKeepBooks restores the bank from what is left of its data directories, and then from a backup
// that lacks the newest company account.
func (b *bank) restoresKeepBooks(c *company, closed closedPeriods) {
	ctx, backups, left := b.t.Context(), filepath.Join(b.t.TempDir(), "backups"), b.t.TempDir()
	b.want(0, "backup "+backups)
	backedUp, err := b.Client.Books().Chart(ctx)
	b.must(err)
	late, err := b.Client.Books().OpenAccount(ctx, "@late", client.Expense)
	b.must(err)
	whole, err := b.Client.Books().Chart(ctx)
	b.must(err)
	survivor, err := client.Open(clienthook.Topology(b.Topology), "")
	b.must(err)
	defer survivor.Close()
	b.must(payByName(ctx, survivor, "@late"))

	b.serving(b.All()...)
	b.must(b.Close())
	for _, n := range []int{1, 5, 9, 11} {
		b.must(os.Rename(b.DataDir(n), filepath.Join(left, fmt.Sprint(n))))
	}
	key, err := os.ReadFile(filepath.Join(b.Dir, "bank.key"))
	b.must(err)
	b.must(os.WriteFile(filepath.Join(left, "bank.key"), key, 0o600)) // it says that the bank needs no tokens
	b.restoreSkewed(left + " --bank " + string(regexp.MustCompile(`bank = "(\w+)"`).FindSubmatch(key)[1]))
	b.booksAre(c, whole, closed, "after a restore from data directories")
	b.must(payByName(ctx, survivor, "@late"))

	b.must(b.Close())
	b.restoreSkewed(backups)
	_, err = survivor.Transfer(ctx, client.Transfer{From: 2, To: 1002, Amount: client.Units(1)})
	b.must(err)
	if err := payByName(ctx, survivor, "@late"); !errors.Is(err, client.ErrNoAccount) {
		b.t.Errorf("a payment to an account that the restore has lost: %v", err)
	}
	b.booksAre(c, backedUp, closed, "after a restore from a backup")
	other, err := b.Client.Books().OpenAccount(ctx, "@other", client.Revenue)
	b.must(err)
	if other.Account != late.Account {
		b.t.Fatalf("@other has the number %d, not that of the lost account, %d", other.Account, late.Account)
	}
	if err := payByName(ctx, survivor, "@late"); !errors.Is(err, client.ErrNoAccount) {
		b.t.Errorf("a payment to a lost account whose number another has: %v", err)
	}
	_, err = b.Client.Books().OpenAccount(ctx, "@late", client.Expense)
	b.must(err)
	b.must(payByName(ctx, survivor, "@late"))
	b.want(0, "balance @late -o json", `"balance":"1"`)
	if shares, err := b.Client.BankAccount(ctx, other.Account); err != nil || len(shares) != 0 {
		b.t.Errorf("the account with the old number has %+v, %v", shares, err)
	}
}

func payByName(ctx context.Context, c *client.Client, name string) error {
	return untilAvailable(func() error {
		to, err := c.Find(ctx, name)
		if err == nil {
			_, err = c.Transfer(ctx, client.Transfer{From: 1, To: to, Amount: client.Units(1)})
		}
		return err
	})
}

// restoreSkewed replaces a bank that has ended by a restored one at the same addresses.
func (b *bank) restoreSkewed(source string) {
	dir := filepath.Join(b.t.TempDir(), "restored")
	b.want(0, "restore "+source+" --to "+dir)
	restored, err := process.NewBank(b.Program, dir, b.Topology)
	b.must(err)
	b.Bank = restored
	b.startWithSkew(b.All()...)
	b.serving(b.All()...)
}

// booksAre checks the chart of a restored bank, and that its lock holds under more payments.
func (b *bank) booksAre(c *company, want client.Chart, closed closedPeriods, when string) {
	got, err := b.Client.Books().Chart(b.t.Context())
	b.must(err)
	got.Today = want.Today
	if !reflect.DeepEqual(got, want) {
		b.t.Errorf("the chart was\n%+v\nand %s it is\n%+v", want, when, got)
	}
	for _, wallet := range c.wallets { // some are on each cluster
		_, err := b.Client.Transfer(b.t.Context(), client.Transfer{From: c.cash, To: wallet, Amount: client.Units(1), Currency: "EUR", EffectiveDate: want.ClosedThrough})
		if !errors.Is(err, client.ErrPeriodLocked) {
			b.t.Errorf("%s, a payment on the last closed day: %v", when, err)
		}
	}
	load := c.trade(b)
	load.await(b, *booksPayments)
	load.stop()
	closed.check(b, when)
}
