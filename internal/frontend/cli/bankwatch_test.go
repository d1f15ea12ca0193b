package cli

import (
	"context"
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"raftbank/client"
	"raftbank/internal/client/clienthook"
)

func (b *fakeBank) Ready(context.Context) error {
	if b.scenario == "down" {
		return &client.Error{Code: client.CodeUnavailable, Cause: client.CauseNoServer, Message: "no server of the bank answers"}
	}
	return nil
}

func TestOutageIsLoggedOnce(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var bank atomic.Pointer[fakeBank]
		var log strings.Builder
		bank.Store(newFakeBank(""))
		stop := logReadiness(func(ctx context.Context) error { return bank.Load().Ready(ctx) }, &log)
		for _, scenario := range []string{"", "down", ""} {
			bank.Store(newFakeBank(scenario))
			<-time.After(10 * logReadinessEvery)
		}
		stop()
		const want = "error: this client server is not ready: no server of the bank answers\nThis client server reaches the bank again\n"
		if log.String() != want {
			t.Errorf("the log:\n%s\nwant this log:\n%s", log.String(), want)
		}
	})
}

func TestClientServerWithoutServersIsUnreadyAndCountsItsFailures(t *testing.T) {
	bank := newFakeBank("down")
	a := NewApp(strings.NewReader(""), io.Discard, io.Discard)
	a.Topology = bank.topology
	a.connect = func(clienthook.Hook, client.Options) (backend, error) { return bank, nil }
	server, stop, err := a.serveClient(portOptions{Host: "127.0.0.1"})
	if err != nil {
		t.Fatal(err)
	}
	defer stop()
	var last *httptest.ResponseRecorder
	for _, path := range []string{"/readyz", "/livez", "/v1/accounts/1001", "/secret", "//secret", "/metrics"} {
		last = httptest.NewRecorder()
		server.api.ServeHTTP(last, httptest.NewRequest(http.MethodGet, "http://localhost"+path, nil))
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
