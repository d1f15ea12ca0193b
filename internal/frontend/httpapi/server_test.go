package httpapi

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"runtime"
	"strings"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"raftbank/client"
)

// sendRaw writes text to a new connection, and returns all responses without their Date headers.
func sendRaw(t testing.TB, addr string, text []byte) string {
	c, err := net.Dial("tcp", addr)
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = c.Close() }()
	if _, err := c.Write(text); err != nil {
		t.Fatal(err)
	}
	_ = c.(*net.TCPConn).CloseWrite()
	var responses strings.Builder
	for in := bufio.NewReader(c); ; {
		a, err := http.ReadResponse(in, &http.Request{Method: "PUT"})
		if err != nil {
			return responses.String()
		}
		body, err := io.ReadAll(a.Body)
		if errors.Is(err, syscall.ECONNRESET) { // the server closed the connection with unread input
			err = nil
		}
		a.Header.Del("Date")
		fmt.Fprintln(&responses, a.Status, a.Proto, a.Header, a.Close, string(body), err)
	}
}

func payment(path, body string, headers ...string) string {
	head := append([]string{"PUT " + path + " HTTP/1.1", "Host: localhost", "Content-Type: application/json", fmt.Sprint("Content-Length: ", len(body))}, headers...)
	return strings.Join(head, "\r\n") + "\r\n\r\n" + body
}

// blockingBank is a Bank whose Transfer signals asked and then waits for answer. It panics if
// answer is closed.
type blockingBank struct {
	instantBank
	asked, answer chan struct{}
}

func (b blockingBank) Transfer(ctx context.Context, t client.Transfer) (client.Result, error) {
	b.asked <- struct{}{}
	if _, ok := <-b.answer; !ok {
		panic("panic injected by the test")
	}
	return b.instantBank.Transfer(ctx, t)
}

// serveBlockingBank starts a server for a blockingBank. ended receives the result of Serve, and
// dial opens a connection.
func serveBlockingBank(t *testing.T) (bank blockingBank, s *Server, ended chan error, dial func() net.Conn) {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	bank = blockingBank{asked: make(chan struct{}), answer: make(chan struct{})}
	s, ended = newAPI(bank).Server(nil), make(chan error)
	s.http.ErrorLog.SetOutput(io.Discard)
	go func() { ended <- s.Serve(l) }()
	return bank, s, ended, func() net.Conn {
		c, err := net.Dial("tcp", l.Addr().String())
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { _ = c.Close() })
		return c
	}
}

func answerOn(c net.Conn) (status int, err error) {
	a, err := http.ReadResponse(bufio.NewReader(c), nil)
	if err != nil {
		return 0, err
	}
	_, err = io.Copy(io.Discard, a.Body)
	return a.StatusCode, err
}

func TestShutdownClosesIdleConnectionsAndAwaitsActiveOnes(t *testing.T) {
	bank, s, ended, dial := serveBlockingBank(t)
	idle, waiting := dial(), dial()
	_, _ = io.WriteString(idle, payment("/v1/nothing", ""))
	if status, err := answerOn(idle); status != 404 {
		t.Fatal(status, err)
	}
	_, _ = io.WriteString(waiting, payment("/v1/transfers/"+idA, five))
	<-bank.asked
	over := make(chan struct{})
	go func() {
		s.Shutdown(context.Background())
		close(over)
	}()
	if err := <-ended; err != http.ErrServerClosed {
		t.Error(err)
	}
	if status, err := answerOn(idle); err == nil {
		t.Errorf("an idle connection was not closed: got status %d", status)
	}
	select {
	case <-over:
		t.Error("Shutdown returned while a request was in progress")
	default:
	}
	bank.answer <- struct{}{}
	if status, err := answerOn(waiting); status != 200 {
		t.Error(status, err)
	}
	<-over
}

