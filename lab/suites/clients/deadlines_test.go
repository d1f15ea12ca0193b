//go:build clients

package clients

import (
	"cmp"
	"encoding/json"
	"flag"
	"fmt"
	"maps"
	"net/http"
	"net/url"
	"slices"
	"sync"
	"testing"
	"time"

	"raftbank/lab/fixtures/process"
)

var faultyCalls = flag.Int("calls", 200, "how many calls each SDK client makes through a faulty proxy")

const (
	callsPerRound = 200 // which share one client
	callersAtOnce = 50
	shortDeadline = time.Second

	// lateness allows for a busy machine. It is far below the SDKs' timeout for a silent server,
	// and below the longer Retry-After of proxyFaults.
	lateness = 10 * time.Second
)

// proxyFaults are taken in turn. Each kind occurs with and without the bank seeing the request.
func proxyFaults() []fault {
	page := respond(http.StatusOK, "<html>", htmlHeader)
	limit := func(seconds int) fault {
		return respond(http.StatusTooManyRequests, "<html>", htmlHeader, fmt.Sprint("Retry-After: ", seconds))
	}
	return []fault{
		pass, page, pass, limit(0), truncate, pass, applied(page), stall, pass, hangUp,
		applied(respond(http.StatusBadGateway, "<html>", htmlHeader)), pass, applied(limit(30)),
		respond(http.StatusOK, `{"id":"`, jsonHeader), pass, applied(stall), drop,
	}
}

// This test is not parallel, because the dozens of processes of TestSDKInHosts would starve the drivers that it times.
func TestSDKCallsEndByTheirDeadlines(t *testing.T) {
	b := &sdkBank{bank: startBank(t, builtProgram(t))}
	python := func(mode string) func(*testing.T) *driver {
		return func(t *testing.T) *driver { return currentSDKs.pythonDriver(t, mode) }
	}
	var clients sync.WaitGroup
	for _, c := range []struct {
		name    string
		start   func(*testing.T) *driver
		combine bool
	}{
		{"python-sync", python("sync"), false},
		{"python-async", python("async"), false},
		{"python-combined", python("async"), true},
		{"typescript", currentSDKs.typescriptDriver, false},
		{"typescript-combined", currentSDKs.typescriptDriver, true},
	} {
		clients.Go(func() {
			t.Run(c.name, func(t *testing.T) { b.newRun(t, scenario{}).payThroughFaults(c.start(t), c.combine) })
		})
	}
	clients.Wait()
	wantJSON(t, "the last audit", b.must(t, "POST", "/v1/audits", ""), `{"ok":true}`)
}

// timedReport is a driver's report of one payment.
type timedReport struct {
	Error   string
	Elapsed string `json:"elapsed"` // as a Go duration
}

func (r *scenarioRun) payThroughFaults(d *driver, combine bool) {
	proxy := startLossyProxy(r.t, r.sdkBank, "http", proxyWithBankKey)
	proxy.inject(r, proxyFaults())
	c := call{URL: proxy.url, Token: r.token, DeadlineMs: shortDeadline.Milliseconds(), Combine: combine, Callers: callersAtOnce}
	outcomes := map[string]string{} // by id
	counts := map[string]int{}      // by outcome
	var slowest time.Duration

	// On a very busy machine, it can take more calls to see every fault and outcome.
	isVaried := func() bool {
		return proxy.hasUsedAllFaults() && counts["committed"] > 0 && counts["refused"] > 0 && counts["unknown"] > 0
	}
	for began := time.Now(); len(outcomes) < *faultyCalls || !isVaried() && time.Since(began) < bound; {
		payments := r.roundOfPayments(len(outcomes))
		for i, text := range d.payTogether(r.t, c, payments) {
			outcome, elapsed := readTimedReport(r.t, text)
			outcomes[payments[i].ID] = outcome
			counts[outcome]++
			slowest = max(slowest, elapsed)
		}
	}
	proxy.close()

	r.t.Logf("%d calls in %d requests: %v; the slowest took %s", len(outcomes), proxy.requests, counts, slowest)
	if slowest > shortDeadline+lateness {
		r.t.Errorf("a call with a deadline of %s took %s", shortDeadline, slowest)
	}
	if !isVaried() {
		r.t.Error("want every outcome, and every fault")
	}
	if combined := proxy.copies["batches"] > 0; combined != combine {
		r.t.Errorf("the SDK sent %d batches", proxy.copies["batches"])
	}
	r.compareWithLedger(outcomes, proxy.copies)
}

// roundOfPayments returns payments of 1 to $b. Every fourth is too large for its payer instead.
func (r *scenarioRun) roundOfPayments(first int) (payments []transferCall) {
	for n := first; n < first+callsPerRound; n++ {
		id := fmt.Sprint("$", n)
		if n%4 == 0 {
			payments = append(payments, r.transferCall(id, "$a:eur", "$b:eur", 5000))
		} else {
			payments = append(payments, r.transferCall(id, "@world", "$b:eur", 1))
		}
	}
	return payments
}

func readTimedReport(t *testing.T, text string) (outcome string, elapsed time.Duration) {
	var report timedReport
	check(t, json.Unmarshal([]byte(text), &report))
	elapsed, err := time.ParseDuration(report.Elapsed)
	check(t, err)
	if report.Error == "" {
		return "committed", elapsed
	}
	return report.Error, elapsed
}

// compareWithLedger takes the SDK's outcomes, and the copies that reached the proxy, both by id.
func (r *scenarioRun) compareWithLedger(outcomes map[string]string, copies map[string]int) {
	var results map[string]string
	_, err := process.Await(bound, "every payment is finished", func() (bool, string) {
		results = r.latestEntries()
		return !slices.Contains(slices.Collect(maps.Values(results)), "announced"), ""
	})
	check(r.t, err)
	balance := 0
	for id, outcome := range outcomes {
		paid := results[id] == "posted"
		if paid {
			balance++
		}
		agrees := map[string]bool{"committed": paid, "refused": !paid, "unavailable": copies[id] == 0, "unknown": true}
		if !agrees[outcome] {
			r.t.Errorf("%s: the SDK reports %q after %d copies; paid in the ledger: %t", id, outcome, copies[id], paid)
		}
	}
	wantJSON(r.t, "the bank", r.direct("GET accounts/$b:eur"), fmt.Sprintf(`{"balance":"%d"}`, balance))
}

// latestEntries returns the result of each id's newest entry in the statement of $b.
func (r *scenarioRun) latestEntries() map[string]string {
	results := map[string]string{}
	query := url.Values{"limit": {"1000"}}
	for {
		var page struct {
			Entries []struct{ ID, Result string }
			Next    string
		}
		check(r.t, json.Unmarshal([]byte(r.direct("GET accounts/$b:eur/entries?"+query.Encode())), &page))
		for _, entry := range page.Entries {
			results[entry.ID] = cmp.Or(results[entry.ID], entry.Result)
		}
		if page.Next == "" {
			return results
		}
		query.Set("after", page.Next)
	}
}
