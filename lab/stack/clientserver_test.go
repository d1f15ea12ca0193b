package stack

import (
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync/atomic"
	"time"

	"github.com/stretchr/testify/require"

	"raftbank/client"
	"raftbank/internal/client/clienthook"
	"raftbank/internal/core/shard"
	"raftbank/internal/frontend/clientserver"
	"raftbank/internal/opsclient"
	"raftbank/lab/fixtures/memnet"
)

// A clientServer is the process of "raftbank client --serve", without a listener.
type clientServer struct {
	bank    *bank
	node    memnet.Node
	process atomic.Pointer[clientserver.Server]
	client  *opsclient.Client // of the process; nil once it is killed
	lastID  atomic.Int64

	skipsIDCheck bool // the next process starts with --skip-id-check
}

// start starts a process with empty caches.
func (s *clientServer) start() {
	options := clientserver.Options{Topology: s.bank.topology, Token: s.bank.admin, Log: io.Discard, SkipIDCheck: s.skipsIDCheck}
	options.Connect = func(hook clienthook.Hook, o client.Options) (clientserver.Bank, error) {
		s.client = s.bank.connect(s.node, hook, o)
		return s.client, nil
	}
	process, err := clientserver.Start(options, nil)
	require.NoError(s.bank.t, err)
	s.process.Store(process)
}

// kill ends the process before it can send anything more.
func (s *clientServer) kill() {
	if s.client == nil {
		return
	}
	s.bank.network.Kill(s.node)
	old := s.client
	s.client = nil
	s.bank.processes.Go(func() { _ = old.Close() }) // ends the requests in progress
	s.bank.processes.Go(s.process.Load().Close)
}

// metric returns the value of a gauge or counter for one cluster.
func (s *clientServer) metric(name string, cluster shard.ID) int {
	families, err := s.process.Load().Registry.Gather()
	require.NoError(s.bank.t, err)
	for _, family := range families {
		for _, m := range family.Metric {
			if family.GetName() == name && m.Label[0].GetValue() == cluster.String() {
				return int(m.GetGauge().GetValue() + m.GetCounter().GetValue())
			}
		}
	}
	s.bank.t.Fatalf("there is no metric %s for %s", name, cluster)
	return 0
}

func (s *clientServer) restart() {
	s.kill()
	s.start()
}

// setSkipIDCheck restarts the process with or without --skip-id-check.
func (s *clientServer) setSkipIDCheck(skip bool) {
	s.skipsIDCheck = skip
	s.restart()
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
	Retry       string   `json:"retry"`
	Balance     string   `json:"balance"`
	Provisional bool     `json:"provisional"`
	Problems    []string `json:"problems"`
	Entries     []any    `json:"entries"`
	Results     []struct {
		ID      string   `json:"id"`
		Problem response `json:"problem"`
	} `json:"results"`

	status  int
	closes  bool // it ends its connection
	unready bool // it has the header Raftbank-Unready
	took    time.Duration
}

func (r response) String() string { return fmt.Sprintf("%d %s %s", r.status, r.Code, r.Detail) }

// send sends a request once.
func (s *clientServer) send(q request) response {
	sent := httptest.NewRequest(q.method, q.path, strings.NewReader(q.body))
	sent.Header.Set("Content-Type", "application/json")
	sent.Header.Set("Authorization", "Bearer "+q.token)
	recorded, began := httptest.NewRecorder(), time.Now()
	s.process.Load().API.ServeHTTP(recorded, sent)
	r := response{status: recorded.Code, closes: recorded.Header().Get("Connection") == "close", took: time.Since(began)}
	r.unready = recorded.Header().Get("Raftbank-Unready") != ""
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