// The second of two pipelined payments must not start during a shutdown, because its response could
// not be delivered.
func TestShutdownStartsNoPipelinedRequest(t *testing.T) {
	bank, s, ended, dial := serveBlockingBank(t)
	c := dial()
	_, _ = io.WriteString(c, payment("/v1/transfers/"+idA, five)+payment("/v1/transfers/"+idB, five))
	<-bank.asked
	over := make(chan struct{})
	go func() {
		s.Shutdown(context.Background())
		close(over)
	}()
	<-ended
	bank.answer <- struct{}{}
	select {
	case <-bank.asked:
		t.Error("the second payment began")
		bank.answer <- struct{}{}
	case <-over:
	}
}

func TestShutdownCompletesHTTP2Requests(t *testing.T) {
	other := httptest.NewUnstartedServer(nil) // started only for its certificate and client
	other.EnableHTTP2 = true
	other.StartTLS()
	defer other.Close()
	l, err := net.Listen("tcp", "127.0.0.1:0")
	require.NoError(t, err)
	bank := blockingBank{asked: make(chan struct{}), answer: make(chan struct{})}
	s, ended := newAPI(bank).Server(other.TLS), make(chan error)
	go func() { ended <- s.Serve(l) }()

	// The bank answers only once the shutdown has begun.
	go func() {
		<-bank.asked
		go s.Shutdown(context.Background())
		<-ended
		bank.answer <- struct{}{}
	}()

	// The caller still gets a complete response.
	r, err := http.NewRequest("PUT", "https://"+l.Addr().String()+"/v1/transfers/"+idA, strings.NewReader(five))
	require.NoError(t, err)
	r.Header.Set("Content-Type", "application/json")
	a, err := other.Client().Do(r)
	require.NoError(t, err)
	_, err = io.ReadAll(a.Body)
	require.NoError(t, err)
	require.Equal(t, 2, a.ProtoMajor)
	require.Equal(t, 200, a.StatusCode)
}

// Serve and Shutdown run concurrently, so that the race detector can check them.
func TestShutdownDuringStartup(t *testing.T) {
	api := newAPI(instantBank{})
	for range 100 {
		l, err := net.Listen("tcp", "127.0.0.1:0")
		if err != nil {
			t.Fatal(err)
		}
		s, ended := api.Server(nil), make(chan error)
		go func() { ended <- s.Serve(l) }()
		s.Shutdown(t.Context())
		<-ended
	}
}

// Shutdown must return even though a request is still waiting for the bank.
func TestShutdownEndsWithItsContext(t *testing.T) {
	bank, s, ended, dial := serveBlockingBank(t)
	waiting := dial()
	_, _ = io.WriteString(waiting, payment("/v1/transfers/"+idA, five))
	<-bank.asked
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	s.Shutdown(ctx)
	<-ended
	if status, err := answerOn(waiting); err == nil {
		t.Errorf("got status %d, want a closed connection", status)
	}
	bank.answer <- struct{}{}
}

func TestHandlerPanicClosesOnlyItsConnection(t *testing.T) {
	bank, s, ended, dial := serveBlockingBank(t)
	unlucky := dial()
	_, _ = io.WriteString(unlucky, payment("/v1/transfers/"+idA, five))
	<-bank.asked
	close(bank.answer)
	if status, err := answerOn(unlucky); err == nil {
		t.Errorf("got status %d, want a closed connection", status)
	}
	other := dial()
	_, _ = io.WriteString(other, payment("/v1/nothing", ""))
	if status, err := answerOn(other); status != 404 {
		t.Error(status, err)
	}
	s.Shutdown(t.Context())
	<-ended
}

// pipes is an in-memory net.Listener, for tests under synctest.
type pipes chan net.Conn

func (p pipes) Accept() (net.Conn, error) {
	c, ok := <-p
	if !ok {
		return nil, net.ErrClosed
	}
	return c, nil
}

func (p pipes) Close() error { close(p); return nil }
func (pipes) Addr() net.Addr { return &net.TCPAddr{} }

