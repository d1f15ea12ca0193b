package stack

import (
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"raftbank/client"
	"raftbank/internal/client/clienthook"
	"raftbank/internal/core/shard"
	"raftbank/internal/frontend/httpapi"
	"raftbank/lab/fixtures/memnet"
)

// A clientServer is the HTTP API over a client, put together as by "raftbank client --serve".
type clientServer struct {
	bank    *bank
	node    memnet.Node
	api     atomic.Pointer[httpapi.API]
	client  *client.Client
	lastID  atomic.Int64
	metrics metrics
}

// metrics has what the client reports for the metrics of a client server, by cluster.
type metrics struct {
	down, unreachedLeader sync.Map
	skippedChecks         [4]atomic.Int64
}

// start starts a process with empty caches.
func (s *clientServer) start() {
	hook := clienthook.Hook{
		Health: func(cluster shard.ID, down bool, unreachedLeader shard.ServerID) {
			s.metrics.down.Store(cluster, down)
			s.metrics.unreachedLeader.Store(cluster, memnet.Node(unreachedLeader))
		},
		SkippedIDChecks: func(cluster shard.ID, payments int) { s.metrics.skippedChecks[cluster].Add(int64(payments)) },
	}
	c := s.bank.connect(s.node, hook, client.Options{FailFast: true})
	ready := func() error { return c.Ready(context.Background()) }
	s.client = c
	s.api.Store(httpapi.New(httpapi.Options{Bank: c, Verify: c.Verify, Ready: ready}))
	s.bank.processes.Go(func() { _ = ready() })
}

// kill ends the process before it can send anything more.
func (s *clientServer) kill() {
	s.bank.network.Kill(s.node)
	old := s.client
	s.bank.processes.Go(func() { _ = old.Close() })
}

func (s *clientServer) restart() {
	s.kill()
	s.start()
}

// A request is an HTTP request to any client server.
type request struct {
	token, method, path, body string
}

// A response is an HTTP response with the fields that the tests look at.
type response struct {
	Code        string   `json:"code"`
	Detail      string   `json:"detail"`
	Applied     string   `json:"applied"`
	Balance     string   `json:"balance"`
	Provisional bool     `json:"provisional"`
	Problems    []string `json:"problems"`

	status int
	closes bool // it ends its connection
	took   time.Duration
}

func (r response) String() string { return fmt.Sprintf("%d %s %s", r.status, r.Code, r.Detail) }

// send sends a request once.
func (s *clientServer) send(q request) response {
	sent := httptest.NewRequest(q.method, q.path, strings.NewReader(q.body))
	sent.Header.Set("Content-Type", "application/json")
	sent.Header.Set("Authorization", "Bearer "+q.token)
	recorded, began := httptest.NewRecorder(), time.Now()
	s.api.Load().ServeHTTP(recorded, sent)
	r := response{status: recorded.Code, closes: recorded.Header().Get("Connection") == "close", took: time.Since(began)}
	_ = json.Unmarshal(recorded.Body.Bytes(), &r) // /readyz answers "ok"
	return r
}

// retryPause is the time between two attempts of a caller.
const retryPause = 250 * time.Millisecond

// insist repeats a request while it gets 503 or an unknown outcome, for up to limit. The response has
// the total time.
func (s *clientServer) insist(q request, limit time.Duration) response {
	for began := time.Now(); ; pass(retryPause) {
		r := s.send(q)
		r.took = time.Since(began)
		if r.status < http.StatusInternalServerError || r.took > limit {
			return r
		}
	}
}

func (s *clientServer) readyz() response { return s.send(request{method: "GET", path: "/readyz"}) }

// newPayment returns a payment of 1 between two clusters, which may be the same. Its payer is one of
// the numbered accounts, which take turns so that their opening balances last.
func (s *clientServer) newPayment(token string, from, to shard.ID) request {
	const payers = 400
	n := s.lastID.Add(1)
	offset := int64(s.node-firstClientServer)*payers + n%payers
	payer := s.bank.topology.Cluster(from).Range.First + shard.Account(offset)
	payee := s.bank.topology.Cluster(to).Range.Last
	return request{
		token: token, method: "PUT", path: fmt.Sprintf("/v1/transfers/payment-%d-%d", s.node, n),
		body: fmt.Sprintf(`{"parts": [{"from": "%d", "to": "%d", "amount": "1"}]}`, payer, payee),
	}
}

// pay sends a new payment once.
func (s *clientServer) pay(from, to shard.ID) response {
	return s.send(s.newPayment(s.bank.admin, from, to))
}
