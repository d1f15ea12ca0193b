package cli

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/netip"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"raftbank/client"
	"raftbank/internal/client/clienthook"
	"raftbank/internal/frontend/cli/exit"
	"raftbank/internal/frontend/report"
	"raftbank/internal/support/buildinfo"
	"raftbank/internal/support/freeport"
	"raftbank/internal/support/platform"
)

// serveBank starts a client server on a free port, until the test ends.
func serveBank(t *testing.T, c backend) *clientServer {
	options := portOptions{Topology: c.Topology(), Log: io.Discard, Host: "127.0.0.1"}
	options.Connect = func(clienthook.Hook, client.Options) (servedBank, error) { return staysOpen{c}, nil }
	listener, err := options.listen()
	require.NoError(t, err)
	s, err := startClientServer(options, listener)
	require.NoError(t, err)
	t.Cleanup(s.close)
	return s
}

func TestClientServerHandlers(t *testing.T) {
	s := serveBank(t, newMemBank(t))
	r := s.recorder
	r.Observe(client.Result{Kind: client.Cross, Outcome: client.Committed, Latency: 2 * time.Millisecond})
	r.Observe(client.Result{Kind: client.Intra, Outcome: client.Unknown, Latency: 3 * time.Second})

	get := func(path string) (int, string) {
		t.Helper()
		resp, err := http.Get("http://" + s.addr + path)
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
	first := netip.MustParseAddrPort(serveBank(t, newMemBank(t)).addr)
	_, err := portOptions{Host: "127.0.0.1", Port: int(first.Port())}.listen()
	require.True(t, platform.IsAddrInUse(err), "%v", err)
}

// slowStatus fetches url during a status query, to check that the port is served while a slow
// server delays that query.
type slowStatus struct {
	*memBank
	url string
	err error
}

func (b *slowStatus) Status(ctx context.Context) (client.Status, error) {
	resp, err := http.Get(b.url)
	b.err = err
	if err == nil {
		_ = resp.Body.Close()
	}
	return b.memBank.Status(ctx)
}

// TestServe runs a client server without a shell until its context ends.
func TestServe(t *testing.T) {
	var out, errs bytes.Buffer
	a := NewApp(strings.NewReader(""), &out, &errs)
	a.Getenv = func(string) string { return "" }
	ctx, stop := context.WithCancel(t.Context())
	free, err := freeport.Take(1)
	if err != nil {
		t.Fatal(err)
	}
	port := free[0]
	b := &slowStatus{memBank: newMemBank(t), url: fmt.Sprintf("http://127.0.0.1:%d/livez", port), err: errors.New("not asked")}
	a.connect = func(clienthook.Hook, client.Options) (backend, error) {
		stop() // simulates a signal
		return b, nil
	}
	if code := a.main(ctx, []string{"client", "--serve", "--port", fmt.Sprint(port), "--metrics", "127.0.0.1:0"}); code != 0 {
		t.Errorf("exit %d; want 0", code)
	}
	if b.err != nil {
		t.Errorf("the port was not served during the status query: %v", b.err)
	}
	for _, want := range []string{fmt.Sprintf("client on port %d", port), "Metrics on http://127.0.0.1:"} {
		if !strings.Contains(errs.String(), want) {
			t.Errorf("stderr lacks %q:\n%s", want, errs.String())
		}
	}
}

func TestServeMetrics(t *testing.T) {
	for given, want := range map[string]string{
		"127.0.0.1": "127.0.0.1:9101", "127.0.0.1:7": "127.0.0.1:7", "::1": "[::1]:9101", "[::1]": "[::1]:9101", "[::1]:7": "[::1]:7", "a.example": "a.example:9101",
	} {
		if got := metricsAddr(given, 9001); got != want {
			t.Errorf("%s: %s, want %s", given, got, want)
		}
	}
	var wrong error
	url, stop, err := serveMetrics("127.0.0.1:0", newRegistry(), func() error { return wrong })
	if err != nil {
		t.Fatal(err)
	}
	defer stop()
	get := func(path, want string, status int) {
		t.Helper()
		resp, err := http.Get(strings.Replace(url, "/metrics", path, 1))
		if err != nil {
			t.Fatal(err)
		}
		defer resp.Body.Close()
		if b, _ := io.ReadAll(resp.Body); resp.StatusCode != status || !strings.Contains(string(b), want) {
			t.Errorf("%s: %d %q, want %d %q", path, resp.StatusCode, b, status, want)
		}
	}
	get("/metrics", `raftbank_build_info{version="`+buildinfo.Version()+`"} 1`, 200)
	get("/readyz", "ok\n", 200)
	wrong = errors.New("hears no leader")
	get("/readyz", "hears no leader", 503)
	get("/livez", "ok\n", 200)
	if _, _, err := serveMetrics(strings.Trim(strings.TrimSuffix(url, "/metrics"), "htp:/"), newRegistry(), nil); exit.From(err) == nil || exit.From(err).Code != exit.Usage {
		t.Errorf("port in use: got %v, want a usage error", err)
	}
}
