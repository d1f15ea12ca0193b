package main

import (
	"bytes"
	"context"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httptest"

	"raftbank/client"
	"raftbank/internal/core/shard"
	"raftbank/internal/frontend/httpapi"
	"raftbank/internal/opsclient"
)

// An httpRead is a request to a client server. The client's process calls the handler directly, so
// the count has the routing and the JSON, but not net/http's work on a connection.
type httpRead struct {
	path     func(n int, account string) string // of the n-th read, given a customer's account
	payments int                                // that the response must have
}

var (
	paymentByID = httpRead{payments: 1, path: func(n int, _ string) string {
		const stride = 19 // so that each payment is in another block of the history
		return "/v1/transfers/" + paymentID(n*stride%statementHistory)
	}}
	lastLines = httpRead{payments: statementLines, path: func(_ int, account string) string {
		return fmt.Sprintf("/v1/accounts/%s/entries?limit=%d", account, statementLines)
	}}
	ownersPayments = httpRead{payments: statementLines, path: func(_ int, account string) string {
		return fmt.Sprintf("/v1/transfers?owner=%s&limit=%d", shard.OwnerOf(account), statementLines)
	}}
)

func (r httpRead) prepare(ctx context.Context, w *workload, c *client.Client, inputs io.Writer) (func(int) error, error) {
	fmt.Fprintln(inputs, r.path(1, "owner:account"), readCacheBytes)
	accounts, err := openWithHistory(ctx, c, statementHistory, inputs)
	if err != nil {
		return nil, err
	}
	names := c.Names(ctx, accounts...)
	api := httpapi.New(httpapi.Options{Bank: opsclient.Wrap(c), Listen: &net.TCPAddr{IP: net.IPv6loopback}})
	var body bytes.Buffer
	n := 0
	return w.readInTurn(accounts, func(a client.Account) error {
		n++
		body.Reset()
		return r.get(ctx, api, r.path(n, names[a]), &body)
	}), nil
}

// get fails if the response has fewer payments than it should, because that would cost less.
func (r httpRead) get(ctx context.Context, api http.Handler, path string, body *bytes.Buffer) error {
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, "http://localhost"+path, http.NoBody)
	if err != nil {
		return err
	}
	response := &httptest.ResponseRecorder{Body: body}
	api.ServeHTTP(response, request)
	if found := bytes.Count(body.Bytes(), []byte(`"key":`)); response.Code != http.StatusOK || found != r.payments {
		return fmt.Errorf("GET %s has the status %d, and %d payments instead of %d: %.300s", path, response.Code, found, r.payments, body)
	}
	return nil
}
