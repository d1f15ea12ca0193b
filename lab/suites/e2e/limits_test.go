//go:build e2e && linux

package e2e

import (
	"context"
	"crypto/tls"
	"fmt"
	"io"
	"net"
	"net/http"
	"os"
	"regexp"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"raftbank/internal/network/keys"
	"raftbank/lab/fixtures/process"
)

const (
	memoryCapKiB = 1 << 20
	payment      = `"parts":[{"from":"@world","to":"1","amount":"1"}]`
)

// capped is a client server whose process cannot get more than memoryCapKiB.
type capped struct {
	*protectedBank
	server *process.Process
	addr   string
	tokens []string // with different names
	tls    *tls.Config
	web    *http.Client // for well-behaved requests
}

// TestHTTPLimits tries the limits of docs/reference/limits.md just below and far above, and then all at once.
// The timeouts of a minute or more are left to the tests of internal/frontend/httpapi.
func TestHTTPLimits(t *testing.T) {
	if os.Getenv("E2E_RACE") != "" {
		t.Skip("the race detector multiplies the memory")
	}
	c := &capped{protectedBank: newProtectedBank(t)}
	c.server = c.serve(c.Ports[0], fmt.Sprint("ulimit -d ", memoryCapKiB), "--key-file", c.keyFile)
	c.addr = fmt.Sprint("127.0.0.1:", c.Ports[0])
	for i := range 20 {
		c.tokens = append(c.tokens, c.token(fmt.Sprint("app-", i)))
	}
	var err error
	c.tls, err = keys.ClientTLS(c.tokens[0])
	c.must(err)
	c.web = &http.Client{Transport: &http.Transport{TLSClientConfig: c.tls.Clone()}}
	for _, step := range []struct {
		name string
		run  func(context.Context)
	}{{"sizes", c.sizes}, {"counts", c.counts}, {"waits", c.waits}, {"connections", c.connections}, {"floods", c.floods}} {
		start := time.Now()
		ctx, stop := context.WithCancel(t.Context())
		step.run(ctx)
		stop()
		c.settle()
		c.expect(200, "committed", "PUT", "/v1/transfers/after-"+step.name, "{"+payment+"}")
		t.Logf("%s took %s; so far the process has used %d s of CPU and up to %d MiB",
			step.name, time.Since(start).Round(time.Second), c.metric("process_cpu_seconds_total"), c.peakKiB()>>10)
		if guarded := c.guarded(); guarded != (step.name == "floods") {
			t.Errorf("after %s, connections were closed for lack of memory: %t", step.name, guarded)
		}
	}
	if peak := c.peakKiB(); peak >= memoryCapKiB {
		t.Errorf("the process had %d MiB resident", peak>>10)
	}
}

// transferWithText has a fee, a reference and metadata. padBytes=0 makes the text as long as allowed.
func transferWithText(id string, padBytes int) string {
	text := fmt.Sprintf(`{"id":%q,"reference":%q,"metadata":{"k":""}}`, id, strings.Repeat("r", 140))
	text = strings.Replace(text, `""`, `"`+strings.Repeat("m", 1024-len(text)+padBytes)+`"`, 1)
	return `{"parts":[{"from":"@world","to":"1","amount":"100"},{"from":"@world","to":"2","amount":"3"}],` + text[1:]
}

func lines(n int, line func(i int) string) string {
	var b strings.Builder
	for i := range n {
		b.WriteString(line(i) + "\n")
	}
	return b.String()
}

