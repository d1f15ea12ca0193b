//go:build clients

package clients

import (
	"bytes"
	"context"
	"crypto/tls"
	"fmt"
	"io"
	"maps"
	"net"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"
)

// faultProxy stands between an SDK and the bank for one scenario.
type faultProxy struct {
	net.Listener
	run     *scenarioRun
	server  *httptest.Server
	forward http.Handler
	front   atomic.Pointer[front] // of new connections
	leaked  atomic.Int64          // bytes that were sent to an untrusted front
	batches atomic.Int64          // that met the scenario's batchFault

	mu       sync.Mutex // guards requests
	requests []seenRequest
}

type seenRequest struct {
	text string // method, URL and body
	at   time.Time
}

func startFaultProxy(t *testing.T, run *scenarioRun) *faultProxy {
	// A scenario may close the listener, and the system must not give its port to another one.
	listener, err := net.Listen("tcp", "127.0.0.1:"+freePort(t))
	check(t, err)
	p := &faultProxy{Listener: listener, run: run, forward: forwarder(t, run.bank)}
	p.front.Store(run.fronts[run.front])
	p.server = &httptest.Server{Listener: p, Config: &http.Server{Handler: http.StripPrefix(prefix, p)}}
	p.server.Start()
	t.Cleanup(p.server.Close)
	return p
}

func (p *faultProxy) Accept() (net.Conn, error) {
	conn, err := p.Listener.Accept()
	if err != nil {
		return nil, err
	}
	f := p.front.Load()
	counted := &countingConn{Conn: tls.Server(conn, f.tls), bytes: new(atomic.Int64)}
	if f.untrusted {
		counted.bytes = &p.leaked
	}
	return counted, nil
}

type countingConn struct {
	net.Conn
	bytes *atomic.Int64
}

func (c *countingConn) Read(b []byte) (int, error) {
	n, err := c.Conn.Read(b)
	c.bytes.Add(int64(n))
	return n, err
}

func (p *faultProxy) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	body, err := io.ReadAll(r.Body)
	if err != nil {
		panic(http.ErrAbortHandler)
	}
	r.Body = io.NopCloser(bytes.NewReader(body))
	if p.run.batchFault != nil && isBatch(r) {
		p.batches.Add(1)
		p.run.batchFault(exchange{p, w, r})
		return
	}
	p.mu.Lock()
	n := len(p.requests)
	p.requests = append(p.requests, seenRequest{fmt.Sprintf("%s %s %s", r.Method, r.URL, body), time.Now()})
	p.mu.Unlock()
	handle := pass
	if faults := p.run.faults; len(faults) > 0 {
		handle = faults[min(n, len(faults)-1)]
	}
	handle(exchange{p, w, r})
}

// exchange is one request at the proxy.
type exchange struct {
	*faultProxy
	w http.ResponseWriter
	r *http.Request
}

// apply returns the bank's final response, even if the caller has gone. It repeats a request that
// an overloaded bank asks to have repeated, so that the scenario's faults are the only ones.
func (x exchange) apply() *httptest.ResponseRecorder {
	ctx, cancel := context.WithTimeout(context.Background(), bound)
	defer cancel()
	body, _ := io.ReadAll(x.r.Body) // from memory
	for {
		request := x.r.WithContext(ctx)
		request.Body = io.NopCloser(bytes.NewReader(body))
		response := httptest.NewRecorder()
		x.forward.ServeHTTP(response, request)
		if !transient(response.Code) {
			return response
		}
	}
}

func transient(status int) bool {
	return status == http.StatusTooManyRequests || status == http.StatusServiceUnavailable || status == http.StatusGatewayTimeout
}

// fault is what the proxy does with a request.
type fault = func(exchange)

func pass(x exchange) { rewrite()(x) }

// rewrite replaces pairs of old and new text in the bank's response.
func rewrite(pairs ...string) fault {
	return func(x exchange) {
		response := x.apply()
		maps.Copy(x.w.Header(), response.Header())
		x.w.Header().Del("Content-Length")
		x.w.WriteHeader(response.Code)
		_, _ = strings.NewReplacer(pairs...).WriteString(x.w, response.Body.String())
	}
}

// applied lets the bank answer, and then runs the faults in place of its response.
func applied(faults ...fault) fault {
	return func(x exchange) {
		x.apply()
		for _, f := range faults {
			f(x)
		}
	}
}

// drop loses the response after the commit.
var drop = applied(hangUp)

func hangUp(exchange) { panic(http.ErrAbortHandler) }

func stall(x exchange) { <-x.r.Context().Done() }

func stopListening(x exchange) { _ = x.Close() }

// trickle sends a response that never ends, and is never idle for long.
func trickle(x exchange) {
	x.w.Header().Set("Content-Type", "application/json")
	for range time.Tick(20 * time.Millisecond) {
		_, _ = io.WriteString(x.w, " ")
		if http.NewResponseController(x.w).Flush() != nil {
			return
		}
	}
}

// truncate sends half of the bank's response.
func truncate(x exchange) {
	response := x.apply()
	maps.Copy(x.w.Header(), response.Header())
	x.w.WriteHeader(response.Code)
	_, _ = x.w.Write(response.Body.Bytes()[:response.Body.Len()/2])
	_ = http.NewResponseController(x.w).Flush()
	hangUp(x)
}

// respond answers without the bank. Headers are given as "Name: value".
func respond(status int, body string, headers ...string) fault {
	return func(x exchange) {
		for _, header := range headers {
			name, value, _ := strings.Cut(header, ": ")
			x.w.Header().Set(name, value)
		}
		x.w.WriteHeader(status)
		_, _ = io.WriteString(x.w, x.run.own(body))
	}
}

// answerWith sends the bank's response to a GET of another path.
func answerWith(path string) fault {
	return func(x exchange) { respond(http.StatusOK, x.run.direct("GET "+path), jsonHeader)(x) }
}

// become changes what the proxy presents to new connections.
func become(name frontName) fault {
	return func(x exchange) { x.front.Store(x.run.fronts[name]) }
}

// otherCaller sends a request directly to the bank.
func otherCaller(request string) fault {
	return func(x exchange) { x.run.direct(request) }
}

// badToken gets the bank's own 401, as a token does that has just expired.
func badToken(x exchange) {
	x.r.Header.Set("Authorization", "Bearer expired")
	pass(x)
}

// weakToken gets the bank's own 403.
func weakToken(x exchange) {
	x.r.Header.Set("Authorization", "Bearer "+x.run.readToken)
	pass(x)
}

// misroute gets the bank's own 404, whose "applied: no" is true of this copy only.
func misroute(x exchange) {
	x.r.URL.Path = "/v1/misrouted"
	pass(x)
}

// unknownOption gets the bank's own 400, as from an older client server behind the same address.
func unknownOption(x exchange) {
	x.r.URL.RawQuery = "later_option=true"
	pass(x)
}