// A client that announces a body and never sends it must be disconnected, even on routes that read
// no body.
func TestMissingBodyTimesOut(t *testing.T) {
	for _, first := range []string{"GET //x", "OPTIONS *", "GET /console", "GET /v1/status", "GET /livez", "PUT /v1/transfers/a", "POST /v1/batches"} {
		synctest.Test(t, func(t *testing.T) {
			s, l, ended := newAPI(instantBank{}).Server(nil), make(pipes), make(chan error)
			go func() { ended <- s.Serve(l) }()
			near, far := net.Pipe()
			l <- near
			begun := time.Now()
			_, _ = io.WriteString(far, first+" HTTP/1.1\r\nHost: localhost\r\nContent-Type: application/json\r\nContent-Length: 1\r\n\r\n")
			_, _ = io.Copy(io.Discard, far)
			limit := 2 * anonymousTimeout
			if first == "POST /v1/batches" { // in an open bank this caller is admitted
				const linger = 500 * time.Millisecond // net/http's wait before closing (since Go 1.27), so that the response arrives
				limit = batchReadTimeout + linger
			}
			if took := time.Since(begun); took > limit {
				t.Errorf("%s kept its connection for %s", first, took)
			}
			_ = far.Close()
			s.Shutdown(t.Context())
			<-ended
		})
	}
}

// An unauthenticated client can keep thousands of connections open.
func TestIdleConnectionsUseLittleMemory(t *testing.T) {
	_, s, ended, dial := serveBlockingBank(t)
	const conns, most = 200, 16 << 10
	var before, after runtime.MemStats
	runtime.GC()
	runtime.ReadMemStats(&before)
	for range conns {
		c := dial()
		_, _ = io.WriteString(c, payment("/"+strings.Repeat("<", 4000), "")) // JSON escapes each < as six bytes in the response
		if status, err := answerOn(c); status != 404 {
			t.Fatal(status, err)
		}
	}
	runtime.GC()
	runtime.ReadMemStats(&after)
	if each := (int64(after.HeapAlloc) - int64(before.HeapAlloc)) / conns; each > most {
		t.Errorf("each idle connection takes %d bytes, want at most %d", each, most)
	}
	s.Shutdown(t.Context())
	<-ended
}

// A client that does not use TLS must get the status 400.
func TestTLSPortServesHTTP1AndHTTP2(t *testing.T) {
	other := httptest.NewTLSServer(nil) // started only for its certificate and client
	defer other.Close()
	l, err := net.Listen("tcp", "127.0.0.1:0")
	require.NoError(t, err)
	s := newAPI(instantBank{}).Server(other.TLS)
	go func() { _ = s.Serve(l) }()
	defer s.Shutdown(t.Context())
	for _, proto := range []string{"HTTP/1.1", "HTTP/2.0"} {
		transport := other.Client().Transport.(*http.Transport).Clone()
		transport.ForceAttemptHTTP2 = proto == "HTTP/2.0"
		if proto == "HTTP/1.1" {
			transport.TLSClientConfig.NextProtos = []string{"http/1.1"}
		}
		for _, path := range []string{"/v1/transfers/" + idA, "/v1/transfers/" + idB} {
			r, err := http.NewRequest("PUT", "https://"+l.Addr().String()+path, strings.NewReader(five))
			require.NoError(t, err)
			r.Header.Set("Content-Type", "application/json")
			a, err := transport.RoundTrip(r)
			require.NoError(t, err)
			_, err = io.ReadAll(a.Body)
			require.NoError(t, err, "want %s", proto)
			require.Equal(t, 200, a.StatusCode, "want %s", proto)
			require.Equal(t, proto, a.Proto, "want %s", proto)
		}
		transport.CloseIdleConnections()
	}

	// Send plain HTTP to the same port.
	responses := sendRaw(t, l.Addr().String(), []byte(payment("/v1/transfers/"+idA, five)))
	require.Contains(t, responses, "400 Bad Request HTTP/1.0")
}