func (c *capped) sizes(context.Context) {
	parts := func(n int) string {
		return `{"parts":[` + strings.Repeat(`{"from":"@world","to":"1","amount":"1"},`, n-1) + `{"from":"@world","to":"1","amount":"1"}]}`
	}
	padded := func(text, pad string, bytes int) string { return text + strings.Repeat(pad, bytes-len(text)) }
	reference := func(n int) string { return `{"reference":"` + strings.Repeat("r", n) + `",` + payment + "}" }
	line := `{"id":"padded",` + payment + "}"
	c.expect(200, "committed", "PUT", "/v1/transfers/parts", parts(16))
	c.expect(400, "16 parts", "PUT", "/v1/transfers/no", parts(1500))
	c.expect(200, "committed", "PUT", "/v1/transfers/"+strings.Repeat("i", 64), parts(1))
	c.expect(400, "64", "PUT", "/v1/transfers/"+strings.Repeat("i", 30_000), parts(1))
	c.expect(200, "EUR", "PUT", "/v1/accounts/"+strings.Repeat("n", 64), `{"currency":"EUR"}`)
	c.expect(400, "64", "PUT", "/v1/accounts/"+strings.Repeat("n", 30_000), `{"currency":"EUR"}`)
	c.expect(200, "committed", "PUT", "/v1/transfers/reference", reference(140))
	c.expect(400, "140", "PUT", "/v1/transfers/no", reference(60_000))
	c.expect(400, "1024", "POST", "/v1/batches", transferWithText("no", 60_000))
	c.expect(400, "metadata", "PUT", "/v1/transfers/no", `{"metadata":{"k":`+strings.Repeat("[", 60_000))
	c.expect(200, "ok", "GET", "/livez?"+strings.Repeat("q", 31<<10), "")
	c.expect(431, "the limit is 32768", "GET", "/livez?"+strings.Repeat("q", 120<<10), "")
	c.expect(200, "committed", "PUT", "/v1/transfers/body", padded(parts(1), " ", 64<<10))
	c.expect(413, "the limit is 65536", "PUT", "/v1/transfers/no", padded(parts(1), " ", 256<<10))
	c.expect(200, "committed", "POST", "/v1/batches", padded(line, " ", 64<<10))
	c.expect(400, "the limit is 65536", "POST", "/v1/batches", padded(line, " ", 16<<20))
	c.expect(200, "committed", "POST", "/v1/batches", padded(line, "\n", 16<<20))
	c.expect(413, "10000", "POST", "/v1/batches", lines(200_000, func(i int) string { return fmt.Sprintf(`{"id":"no-%d",%s}`, i, payment) }))
	for _, length := range []int64{4 << 30, -1} {
		r, err := http.NewRequest("POST", "https://"+c.addr+"/v1/batches", io.LimitReader(spaces{}, 4<<30))
		c.must(err)
		r.ContentLength, r.Header["Authorization"] = length, []string{"Bearer " + c.tokens[0]}
		conn := c.http2(c.t.Context())
		a, err := conn.RoundTrip(r)
		c.must(err)
		if text, _ := io.ReadAll(a.Body); a.StatusCode != 413 || !strings.Contains(string(text), "the limit is 16777216") {
			c.t.Errorf("a batch of 4 GiB: %s %s", a.Status, text)
		}
		_ = conn.Close()
	}
	// A busy machine may not commit all of it within one deadline, so it is retried as a caller would.
	full := lines(10_000, func(i int) string { return transferWithText(fmt.Sprint("order-", i), 0) })
	c.await("a full batch commits", func() (bool, string) {
		status, text := call(c.web, c.tokens[0], "POST", "https://"+c.addr+"/v1/batches", full)
		return status == 200 && strings.Count(text, `"status":"committed"`) == 10_000, fmt.Sprintf("%d %.500s", status, text)
	})
}

// spaces is an endless body.
type spaces struct{}

func (spaces) Read(b []byte) (int, error) {
	for i := range b {
		b[i] = ' '
	}
	return len(b), nil
}

// crowd is many requests of one kind over HTTP/2, whose responses are not read.
type crowd struct {
	n, tokens    int // tokens=0: the requests have none
	method, path string
	body         string
	missingBytes int // of the body, which never arrive
}

func (c *capped) counts(ctx context.Context) {
	const statement = "/v1/accounts/2/entries?limit=5"
	for _, x := range []struct {
		crowd
		limit   int
		refusal string
	}{
		{crowd{200, 1, "GET", "/v1/events?after=now", "", 0}, 32, "event readers: the limit is 64, and token app-0 has used its share"},
		{crowd{320, 20, "GET", "/v1/events?after=now", "", 0}, 64, "event readers: the limit is 64"},
		{crowd{3000, 1, "GET", statement, "", 0}, 2048, "read requests: the limit is 4096, and token app-0 has used its share"},
		{crowd{10_000, 0, "GET", "/docs", "", 0}, 4096, "requests: the limit is 4096"},
		{crowd{200, 1, "POST", "/v1/batches", "{", 512 << 10}, 32, "batch uploads: the limit is 128 MiB, and token app-0 has used its share"},
		{crowd{320, 20, "POST", "/v1/batches", "{", 512 << 10}, 64, "batch uploads: the limit is 128 MiB"},
	} {
		ctx, stop := context.WithCancel(ctx)
		c.admits(ctx, x.crowd, 0, x.limit, x.refusal)
		stop()
		c.settle()
	}
	// The reads stay, and take half of the places for requests.
	c.admits(ctx, crowd{10_000, 20, "GET", statement, "", 0}, 0, 4096, "read requests: the limit is 4096")
	c.admits(ctx, crowd{10_000, 20, "PUT", "/v1/transfers/no", "{", 1}, 4096, 8192-4096, "requests: the limit is 8192")
}

