//go:build upgrade

package upgrade

import (
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"net/http"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"raftbank/client"
)

// again is the pause before a request is sent again.
const again = 20 * time.Millisecond

// customers pay over HTTP. Each has two accounts of his own, on any clusters, and knows to the cent what is in them.
type customers struct {
	t      *testing.T
	url    string
	closed atomic.Bool // the client server is being changed: nobody answers there
	stop   chan struct{}
	wait   sync.WaitGroup
	all    []*customer

	mu     sync.Mutex
	counts map[string]int // answers by what they said; guarded by mu
}

type customer struct {
	*customers
	random     *rand.Rand
	mine, shop string
	has        map[string]int
}

// openCustomers opens accounts and lets their owners begin.
func openCustomers(t *testing.T, url string, n int) *customers {
	all := &customers{t: t, url: url, stop: make(chan struct{}), counts: map[string]int{}}
	for i := range n {
		c := &customer{customers: all, random: rand.New(rand.NewPCG(1, uint64(i))), has: map[string]int{},
			mine: fmt.Sprintf("customer-%d:eur", i), shop: fmt.Sprintf("shop-%d:eur", i)}
		all.all = append(all.all, c)
		all.wait.Go(func() {
			for _, account := range []string{c.mine, c.shop} {
				c.put("accounts/"+account, `{"currency":"EUR"}`)
			}
			for {
				select {
				case <-all.stop:
					return
				default:
					c.act()
				}
			}
		})
	}
	return all
}

// act is one deposit, purchase with a fee, or hold with its capture.
func (c *customer) act() {
	id, n := client.NewID().String(), 2+c.random.IntN(500)
	pay := func(parts ...string) bool {
		return c.put("transfers/"+id, `{"parts":[`+strings.Join(parts, ",")+`]}`)
	}
	part := func(from, to string, n int) string {
		return fmt.Sprintf(`{"from":"%s","to":"%s","amount":"%d"}`, from, to, n)
	}
	switch c.random.IntN(3) {
	case 0:
		if pay(part("@world", c.mine, n)) {
			c.has[c.mine] += n
		}
	case 1:
		if pay(part(c.mine, c.shop, n), part(c.shop, "@fees", 1)) {
			c.move(n)
			c.has[c.shop]--
			c.has["@fees"]++
		}
	default:
		end := time.Now().Add(time.Hour).UTC().Format(time.RFC3339)
		if !c.put("holds/"+id, fmt.Sprintf(`{"from":"%s","to":"%s","amount":"%d","expires_at":"%s"}`, c.mine, c.shop, n, end)) {
			return
		}
		if c.put("holds/"+id+"/captures/"+client.NewID().String(), fmt.Sprintf(`{"amount":"%d","release_rest":true}`, n/2)) {
			c.move(n / 2)
		}
	}
}

func (c *customer) move(n int) { c.has[c.mine], c.has[c.shop] = c.has[c.mine]-n, c.has[c.shop]+n }

// put sends a request until the bank has said yes or no, and reports which.
func (c *customer) put(path, body string) bool {
	for {
		status, answer, err := c.send(http.MethodPut, path, body)
		var problem struct{ Code, Retry string }
		said := "yes"
		switch {
		case err != nil:
			said = "the client server does not answer"
			if !c.closed.Load() {
				c.t.Errorf("%s: %v", path, err)
			}
		case status >= 300:
			if err := json.Unmarshal(answer, &problem); err != nil {
				c.t.Errorf("%s: %d %s", path, status, answer)
			}
			said = problem.Code
		}
		c.mu.Lock()
		c.counts[said]++
		c.mu.Unlock()
		switch said {
		case "yes":
			return true
		case "insufficient_funds":
			return false
		case "unavailable", "too_many_requests":
		default:
			if err == nil {
				c.t.Errorf("%s: neither yes, nor no, nor \"try again\": %d %s", path, status, answer)
				return false
			}
		}
		select {
		case <-c.t.Context().Done():
			return false
		case <-time.After(again):
		}
	}
}

func (all *customers) send(method, path, body string) (int, []byte, error) {
	r, err := http.NewRequest(method, all.url+"/v1/"+path, strings.NewReader(body))
	if err != nil {
		return 0, nil, err
	}
	r.Header.Set("Content-Type", "application/json")
	a, err := http.DefaultClient.Do(r)
	if err != nil {
		return 0, nil, err
	}
	answer, err := io.ReadAll(a.Body)
	return a.StatusCode, answer, errors.Join(err, a.Body.Close())
}

// end lets everybody finish what he does, and compares what he has with what he reckons with.
func (all *customers) end() {
	close(all.stop)
	all.wait.Wait()
	want := map[string]int{}
	for _, c := range all.all {
		for account, n := range c.has {
			want[account] += n
		}
	}
	for account, n := range want {
		status, answer, err := all.send(http.MethodGet, "accounts/"+account, "")
		var has struct {
			Balance, Held string
			Balances      map[string]string
		}
		if err == nil {
			err = json.Unmarshal(answer, &has)
		}
		if balance := has.Balance + has.Balances["EUR"]; err != nil || balance != fmt.Sprint(n) || has.Held != "0" && account != "@fees" {
			all.t.Errorf("account %s must have %d and nothing held: %d %s %v", account, n, status, answer, err)
		}
	}
	all.t.Logf("answers over HTTP: %v", all.counts)
}
