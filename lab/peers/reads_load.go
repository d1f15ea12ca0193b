package main

import (
	"bytes"
	"cmp"
	"context"
	"fmt"
	"io"
	"net/http"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"raftbank/client"
	"raftbank/internal/frontend/loadtest"
)

// The paths of reads, with a verb for the account's name or the payment's id.
const (
	balancePath   = "/v1/accounts/%s"
	paymentPath   = "/v1/transfers/%s"
	statementPath = "/v1/accounts/%s/entries?limit="
)

// application makes an application's requests to a bank's client server. It is safe for concurrent use.
type application struct {
	*bank
	httpCaller
	old   *sample
	taken atomic.Int64 // payments that nextOld has returned
	payer loadtest.Payer
}

func newApplication(ctx context.Context, b *bank, old *sample) (*application, error) {
	session, err := (&loadtest.HTTP{Bank: b.target, URL: b.url}).Connect(ctx, 0)
	if err != nil {
		return nil, err
	}
	return &application{bank: b, httpCaller: newHTTPCaller(b.url), old: old, payer: session.(loadtest.Payer)}, nil
}

// httpCaller makes requests to one HTTP server. It is safe for concurrent use.
type httpCaller struct {
	baseURL string
	client  *http.Client
}

func newHTTPCaller(baseURL string) httpCaller {
	transport := &http.Transport{MaxIdleConnsPerHost: shopCallers, DisableCompression: true}
	return httpCaller{baseURL: baseURL, client: &http.Client{Transport: transport, Timeout: time.Minute}}
}

// send makes a request. It discards a successful response, because decoding it would take CPU time
// from the server.
func (c httpCaller) send(ctx context.Context, method, path, body string) error {
	r, err := http.NewRequestWithContext(ctx, method, c.baseURL+path, strings.NewReader(body))
	if err != nil {
		return err
	}
	r.Header.Set("Content-Type", "application/json")
	response, err := c.client.Do(r)
	if err != nil {
		return err
	}
	defer response.Body.Close()
	if response.StatusCode != http.StatusOK && response.StatusCode != http.StatusCreated {
		problem, _ := io.ReadAll(response.Body) // it only explains the status
		return fmt.Errorf("%s %s: %s: %.300s", method, path, response.Status, bytes.TrimSpace(problem))
	}
	_, err = io.Copy(io.Discard, response.Body)
	return err
}

func (c httpCaller) get(ctx context.Context, path, key string) error {
	return c.send(ctx, http.MethodGet, fmt.Sprintf(path, key), "")
}

func (a *application) readShortPage(ctx context.Context) error {
	return a.get(ctx, statementPath+"20", a.old.customer())
}

func (a *application) readLongPage(ctx context.Context) error {
	return a.get(ctx, statementPath+"1000", a.old.shop())
}

// nextOld returns n old payments. It repeats none until it has returned the whole sample.
func (a *application) nextOld(n int) []loadtest.Payment {
	payments := make([]loadtest.Payment, n)
	for i := range payments {
		payments[i] = a.old.payments[int(a.taken.Add(1))%len(a.old.payments)]
	}
	return payments
}

func (a *application) sendAgain(ctx context.Context) error {
	return commitAll(ctx, a.payer, a.nextOld(shopBatch))
}

// refund returns one cent of a payment.
func (a *application) refund(ctx context.Context, id string) error {
	return a.send(ctx, http.MethodPut, fmt.Sprintf(paymentPath+"/refunds/refund-%s", id, client.NewID()), `{"amount":"1"}`)
}

func (a *application) refundOld(ctx context.Context) error {
	return a.refund(ctx, a.nextOld(1)[0].ID)
}

// refundNew makes a payment and refunds it.
func (a *application) refundNew(ctx context.Context) error {
	p := pick(a.old.payments)
	p.ID = "order-" + client.NewID().String()
	if err := commitAll(ctx, a.payer, []loadtest.Payment{p}); err != nil {
		return err
	}
	return a.refund(ctx, p.ID)
}

// callers are goroutines that repeat a request. Their counts add up over several runs.
type callers struct {
	count    int
	interval time.Duration // least time between the starts of one caller's requests
	request  func(context.Context) error

	mu           sync.Mutex // guards the fields below while they run
	done, failed int
	firstFailure error
	took         time.Duration
}

// run starts requests for a duration, and waits for their answers.
func (c *callers) run(ctx context.Context, d time.Duration) {
	began := time.Now()
	var running sync.WaitGroup
	for range c.count {
		running.Go(func() {
			for time.Since(began) < d && ctx.Err() == nil {
				next := time.Now().Add(c.interval)
				c.record(c.request(ctx))
				time.Sleep(time.Until(next))
			}
		})
	}
	running.Wait()
	c.took += max(time.Since(began), d)
}

func (c *callers) record(err error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if err != nil {
		c.failed++
		c.firstFailure = cmp.Or(c.firstFailure, err)
		return
	}
	c.done++
}

func (c *callers) rate() float64 { return float64(c.done) / c.took.Seconds() }

// cell prints the successful requests per second, and the number of failed ones.
func (c *callers) cell() string {
	if c.count == 0 {
		return ""
	}
	return fmt.Sprintf("%s (%d)", number(c.rate()), c.failed)
}
