package loadtest

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"maps"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"raftbank/client"
)

func TestFixedNumberOfTransfers(t *testing.T) {
	for _, test := range []struct {
		name      string
		result    client.Result
		committed int
		stretches []int
		causes    map[string]int
	}{
		{"committed", committed, 1005, []int{400, 800}, map[string]int{}},
		{"refused", client.Result{Outcome: client.Unavailable, Cause: client.CauseOverloaded}, 0, nil, map[string]int{"overloaded": 1005}},
	} {
		synctest.Test(t, func(t *testing.T) {
			f := &fakeSystem{took: 10 * time.Millisecond, result: test.result}
			m, err := runFake(t.Context(), f, testOptions(func(o *Options) {
				o.Clients, o.InFlight, o.Batch, o.Transfers, o.Stretch = 1, 2, 10, 1005, 400
				o.Warmup, o.Duration = 0, time.Hour
			}), nil)
			if err != nil {
				t.Fatal(err)
			}
			r := m.Result()
			var ends []int
			for _, s := range r.Stretches {
				ends = append(ends, s.Committed)
				if s.TPS != 2000 || s.MaxUs != 10_000 {
					t.Errorf("%s: stretch %+v; want 2000 transfers a second and a maximum latency of 10 ms", test.name, s)
				}
			}
			if r.Committed != test.committed || r.Seconds != 0.51 || !slices.Equal(ends, test.stretches) || !maps.Equal(r.Causes, test.causes) {
				t.Errorf("%s: %d committed in %g s, stretches end at %v, causes %v; want %d in 0.51 s, %v and %v", test.name, r.Committed, r.Seconds, ends, r.Causes, test.committed, test.stretches, test.causes)
			}
		})
	}
}

// TestIDsAreNew draws ids in two runs with one seed. A repeated id would measure duplicates.
func TestIDsAreNew(t *testing.T) {
	for _, form := range []IDs{OrderedIDs, UUIDs, TextIDs} {
		seen := map[client.ID]bool{}
		for range 2 {
			ps := make([]Payment, 100)
			NewGenerator(testTopology(1, 100), Options{Workload: Shop, IDs: form, Customers: 10}, 0, 0).FillPayments(ps)
			for _, p := range ps {
				id, err := client.TransferID(p.ID)
				if _, hashed := client.ParseID(p.ID); err != nil || seen[id] || (hashed != nil) != (form == TextIDs) {
					t.Fatalf("%s: id %s: seen %t, %v; want a new, valid id that is hashed only if it is a text id", form, p.ID, seen[id], err)
				}
				seen[id] = true
			}
		}
	}
}

func TestShopSpreadsOverClusters(t *testing.T) {
	ps := make([]Payment, 3000)
	NewGenerator(testTopology(3, 100), Options{Workload: Shop}, 0, 0).FillPayments(ps)
	cross := 0
	for _, p := range ps {
		if p.Kind == client.Cross {
			cross++
		}
		if p.Fee == 0 {
			t.Fatalf("no fee in %+v", p)
		}
	}
	if cross < 1900 || cross > 2100 {
		t.Errorf("%d of %d payments cross shards, want two thirds", cross, len(ps))
	}
}

// 200,000 customers would have 2,000 shops, but a bank has only 1,000 company accounts.
func TestSalesStayWithinAClusterAndTheLimitOfAccounts(t *testing.T) {
	o := Options{Workload: Sales, Customers: 200_000}
	_, opened := ShopAccounts(o)
	if len(opened) != 1000 {
		t.Fatalf("the workload opens %d sales accounts, want 1000", len(opened))
	}
	ps := make([]Payment, 1000)
	NewGenerator(testTopology(3, 100), o, 0, 0).FillPayments(ps)
	for _, p := range ps {
		toSales := strings.HasPrefix(p.Shop, "@sales:") && slices.Contains(opened, p.Shop)
		if !toSales || p.Kind != client.Intra {
			t.Fatalf("got %+v, want a payment to an opened sales account within one cluster", p)
		}
	}
}

