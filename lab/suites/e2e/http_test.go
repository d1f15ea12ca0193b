//go:build e2e

package e2e

import (
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"raftbank/client"
	"raftbank/internal/support/freeport"
	"raftbank/lab/fixtures/process"
)

// TestHTTP pays over HTTP while a cluster loses its majority and comes back: whoever sends the same again pays once.
func TestHTTP(t *testing.T) {
	b := newBank(t)
	port, err := freeport.Take(1)
	b.must(err)
	door, err := process.Start(binary, filepath.Join(b.Dir, "door.log"), nil, "client", "--serve", "--port", fmt.Sprint(port[0]), "--config", b.Config)
	b.must(err)
	defer door.Stop(syscall.SIGTERM)
	ask := func(method, path, body string) (int, string) {
		r, err := http.NewRequest(method, fmt.Sprintf("http://localhost:%d%s", port[0], path), strings.NewReader(body))
		b.must(err)
		r.Header.Set("Content-Type", "application/json")
		r.Header.Set("Accept", "application/json")
		a, err := http.DefaultClient.Do(r)
		if err != nil {
			return 0, err.Error()
		}
		defer a.Body.Close()
		text, err := io.ReadAll(a.Body)
		b.must(err)
		return a.StatusCode, string(text)
	}
	eventually := func(want int, method, path, body string) string {
		t.Helper()
		text := ""
		_, err := process.Await(runBound, method+" "+path, func() (bool, string) {
			status, answer := ask(method, path, body)
			text = answer
			return status == want, answer
		})
		b.must(err)
		return text
	}
	const pay = `{"parts":[{"from":"1","to":"1001","amount":"3"}]}`
	first, second := "/v1/transfers/"+client.NewID().String(), "/v1/transfers/"+client.NewID().String()

	eventually(200, "GET", "/readyz", "")
	answer := eventually(200, "PUT", first, pay)
	if _, again := ask("PUT", first, pay); again != answer {
		t.Errorf("two answers to one request:\n%s%s", answer, again)
	}
	b.must(b.Kill(4, 5))
	for _, x := range []struct{ method, path, body string }{{"PUT", second, pay}, {"GET", second, ""}, {"GET", "/v1/accounts/1001", ""}, {"POST", "/v1/audits", ""}} {
		status, text := ask(x.method, x.path, x.body)
		if status != 503 && status != 504 || !strings.Contains(text, `"applied":"unknown","retry":"same_id"`) {
			t.Errorf("%s %s without a cluster: %d %s", x.method, x.path, status, text)
		}
	}
	if status, _ := ask("GET", "/readyz", ""); status != 200 {
		t.Error("the client server is not ready, since a cluster is down")
	}
	if _, text := ask("GET", "/v1/status", ""); !strings.Contains(text, "C2 has no leader") {
		t.Errorf("status: %s", text)
	}
	b.must(b.Start(4, 5))
	b.serving(4, 5)

	// Given up meanwhile or not: the same request tells how it ended, and a new attempt has a new id.
	var end struct{ Retry string }
	_, err = process.Await(runBound, "the end of the second transfer", func() (bool, string) {
		_, text := ask("PUT", second, pay)
		end.Retry = ""
		return json.Unmarshal([]byte(text), &end) == nil && end.Retry != "same_id", text
	})
	b.must(err)
	left := 10 - 3 - 3
	if end.Retry == "new_id" {
		left += 3
	}
	eventually(200, "POST", "/v1/batches", fmt.Sprintf(`{"id":"%s","parts":[{"from":"2","to":"2001","amount":"1"}]}`, client.NewID()))
	_, err = process.Await(10*time.Second, "the payer's balance", func() (bool, string) {
		_, text := ask("GET", "/v1/accounts/1", "")
		return strings.Contains(text, fmt.Sprintf(`"balance":"%d","available":"%d"`, left, left)), text
	})
	b.must(err)
	// Every transfer that committed is told once, those of before the leader's death too.
	page := eventually(200, "GET", "/v1/events", "")
	if told, want := strings.Count(page, `"type":"committed"`), 3; told != want && !(end.Retry == "new_id" && told == want-1) {
		t.Errorf("%d events:\n%s", told, page)
	}
	if text := eventually(200, "POST", "/v1/audits", ""); !strings.Contains(text, `"ok":true`) {
		t.Errorf("audit: %s", text)
	}
	b.conserved()
}
