//go:build clients

package clients

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"os"
	"strings"
	"sync"
	"testing"

	"raftbank/lab/fixtures/process"
)

// host is a program in which people run an SDK. It runs the shop of testdata/hosts or testdata/sdk.
type host struct {
	name    string
	command string // a web server has $PORT in it, and gets one order per request
	short   bool   // it runs with -short too

	orders      int  // 200 by default
	stalled     int  // further orders that get no response, and so are interrupted; 10 by default
	disconnects bool // a stalled order is interrupted by its caller, not by a timeout
	plainOnly   bool // the SDK refuses all TLS in it
	combines    bool

	front frontName // whose certificate the proxy has; by default, one with the bank's key
}

func hosts() []host {
	const gunicorn = "gunicorn --preload --workers 3 --timeout 0 --bind 127.0.0.1:$PORT blocking:app "
	const uvicorn = "uvicorn --lifespan off --no-access-log --port $PORT tasks:app "
	const node = "node driver/dist/shop.mjs "
	many := 10_000
	if testing.Short() {
		many = 300
	}
	return []host{
		{name: "gunicorn sync", command: gunicorn},
		{name: "gunicorn threads", command: gunicorn + "--threads 8"},
		{name: "gunicorn gevent", command: gunicorn + "--worker-class gevent", short: true},
		{name: "multiprocessing", command: "python pools.py multiprocessing"},
		{name: "gevent", command: "python pools.py gevent"},
		{name: "eventlet", command: "python pools.py eventlet", short: true},
		{name: "uvicorn", command: uvicorn + "--loop asyncio", stalled: 150, disconnects: true},
		{name: "uvicorn uvloop", command: uvicorn + "--loop uvloop", stalled: 150, disconnects: true},
		{name: "asyncio", command: "python tasks.py", orders: many, stalled: many, short: true},
		{name: "node", command: node, orders: 1000, stalled: 100, short: true},
		{name: "uvicorn combining", command: uvicorn + "--loop asyncio", stalled: 150, disconnects: true, combines: true},
		{name: "uvicorn uvloop combining", command: uvicorn + "--loop uvloop", stalled: 150, disconnects: true, combines: true},
		{name: "asyncio combining", command: "python tasks.py", orders: 2000, stalled: 300, combines: true},
		{name: "node combining", command: node, orders: 1000, stalled: 100, combines: true},
		{name: "node with msw combining", command: node + "msw", combines: true, front: proxyWithCA},
		{name: "node with msw", command: node + "msw", front: proxyWithCA},
		{name: "node with another agent", command: node + "agent", plainOnly: true, short: true},
		{name: "node with msw and another agent", command: node + "msw agent", plainOnly: true, short: true},
	}
}

// order tells the shop to read the payer's account, and then to pay.
type order struct {
	ID             string       `json:"id"`
	Parts          [1]orderPart `json:"parts"`
	TimeoutSeconds float64      `json:"timeout,omitempty"` // after which the shop interrupts the payment
	Impostor       bool         `json:"impostor"`          // it pays at a server with another key

	lacksFunds bool
	stalled    context.Context // ends when the proxy has withheld the response; nil: it will not
}

type orderPart struct {
	From   string `json:"from"`
	To     string `json:"to"`
	Amount int    `json:"amount"`
}

// answer is what the shop has learned. It appends one line for each order to the file $ANSWERS.
type answer struct {
	ID      string
	Account string // the name of the account that it has read
	Outcome string // committed, refused, unverified, unknown, unsent, or an unexpected error
	About   string // the id in the result or the problem
}

// hostRun is one host with one protocol, and with accounts of its own.
type hostRun struct {
	*scenarioRun
	host  host
	proxy *lossyProxy
}

func TestSDKInHosts(t *testing.T) {
	t.Parallel()
	b := startSDKBank(t, currentSDKs)
	for _, h := range hosts() {
		for _, scheme := range []string{"http", "https"} {
			if testing.Short() && !h.short || h.plainOnly && scheme == "https" {
				continue
			}
			t.Run(h.name+"/"+scheme, func(t *testing.T) {
				r := hostRun{scenarioRun: b.newRun(t, scenario{front: proxyWithOtherBankKey}), host: h}
				r.proxy = startLossyProxy(t, b, scheme, h.front)
				orders := r.newOrders()
				r.compare(orders, r.runShop(orders))
			})
		}
	}
	wantJSON(t, "the last audit", b.must(t, "POST", "/v1/audits", ""), `{"ok":true}`)
}

// newOrders returns the stalled orders first, so that the others show that the client still works.
func (r hostRun) newOrders() (orders []order) {
	creditLines := []int{0, 1e9, 1e9, 1e9}
	for payer, line := range creditLines {
		r.direct(fmt.Sprintf(`PUT accounts/$p%d:eur {"currency":"EUR","credit_line":"%d"}`, payer, line))
	}
	stalled := cmp.Or(r.host.stalled, 10)
	for n := range stalled + cmp.Or(r.host.orders, 200) {
		payer := n % len(creditLines)
		o := order{ID: fmt.Sprint(r.unique, n), lacksFunds: creditLines[payer] == 0}
		o.Parts[0] = orderPart{From: fmt.Sprintf("%sp%d:eur", r.unique, payer), To: r.own("$b:eur"), Amount: 1 + n}
		timeoutSeconds := float64(1+n*37%200) / 1000
		switch {
		case n < stalled:
			o.stalled = r.proxy.stall(o.ID)
			if !r.host.disconnects {
				o.TimeoutSeconds = timeoutSeconds
			}
		case n%50 == 0:
			o.Impostor = true
		case n%9 == 0:
			o.TimeoutSeconds = timeoutSeconds // it races with the response
		}
		orders = append(orders, o)
	}
	return orders
}