// waits tries the limits that take 10 to 15 s to show.
func (c *capped) waits(ctx context.Context) {
	head := "PUT /v1/transfers/no HTTP/1.1\r\nHost: localhost\r\nAuthorization: Bearer " + c.tokens[0] + "\r\nContent-Type: application/json\r\n"
	var wg sync.WaitGroup
	defer wg.Wait()
	for request, want := range map[string]string{head: "", head + "Content-Length: 9\r\n\r\n{": "did not arrive within 15s"} {
		wg.Go(func() {
			conn, err := c.http1(ctx, request)
			if err != nil {
				c.t.Error(err)
				return
			}
			_ = conn.SetDeadline(time.Now().Add(runBound))
			if text, err := io.ReadAll(conn); os.IsTimeout(err) || !strings.Contains(string(text), want) {
				c.t.Errorf("an unfinished request got %q, %v", text, err)
			}
		})
	}
	c.admits(ctx, crowd{160, 20, "GET", "/v1/accounts/2/entries?limit=1000", "", 0}, 0, 32, "list responses: the limit is 128 MiB")
}

// connections opens many more than the limit. Only the oldest may be closed.
func (c *capped) connections(ctx context.Context) {
	for i := range 9000 {
		conn, err := net.Dial("tcp", c.addr)
		c.must(err)
		context.AfterFunc(ctx, func() { _ = conn.Close() })
		if i%1000 == 999 {
			c.web.CloseIdleConnections() // the next connection is accepted after all earlier ones
			c.expect(200, "ok", "GET", "/livez", "")
		}
	}
	if files := c.metric("process_open_fds"); files > 4096+100 {
		c.t.Errorf("the process has %d open files", files)
	}
}

// floods combines the requests that take the most memory.
func (c *capped) floods(ctx context.Context) {
	var metadata strings.Builder
	for i := range 100 {
		fmt.Fprintf(&metadata, `"%02x":"v",`, i)
	}
	heavy := lines(10_000, func(i int) string {
		return fmt.Sprintf(`{"id":"heavy-%d","metadata":{%s"k":"v"},"parts":[%s{"from":"1","to":"2","amount":"1"}]}`, i, &metadata,
			strings.Repeat(`{"from":"@world","to":"3","amount":"1"},`, 15))
	})
	c.launch(ctx, crowd{64, 20, "GET", "/v1/events", "", 0})
	c.launch(ctx, crowd{200, 20, "GET", "/v1/accounts/2/entries?limit=1000", "", 0})
	batches := c.launch(ctx, crowd{16, 16, "POST", "/v1/batches", heavy, 0})
	c.await("batches are refused, and others answered", func() (bool, string) { return batches.ended.Load() > 8, "" })
	if text := fmt.Sprint(batches.refusal.Load()); !strings.Contains(text, "batch uploads: the limit is 128 MiB") {
		c.t.Errorf("16 batches of %d MiB got the refusal %v", len(heavy)>>20, text)
	}
	c.launch(ctx, crowd{2000, 20, "PUT", "/v1/transfers/no", strings.Repeat(" ", 64<<10-1), 1})
	// Each of these headers takes about 20 times its size, which is over 1 GiB in all.
	head := "GET /livez HTTP/1.1\r\n" + lines(20_000, func(i int) string { return strconv.FormatInt(int64(i), 36) + ":" })
	var wg sync.WaitGroup
	for range 50 {
		wg.Go(func() {
			for i := 0; i < 12 || i < 100 && !c.guarded() && c.server.Running(); i++ {
				_, _ = c.http1(ctx, head) // the server may close it at any time
			}
		})
	}
	wg.Wait()
}

// guarded reports whether the server has closed connections for lack of memory.
func (c *capped) guarded() bool { return strings.Contains(c.server.Log(), "HTTP connections because") }

// outcome counts what has become of a crowd.
type outcome struct {
	ended, refused atomic.Int64 // requests with a status or an error; those with 429
	refusal        atomic.Value // the body of the first 429
}

// launch sends a crowd's requests, which stay open until ctx ends.
func (c *capped) launch(ctx context.Context, x crowd) *outcome {
	o := &outcome{}
	var conn *http.ClientConn
	for i := range x.n {
		if i%250 == 0 || len(x.body) > 1<<20 {
			conn = c.http2(ctx)
		}
		var body io.Reader = strings.NewReader(x.body)
		if x.missingBytes > 0 {
			never, _ := io.Pipe()
			context.AfterFunc(ctx, func() { _ = never.Close() })
			body = struct {
				io.Reader
				io.Closer
			}{io.MultiReader(body, never), never}
		}
		r, err := http.NewRequest(x.method, "https://"+c.addr+x.path, body)
		c.must(err)
		r.ContentLength = int64(len(x.body) + x.missingBytes)
		r.Header.Set("Content-Type", "application/json")
		if x.tokens > 0 {
			r.Header.Set("Authorization", "Bearer "+c.tokens[i%x.tokens])
		}
		go func(conn *http.ClientConn) {
			defer o.ended.Add(1)
			if conn == nil {
				return
			}
			if a, err := conn.RoundTrip(r); err == nil && a.StatusCode == 429 {
				if bytes, err := io.ReadAll(a.Body); err == nil {
					o.refusal.CompareAndSwap(nil, string(bytes))
				}
				o.refused.Add(1)
			}
		}(conn)
	}
	return o
}

