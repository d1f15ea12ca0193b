package benchcmd_test

import (
	"encoding/json"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"raftbank/client"
	"raftbank/internal/frontend/cli"
	"raftbank/internal/frontend/cli/app"
	"raftbank/internal/frontend/cli/exit"
	"raftbank/internal/frontend/report"
	"raftbank/internal/frontend/tally"
	"raftbank/lab/fixtures/clitest"
)

func samplePerformance() report.Performance {
	intra := report.KindPerformance{Kind: "intra", Committed: 668, Aborted: map[string]int{"insufficient_funds": 32},
		TPS: 2100, LatencyUs: report.LatencyUs{Mean: 1400.2, P50: 1200, P95: 3000, P99: 5100, P999: 7000, Max: 9000}}
	cross := report.KindPerformance{Kind: "cross", Committed: 281, Aborted: map[string]int{"insufficient_funds": 18, "timed_out": 1},
		Unknown: 2, TPS: 1100, LatencyUs: report.LatencyUs{Mean: 2300, P50: 2000, P95: 4400, P99: 7900, P999: 9000, Max: 12000}}
	total := intra
	total.Kind, total.Committed, total.TPS, total.Unknown = "total", 949, 3200, 2
	total.Aborted = map[string]int{"insufficient_funds": 50, "timed_out": 1}
	return report.Performance{Client: "127.0.0.1:9000", Loop: "closed", SinceMs: 61500, BusyMs: 310,
		Kinds: []report.KindPerformance{intra, cross}, Total: total, Reachable: true}
}

func TestPerformanceAsksAClientServer(t *testing.T) {
	mux := http.NewServeMux()
	mux.HandleFunc("GET /performance", func(w http.ResponseWriter, _ *http.Request) {
		_ = json.NewEncoder(w).Encode(samplePerformance())
	})
	server := httptest.NewServer(mux)
	defer server.Close()
	addr := strings.TrimPrefix(server.URL, "http://")

	code, out, errs := clitest.Run(nil, "", nil, "performance", "--client", addr, "-o", "table")
	const table = `  127.0.0.1:9000
  kind   committed  refused  no answer    mean     p50     p95     p99      max
  intra        668       32             1.4 ms  1.2 ms  3.0 ms  5.1 ms   9.0 ms
  cross        281       19          2  2.3 ms  2.0 ms  4.4 ms  7.9 ms  12.0 ms
  refused: 50 insufficient funds, 1 timed out
  throughput: 3200.0 transfers per second (1,000 answered in 310 ms)
  Idle time does not count. For the top rate, run: raftbank bench --spawn
`
	if code != exit.OK || out != table {
		t.Errorf("exit %d\n%s%swant\n%s", code, out, errs, table)
	}

	code, out, _ = clitest.Run(nil, "", nil, "performance", "--client", addr)
	const plain = "client\tloop\ttps\tkind\tcommitted\taborted\tunavailable\tunknown\tmean_us\tp50_us\tp95_us\tp99_us\tp999_us\tmax_us\n" +
		"127.0.0.1:9000\tclosed\t2100.0\tintra\t668\t32\t0\t0\t1400\t1200\t3000\t5100\t7000\t9000\n" +
		"127.0.0.1:9000\tclosed\t1100.0\tcross\t281\t19\t0\t2\t2300\t2000\t4400\t7900\t9000\t12000\n" +
		"127.0.0.1:9000\tclosed\t3200.0\ttotal\t949\t51\t0\t2\t1400\t1200\t3000\t5100\t7000\t9000\n"
	if code != exit.OK || out != plain {
		t.Errorf("exit %d\n%swant\n%s", code, out, plain)
	}

	code, out, _ = clitest.Run(nil, "", nil, "performance", "--client", addr, "-o", "json")
	var v report.Performances
	if err := json.Unmarshal([]byte(out), &v); err != nil || code != exit.OK {
		t.Fatalf("exit %d, %v; want success and valid JSON: %s", code, err, out)
	}
	if len(v.Clients) != 1 || v.Clients[0].Total.Committed != 949 {
		t.Errorf("got %+v; want one client server with 949 committed transfers", v)
	}
}

func TestPerformanceWithoutAClientServer(t *testing.T) {
	server := httptest.NewServer(http.NotFoundHandler())
	addr := strings.TrimPrefix(server.URL, "http://")

	// Another program answers on the port.
	code, _, errs := clitest.Run(nil, "", nil, "performance", "--client", addr)
	require.Equal(t, exit.Unavailable, code, errs)
	require.Contains(t, errs, "404 Not Found: check that it is a raftbank client server")

	// Nothing answers. The JSON still has its list of clients.
	server.Close()
	code, out, _ := clitest.Run(nil, "", nil, "performance", "--client", addr, "-o", "json")
	var v report.Performances
	require.NoError(t, json.Unmarshal([]byte(out), &v))
	require.Equal(t, exit.Unavailable, code, out)
	require.NotNil(t, v.Error)
	require.NotNil(t, v.Clients)
}

func TestPerformanceCountsOnlyAnswersOfServers(t *testing.T) {
	var out strings.Builder
	a := app.New(nil, &out, &out)
	a.Getenv = func(string) string { return "" }
	a.Recorder = tally.NewRecorder()
	now := time.Unix(100, 0)
	a.Recorder.Now = func() time.Time { return now }
	performance := func() string {
		out.Reset()
		require.Zero(t, cli.Run(t.Context(), a, []string{"performance", "-o", "table"}))
		return out.String()
	}
	require.Equal(t, "  No transfers yet, so there is nothing to measure.\n", performance())

	// One transfer times out, and another is never sent.
	a.Recorder.Observe(client.Result{Kind: client.Intra, Outcome: client.Unavailable, Latency: 39 * time.Second})
	a.Recorder.Observe(client.Result{Outcome: client.Aborted, Reason: client.ReasonNoAccount})
	require.Contains(t, performance(), "throughput: none, because no server has answered a transfer")

	// A low rate is not rounded to zero.
	now = now.Add(40 * time.Second)
	a.Recorder.Observe(client.Result{Kind: client.Intra, Outcome: client.Committed, Latency: 40 * time.Second})
	require.Contains(t, performance(), "throughput: 0.025 transfers per second (1 answered in 40")
}