// runShop returns the shop's answers by id, after the last request has ended.
func (r hostRun) runShop(orders []order) map[string]answer {
	t := r.t
	impostor := startFaultProxy(t, r.scenarioRun)
	encoded, err := json.Marshal(orders)
	check(t, err)
	answers := writeFile(t, "answers", nil)
	w := hostWorkspace(t, r.host.command).with("BANK="+r.proxy.url, "IMPOSTOR=https://"+impostor.Addr().String(),
		"RAFTBANK_TOKEN="+r.token, "CA_FILE="+r.caFile, "ORDERS="+writeFile(t, "orders", encoded), "ANSWERS="+answers)
	if r.host.front == proxyWithCA {
		w = w.with("NODE_EXTRA_CA_CERTS=" + r.caFile)
	}
	if r.host.combines {
		w = w.with("COMBINE=1")
	}
	if strings.Contains(r.host.command, "$PORT") {
		r.post(startWebServer(t, w, r.host.command), orders)
	} else {
		w.timeout = 3 * bound // 10,000 cancellations over TLS take several minutes
		t.Log(w.run(t, strings.Fields(r.host.command)...))
	}
	all := awaitAnswers(t, answers, len(orders))
	r.proxy.close()
	impostor.server.Close()
	if n := impostor.leaked.Load(); n > 0 {
		t.Errorf("a server with another key received %d bytes", n)
	}
	return all
}

func (r hostRun) post(url string, orders []order) {
	var callers sync.WaitGroup
	slots := make(chan struct{}, 32)
	for _, o := range orders {
		body, err := json.Marshal(o)
		check(r.t, err)
		ctx := r.t.Context()
		if o.stalled != nil && r.host.disconnects {
			ctx = o.stalled
		}
		slots <- struct{}{}
		callers.Go(func() {
			defer func() { <-slots }()
			_, err := postJSON(ctx, url, string(body))
			if err != nil && ctx.Err() == nil {
				r.t.Error(err)
			}
		})
	}
	callers.Wait()
}

func awaitAnswers(t *testing.T, path string, count int) map[string]answer {
	var text []byte
	_, err := process.Await(bound, "the shop has answered every order", func() (bool, string) {
		var err error
		text, err = os.ReadFile(path)
		check(t, err)
		lines := bytes.Count(text, []byte("\n"))
		return lines == count, fmt.Sprintf("%d of %d answers", lines, count)
	})
	check(t, err)
	all := map[string]answer{}
	for line := range bytes.Lines(text) {
		var a answer
		check(t, json.Unmarshal(line, &a))
		all[a.ID] = a
	}
	return all
}

// compare checks every answer against the ledger, and the payee's balance against all payments.
func (r hostRun) compare(orders []order, answers map[string]answer) {
	outcomes := map[string]int{}
	paid := 0
	stalledCopies := 1
	if r.host.combines {
		stalledCopies++ // it can leave a slow batch before it is interrupted
	}
	for _, o := range orders {
		got := answers[o.ID]
		truth := r.ledgerOutcome(o.ID)
		if !o.allows(got, truth) {
			r.t.Errorf("order %+v was %s, but the shop got %+v", o, truth, got)
		}
		copies := r.proxy.copies[o.ID]
		if got.Outcome == "unsent" && copies > 0 || o.stalled != nil && copies > stalledCopies {
			r.t.Errorf("order %s is %s, but the proxy received it %d times", o.ID, got.Outcome, copies)
		}
		if truth == "committed" {
			paid += o.Parts[0].Amount
		}
		outcomes[got.Outcome]++
	}
	wantJSON(r.t, "the payee", r.direct("GET accounts/$b:eur"), fmt.Sprintf(`{"balance":"%d"}`, paid))
	if outcomes["committed"] == 0 || outcomes["refused"] == 0 || r.proxy.dropped == 0 {
		r.t.Error("the run needs payments, refusals and lost responses")
	}
	batches := r.proxy.copies["batches"]
	if r.host.combines != (batches > 0) {
		r.t.Errorf("the shop sent %d batches", batches)
	}
	r.t.Logf("%v, with %d lost responses and %d batches", outcomes, r.proxy.dropped, batches)
}

func (o order) allows(got answer, truth string) bool {
	if got.Account != o.Parts[0].From || o.lacksFunds && truth == "committed" {
		return false
	}
	interrupted := o.TimeoutSeconds > 0 || o.stalled != nil
	switch got.Outcome {
	case "unverified":
		return o.Impostor && truth == "unsent"
	case "unknown":
		return interrupted
	case "unsent":
		return interrupted && truth == "unsent"
	}
	return !o.Impostor && got.Outcome == truth && got.About == o.ID
}

// ledgerOutcome returns committed, refused or unsent.
func (r hostRun) ledgerOutcome(id string) (outcome string) {
	_, err := process.Await(bound, "the ledger has decided "+id, func() (bool, string) {
		status, text := r.send("GET", "/v1/transfers/"+id, "")
		switch {
		case status == http.StatusNotFound:
			outcome = "unsent"
		case strings.Contains(text, `"status":"committed"`):
			outcome = "committed"
		case strings.Contains(text, `"status":"aborted"`):
			outcome = "refused"
		}
		return outcome != "", text
	})
	check(r.t, err)
	return outcome
}
