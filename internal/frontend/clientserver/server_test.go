package clientserver_test

import (
	"encoding/json"
	"io"
	"net/http"
	"net/http/httptest"
	"net/netip"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"raftbank/client"
	"raftbank/internal/client/clienthook"
	"raftbank/internal/frontend/cli/app"
	"raftbank/internal/frontend/clientserver"
	"raftbank/internal/frontend/report"
	"raftbank/internal/support/buildinfo"
	"raftbank/internal/support/platform"
	"raftbank/lab/fixtures/clitest"
)

// serveBank starts a client server on a free port, until the test ends.
func serveBank(t *testing.T, c app.Backend) *clientserver.Server {
	options := clientserver.Options{Topology: c.Topology(), Log: io.Discard, Host: "127.0.0.1"}
	options.Connect = func(clienthook.Hook, client.Options) (clientserver.Bank, error) {
		return clitest.StaysOpen{Backend: c}, nil
	}
	listener, err := options.Listen()
	require.NoError(t, err)
	s, err := clientserver.Start(options, listener)
	require.NoError(t, err)
	t.Cleanup(s.Close)
	return s
}

func TestClientServerHandlers(t *testing.T) {
	s := serveBank(t, clitest.NewMemBank(t))
	r := s.Recorder
	r.Observe(client.Result{Kind: client.Cross, Outcome: client.Committed, Latency: 2 * time.Millisecond})
	r.Observe(client.Result{Kind: client.Intra, Outcome: client.Unknown, Latency: 3 * time.Second})

	get := func(path string) (int, string) {
		t.Helper()
		resp, err := http.Get("http://" + s.Addr + path)
		require.NoError(t, err)
		defer resp.Body.Close()
		b, err := io.ReadAll(resp.Body)
		require.NoError(t, err)
		return resp.StatusCode, string(b)
	}

	// The probes and the API answer.
	for _, path := range []string{"/livez", "/readyz"} {
		code, body := get(path)
		require.Equal(t, 200, code, path)
		require.Equal(t, "ok\n", body, path)
	}
	code, body := get("/v1/accounts/3")
	require.Equal(t, 200, code)
	require.Contains(t, body, `"available":"10"`)

	// The metrics count both transfers.
	_, body = get("/metrics")
	for _, want := range []string{
		`raftbank_transfers_total{kind="cross",outcome="committed",reason=""} 1`,
		`raftbank_transfers_total{kind="intra",outcome="unknown",reason=""} 1`,
		`raftbank_transfer_seconds_count{kind="cross"} 1`,
		`raftbank_build_info{version="` + buildinfo.Version() + `"} 1`,
	} {
		require.Contains(t, body, want)
	}

	// So does the performance report.
	_, body = get("/performance")
	var p report.Performance
	require.NoError(t, json.Unmarshal([]byte(body), &p), "/performance")
	require.Equal(t, 1, p.Total.Committed)
	require.Equal(t, 1, p.Total.Unknown)
	require.True(t, p.Reachable)

	// Other paths do not exist.
	code, _ = get("/nothing")
	require.Equal(t, 404, code, "/nothing")
}

func TestClientServerPortInUse(t *testing.T) {
	first := netip.MustParseAddrPort(serveBank(t, clitest.NewMemBank(t)).Addr)
	_, err := clientserver.Options{Host: "127.0.0.1", Port: int(first.Port())}.Listen()
	require.True(t, platform.IsAddrInUse(err), "%v", err)
}

func TestClientServerWithoutServersIsUnreadyAndCountsItsFailures(t *testing.T) {
	servers := clitest.NewMemServers()
	clitest.AllDown(t, servers)
	o := clientserver.Options{Topology: servers.Bank.Topology, Log: io.Discard, Host: "127.0.0.1"}
	o.Connect = func(hook clienthook.Hook, options client.Options) (clientserver.Bank, error) {
		hook.Connect = servers.Dial
		options.Deadline = 100 * time.Millisecond // no server will ever answer
		return app.Connect(hook, options)
	}
	listener, err := o.Listen()
	require.NoError(t, err)
	server, err := clientserver.Start(o, listener)
	require.NoError(t, err)
	defer server.Close()
	var last *httptest.ResponseRecorder
	for _, path := range []string{"/readyz", "/livez", "/v1/accounts/1001", "/secret", "//secret", "/metrics"} {
		last = httptest.NewRecorder()
		server.API.ServeHTTP(last, httptest.NewRequest(http.MethodGet, "http://localhost"+path, nil))
	}
	for _, want := range []string{
		`raftbank_client_ready 0`,
		`_response_seconds_count{route="GET /readyz",status="503"} 1`,
		`_response_seconds_count{route="GET /livez",status="200"} 1`,
		`_response_seconds_count{route="GET /v1/accounts/{account}",status="503"} 1`,
		`_response_seconds_count{route="other",status="404"} 2`,
	} {
		if !strings.Contains(last.Body.String(), want) {
			t.Errorf("the metrics lack %s", want)
		}
	}
}
