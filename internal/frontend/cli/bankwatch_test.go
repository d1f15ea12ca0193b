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

	"github.com/stretchr/testify/require"

	"raftbank/client"
	"raftbank/internal/client/clienthook"
)

func TestOutageIsLoggedOnce(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var down atomic.Bool
		ready := func(context.Context) error {
			if down.Load() {
				return &client.Error{Code: client.CodeUnavailable, Cause: client.CauseNoServer, Message: "no server of the bank answers"}
			}
			return nil
		}
		var log strings.Builder
		stop := logReadiness(ready, &log)
		for _, isDown := range []bool{false, true, false} {
			down.Store(isDown)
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
	servers := newMemServers()
	allDown(t, servers)
	o := portOptions{Topology: servers.bank.Topology, Log: io.Discard, Host: "127.0.0.1"}
	o.Connect = func(hook clienthook.Hook, options client.Options) (servedBank, error) {
		hook.Connect = servers.dial
		options.Deadline = 100 * time.Millisecond // no server will ever answer
		return connect(hook, options)
	}
	listener, err := o.listen()
	require.NoError(t, err)
	server, err := startClientServer(o, listener)
	require.NoError(t, err)
	defer server.close()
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
