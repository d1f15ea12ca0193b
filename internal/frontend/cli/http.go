package cli

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net"
	"net/http"
	"slices"
	"strconv"
	"sync"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"raftbank/client"
	"raftbank/internal/bank"
	"raftbank/internal/client/clienthook"
	"raftbank/internal/frontend/console"
	"raftbank/internal/frontend/httpapi"
	"raftbank/internal/support/buildinfo"
)

// Ports of the client servers.
const (
	clientPort       = 9000
	secondClientPort = 8999
)

// servedBank is what the HTTP API and the console need of a client.
type servedBank interface {
	httpapi.Bank
	console.Bank
	Verify(token string) (client.Holder, error)
	Ready(ctx context.Context) error
	Close() error
}

// clientServer serves the HTTP API, the console, /metrics and /performance on one port. Its fields
// do not change after startClientServer.
type clientServer struct {
	addr     string       // where it listens; "" without a listener
	api      *httpapi.API // the handler of all its routes
	console  *console.Console
	recorder *Recorder // counts its transfers; a shell adds its own
	registry *prometheus.Registry
	// ClientOptions open a further client that shares the token, and so follows its renewals.
	ClientOptions client.Options

	options portOptions
	bank    servedBank
	token   *ownToken // nil: the bank is open
	stops   []func()  // Close calls them in reverse order
}

// startClientServer connects to the bank, and serves the listener in the background until Close. It
// closes the listener if it fails. If the listener is nil, the caller passes requests to API.
func startClientServer(o portOptions, listener net.Listener) (*clientServer, error) {
	s := &clientServer{console: console.New(time.Now), recorder: NewRecorder(), registry: newRegistry(), options: o}
	var addr net.Addr
	if listener != nil {
		addr = listener.Addr()
		s.addr = addr.String()
		s.atClose(func() { _ = listener.Close() })
	}
	if o.LimitMemory {
		configureClientServer()
	}
	if err := s.connect(); err != nil {
		s.close()
		return nil, fmt.Errorf("cannot connect to the bank: %w", err)
	}
	s.console.Bank = s.bank
	s.watch()
	s.api = s.handler(addr)
	if listener != nil {
		s.serve(listener)
	}
	return s, nil
}

// connect opens the client that serves HTTP requests.
func (s *clientServer) connect() (err error) {
	o := s.options
	s.ClientOptions = client.Options{SkipIDCheck: o.SkipIDCheck}
	if o.Token != "" { // an open bank refuses connections with a credential
		credential, err := client.NewCredential(o.Token)
		if err != nil {
			return err
		}
		s.token = &ownToken{credential: credential, latest: o.Latest, key: o.Key, log: o.Log}
		s.ClientOptions = s.ClientOptions.WithCredential(credential)
	}
	clusters := newClusterMetrics(s.registry, o.Topology)
	hook := clienthook.Hook{
		Topology: o.Topology, Addresses: o.Addresses, LogsCallers: o.Requests != nil,
		Health: clusters.set, SkippedIDChecks: clusters.countSkippedChecks,
	}
	options := s.ClientOptions
	options.Trace = o.Trace
	options.FailFast = true // unlike a shell, whose one user can wait
	s.bank, err = o.Connect(hook, options)
	if err != nil {
		return err
	}
	s.atClose(func() { _ = s.bank.Close() })
	return nil
}

// watch follows the token, the certificate and the bank's readiness in the background.
func (s *clientServer) watch() {
	o := s.options
	if s.token != nil {
		s.token.verify = s.bank.Verify
		s.registry.MustRegister(s.token.expiryMetric())
		s.atClose(s.token.watch(o.Hangups))
	}
	if c := o.Certificate; c != nil {
		s.registry.MustRegister(c.expiryMetric())
		s.atClose(o.Hangups.keepReloading(func(now time.Time, asked bool) { c.check(o.Log, now, asked) }))
	}
	s.atClose(logReadiness(s.sessionReady, cmp.Or(o.Outages, io.Discard)))
}

// requestMetrics counts a client server's transfers and HTTP requests.
type requestMetrics struct {
	results, throttled *prometheus.CounterVec
	latency, responses *prometheus.HistogramVec
}

func newRequestMetrics(registry prometheus.Registerer, isReady func() error) *requestMetrics {
	m := &requestMetrics{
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
	}
	ready := prometheus.NewGaugeFunc(prometheus.GaugeOpts{
		Name: "raftbank_client_ready",
		Help: "1 if the client server can use the bank. If 0, /readyz gives the reason.",
	}, func() float64 {
		if isReady() != nil {
			return 0
		}
		return 1
	})
	registry.MustRegister(m.results, m.latency, m.throttled, m.responses, ready)
	return m
}

// observe counts the result of a transfer.
func (m *requestMetrics) observe(r client.Result) {
	kind, reason := kindRefused, ""
	if r.Kind != "" {
		kind = string(r.Kind)
	}
	if r.Outcome == client.Aborted {
		reason = string(r.Reason)
	}
	m.results.WithLabelValues(kind, string(r.Outcome), reason).Inc()
	if r.Kind != "" && (r.Outcome == client.Committed || r.Outcome == client.Aborted) {
		m.latency.WithLabelValues(kind).Observe(r.Latency.Seconds())
	}
}

func (m *requestMetrics) responded(route string, status int, took time.Duration) {
	m.responses.WithLabelValues(route, strconv.Itoa(status)).Observe(took.Seconds())
}

// handler returns the HTTP API with added routes for /metrics, /performance and the console.
func (s *clientServer) handler(addr net.Addr) *httpapi.API {
	metrics := newRequestMetrics(s.registry, s.ready)
	s.recorder.Also = func(r client.Result, requested bank.Part) {
		s.console.ObserveRequest(r, requested)
		metrics.observe(r)
	}
	options := httpapi.Options{
		Bank: s.bank, Version: buildinfo.Version(), Listen: addr, Ready: s.ready,
		Observe: s.recorder.ObserveRequest, Requests: s.options.Requests, Responded: metrics.responded,
		Throttled: func(quota string) func() { return metrics.throttled.WithLabelValues(quota).Inc },
	}
	if s.token != nil {
		options.Verify = s.token.verifyCaller
		options.OwnName = s.token.name
		options.SignOn = s.options.SignOn
	}
	api := httpapi.New(options)
	api.HandleFunc("GET /metrics", metricsOf(s.registry).ServeHTTP)
	api.HandleFunc("GET /performance", func(w http.ResponseWriter, _ *http.Request) {
		p := s.recorder.Performance()
		p.Client = s.addr
		w.Header().Set("Content-Type", "application/json")
		_ = json.NewEncoder(w).Encode(p) // the caller may have disconnected
	})
	pages := console.Files(s.options.Topology.Label)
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

// serve handles requests in the background.
func (s *clientServer) serve(listener net.Listener) {
	server := s.api.Server(portTLS(s.options.Certificate, s.options.Authority))
	if s.options.LimitMemory {
		server.LimitMemory(s.options.Log)
	}
	var serving sync.WaitGroup
	serving.Go(func() { _ = server.Serve(listener) }) // ends with ErrServerClosed
	s.atClose(func() {
		server.Shutdown(context.Background())
		serving.Wait()
	})
}

func (s *clientServer) atClose(stop func()) { s.stops = append(s.stops, stop) }

// close stops serving, waits for the requests in progress, and closes the client. Call it once.
func (s *clientServer) close() {
	for _, stop := range slices.Backward(s.stops) {
		stop()
	}
}
