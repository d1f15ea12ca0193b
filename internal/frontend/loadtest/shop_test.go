package loadtest

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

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
			require.NoError(t, err)
			r := m.Result()
			var ends []int
			for _, s := range r.Stretches {
				ends = append(ends, s.Committed)
				require.Equal(t, float64(2000), s.TPS, test.name)
				require.Equal(t, int64(10_000), s.MaxUs, test.name)
			}
			require.Equal(t, test.committed, r.Committed, test.name)
			require.Equal(t, 0.51, r.Seconds, test.name)
			require.Equal(t, test.stretches, ends, test.name)
			require.Equal(t, test.causes, r.Causes, test.name)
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

				// The id is valid and new, and only a text id is hashed.
				_, hashed := client.ParseID(p.ID)
				require.NoError(t, err, "%s: id %s", form, p.ID)
				require.False(t, seen[id], "%s: id %s", form, p.ID)
				require.Equal(t, form == TextIDs, hashed != nil, "%s: id %s", form, p.ID)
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

		// A reference fits its limit, and needs no escaping.
		require.LessOrEqual(t, len(p.Reference), 140, "%q", p.Reference)
		require.False(t, strings.ContainsAny(p.Reference, `"\`), "%q", p.Reference)
	}

	// The 100 busy customers make a tenth of the payments, and most others pay once.
	busy := 0
	for i := range 100 {
		busy += paid[customerName(i)]
	}
	require.InDelta(t, 2000, busy, 200)
	require.GreaterOrEqual(t, len(paid), 17_000)

	// References vary in length.
	mean := sum / len(ps)
	require.GreaterOrEqual(t, len(lengths), 80)
	require.GreaterOrEqual(t, mean, 25)
	require.LessOrEqual(t, mean, 30)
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
