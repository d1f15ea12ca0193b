//go:build chaos && linux

package chaos

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"raftbank/client"
	"raftbank/internal/opsclient"
	"raftbank/internal/serverapi/opsapi"
	"raftbank/internal/storage/backup"
	"raftbank/lab/fixtures/process"
	"raftbank/lab/recorder"
)

// takenBackup is a backup that was taken at a random moment, with how many deeds of each customer the bank had acknowledged before.
type takenBackup struct {
	name  string
	since map[*customer]int
}

const backupsTaken = "backups taken under faults"

// takeBackups takes backups at random moments, all into one directory.
func (r *run) takeBackups(everybody []*customer) {
	random := rand.New(rand.NewPCG(*seed, 7))
	for r.ctx.Err() == nil && len(r.taken) < *backups {
		r.pause(time.Duration(random.Int64N(int64(*duration) * 3 / 2 / int64(*backups+1))))
		b := takenBackup{since: map[*customer]int{}}
		for _, c := range everybody {
			c.mu.Lock()
			b.since[c] = len(c.done)
			c.mu.Unlock()
		}
		v, err := opsclient.Wrap(r.bank.Client).BackupTo(r.ctx, backup.Plain(backup.Dir(r.backupDir())), opsapi.BackupOptions{})
		var e *client.Error
		switch {
		case err == nil:
			b.name = v.Point
			r.taken = append(r.taken, b)
			r.count(backupsTaken, 1)
			r.count("rows of history copied", int(v.New))
		case r.ctx.Err() == nil && !(errors.As(err, &e) && e.Retryable):
			r.check("backup", err)
		default:
			r.count("backups that faults have ended", 1)
		}
	}
}

func (r *run) backupDir() string { return filepath.Join(r.bank.Dir, "backups") }

// restoreBackups restores every backup, and sends to the new bank all that was paid in the old one since, under the same ids. Then every account must
// have what it has in the old one.
func (r *run) restoreBackups(dir string) {
	if len(r.taken) == 0 && *duration >= everyKind {
		r.fail("no backup was taken in %s", *duration)
	}
	was := r.book(r.bank.Client)
	var customers []client.Account
	for a := range was {
		if !a.OfBank() {
			customers = append(customers, a.Account)
		}
	}
	r.must(r.bank.Kill(r.bank.All()...))
	for i, b := range r.taken {
		began := time.Now()
		at := filepath.Join(dir, fmt.Sprintf("restored-%d", i))
		to, err := process.NewBank(r.program, r.mkdir(at), nil)
		r.must(err)
		data := filepath.Join(at, "data")
		o, err := process.Command(r.program, "", 10*time.Minute, "restore", r.backupDir(), "--point", b.name, "--to", data, "--config", to.Config)
		r.must(err)
		if o.Code != 0 {
			r.fail("restore of backup %s: exit %d: %s", b.name, o.Code, o.Err)
			return
		}
		r.slowest("restore of a backup", time.Since(began))
		for _, n := range to.All() {
			r.must(os.Rename(filepath.Join(data, fmt.Sprint(n)), to.DataDir(n)))
		}
		r.must(os.Rename(filepath.Join(data, "bank.key"), filepath.Join(at, "bank.key")))
		r.must(to.Start(to.All()...))
		_, err = to.Serving(to.All()...)
		r.must(err)
		r.sendAgain(to.Client, b, customers)
		for _, difference := range bookDifferences(was, r.book(to.Client)) {
			r.fail("backup %s: %s", b.name, difference)
		}
		r.check("the restored servers' logs", to.Close())
		if r.t.Failed() {
			return
		}
		r.must(os.RemoveAll(at))
	}
}

func (r *run) mkdir(path string) string {
	r.must(os.Mkdir(path, 0o700))
	return path
}

// purse is an account, and one of its currencies: the bank's own accounts have several.
type purse struct {
	client.Account
	currency string
}

// book returns the balance of every account, the bank's own included.
func (r *run) book(c *client.Client) map[purse]string {
	balances := map[purse]string{}
	_, err := process.Await(recoverBound, "the books are closed", func() (bool, string) {
		v, err := c.Audit(context.Background())
		if err != nil || v.OK == nil || !*v.OK {
			return false, fmt.Sprintf("%+v, %v", v, err)
		}
		err = opsclient.Wrap(c).Closing(context.Background(), v.Epoch, func(accounts []client.AccountInfo) error {
			for i := range accounts {
				balances[purse{accounts[i].Number(), accounts[i].Currency}] = accounts[i].Balance
			}
			return nil
		})
		return err == nil, fmt.Sprint(err)
	})
	r.must(err)
	return balances
}

// bookDifferences describes how the balances of a restored bank differ from the original's.
func bookDifferences(original, restored map[purse]string) (differences []string) {
	if len(original) == 0 {
		return []string{"the original bank lists no accounts"}
	}
	all := maps.Clone(original)
	maps.Copy(all, restored)
	for p := range all {
		was, is := original[p], restored[p]
		if p.OfBank() {
			// An aborted transfer can leave an empty share, and is not sent again.
			was, is = cmp.Or(was, "0"), cmp.Or(is, "0")
		}
		if is != was {
			differences = append(differences, fmt.Sprintf("account %s has %q in %q, but had %q", p.Account, is, p.currency, was))
		}
	}
	return differences
}

func TestBooksAreComparedBothWays(t *testing.T) {
	euros, dollars := purse{client.Fees, "EUR"}, purse{client.Fees, "USD"}
	one := map[purse]string{euros: "5"}
	both := map[purse]string{euros: "5", dollars: "7"}
	require.Empty(t, bookDifferences(both, both))
	require.Len(t, bookDifferences(both, one), 1, "a lost balance")
	require.Len(t, bookDifferences(one, both), 1, "an extra balance")
	require.Len(t, bookDifferences(nil, nil), 1, "nothing to compare")
	require.Empty(t, bookDifferences(map[purse]string{euros: "5", dollars: "0"}, one), "an empty share")
}

// sendAgain sends what was paid since a backup. Everybody has credit meanwhile: what many have sent at the same time comes in another order now.
func (r *run) sendAgain(to *client.Client, b takenBackup, accounts []client.Account) {
	ctx := context.Background()
	recorder.Parallel(len(accounts), func(i int) {
		r.check("credit", to.ChangeAccount(ctx, accounts[i], client.Settings{State: client.AccountOpen, CreditLine: new(client.Units(1 << 60))}))
	})
	var wait sync.WaitGroup
	for c, since := range b.since {
		wait.Go(func() {
			for i, do := range c.done[since:] {
				if res, err := do(to); res.Outcome != client.Committed {
					r.fail("backup %s, deed %d of %s: it was committed, and is %s now: %v", b.name, since+i, c.name, res.Outcome, err)
					return
				}
			}
			r.count("deeds of customers sent again to restored banks", len(c.done)-since)
		})
	}
	// What the backup has is sent, too: it must not be done twice.
	for some := range slices.Chunk(r.load.Committed(), 1000) {
		results, err := to.TransferBatch(ctx, some)
		r.check("transfers sent again", err)
		for i := range results {
			if results[i].Outcome != client.Committed {
				r.fail("backup %s, transfer %s: it was committed, and is now %+v", b.name, some[i].ID, results[i])
				break
			}
			if results[i].Already.IsZero() {
				r.count("transfers sent again to restored banks", 1)
			}
		}
	}
	wait.Wait()
}
