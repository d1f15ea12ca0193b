//go:build clients

package clients

import (
	"encoding/json"
	"fmt"
	"net/http"
	"regexp"
	"strings"
	"sync"
	"sync/atomic"
	"testing"

	"raftbank/client"
	"raftbank/lab/fixtures/process"
)

// combinedScenarios are payments that share their first request with the payment $u, which goes to
// a company account. batchFault is what happens to that request, and faults apply to later ones.
func combinedScenarios() []scenario {
	const rejection = `{"title":"No","status":400,"code":"invalid_request","applied":"no","retry":"no"}`
	const refusal = `{"title":"No","status":422,"code":"insufficient_funds","applied":"no","retry":"new_id"}`
	all := []scenario{
		{name: "a batch pays", batchFault: pass, want: committed},
		{name: "a lost batch is followed by the call", batchFault: drop, want: committed},
		{name: "a slow batch is followed by the call", batchFault: applied(stall), want: committed},
		{name: "an endless batch is followed by the call", batchFault: applied(trickle), want: committed},
		{name: "a batch's rejection is no answer", batchFault: respond(400, rejection, problemHeader), want: committed},
		{name: "a batch's refusal is no answer", batchFault: applied(respond(422, refusal, problemHeader)), want: committed},
		{name: "a batch's 403 is no answer", batchFault: weakToken, want: committed},
		{name: "a proxy may refuse batches", batchFault: respond(404, "<html>", htmlHeader), want: committed},
		{name: "a batch without results is no answer", batchFault: applied(respond(200, `{"results":[]}`, jsonHeader)), want: committed},
		{name: "a lost batch counts as a copy", batchFault: drop, faults: []fault{unknownOption}, want: unknown},
		{name: "a slow batch counts as a copy", batchFault: applied(stall), faults: []fault{misroute}, want: unknown},
		{name: "a batch with a proxy's 400 counts as a copy", batchFault: applied(respond(400, "<html>", htmlHeader)),
			faults: []fault{unknownOption}, want: unknown},
	}
	for i := range all {
		all[i].call = pay
		all[i].state = paidOnce
	}
	return all
}

// transferCall is one of the payments that a driver starts at the same moment.
type transferCall struct {
	ID     string          `json:"id"`
	Fields json.RawMessage `json:"fields"`
	Cancel bool            `json:"cancel,omitempty"` // before the event loop's next turn
	// StartMs, with call.Callers, delays the transfer until that long after the call has begun.
	StartMs int64 `json:"start_ms,omitempty"`
}

func (r *scenarioRun) transferCall(id, from, to string, amount int) transferCall {
	fields := fmt.Sprintf(`{"reference":"Zoë","parts":[{"from":%q,"to":%q,"amount":"%dn"}]}`, from, to, amount)
	return transferCall{ID: r.own(id), Fields: json.RawMessage(r.own(fields))}
}

// payTogether returns a report for each payment.
func (d *driver) payTogether(t *testing.T, c call, transfers []transferCall) (reports []string) {
	c.Method = "payTogether"
	c.Transfers = transfers
	report := d.call(t, c)
	var all struct{ Result []json.RawMessage }
	check(t, json.Unmarshal([]byte(report), &all))
	if len(all.Result) != len(transfers) {
		t.Fatalf("the driver reports %s", report)
	}
	for _, one := range all.Result {
		reports = append(reports, string(one))
	}
	return reports
}

// countingProxy counts batches, and the responses that say that the client server is busy.
type countingProxy struct {
	url           string
	batches, busy atomic.Int64
}

func startCountingProxy(t *testing.T, b bank) *countingProxy {
	p := &countingProxy{}
	forward := forwarder(t, b)
	forward.ErrorHandler = func(http.ResponseWriter, *http.Request, error) { panic(http.ErrAbortHandler) }
	forward.ModifyResponse = func(r *http.Response) error {
		if r.StatusCode == http.StatusTooManyRequests {
			p.busy.Add(1)
		}
		return nil
	}
	p.url = serve(t, http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if isBatch(r) {
			p.batches.Add(1)
		}
		forward.ServeHTTP(w, r)
	}))
	return p
}

