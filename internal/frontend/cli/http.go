package cli

import (
	"context"
	"crypto/tls"
	"encoding/json"
	"fmt"
	"io"
	"net"
	"net/http"
	"strconv"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"raftbank/client"
	"raftbank/internal/bank"
	"raftbank/internal/frontend/console"
	"raftbank/internal/frontend/httpapi"
	"raftbank/internal/support/requestlog"
)

// Ports of the client servers.
const (
	clientPort       = 9000
	secondClientPort = 8999
)

// clientServer serves the HTTP API, the console, /metrics and /performance on one port.
type clientServer struct {
	listener  net.Listener
	addr      string
	label     string // the bank's label
	recorder  *Recorder
	registry  *prometheus.Registry
	results   *prometheus.CounterVec
	throttled *prometheus.CounterVec
	latency   *prometheus.HistogramVec
	responses *prometheus.HistogramVec
	console   *console.Console
	api       *httpapi.API
	server    *httpapi.Server
	tls       *tls.Config                               // nil: the port speaks plain HTTP
	verify    func(token string) (client.Holder, error) // nil: the bank is open
	ownName   func() string                             // returns the name of its own token; nil: the bank is open
	signOn    *httpapi.SignOn                           // may be nil
	ready     func() error                              // why requests cannot be served
	done      chan struct{}
	// memoryLog gets the reports of the memory limit. nil: the process has no limit.
	memoryLog io.Writer
	requests  *requestlog.Log // may be nil
}

// newClientServer returns a client server that reports recorder's measurements. Call listen and
// serve to start it.
func newClientServer(recorder *Recorder) *clientServer {
	s := &clientServer{
		recorder: recorder,
		registry: newRegistry(),
		results: prometheus.NewCounterVec(prometheus.CounterOpts{
			Name: "raftbank_transfers_total",
			Help: "Transfers by kind, outcome and reason of an abort.",
		}, []string{"kind", "outcome", "reason"}),
		latency: prometheus.NewHistogramVec(prometheus.HistogramOpts{
			Name:    "raftbank_transfer_seconds",
			Help:    "Latency of answered transfers, from the client's request to the response.",
			Buckets: prometheus.ExponentialBuckets(0.0001, 2, 16),
		}, []string{"kind"}),
		throttled: prometheus.NewCounterVec(prometheus.CounterOpts{
			Name: "raftbank_client_throttled_total",
			Help: "HTTP requests that were delayed or refused because a quota, or their token's share of it, was used up.",
		}, []string{"quota"}),
		responses: prometheus.NewHistogramVec(prometheus.HistogramOpts{
			Name:    "raftbank_client_response_seconds",
			Help:    "HTTP responses, and the time until each had ended. Status 499 is a failure after the caller had hung up.",
			Buckets: prometheus.ExponentialBuckets(0.001, 2, 14),
		}, []string{"route", "status"}),
		console: console.New(time.Now),
		ready:   func() error { return nil },
		done:    make(chan struct{}),
	}
	ready := prometheus.NewGaugeFunc(prometheus.GaugeOpts{
		Name: "raftbank_client_ready",
		Help: "1 if the client server can use the bank. If 0, /readyz gives the reason.",
	}, func() float64 {
		if s.ready() != nil {
			return 0
		}
		return 1
	})
	s.registry.MustRegister(s.results, s.latency, s.throttled, s.responses, ready)
	recorder.Also = s.observe
	return s
}

// observe counts one result for /metrics and the console.
func (s *clientServer) observe(r client.Result, requested bank.Part) {
	s.console.ObserveRequest(r, requested)
	kind, reason := kindRefused, ""
	if r.Kind != "" {
		kind = string(r.Kind)
	}
	if r.Outcome == client.Aborted {
		reason = string(r.Reason)
	}
	s.results.WithLabelValues(kind, string(r.Outcome), reason).Inc()
	if r.Kind != "" && (r.Outcome == client.Committed || r.Outcome == client.Aborted) {
		s.latency.WithLabelValues(kind).Observe(r.Latency.Seconds())
	}
}

func (s *clientServer) responded(route string, status int, took time.Duration) {
	s.responses.WithLabelValues(route, strconv.Itoa(status)).Observe(took.Seconds())
}

// handler returns the HTTP API with added routes for /metrics, /performance and the console.
func (s *clientServer) handler(bank httpapi.Bank) *httpapi.API {
	api := httpapi.New(httpapi.Options{Bank: bank, Version: version, Listen: s.listener.Addr(), Verify: s.verify, OwnName: s.ownName, SignOn: s.signOn, Ready: s.ready, Observe: s.recorder.ObserveRequest,
		Requests: s.requests, Responded: s.responded, Throttled: func(quota string) func() { return s.throttled.WithLabelValues(quota).Inc }})
	api.HandleFunc("GET /metrics", metricsOf(s.registry).ServeHTTP)
	api.HandleFunc("GET /performance", func(w http.ResponseWriter, _ *http.Request) {
		p := s.recorder.Performance()
		p.Client = s.addr
		w.Header().Set("Content-Type", "application/json")
		_ = json.NewEncoder(w).Encode(p) // the caller may have disconnected
	})
	pages := console.Files(s.label)
	api.HandleFunc("GET /{$}", pages.ServeHTTP)
	api.HandleFunc("GET /console", pages.ServeHTTP)
	api.HandleFunc("GET /console/", pages.ServeHTTP)
	api.HandleFunc("GET /console/live", s.console.Live)
	api.HandleFunc("GET /console/in-doubt", s.console.InDoubt)
	api.HandleFunc("GET /console/owed", s.console.Owed)
	api.HandleFunc("GET /console/activity", s.console.Activity)
	api.HandleFunc("GET /console/seen/{id}", s.console.Transfer)
	return api
}

// listen binds host:port. Incoming connections wait until serve is called.
func (s *clientServer) listen(host string, port int) (err error) {
	if s.listener, err = net.Listen("tcp", net.JoinHostPort(host, fmt.Sprint(port))); err != nil {
		return err
	}
	s.addr = s.listener.Addr().String()
	return nil
}

// servedBank is what the HTTP API and the console need of a client.
type servedBank interface {
	httpapi.Bank
	console.Bank
}

// serve handles requests in the background until close is called.
func (s *clientServer) serve(bank servedBank) {
	s.console.Bank = bank
	s.api = s.handler(bank)
	s.server = s.api.Server(s.tls)
	if s.memoryLog != nil {
		s.server.LimitMemory(s.memoryLog)
	}
	go func() {
		defer close(s.done)
		_ = s.server.Serve(s.listener) // ends with ErrServerClosed
	}()
}

// close stops serving, and waits for the requests in progress and the listener's goroutine.
func (s *clientServer) close() {
	if s.server == nil {
		if s.listener != nil {
			_ = s.listener.Close()
		}
		return
	}
	s.server.Shutdown(context.Background())
	<-s.done
}
