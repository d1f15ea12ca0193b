//go:build offsite

package offsite

import (
	"context"
	"encoding/json"
	"errors"
	"flag"
	"fmt"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"raftbank/client"
	"raftbank/lab/fixtures/process"
)

var (
	every  = flag.Duration("every", time.Second, "the interval between backups in the disaster")
	payers = flag.Int("payers", 8, "the callers that pay at the same time in the disaster")
)

// payment is a transfer that a payer has sent.
type payment struct {
	client.Transfer
	committed time.Time // when the payer heard so; zero: the outcome is unknown
}

// pay moves one unit back and forth between two clusters until ctx ends, and returns what it has
// sent. The two accounts are the payer's own, so their balances show a lost or repeated payment.
func pay(ctx context.Context, c *client.Client, payer int) (sent []payment) {
	from, to := client.Account(1+payer), client.Account(1001+payer+payer%2*1000)
	for ctx.Err() == nil {
		p := payment{ID: client.NewID(), From: from, To: to, Amount: client.Units(1)}
		_, err := c.Transfer(ctx, p.Transfer)
		for err != nil && !errors.Is(err, client.ErrRefused) && ctx.Err() == nil {
			_, err = c.Transfer(ctx, p.Transfer)
		}
		if err == nil {
			p.committed, from, to = time.Now(), to, from
		}
		if !errors.Is(err, client.ErrRefused) { // a transfer that timed out has moved nothing
			sent = append(sent, p)
		}
	}
	return sent
}

func testDisaster(t *testing.T, s3 *process.Proxy) {
	b := newBank(t)
	ctx, stop := context.WithCancel(t.Context())
	var paying sync.WaitGroup
	defer paying.Wait()
	defer stop()
	sent := make([][]payment, *payers)
	for i := range sent {
		paying.Go(func() { sent[i] = pay(ctx, b.Client, i) })
	}
	const location = " s3://backups/disaster"
	recipient, identity := newKeys(t)
	service := backUpThroughFaults(t, b, s3, "backup"+location+recipient)

	// Everything is lost just when the next backup is due.
	newest := func() time.Time {
		var list struct{ Points []struct{ Time time.Time } }
		must(t, json.Unmarshal([]byte(run(t, "backup list -o json"+location+identity, 0, "").Out), &list))
		return list.Points[len(list.Points)-1].Time
	}
	<-time.After(time.Until(newest().Add(*every)))
	service.Kill()
	must(t, b.Kill(b.All()...))
	disaster := time.Now()
	stop()
	paying.Wait()
	for _, n := range b.All() {
		must(t, os.RemoveAll(b.DataDir(n)))
	}
	must(t, os.Remove(filepath.Join(b.Dir, "bank.key")))

	cut, dir := newest(), filepath.Join(t.TempDir(), "restored")
	run(t, "backup verify"+location+identity, 0, "")
	took := run(t, "restore"+location+identity+" --to "+dir, 0, "").Took
	restored, err := process.NewBank(binary, dir, b.Topology)
	must(t, err)
	startBank(t, restored)

	lost := make([][]payment, len(sent))
	for i := range sent {
		paying.Go(func() { lost[i] = resend(t, restored.Client, sent[i]) })
	}
	paying.Wait()
	all, oldest := slices.Concat(lost...), disaster
	for _, p := range all {
		if p.committed.Before(oldest) {
			oldest = p.committed
		}
	}
	t.Logf("backups every %v: lost %d of %d payments, those of the last %.1f s; the restore took %.1f s",
		*every, len(all), len(slices.Concat(sent...)), disaster.Sub(oldest).Seconds(), took.Seconds())
	if oldest.Before(cut) || len(all) == len(slices.Concat(sent...)) {
		t.Errorf("a payment that committed at %v is not in the backup of %v", oldest, cut)
	}
	run(t, "audit --config "+restored.Config, 0, "")
	run(t, "backup"+location+recipient+" --config "+restored.Config, 2, "contains backups of bank")
}

// backUpThroughFaults runs the backup service through a kill -9 during an upload, an outage of the
// store and one of a cluster. It returns just after a backup.
func backUpThroughFaults(t *testing.T, b *process.Bank, s3 *process.Proxy, command string) *process.Process {
	metrics := fmt.Sprint("127.0.0.1:", b.Ports[0])
	line := fmt.Sprintf("%s --config %s --every %v --log-level debug --metrics %s", command, b.Config, *every, metrics)
	service := startService(t, line)
	awaitLog(t, service, "took the first backup", 1)
	service.Stop(syscall.SIGTERM)
	if service.ExitCode() != 0 {
		t.Errorf("SIGTERM ends the service with %d:\n%s", service.ExitCode(), service.Log())
	}

	// Slow requests leave time for the kill between a backup's rows and its point.
	store := openStore(t, "disaster")
	files := func() int {
		names, err := store.List(t.Context())
		must(t, err)
		return len(names)
	}
	before := files()
	slow, err := process.NewProxy(s3.Addr())
	must(t, err)
	defer slow.Close()
	slow.Set(process.LinkFaults{Delay: 100 * time.Millisecond})
	service = startService(t, line+" --s3-endpoint http://"+slow.Addr())
	await(t, "a file is uploaded", func() (bool, string) { return files() > before, service.Log() })
	service.Kill()

	service = startService(t, line)
	awaitLog(t, service, "took the first backup", 1)
	s3.Set(process.LinkFaults{CutAfter: 1})
	awaitLog(t, service, "backup failed again", 1)
	s3.Set(process.LinkFaults{})
	awaitLog(t, service, "backups work again", 1)
	if log := service.Log(); strings.Count(log, "retrying until") != 1 || strings.Contains(log, secretKey) {
		t.Errorf("the outage must be reported once, without the secret key:\n%s", log)
	}

	must(t, b.Kill(process.ServersOf(2)...))
	awaitLog(t, service, "retrying until", 2)
	must(t, b.Start(process.ServersOf(2)...))
	awaitLog(t, service, "backups work again", 2)
	response, err := http.Get("http://" + metrics + "/metrics")
	must(t, err)
	defer response.Body.Close()
	if body, _ := io.ReadAll(response.Body); !strings.Contains(string(body), "\nraftbank_backup_last_success_timestamp_seconds 1.") {
		t.Errorf("the metrics lack the last backup:\n%s", body)
	}
	return service
}

// resend sends all of a payer's payments again in order, and returns those that had committed but
// were not in the backup. Afterwards each must have been paid exactly once.
func resend(t *testing.T, c *client.Client, sent []payment) (lost []payment) {
	balances := map[client.Account]int{}
	for _, p := range sent {
		r, err := c.Transfer(t.Context(), p.Transfer)
		if errors.Is(err, client.ErrRefused) && p.committed.IsZero() {
			continue // it timed out while the payer was waiting
		} else if err != nil {
			t.Errorf("resending %s: %v", p.ID, err)
			return lost
		}
		if r.Already.IsZero() && !p.committed.IsZero() {
			lost = append(lost, p)
		}
		balances[p.From]--
		balances[p.To]++
	}
	for account, change := range balances {
		if b, err := c.Balance(t.Context(), account); err != nil || b.Balance != strconv.Itoa(10+change) {
			t.Errorf("account %d has %s (%v), want %d", account, b.Balance, err, 10+change)
		}
	}
	return lost
}