func TestShopHasBusyCustomersAndVaryingReferences(t *testing.T) {
	ps := make([]Payment, 20_000)
	NewGenerator(testTopology(1, 100), Options{Workload: Shop, Customers: MaxCustomers}, 0, 0).FillPayments(ps)
	paid, lengths, sum := map[string]int{}, map[int]bool{}, 0
	for _, p := range ps {
		paid[p.Customer]++
		lengths[len(p.Reference)], sum = true, sum+len(p.Reference)
		if len(p.Reference) > 140 || strings.ContainsAny(p.Reference, `"\`) {
			t.Fatalf("reference %q is too long, or needs escaping", p.Reference)
		}
	}
	busy := 0
	for i := range 100 {
		busy += paid[customerName(i)]
	}
	if busy < 1800 || busy > 2200 || len(paid) < 17_000 {
		t.Errorf("the 100 busy customers made %d of %d payments, and %d customers paid; want 1800 to 2200 such payments and at least 17000 customers", busy, len(ps), len(paid))
	}
	if mean := sum / len(ps); len(lengths) < 80 || mean < 25 || mean > 30 {
		t.Errorf("references have %d different lengths, with a mean of %d; want at least 80 lengths and a mean of 25 to 30", len(lengths), mean)
	}
}

func TestInvalidWorkloads(t *testing.T) {
	for want, change := range map[string]func(*Options){
		"invalid workload":   func(o *Options) { o.Workload = "bank" },
		"invalid ids":        func(o *Options) { o.IDs = "ulid" },
		"with cross, skew":   func(o *Options) { o.Workload, o.Hot = Shop, 1 },
		"needs the shop":     func(o *Options) { o.Customers = 5 },
		"invalid customers":  func(o *Options) { o.Workload, o.Cross, o.Customers = Shop, AsPairsFall, -1 },
		"invalid name-cache": func(o *Options) { o.Workload, o.Cross, o.NameCache = Shop, AsPairsFall, "hot" },
		"name-cache needs":   func(o *Options) { o.NameCache = Cold },
		"invalid transfers":  func(o *Options) { o.Transfers = -1 },
		"with a rate":        func(o *Options) { o.Transfers, o.Rate = 5, 5 },
	} {
		o := testOptions(change)
		if err := o.Validate(testTopology(1, 100)); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("got %v, want %q", err, want)
		}
	}
	o := testOptions(func(o *Options) { o.Workload = Shop })
	if _, err := runFake(t.Context(), &fakeSystem{}, o, nil); !errors.Is(err, errors.ErrUnsupported) {
		t.Errorf("a system without payments: %v; want ErrUnsupported", err)
	}
}

// TestHTTPOutcomes checks that only what the server reports as committed is counted as such.
func TestHTTPOutcomes(t *testing.T) {
	const paid = `{"status":"committed"}` + "\n"
	for _, test := range []struct {
		payments, status int
		body, want       string
	}{
		{1, 200, paid, "PUT /v1/transfers/a: 1 committed"},
		{1, 422, `{"status":422,"code":"insufficient_funds","retry":"new_id"}`, "PUT /v1/transfers/a: 0 committed, aborted insufficient_funds"},
		{2, 200, paid + `{"status":"unknown","problem":{"code":"outcome_unknown"}}`, "POST /v1/batches: 1 committed, unknown outcome_unknown"},
		{2, 429, `{"code":"busy"}`, "POST /v1/batches: 0 committed, unavailable busy, unavailable busy"},
		{2, 200, paid, `POST /v1/batches: 0 committed, unexpected HTTP response with status 200: ""`},
	} {
		asked := make(chan string, 1)
		server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			body, _ := io.ReadAll(r.Body)
			for line := range strings.Lines(string(body)) {
				if !json.Valid([]byte(line)) {
					t.Errorf("not JSON: %s", line)
				}
			}
			asked <- r.Method + " " + r.URL.Path
			w.WriteHeader(test.status)
			_, _ = io.WriteString(w, test.body)
		}))
		s := &httpSession{url: server.URL, c: server.Client()}
		tally, err := s.Pay(context.Background(), slices.Repeat([]Payment{{ID: "a", Amount: 100, Fee: 2}}, test.payments))
		server.Close()
		n := 0
		for _, c := range tally.Committed {
			n += c.Count
		}
		got := fmt.Sprintf("%s: %d committed", <-asked, n)
		for _, o := range tally.Others {
			got += fmt.Sprintf(", %s %s%s", o.Result.Outcome, o.Result.Reason, o.Result.Cause)
		}
		if err != nil {
			got += ", " + err.Error()
		}
		if got != test.want {
			t.Errorf("got %s\nwant %s", got, test.want)
		}
	}
}
