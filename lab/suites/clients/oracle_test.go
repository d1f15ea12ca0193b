//go:build clients

package clients

import (
	"encoding/json"
	"fmt"
	"net/http"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"raftbank/lab/fixtures/process"
)

// scenarioRun is one execution of a scenario, with accounts and ids of its own.
type scenarioRun struct {
	*sdkBank
	scenario
	t      *testing.T
	unique string // what $ stands for
}

func (b *sdkBank) newRun(t *testing.T, s scenario) *scenarioRun {
	r := &scenarioRun{sdkBank: b, scenario: s, t: t, unique: fmt.Sprintf("s%d-", b.runs.Add(1))}
	r.direct(`PUT accounts/$a:eur {"currency":"EUR","credit_line":"1000"}`)
	r.direct(`PUT accounts/$b:eur {"currency":"EUR"}`)
	for _, request := range r.given {
		r.direct(request)
	}
	return r
}

// run plays a scenario and checks its outcome.
func (b *sdkBank) run(t *testing.T, d *driver, s scenario) {
	if s.alone {
		b.books.Lock()
		defer b.books.Unlock()
	}
	deadline := bound / 2
	if s.expires {
		deadline = 300 * time.Millisecond
	}
	for ; ; deadline *= 2 {
		r := b.newRun(t, s)
		report, proxy := r.play(d, deadline)
		// On a busy machine, a short deadline can pass before the faults have happened.
		if s.expires && len(proxy.requests) < s.requests && deadline < bound/10 {
			continue
		}
		// So can the time that the SDK allows a batch.
		if s.batchFault != nil && proxy.batches.Load() == 0 && deadline < 8*bound {
			continue
		}
		wantJSON(t, "the SDK", report, r.own(s.want))
		if strings.Contains(report, b.token) {
			t.Error("the error contains the token")
		}
		path, state, _ := strings.Cut(s.state, " ")
		wantJSON(t, "the bank", r.direct("GET "+path), r.own(state))
		r.checkRequests(proxy)
		return
	}
}

// play returns the driver's report, and the proxy after its last request has ended.
func (r *scenarioRun) play(d *driver, deadline time.Duration) (string, *faultProxy) {
	proxy := startFaultProxy(r.t, r)
	defer proxy.server.Close()
	defer proxy.server.CloseClientConnections()

	head, fields, hasFields := strings.Cut(r.own(r.call), "{")
	if !hasFields {
		fields = "}"
	}
	words := strings.Fields(head)
	c := call{
		URL: r.fronts[r.front].url, Token: r.token, DeadlineMs: deadline.Milliseconds(),
		Method: words[0], Arguments: words[1:], Fields: json.RawMessage("{" + fields), Take: r.take,
		NoWaitForHold: r.noWaitForHold, Combine: d.combine,
	}
	if c.URL == "" {
		c.URL = strings.Replace(proxy.server.URL, "http://127.0.0.1", "https://localhost", 1) + prefix
	}
	if r.trustCA {
		c.CAFile = r.caFile
	}
	if r.owner != "" {
		c.Token = r.createToken(r.t, "--rights", "read", "--owner", r.own(r.owner))
	}
	if r.batchFault != nil {
		both := []transferCall{{ID: words[1], Fields: c.Fields}, r.transferCall("$u", "$a:eur", "@world", 1)}
		return d.payTogether(r.t, c, both)[0], proxy
	}
	began := time.Now()
	report := d.call(r.t, c)
	if !r.expires && time.Since(began) > deadline*9/10 {
		r.t.Error("the SDK retried until its deadline")
	}
	return report, proxy
}

func (r *scenarioRun) checkRequests(proxy *faultProxy) {
	if n := proxy.leaked.Load(); n > 0 {
		r.t.Errorf("the SDK sent %d bytes to a server that it cannot have verified", n)
	}
	if strings.HasPrefix(r.call, "iter") {
		return // the bank decides how many pages there are
	}
	if r.batchFault != nil {
		if n := proxy.batches.Load(); n != 1 {
			r.t.Errorf("the SDK sent %d batches, want 1", n)
		}
		return
	}
	seen := proxy.requests
	if len(seen) < r.requests || len(seen) > r.requests && !r.expires {
		r.t.Fatalf("the SDK sent %d requests, want %d: %v", len(seen), r.requests, seen)
	}
	for _, request := range seen {
		if request.text != seen[0].text {
			r.t.Errorf("a retry differs from the first request:\n%s\n%s", seen[0].text, request.text)
		}
	}
	if r.pause > 0 && seen[1].at.Sub(seen[0].at) < r.pause {
		r.t.Errorf("the SDK retried after %s, want at least %s", seen[1].at.Sub(seen[0].at), r.pause)
	}
}

func (r *scenarioRun) own(text string) string { return strings.ReplaceAll(text, "$", r.unique) }

var integerLiteral = regexp.MustCompile(`"(-?[0-9]+)n"`)

// direct sends "METHOD PATH BODY" to the bank without an SDK or a proxy. Any goroutine may call it.
func (r *scenarioRun) direct(request string) (response string) {
	method, rest, _ := strings.Cut(r.own(request), " ")
	path, body, _ := strings.Cut(rest, " ")
	var status int
	_, err := process.Await(bound, request, func() (bool, string) {
		status, response = r.send(method, "/v1/"+path, integerLiteral.ReplaceAllString(body, `"$1"`))
		return !transient(status), response
	})
	if err != nil || status != http.StatusOK {
		r.t.Errorf("%s: %d %s", request, status, response)
	}
	return response
}

func wantJSON(t *testing.T, source, got, want string) {
	t.Helper()
	var gotValue, wantValue any
	check(t, json.Unmarshal([]byte(got), &gotValue))
	check(t, json.Unmarshal([]byte(want), &wantValue))
	if !matches(gotValue, wantValue) {
		t.Errorf("%s reports %s\nwant %s", source, got, want)
	}
}

// matches reports whether got has all the fields of want. There, null matches an absent field, and
// ["...", x] matches a list that includes x.
func matches(got, want any) bool {
	switch want := want.(type) {
	case map[string]any:
		fields, ok := got.(map[string]any)
		for name, value := range want {
			ok = ok && matches(fields[name], value)
		}
		return ok
	case []any:
		items, ok := got.([]any)
		if len(want) == 2 && want[0] == "..." {
			return slices.ContainsFunc(items, func(item any) bool { return matches(item, want[1]) })
		}
		return ok && slices.EqualFunc(items, want, matches)
	}
	return got == want
}
