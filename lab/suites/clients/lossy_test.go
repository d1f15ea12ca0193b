//go:build clients

package clients

import (
	"bytes"
	"context"
	"crypto/tls"
	"encoding/json"
	"io"
	"log"
	"net/http"
	"net/http/httptest"
	"path"
	"strings"
	"sync"
	"testing"
)

// dropEvery is the number of requests per lost response.
const dropEvery = 11

// lossyProxy forwards all requests of an application, and loses some responses after the commit.
type lossyProxy struct {
	url     string
	server  *httptest.Server
	forward http.Handler

	mu       sync.Mutex // guards the following, until the proxy is closed
	stalls   map[string]context.CancelFunc
	copies   map[string]int // by the last segment of the path, and by the ids in a batch
	requests int
	dropped  int
	faults   []fault // if they are set, requests meet them in turn
	run      *scenarioRun
}

// startLossyProxy uses the certificate of a front if the scheme is https.
func startLossyProxy(t *testing.T, b *sdkBank, scheme string, front frontName) *lossyProxy {
	connections := &http.Transport{MaxConnsPerHost: 100, MaxIdleConnsPerHost: 100}
	t.Cleanup(connections.CloseIdleConnections)
	forward := forwarder(t, b.bank)
	forward.Transport = connections
	p := &lossyProxy{forward: forward, stalls: map[string]context.CancelFunc{}, copies: map[string]int{}}
	p.server = httptest.NewUnstartedServer(p)
	p.server.Config.ErrorLog = log.New(io.Discard, "", 0) // cancelled calls interrupt their handshakes
	if scheme == "https" {
		p.server.Listener = tls.NewListener(p.server.Listener, b.fronts[front].tls)
	}
	p.server.Start()
	t.Cleanup(p.close)
	p.url = scheme + "://" + p.server.Listener.Addr().String()
	if front == proxyWithCA {
		p.url = strings.Replace(p.url, "127.0.0.1", "localhost", 1) // the name in its certificate
	}
	return p
}

// close waits for the requests that the bank is still working on.
func (p *lossyProxy) close() {
	p.server.CloseClientConnections()
	p.server.Close()
}

// stall withholds every response for an id. The context ends when the bank has given the first.
func (p *lossyProxy) stall(id string) context.Context {
	p.mu.Lock()
	defer p.mu.Unlock()
	ctx, cancel := context.WithCancel(context.Background())
	p.stalls[id] = cancel
	return ctx
}

// inject replaces the losses with other faults. Call it before the first request.
func (p *lossyProxy) inject(run *scenarioRun, faults []fault) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.run = run
	p.faults = faults
}

func (p *lossyProxy) hasUsedAllFaults() bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.requests >= len(p.faults)
}

func (p *lossyProxy) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	body, err := io.ReadAll(r.Body)
	if err != nil {
		panic(http.ErrAbortHandler)
	}
	r.Body = io.NopCloser(bytes.NewReader(body))
	ids := []string{path.Base(r.URL.Path)}
	var batch struct{ Transfers []struct{ ID string } }
	_ = json.Unmarshal(body, &batch) // other requests have no transfers
	for _, transfer := range batch.Transfers {
		ids = append(ids, transfer.ID)
	}
	handle := p.faultFor(ids)
	handle(exchange{&faultProxy{run: p.run, forward: p.forward}, w, r})
}

func (p *lossyProxy) faultFor(ids []string) fault {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.requests++
	var notices []fault
	for _, id := range ids {
		p.copies[id]++
		if notify, stalled := p.stalls[id]; stalled {
			notices = append(notices, func(exchange) { notify() })
		}
	}
	if notices != nil {
		return applied(append(notices, stall)...)
	}
	if p.faults != nil {
		return p.faults[p.requests%len(p.faults)]
	}
	if p.requests%dropEvery == 0 {
		p.dropped++
		return drop
	}
	return pass
}
