//go:build browser

package browser

import (
	"io"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"sync/atomic"
	"testing"
	"time"
)

// fault is what the network does to the browser's requests.
type fault int32

const (
	noFault       fault = iota
	lostRequests        // no PUT reaches the bank
	lostResponses       // every PUT reaches the bank, but the browser gets a proxy's error
	offline             // no request reaches the bank
	heldRequests        // every PUT waits until the test lets it go on
)

// proxiedBank is a bank that the browser reaches through a proxy, which can lose messages.
type proxiedBank struct {
	*bank
	fault atomic.Int32
	lost  atomic.Pointer[lostRequest] // the latest that lostRequests has kept from the bank
	held  chan func()                 // each function passes on a request that heldRequests has stopped
}

type lostRequest struct{ path, body string }

func (b *proxiedBank) set(f fault) { b.fault.Store(int32(f)) }

func (b *proxiedBank) startProxy(t *testing.T) (address string) {
	target, err := url.Parse(b.url)
	must(t, err)
	proxy := httputil.NewSingleHostReverseProxy(target)
	proxy.ErrorHandler = func(w http.ResponseWriter, _ *http.Request, _ error) { w.WriteHeader(http.StatusBadGateway) }
	b.held = make(chan func(), 2)
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		switch f := fault(b.fault.Load()); {
		case f == offline:
			panic(http.ErrAbortHandler)
		case f == noFault || r.Method != http.MethodPut:
			proxy.ServeHTTP(w, r)
			return
		case f == heldRequests:
			passed := make(chan struct{})
			b.held <- func() { close(passed) }
			select {
			case <-passed:
				proxy.ServeHTTP(w, r)
			case <-t.Context().Done():
			}
			return
		case f == lostResponses:
			proxy.ServeHTTP(httptest.NewRecorder(), r)
		default:
			body, _ := io.ReadAll(r.Body) // the tab may have been closed
			b.lost.Store(&lostRequest{r.URL.RequestURI(), string(body)})
		}
		http.Error(w, `{"message":"Bad Gateway"}`, http.StatusBadGateway) // JSON, but not a problem of the bank
	}))
	t.Cleanup(server.Close)
	return server.URL
}

// awaitHeld waits until heldRequests has stopped a request, and returns the function that passes it on.
func (b *proxiedBank) awaitHeld(t *testing.T) (pass func()) {
	t.Helper()
	select {
	case pass = <-b.held:
	case <-time.After(bound):
		t.Fatal("the browser has sent no request")
	}
	return pass
}

// deliverLate lets the latest lost request reach the bank after all, and returns its status.
func (b *proxiedBank) deliverLate(t *testing.T) int {
	late := b.lost.Load()
	status, _, err := b.try(http.MethodPut, late.path, late.body)
	must(t, err)
	return status
}