// admits checks that limit requests of a crowd are admitted, and that others are refused with a
// text. held is how much of the quota an earlier crowd was allowed to take.
//
// More are admitted if a slow machine lets the first ones time out. Each of several tokens
// stops when it holds as much as is free, so up to one token's share of the quota stays unused.
func (c *capped) admits(ctx context.Context, x crowd, held, limit int, refusal string) {
	unused := 0
	if x.tokens > 1 {
		unused = (held + limit) / (x.tokens + 1)
	}
	o, ends := c.launch(ctx, x), x.n
	if x.missingBytes > 0 {
		ends -= limit + held/(x.tokens+1)
	}
	c.await(refusal, func() (bool, string) { return int(o.ended.Load()) >= ends, fmt.Sprint(o.ended.Load(), " ended") })
	admitted, text := x.n-int(o.refused.Load()), fmt.Sprint(o.refusal.Load())
	c.t.Logf("%d of %d admitted: %s", admitted, x.n, refusal)
	if admitted < limit-unused || !strings.Contains(text, refusal) {
		c.t.Errorf("%d of %d requests were admitted and the first refusal is %s; want %d and %q", admitted, x.n, text, limit, refusal)
	}
}

// http2 opens a connection on which a response stalls after 1 KiB unless it is read. It is nil if
// the server has closed it at once.
func (c *capped) http2(ctx context.Context) *http.ClientConn {
	t := &http.Transport{TLSClientConfig: c.tls.Clone(), ForceAttemptHTTP2: true, HTTP2: &http.HTTP2Config{MaxReceiveBufferPerStream: 1 << 10}}
	conn, err := t.NewClientConn(ctx, "https", c.addr)
	if err != nil {
		return nil
	}
	context.AfterFunc(ctx, func() { _ = conn.Close() })
	return conn
}

// http1 opens a connection and sends a text.
func (c *capped) http1(ctx context.Context, text string) (net.Conn, error) {
	conn, err := tls.Dial("tcp", c.addr, c.tls)
	if err != nil {
		return nil, err
	}
	context.AfterFunc(ctx, func() { _ = conn.NetConn().Close() })
	_, err = io.WriteString(conn, text)
	return conn, err
}

func (c *capped) expect(status int, text, method, path, body string) {
	c.t.Helper()
	if got, answer := call(c.web, c.tokens[0], method, "https://"+c.addr+path, body); got != status || !strings.Contains(answer, text) {
		c.t.Errorf("%s %.40s with %d bytes: %d %.400s, want %d and %q", method, path, len(body), got, answer, status, text)
	}
}

// await waits for a condition, and fails at once if the process has ended.
func (c *capped) await(what string, done func() (bool, string)) {
	c.t.Helper()
	_, err := process.Await(3*runBound, what, func() (bool, string) {
		if !c.server.Running() {
			c.t.Fatalf("the client server has ended: %.3000s", c.server.Log())
		}
		return done()
	})
	c.must(err)
}

// maxIdleGoroutines allows a client server two connections to each of nine servers, with five
// goroutines each, and 30 others.
const maxIdleGoroutines = 2*9*5 + 30

// settle waits until the requests of an earlier step are gone.
func (c *capped) settle() {
	c.t.Helper()
	c.await("earlier requests end", func() (bool, string) {
		n := c.metric("go_goroutines")
		return n > 0 && n <= maxIdleGoroutines, fmt.Sprint(n, " goroutines")
	})
}

// metric returns a whole number from /metrics, or 0 if there is no response.
func (c *capped) metric(name string) int {
	_, text := call(c.web, c.tokens[0], "GET", "https://"+c.addr+"/metrics", "")
	return numberAfter(name, text)
}

func (c *capped) peakKiB() int {
	text, err := os.ReadFile(fmt.Sprintf("/proc/%d/status", c.server.Pid()))
	c.must(err)
	return numberAfter("VmHWM:", string(text))
}

func numberAfter(name, text string) (n int) {
	if m := regexp.MustCompile(`(?m)^` + name + `\s+(\d+)`).FindStringSubmatch(text); m != nil {
		n, _ = strconv.Atoi(m[1])
	}
	return n
}
