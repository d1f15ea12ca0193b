package stack

import (
	"context"
	"fmt"
	"math/rand/v2"
	"net/http"
	"strconv"
	"time"

	"github.com/stretchr/testify/assert"
)

// A customer pays, refunds, holds and captures between accounts of its own, one request at a time. So
// it knows every balance.
type customer struct {
	bank     *bank
	name     string
	random   *rand.Rand
	accounts []string
	balances map[string]int // its own list
	history  []outcome
	compared int // balances that were not provisional
}

// An outcome is whether a request was applied.
type outcome struct {
	request request
	applied bool
}

const (
	accountsPerCustomer = 4
	deposit             = 1000
	// outcomeLimit is longer than any fault.
	outcomeLimit = time.Minute
)

// newCustomer opens and funds a customer's accounts. Each has another owner, which spreads them over
// the clusters.
func newCustomer(b *bank, name string, random *rand.Rand) *customer {
	c := &customer{bank: b, name: name, random: random, balances: map[string]int{}}
	for i := range accountsPerCustomer {
		account := fmt.Sprintf("%s-%d:eur", name, i)
		assert.True(b.t, c.change("/v1/accounts/"+account, `{"currency": "EUR"}`), "opening %s", account)
		assert.True(b.t, c.change("/v1/transfers/deposit-"+account, transferBody("@world", account, deposit)), "funding %s", account)
		c.accounts = append(c.accounts, account)
		c.balances[account] = deposit
	}
	return c
}

func transferBody(from, to string, amount int) string {
	return fmt.Sprintf(`{"parts": [{"from": %q, "to": %q, "amount": "%d"}]}`, from, to, amount)
}

func amountBody(amount int) string { return fmt.Sprintf(`{"amount": "%d"}`, amount) }

func holdBody(from, to string, amount int) string {
	return fmt.Sprintf(`{"from": %q, "to": %q, "amount": "%d", "expires_at": "2031-01-01T00:00:00Z"}`, from, to, amount)
}

// run uses the bank until ctx ends.
func (c *customer) run(ctx context.Context) {
	for n := 0; ctx.Err() == nil && !c.bank.t.Failed(); n++ {
		id := fmt.Sprintf("%s-%d", c.name, n)
		order := c.random.Perm(len(c.accounts))
		from, to := c.accounts[order[0]], c.accounts[order[1]]
		amount := 2 + c.random.IntN(400)
		switch c.random.IntN(4) {
		case 0:
			c.holdAndCapture(id, from, to, amount)
		case 1:
			c.repeatOldRequest()
		default:
			c.payAndRefund(id, from, to, amount)
		}
		pass(time.Duration(c.random.IntN(1000)) * time.Millisecond)
	}
}

func (c *customer) holdAndCapture(id, from, to string, amount int) {
	hold := "/v1/holds/" + id
	if !c.change(hold, holdBody(from, to, amount)) {
		return
	}
	if c.change(hold+"/captures/capture-"+id, amountBody(amount/2)) {
		select {
		case c.bank.captured <- struct{}{}:
		default:
		}
		c.noteMoved(from, to, amount/2)
	}
	c.change(hold+"/release", "")
}

func (c *customer) payAndRefund(id, from, to string, amount int) {
	payment := "/v1/transfers/" + id
	if !c.change(payment, transferBody(from, to, amount)) {
		return
	}
	c.noteMoved(from, to, amount)
	if c.random.IntN(2) == 0 && c.change(payment+"/refunds/refund-"+id, amountBody(amount/2)) {
		c.noteMoved(to, from, amount/2)
	}
}

// repeatOldRequest checks that an outcome never changes.
func (c *customer) repeatOldRequest() {
	old := c.history[c.random.IntN(len(c.history))]
	again := c.settle(old.request)
	assert.Equal(c.bank.t, old.applied, again.status == http.StatusOK, "%s was repeated, and got: %v", old.request.path, again)
}

// noteMoved updates the customer's list, and compares it with the bank.
func (c *customer) noteMoved(from, to string, amount int) {
	c.balances[from] -= amount
	c.balances[to] += amount
	c.compare(from, "?allow_provisional=true")
	c.compare(to, "")
}

// compare checks that an account's balance equals the customer's list, or is marked.
func (c *customer) compare(account, query string) {
	r := c.settle(request{token: c.bank.admin, method: "GET", path: "/v1/accounts/" + account + query})
	if r.Provisional {
		return
	}
	assert.Equal(c.bank.t, strconv.Itoa(c.balances[account]), r.Balance, "the balance of %s", account)
	c.compared++
}

// change sends a PUT until it has an outcome, and reports whether it was applied.
func (c *customer) change(path, body string) (applied bool) {
	q := request{token: c.bank.admin, method: "PUT", path: path, body: body}
	r := c.settle(q)
	applied = r.status == http.StatusOK
	if !applied { // a final refusal, and no mistake in the request
		assert.Contains(c.bank.t, []int{http.StatusConflict, http.StatusUnprocessableEntity}, r.status, "%s: %v", path, r)
		assert.Equal(c.bank.t, "no", r.Applied, "%s: %v", path, r)
	}
	c.history = append(c.history, outcome{q, applied})
	return applied
}

// settle sends a request to random client servers until one gives an answer that is final.
func (c *customer) settle(q request) response {
	for began := time.Now(); ; pass(retryPause) {
		r := c.bank.fronts[c.random.IntN(len(c.bank.fronts))].send(q)
		if r.status < http.StatusInternalServerError {
			return r
		}
		if !assert.Less(c.bank.t, time.Since(began), outcomeLimit, "%s has no outcome: %v", q.path, r) {
			return r
		}
	}
}