func isBatch(r *http.Request) bool { return strings.HasSuffix(r.URL.Path, "/v1/batches") }

func TestSDKCombining(t *testing.T) {
	t.Parallel()
	b := startSDKBank(t, currentSDKs)
	start := []func(*testing.T) *driver{
		func(t *testing.T) *driver { return currentSDKs.pythonDriver(t, "async") },
		currentSDKs.typescriptDriver,
	}
	drivers := map[string]*driver{"python": start[0](t), "typescript": start[1](t)}
	for language, d := range drivers {
		t.Run(language+" has the same results", func(t *testing.T) { b.compareMixes(t, d) })
		d.combine = true
		table := combinedScenarios()
		for _, s := range scenarios() {
			if !testing.Short() || strings.HasPrefix(s.call, "transfer ") {
				table = append(table, s)
			}
		}
		t.Run(language, func(t *testing.T) { b.runAll(t, d, table) })
	}
	t.Run("many processes", func(t *testing.T) {
		crowd := []*driver{drivers["python"], drivers["typescript"]}
		for !testing.Short() && len(crowd) < 32 {
			crowd = append(crowd, start[len(crowd)%2](t))
		}
		b.payFromAll(t, crowd)
	})
	wantJSON(t, "the last audit", b.must(t, "POST", "/v1/audits", ""), `{"ok":true}`)
	t.Run("a cluster is down", func(t *testing.T) { b.payDuringOutage(t, drivers) })
}

// mix has calls that a batch can answer, and then those that make the bank reject it as a whole.
func (r *scenarioRun) mix() (answerable, spoilers []transferCall) {
	cancelled := r.transferCall("$cancelled", "$a:eur", "$b:eur", 8)
	cancelled.Cancel = true
	answerable = []transferCall{
		r.transferCall("$valid", "$a:eur", "$b:eur", 1),
		r.transferCall("$twice", "$a:eur", "$b:eur", 2),
		r.transferCall("$twice", "$a:eur", "$b:eur", 2),
		r.transferCall("$earlier", "$a:eur", "$b:eur", 4),
		r.transferCall("$reused", "$a:eur", "$b:eur", 16),
		r.transferCall("$no-funds", "$a:usd", "@world", 1),
		r.transferCall("$no-account", "$a:eur", "$nobody:eur", 1),
		r.transferCall("$itself", "$a:eur", "$a:eur", 1),
		r.transferCall("$currency", "$a:eur", "$a:usd", 1),
		cancelled,
	}
	spoilers = []transferCall{
		r.transferCall("$forbidden", "$b:eur", "$a:eur", 1),
		r.transferCall("$bad-name", "$a:eur", "no name!", 1),
		r.transferCall("$bad id", "$a:eur", "$b:eur", 1),
		r.transferCall("$zero", "$a:eur", "$b:eur", 0),
	}
	return answerable, spoilers
}

// incidental matches what differs between two runs with their own accounts and ids.
var incidental = regexp.MustCompile(`"(key|committed_at|text|detail)": ?"(\\.|[^"])*"|s\d+-`)

