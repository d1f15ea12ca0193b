//go:build e2e

package e2e

import (
	"encoding/json"
	"flag"
	"fmt"
	"net/http"
	"net/http/httptest"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"

	"raftbank/client"
	"raftbank/internal/core/shard"
	"raftbank/lab/fixtures/process"
)

var restorePayments = flag.Int("restore-payments", 30, "payments in each phase of TestWebhooksAcrossARestore")

// inbox is a webhook receiver for several owners that follows the documented rule: committed events
// are duplicates if their owner and key are equal. The path of a request is its owner.
type inbox struct {
	mu        sync.Mutex      // guards the fields below
	processed map[string]bool // by owner and key
	eventIDs  map[string]bool // by owner and event id
}

func (in *inbox) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	var event struct{ Transfer struct{ Key string } }
	if err := json.NewDecoder(r.Body).Decode(&event); err != nil {
		w.WriteHeader(http.StatusBadRequest)
		return
	}
	in.mu.Lock()
	defer in.mu.Unlock()
	in.processed[r.URL.Path+" "+event.Transfer.Key], in.eventIDs[r.URL.Path+" "+r.Header.Get("webhook-id")] = true, true
}

// await waits until both owners have processed some payments, for as long as new events arrive.
func (in *inbox) await(ids []client.ID, sender *process.Process) (err error) {
	for events, done := -1, false; !done && err == nil; {
		_, err = process.Await(runBound, "a webhook for every payment", func() (bool, string) {
			in.mu.Lock()
			defer in.mu.Unlock()
			i := slices.IndexFunc(ids, func(id client.ID) bool {
				return !in.processed["/carl "+id.String()] || !in.processed["/bookshop "+id.String()]
			})
			progress := len(in.eventIDs) > events+len(ids)/4
			done = i < 0
			if progress {
				events = len(in.eventIDs)
			}
			return done || progress, fmt.Sprintf("%d events, but none for payment %d of %d\n%s", len(in.eventIDs), i, len(ids), sender.Log())
		})
	}
	return err
}

// payers sends payments from carl to the bookshop, which are on different clusters.
type payers struct {
	*bank
	c        *client.Client
	from, to client.Account
}

func newPayers(b *bank) *payers {
	c, err := client.Open(b.t.Context(), b.Topology.Servers()[0].Addr)
	b.must(err)
	b.t.Cleanup(func() { _ = c.Close() })
	accounts, err := c.OpenAccounts(b.t.Context(),
		client.Opening{Name: "carl:eur", Currency: "EUR", CreditLine: client.Units(1 << 40)}, client.Opening{Name: "bookshop:eur", Currency: "EUR"})
	b.must(err)
	first, _ := b.Topology.ShardOf(shard.Account(accounts[0]))
	if second, _ := b.Topology.ShardOf(shard.Account(accounts[1])); first == second {
		b.t.Fatalf("both accounts are on %s, so no payment would be in flight between clusters", first)
	}
	return &payers{b, c, accounts[0], accounts[1]}
}

func newIDs(n int) (ids []client.ID) {
	for range n {
		ids = append(ids, client.NewID())
	}
	return ids
}

// payDuring sends new payments, up to a limit, for as long as a command runs.
func (p *payers) payDuring(limit int, line string) (ids []client.ID) {
	var ended atomic.Bool
	var wg sync.WaitGroup
	defer wg.Wait()
	defer ended.Store(true)
	wg.Go(func() {
		for !ended.Load() && len(ids) < limit {
			ids = append(ids, p.pay(newIDs(4))...)
		}
	})
	p.want(0, line)
	return // the deferred calls wait for ids
}

// pay sends a payment for each id, several at a time, and returns the ids.
func (p *payers) pay(ids []client.ID) []client.ID {
	var wg sync.WaitGroup
	var next atomic.Int64
	for range 8 {
		wg.Go(func() {
			for i := int(next.Add(1)) - 1; i < len(ids); i = int(next.Add(1)) - 1 {
				if _, err := p.c.Transfer(p.t.Context(), client.Transfer{ID: ids[i], From: p.from, To: p.to, Amount: client.Units(1)}); err != nil {
					p.t.Error(err)
				}
			}
		})
	}
	wg.Wait()
	return ids
}

// TestWebhooksAcrossARestore takes a backup while payments are in flight, pays on, restores the
// backup and resends everything. The sender runs throughout, and its files are never touched.
func TestWebhooksAcrossARestore(t *testing.T) {
	t.Parallel()
	n, old, backups, dir := *restorePayments, newBank(t), t.TempDir(), filepath.Join(t.TempDir(), "restored")
	in := &inbox{processed: map[string]bool{}, eventIDs: map[string]bool{}}
	receiver, file, owners := httptest.NewServer(in), "", []string{"carl", "bookshop"}
	defer receiver.Close()
	for _, owner := range owners {
		file += fmt.Sprintf("[[endpoint]]\nname = '%s'\nowner = '%[1]s'\nurl = '%s/%[1]s'\nsecret = '%[3]s'\nstart = 'beginning'\n", owner, receiver.URL, webhookSecret)
	}
	sender, err := process.Start(binary, filepath.Join(old.Dir, "webhook.log"), nil,
		"webhook", old.write("webhooks.toml", file), "--config", old.Config, "--data-dir", t.TempDir())
	old.must(err)
	defer sender.Kill()

	before := newPayers(old)
	ids := slices.Concat(before.pay(newIDs(n)), before.payDuring(10*n, "backup "+backups), before.pay(newIDs(n)))
	old.must(in.await(ids, sender))
	old.must(old.Kill(old.All()...))

	old.want(0, "restore "+backups+" --to "+dir)
	files, err := process.NewBank(binary, dir, old.Topology)
	b := &bank{files, t}
	b.must(err)
	t.Cleanup(func() { b.must(b.Close()) })
	b.must(b.Start(b.All()...))
	b.serving(b.All()...)
	after := newPayers(b)
	fresh := after.pay(newIDs(n)) // they take rows that the sender has passed in the old bank
	after.pay(ids)
	_, err = b.Settled()
	b.must(err)
	ids = slices.Concat(ids, fresh, after.pay(newIDs(1))) // its event is the last one
	old.must(in.await(ids, sender))

	b.want(0, "balance bookshop:eur -o json", fmt.Sprintf(`"balance":"%d"`, len(ids)))
	in.mu.Lock()
	defer in.mu.Unlock()
	t.Logf("%d payments were processed %d times for %d owners, and had %d event ids", len(ids), len(in.processed), len(owners), len(in.eventIDs))
	if len(in.processed) != len(owners)*len(ids) || len(in.eventIDs) < len(owners)*(len(ids)+n) {
		t.Error("want each payment once per owner, and a second event id for each one that was resent")
	}
	if log := sender.Log(); strings.Count(log, "resuming before them") != len(owners) {
		t.Errorf("want one line about the restore per endpoint:\n%s", log)
	}
}
