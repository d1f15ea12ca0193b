package clientserver

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net"
	"net/http"
	"slices"
	"sync"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"raftbank/client"
	"raftbank/internal/bank"
	"raftbank/internal/client/clienthook"
	"raftbank/internal/client/tokens"
	"raftbank/internal/core/shard"
	"raftbank/internal/frontend/console"
	"raftbank/internal/frontend/httpapi"
	"raftbank/internal/frontend/service"
	"raftbank/internal/frontend/tally"
	"raftbank/internal/network/sameuser"
	"raftbank/internal/server/memory"
	"raftbank/internal/support/buildinfo"
)

// Bank is what the HTTP API and the console need of a client.
type Bank interface {
	httpapi.Bank
	console.Bank
	Verify(token string) (tokens.Holder, error)
	Ready(ctx context.Context) error
	Close() error
}

// Server serves the HTTP API, the console, /metrics and /performance on one port. Its fields
// do not change after Start.
type Server struct {
	Addr     string       // where it listens; "" without a listener
	API      *httpapi.API // the handler of all its routes
	Console  *console.Console
	Recorder *tally.Recorder // counts its transfers; a shell adds its own
	Registry *prometheus.Registry
	// ClientOptions open a further client that shares the token, and so follows its renewals.
	ClientOptions client.Options

	options Options
	bank    Bank
	outages outages
	token   *service.OwnToken // nil: the bank is open
	users   *sameuser.Guard   // nil: it admits every Unix user
	stops   []func()          // Close calls them in reverse order
}

// Start connects to the bank, and serves the listener in the background until Close. It
// closes the listener if it fails. If the listener is nil, the caller passes requests to API.
func Start(o Options, listener net.Listener) (*Server, error) {
	s := &Server{Console: console.New(time.Now), Recorder: tally.NewRecorder(), Registry: service.NewRegistry(), options: o}
	var addr net.Addr
	if listener != nil {
		addr = listener.Addr()
		s.Addr = addr.String()
		s.atClose(func() { _ = listener.Close() })
	}
	if o.Token == "" && !o.AnyUser {
		s.users = sameuser.New(addr)
	}
	if o.LimitMemory {
		memory.ConfigureClientServer()
	}
	if err := s.connect(); err != nil {
		s.Close()
		return nil, fmt.Errorf("cannot connect to the bank: %w", err)
	}
	s.Console.Bank = s.bank
	s.watch()
	s.API = s.handler(addr)
	if listener != nil {
		s.serve(listener)
	}
	return s, nil
}

// ChecksUsers reports whether the port refuses other Unix users than this process's and root.
func (s *Server) ChecksUsers() bool { return s.users != nil }

// connect opens the client that serves HTTP requests.
func (s *Server) connect() (err error) {
	o := s.options
	s.ClientOptions = client.Options{SkipIDCheck: o.SkipIDCheck}
	if o.Token != "" { // an open bank refuses connections with a credential
		credential, err := client.NewCredential(o.Token)
		if err != nil {
			return err
		}
		s.token = &service.OwnToken{Credential: credential, Latest: o.Latest, Key: o.Key, Log: o.Log}
		s.ClientOptions = s.ClientOptions.WithCredential(credential)
	}
	clusters := newClusterMetrics(s.Registry, o.Topology)
	hook := clienthook.Hook{
		Topology: o.Topology, Addresses: o.Addresses, LogsCallers: o.Requests != nil,
		Health: func(id shard.ID, down bool, unreachedLeader shard.ServerID) {
			clusters.set(id, down, unreachedLeader)
			s.outages.set(id, down)
		},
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
func (s *Server) watch() {
	o := s.options
	if s.token != nil {
		s.token.Verify = s.bank.Verify
		s.Registry.MustRegister(s.token.ExpiryMetric())
		s.atClose(s.token.Watch(o.Hangups))
	}
	if c := o.Certificate; c != nil {
		s.Registry.MustRegister(c.expiryMetric())
		s.atClose(o.Hangups.KeepReloading(func(now time.Time, asked bool) { c.check(o.Log, now, asked) }))
	}
	s.atClose(logReadiness(s.sessionReady, cmp.Or(o.Outages, io.Discard)))
}

// handler returns the HTTP API with added routes for /metrics, /performance and the console.
func (s *Server) handler(addr net.Addr) *httpapi.API {
	metrics := newRequestMetrics(s.Registry, s.Ready)
	s.Recorder.Also = func(r client.Result, requested bank.Part) {
		s.Console.ObserveRequest(r, requested)
		metrics.observe(r)
	}
	options := httpapi.Options{
		Bank: s.bank, Version: buildinfo.Version(), Listen: addr, Ready: s.Ready, ChecksWait: s.checksWait,
		Observe: s.Recorder.ObserveRequest, Requests: s.options.Requests, Responded: metrics.responded,
		Throttled: func(quota string) func() { return metrics.throttled.WithLabelValues(quota).Inc },
	}
	if s.token != nil {
		options.Verify = s.token.VerifyCaller
		options.OwnName = s.token.Name
		options.SignOn = s.options.SignOn
	}
	api := httpapi.New(options)
	api.HandleFunc("GET /metrics", service.MetricsOf(s.Registry).ServeHTTP)
	api.HandleFunc("GET /performance", func(w http.ResponseWriter, _ *http.Request) {
		p := s.Recorder.Performance()
		p.Client = s.Addr
		w.Header().Set("Content-Type", "application/json")
		_ = json.NewEncoder(w).Encode(p) // the caller may have disconnected
	})
	pages := console.Files(s.options.Topology.Label)
	api.HandleFunc("GET /{$}", pages.ServeHTTP)
	api.HandleFunc("GET /console", pages.ServeHTTP)
	api.HandleFunc("GET /console/", pages.ServeHTTP)
	api.HandleFunc("GET /console/live", s.Console.Live)
	api.HandleFunc("GET /console/in-doubt", s.Console.InDoubt)
	api.HandleFunc("GET /console/owed", s.Console.Owed)
	api.HandleFunc("GET /console/activity", s.Console.Activity)
	api.HandleFunc("GET /console/zones", console.Zones)
	api.HandleFunc("GET /console/seen/{id}", s.Console.Transfer)
	return api
}

// serve handles requests in the background.
func (s *Server) serve(listener net.Listener) {
	server := s.API.Server(portTLS(s.options.Certificate, s.options.Authority))
	if s.users != nil {
		server.CheckUsers(s.users)
	}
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

func (s *Server) atClose(stop func()) { s.stops = append(s.stops, stop) }

// Close stops serving, waits for the requests in progress, and closes the client. Call it once.
func (s *Server) Close() {
	for _, stop := range slices.Backward(s.stops) {
		stop()
	}
}
