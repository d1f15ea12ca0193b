//go:build e2e

package e2e

import (
	"context"
	"encoding/json"
	"flag"
	"fmt"
	"io"
	"math/rand/v2"
	"net/http"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"raftbank/client"
	"raftbank/internal/support/freeport"
	"raftbank/lab/fixtures/process"
)

var manyKills = flag.Int("many-kills", 3, "how often TestAllPartsOrNone kills the client server and a leader")

// orderPart is a part of an order.
type orderPart struct {
	From   client.Account
	To     client.Account
	Amount int
}

// order is a transfer over three clusters, and the HTTP status of its answer; 0: there was none.
type order struct {
	id     string
	parts  []orderPart
	status int
}

// newOrder lets a customer pay a shop, a courier and a platform, one on each cluster, or lets those
// three pay the customer back. There are few accounts, so orders compete for the same money.
func newOrder(id string, back bool) *order {
	o, customer := &order{id: id}, client.Account(rand.IntN(3)*1000+100+rand.IntN(4))
	for cluster := range 3 {
		p := orderPart{From: customer, To: client.Account(cluster*1000 + 1 + rand.IntN(4)), Amount: 1 + rand.IntN(2)}
		if back {
			p.From, p.To = p.To, p.From
		}
		o.parts = append(o.parts, p)
	}
	return o
}

// send sends the order once. It reports false if the client server was not listening.
func (o *order) send(ctx context.Context, port int) bool {
	var parts []map[string]string
	for _, p := range o.parts {
		parts = append(parts, map[string]string{"from": p.From.String(), "to": p.To.String(), "amount": fmt.Sprint(p.Amount)})
	}
	body, _ := json.Marshal(map[string]any{"parts": parts})
	r, _ := http.NewRequestWithContext(ctx, "PUT", fmt.Sprintf("http://localhost:%d/v1/transfers/%s", port, o.id), strings.NewReader(string(body)))
	r.Header.Set("Content-Type", "application/json")
	answer, err := http.DefaultClient.Do(r)
	if err != nil {
		return false
	}
	defer answer.Body.Close()
	_, _ = io.Copy(io.Discard, answer.Body)
	o.status = answer.StatusCode
	return true
}

// TestAllPartsOrNone sends payments over three clusters, and pays them back from three, while the
// coordinating client and the leaders are killed with SIGKILL.
func TestAllPartsOrNone(t *testing.T) {
	b := newBank(t)
	b.want(0, "transfer 500 501 3 + 500 1501 2 + 500 2501 1 --id order", "committed")
	b.want(0, "transfer 501 500 3 + 1501 500 2 + 2501 500 1 --id back", "committed")
	b.want(3, "transfer 501 500 1 + 1501 500 11 + 2501 500 1 --id short", "1501", "10 available")
	b.want(3, "transfer 501 500 1 + 1501 500 11 + 2501 500 1 --id short", "when only 10 was available in account 1501")

	orders := b.ordersUnderKills(*manyKills)
	b.conserved()
	balances, counts := map[client.Account]int{}, map[string]int{}
	for _, o := range orders {
		committed := b.allOrNone(o)
		counts[fmt.Sprintf("status %d, committed %t", o.status, committed)]++
		for _, p := range o.parts {
			if committed {
				balances[p.From] -= p.Amount
				balances[p.To] += p.Amount
			}
		}
	}
	for a, change := range balances {
		if got, err := b.Client.Balance(t.Context(), a); err != nil || got.Balance != fmt.Sprint(10+change) {
			t.Errorf("account %s has %s (%v), want %d", a, got.Balance, err, 10+change)
		}
	}
	if len(balances) == 0 {
		t.Error("no order has committed")
	}
	t.Logf("%d orders, %d kills of the client and of a leader: %v", len(orders), *manyKills, counts)
}

// ordersUnderKills sends orders through a client server. After every hundred answers it kills that
// process and one cluster's leader.
func (b *bank) ordersUnderKills(kills int) (orders []*order) {
	port, err := freeport.Take(1)
	b.must(err)
	for round := range kills {
		server, err := process.Start(binary, filepath.Join(b.Dir, "http.log"), nil, "client", "--serve", "--port", fmt.Sprint(port[0]), "--config", b.Config)
		b.must(err)
		b.t.Cleanup(server.Kill)
		_, err = process.Await(runBound, "the client server", func() (bool, string) {
			answer, err := http.Get(fmt.Sprintf("http://localhost:%d/readyz", port[0]))
			if err != nil {
				return false, err.Error()
			}
			return answer.StatusCode == http.StatusOK, fmt.Sprint(answer.Status, answer.Body.Close())
		})
		b.must(err)
		leader, err := b.Leader(process.ShardOf(1+3*round%9), 0)
		b.must(err)

		ctx, stop := context.WithTimeout(b.t.Context(), time.Minute)
		var mu sync.Mutex // guards orders and answered
		var wg sync.WaitGroup
		answered, enough := 0, make(chan struct{})
		for worker := range 16 {
			wg.Go(func() {
				for n, listening := 0, true; listening; n++ {
					o := newOrder(fmt.Sprintf("order-%d-%d-%d", round, worker, n), n%2 == 1)
					listening = o.send(ctx, port[0])
					mu.Lock()
					if orders, answered = append(orders, o), answered+1; answered == 100 {
						close(enough)
					}
					mu.Unlock()
				}
			})
		}
		select {
		case <-enough:
		case <-ctx.Done():
			b.t.Error("the client server did not answer 100 orders")
		}
		b.must(b.Kill(leader))
		server.Kill()
		wg.Wait()
		stop()
		b.must(b.Start(leader))
		b.serving(b.All()...)
	}
	return orders
}

// allOrNone reports whether an order has committed, and checks that all clusters and the answer agree.
func (b *bank) allOrNone(o *order) bool {
	id, err := client.TransferID(o.id)
	b.must(err)
	record, err := b.Client.GetTransfer(b.t.Context(), id)
	b.must(err)
	committed := 0
	for _, s := range record.Shards {
		if s.State == "committed" {
			committed++
		}
	}
	switch {
	case record.Error != nil, committed != 0 && committed != 3:
		b.t.Errorf("%s is committed on %d of 3 clusters: %+v", o.id, committed, record)
	case o.status/100 == 2 && committed == 0, o.status/100 == 4 && committed != 0:
		b.t.Errorf("%s was answered with status %d, and is committed on %d clusters", o.id, o.status, committed)
	}
	return committed > 0
}
