package stack

import (
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"net/http"
	"os"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"raftbank/lab/fixtures/skip"
)

// limitedRoutes have a limit on purpose, however much time a server has.
var limitedRoutes = map[string]string{
	"/v1/status":   "an operator's requests, which every server answers",
	"/v1/clusters": "an operator's requests, which every server answers",
	"/v1/events":   "a stream of the pages of /v1/events/page",
	"/v1/audit":    "one audit at a time",
}

// getRoutes returns the paths of all GET routes, as the OpenAPI document has them.
func getRoutes(t *testing.T) (routes []string) {
	text, err := os.ReadFile("../../docs/openapi.json")
	require.NoError(t, err)
	var document struct {
		Paths map[string]map[string]json.RawMessage `json:"paths"`
	}
	require.NoError(t, json.Unmarshal(text, &document))
	for _, path := range slices.Sorted(maps.Keys(document.Paths)) {
		if document.Paths[path]["get"] != nil {
			routes = append(routes, path)
		}
	}
	return routes
}

// throttled returns how many requests the quotas of all servers have delayed or refused.
func (b *bank) throttled() int { return b.counter("raftbank_server_throttled_total", "") }

// counter returns the sum of a metric over all servers. Unless label is empty, it includes only the
// series that have a label with that value.
func (b *bank) counter(name, label string) (n int) {
	for _, s := range b.servers {
		registry := prometheus.NewRegistry()
		require.NoError(b.t, registry.Register(s.monitor))
		families, err := registry.Gather()
		require.NoError(b.t, err)
		for _, family := range families {
			if family.GetName() != name {
				continue
			}
			for _, m := range family.Metric {
				matches := label == ""
				for _, pair := range m.Label {
					matches = matches || pair.GetValue() == label
				}
				if matches {
					n += int(m.GetCounter().GetValue())
				}
			}
		}
	}
	return n
}

// keepBusy writes 250 log entries a second to C1 until stop is called. That leaves lists only their
// smallest allowance, but takes no time on the bubble's clock.
func (b *bank) keepBusy() (stop func()) {
	ctx, cancel := context.WithCancel(context.Background())
	var payers sync.WaitGroup
	payers.Go(func() {
		for n := 0; ctx.Err() == nil; n++ {
			payers.Go(func() { assert.Equal(b.t, http.StatusOK, b.fronts[n%2].pay(1, 1).status) })
			pass(4 * time.Millisecond)
		}
	})
	pass(2 * time.Second)
	return func() {
		cancel()
		payers.Wait()
	}
}

func TestNoRouteIsThrottledWhileTheLeaderHasTime(t *testing.T) {
	skip.Slow(t)
	// So many readers use up the allowance within a tick, if each page has some items.
	const readers, requestsEach, items = 16, 12, 20
	routes := getRoutes(t)
	require.Subset(t, routes, slices.Collect(maps.Keys(limitedRoutes)))
	withBank(t, 1, func(t *testing.T, b *bank) {
		front := b.fronts[0]
		put := func(path, body string) {
			requireStatus(t, http.StatusOK, front.send(request{token: b.admin, method: "PUT", path: path, body: body}))
		}
		put("/v1/accounts/ana:eur", `{"currency": "EUR"}`)
		put("/v1/accounts/shop:eur", `{"currency": "EUR"}`)
		put("/v1/transfers/deposit", transferBody("@world", "ana:eur", deposit))
		for n := range items {
			put(fmt.Sprint("/v1/holds/order-", n), holdBody("ana:eur", "shop:eur", 1))
			put(fmt.Sprint("/v1/accounts/saver-", n, ":eur"), `{"currency": "EUR"}`)
		}
		past := time.Now().UTC().Format(time.RFC3339Nano)
		audit, err := b.operator.Audit(t.Context())
		require.NoError(t, err)
		examples := strings.NewReplacer(
			"/transfers/{id}", "/transfers/deposit", "/holds/{id}", "/holds/order-0",
			"{account}/incoming-holds", "shop:eur/incoming-holds", "{account}", "ana:eur",
			"{currency}", "EUR", "{audit}", fmt.Sprint(audit.Epoch),
			"/audit/balances", "/audit/balances?at="+past, "/books/group", "/books/group?name=*:eur",
		)
		defer b.keepBusy()()

		for _, route := range routes {
			if limitedRoutes[route] != "" {
				continue
			}
			before, get := b.throttled(), request{token: b.admin, method: "GET", path: examples.Replace(route)}
			var callers sync.WaitGroup
			for n := range readers {
				callers.Go(func() {
					for range requestsEach {
						r := b.fronts[n%2].send(get) // a token may run only eight reports on one
						if !assert.Equal(t, http.StatusOK, r.status, "%s: %v", get.path, r) {
							return
						}
					}
				})
			}
			callers.Wait()
			assert.Equal(t, before, b.throttled(), "%s is throttled", route)
		}
	})
}