func (b *sdkBank) compareMixes(t *testing.T, d *driver) {
	run := func(combine bool, spoilers int) string {
		r := b.newRun(t, scenario{given: []string{`PUT accounts/$a:usd {"currency":"USD"}`}})
		proxy := startCountingProxy(t, b.bank)
		c := call{URL: proxy.url, DeadlineMs: bound.Milliseconds(), Token: b.createToken(t, "--rights", "transfer", "--owner", r.own("$a"))}
		d.payTogether(t, c, []transferCall{r.transferCall("$earlier", "$a:eur", "$b:eur", 4), r.transferCall("$reused", "$a:eur", "$b:eur", 32)})
		c.Combine = combine
		calls, more := r.mix()
		reports := d.payTogether(t, c, append(calls, more[:spoilers]...))
		wantJSON(t, "the bank", r.direct("GET accounts/$b:eur"), `{"balance":"39"}`)
		if combined := proxy.batches.Load() > 0; combined != combine {
			return fmt.Sprint("combined: ", combined)
		}
		return incidental.ReplaceAllString(strings.Join(reports, "\n"), "")
	}
	for _, spoilers := range []int{0, 2, 4} {
		want := run(false, spoilers)
		got := run(true, spoilers)
		// On a busy machine a batch can be slow, which makes the outcome of a malformed call unknown.
		for try := 0; got != want && try < 4; try++ {
			got = run(true, spoilers)
		}
		if got != want {
			t.Errorf("with combining:\n%s\nwithout:\n%s", got, want)
		}
	}
}

// payFromAll has all drivers make 64 payments at once, several times.
func (b *sdkBank) payFromAll(t *testing.T, drivers []*driver) {
	const rounds, callers = 5, 64
	r := b.newRun(t, scenario{})
	proxy := startCountingProxy(t, b.bank)
	c := call{URL: proxy.url, Token: b.token, DeadlineMs: bound.Milliseconds(), Combine: true}
	for round := range rounds {
		var running sync.WaitGroup
		for n, d := range drivers {
			var calls []transferCall
			for caller := range callers {
				calls = append(calls, r.transferCall(fmt.Sprintf("$%d-%d-%d", round, n, caller), "@world", "$b:eur", 1))
			}
			running.Go(func() {
				for _, report := range d.payTogether(t, c, calls) {
					wantJSON(t, "the SDK", report, `{"result":{"status":"committed"}}`)
				}
			})
		}
		running.Wait()
	}
	wantJSON(t, "the bank", r.direct("GET accounts/$b:eur"), fmt.Sprintf(`{"balance":"%d"}`, rounds*callers*len(drivers)))
	t.Logf("%d processes sent %d batches, and %d requests were refused", len(drivers), proxy.batches.Load(), proxy.busy.Load())
	if proxy.batches.Load() == 0 || proxy.busy.Load() > 0 {
		t.Error("want batches, and no refusal")
	}
}

// payDuringOutage combines payments of all three clusters while the third is down. They go
// through a client server that skips the id check.
func (b *sdkBank) payDuringOutage(t *testing.T, drivers map[string]*driver) {
	r := b.newRun(t, scenario{})
	unchecked := b.anotherClientServer(t, "--skip-id-check")
	check(t, b.Kill(process.ServersOf(3)...))
	isCommitted := func(report string) bool { return strings.Contains(report, `"`+string(client.Committed)+`"`) }
	pay := func(t *testing.T, language string) {
		calls := []transferCall{
			r.transferCall("$1"+language, "1", "2", 1),
			r.transferCall("$2"+language, "1001", "2", 1),
			r.transferCall("$3"+language, "2001", "2002", 1),
		}
		// The deadline is shorter than the client server's wait for the third cluster. A busy
		// machine can miss it.
		c := call{URL: unchecked.url, Token: b.token, DeadlineMs: 4000, Combine: true}
		_, err := process.Await(bound/5, "only the payment of the third cluster fails", func() (bool, string) {
			reports := drivers[language].payTogether(t, c, calls)
			wantJSON(t, "the SDK", reports[2], `{"error":"unknown"}`)
			return isCommitted(reports[0]) && isCommitted(reports[1]), fmt.Sprint(reports)
		})
		check(t, err)
	}
	// With t.Parallel, the servers would run until every other test has had its turn.
	var payers sync.WaitGroup
	for language := range drivers {
		payers.Go(func() { t.Run(language, func(t *testing.T) { pay(t, language) }) })
	}
	payers.Wait()
}
