//go:build clients

package clients

import (
	"context"
	"encoding/json"
	"flag"
	"fmt"
	"math/rand/v2"
	"net/http"
	"net/url"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"raftbank/internal/core/shard"
)

var paymentRate = flag.Int("payment-rate", 100, "payments a second during the outages, of all callers together")

// The callers start their payments at random times, in bursts that can be combined.
const (
	callerCount = 5
	burstSize   = 4
	poolWorkers = 16
	retryAfter  = time.Second
)

type customer struct {
	name    string
	cluster shard.ID
}

// application pays, holds, reads and freezes over HTTP with a pool of workers, and pays through both
// SDKs with a task for each payment.
type application struct {
	bank
	customers []customer
	suspects  []customer // are frozen, and make no payments
	drivers   map[string]*driver
	rng       *rand.Rand
	payments  []*scheduledPayment

	// These belong to the feed's reader.
	position string
	events   map[string]int // by the payment's id
}

// scheduledPayment is a payment of one cent.
type scheduledPayment struct {
	id        string
	from, to  customer
	start     time.Duration // from the beginning of its round
	committed bool
}

func (p *scheduledPayment) avoids(down shard.ID) bool {
	return p.from.cluster != down && p.to.cluster != down
}

func startApplication(t *testing.T) *application {
	a := &application{bank: startBank(t, builtProgram(t), "--skip-id-check"), rng: rand.New(rand.NewPCG(1, 1)), events: map[string]int{}}
	a.drivers = map[string]*driver{"python": currentSDKs.pythonDriver(t, "async"), "typescript": currentSDKs.typescriptDriver(t)}
	for i := range 30 {
		cluster := shard.ID(i%3 + 1)
		a.customers = append(a.customers, customer{a.openOn(t, cluster, fmt.Sprint("customer", i)), cluster})
	}
	a.suspects, a.customers = a.customers[:3], a.customers[3:]
	return a
}

// schedule draws one caller's payments between random customers.
func (a *application) schedule(duration time.Duration) (payments []*scheduledPayment) {
	bursts := int(duration.Seconds()) * *paymentRate / (callerCount * burstSize)
	for range bursts {
		start := time.Duration(a.rng.Int64N(int64(duration)))
		for range burstSize {
			pair := a.rng.Perm(len(a.customers))
			p := &scheduledPayment{id: fmt.Sprint("order-", len(a.payments)), from: a.customers[pair[0]], to: a.customers[pair[1]], start: start}
			payments = append(payments, p)
			a.payments = append(a.payments, p)
		}
	}
	return payments
}

// A round is the application's work around one outage.
type round struct {
	*application
	t        *testing.T
	down     shard.ID
	workers  chan struct{} // has an element for each busy worker
	underWay <-chan time.Time
	healthy  sync.WaitGroup // the pool's jobs that do not need the cluster that goes down
	all      sync.WaitGroup

	mu        sync.Mutex
	latencies map[string][]time.Duration // by caller; guarded by mu
}

// run starts a round in which a cluster will go down, or none if that is 0.
func (a *application) run(t *testing.T, duration time.Duration, down shard.ID) *round {
	r := &round{application: a, t: t, down: down, workers: make(chan struct{}, poolWorkers), latencies: map[string][]time.Duration{}}
	r.underWay = time.After(time.Second)
	for _, sdk := range []string{"python", "typescript"} {
		for _, combine := range []bool{false, true} {
			payments := a.schedule(duration)
			r.all.Go(func() { r.payThroughSDK(sdk, combine, payments) })
		}
	}
	for i, p := range a.schedule(duration) {
		r.startJob(p.start, p.avoids(down), func() {
			began := time.Now()
			p.committed = r.send("PUT", "/v1/transfers/"+p.id, paymentBody(p.from.name, p.to.name, 1))
			r.note("http", p, time.Since(began))
		})
		switch i % 8 { // some payments come with another job
		case 0:
			hold := fmt.Sprintf(`{"from":%q,"to":%q,"amount":"1","expires_at":"2099-01-01T00:00:00Z"}`, p.from.name, p.to.name)
			r.startJob(p.start, p.avoids(down), func() { r.send("PUT", "/v1/holds/hold-"+p.id, hold) })
		case 2: // any account may have a transfer in doubt
			r.startJob(p.start, false, func() { r.send("GET", "/v1/accounts/"+p.to.name, "") })
		case 4:
			c := a.suspects[i%len(a.suspects)]
			r.startJob(p.start, c.cluster != down, func() { r.send("PATCH", "/v1/accounts/"+c.name, `{"version":0,"state":"frozen"}`) })
		}
	}
	r.startJob(duration, true, func() {}) // the round lasts until every caller has started its payments
	r.all.Go(r.healthy.Wait)
	return r
}

func (r *round) startJob(after time.Duration, healthy bool, job func()) {
	group := &r.all
	if healthy {
		group = &r.healthy
	}
	group.Go(func() {
		<-time.After(after)
		job()
	})
}

var clusterName = regexp.MustCompile(`\bC\d\b`)

// send repeats a request until it has an outcome, and reports whether it succeeded. Each attempt
// occupies a worker, and the pause before a retry does not.
func (r *round) send(method, path, body string) bool {
	for began := time.Now(); time.Since(began) < bound; <-time.After(retryAfter) {
		r.workers <- struct{}{}
		status, text := r.bank.send(method, path, body)
		<-r.workers
		if status == http.StatusOK || strings.Contains(text, `"timed_out"`) {
			return status == http.StatusOK
		}
		wantJSON(r.t, path, text, `{"applied":"unknown","retry":"same_id"}`)
		if blamed := clusterName.FindString(text); blamed != "" && blamed != r.down.String() {
			r.t.Errorf("%s is down, but %s says %s", r.down, path, text)
		}
	}
	r.t.Errorf("%s %s has no outcome", method, path)
	return false
}

func (r *round) payThroughSDK(sdk string, combine bool, payments []*scheduledPayment) {
	c := call{URL: r.url, Token: r.token, DeadlineMs: bound.Milliseconds(), Method: "payTogether", Combine: combine, Callers: len(payments)}
	for _, p := range payments {
		fields := fmt.Sprintf(`{"parts":[{"from":%q,"to":%q,"amount":"1n"}]}`, p.from.name, p.to.name)
		c.Transfers = append(c.Transfers, transferCall{ID: p.id, Fields: json.RawMessage(fields), StartMs: p.start.Milliseconds()})
	}
	var report struct {
		Result []struct{ Error, Text, Elapsed string }
	}
	text := r.drivers[sdk].call(r.t, c)
	if err := json.Unmarshal([]byte(text), &report); err != nil || len(report.Result) != len(payments) {
		r.t.Errorf("%s reports %.500s", sdk, text)
		return
	}
	if combine {
		sdk += "+combined"
	}
	for i, answer := range report.Result {
		elapsed, err := time.ParseDuration(answer.Elapsed)
		if err != nil || !slices.Contains([]string{"", "refused"}, answer.Error) {
			r.t.Errorf("%s: %+v", sdk, answer)
		}
		payments[i].committed = answer.Error == ""
		r.note(sdk, payments[i], elapsed)
	}
}

// note checks the outcome of a payment between healthy clusters, and records its latency.
func (r *round) note(caller string, p *scheduledPayment, latency time.Duration) {
	if !p.avoids(r.down) {
		return
	}
	if !p.committed {
		r.t.Errorf("%s: %+v has failed while only %s was down", caller, *p, r.down)
	}
	if p.start >= measuredFrom {
		r.mu.Lock()
		defer r.mu.Unlock()
		r.latencies[caller] = append(r.latencies[caller], latency)
	}
}

func (a *application) followFeed(ctx context.Context, t *testing.T) {
	for ctx.Err() == nil && !t.Failed() {
		a.readFeed(t, 1)
	}
}

// readFeed counts the events of the next page, and reports whether there may be more.
func (a *application) readFeed(t *testing.T, waitSeconds int) bool {
	query := url.Values{"wait": {fmt.Sprint(waitSeconds)}}
	if a.position != "" {
		query.Set("after", a.position)
	}
	var page struct {
		Events []struct{ Transfer struct{ ID string } }
		Next   string
		More   bool
	}
	status, text := a.send("GET", "/v1/events/page?"+query.Encode(), "")
	if err := json.Unmarshal([]byte(text), &page); err != nil || status != http.StatusOK {
		t.Errorf("the feed: %d %s", status, text)
		return false
	}
	for _, e := range page.Events {
		a.events[e.Transfer.ID]++
	}
	a.position = page.Next
	return page.More || len(page.Events) > 0
}
