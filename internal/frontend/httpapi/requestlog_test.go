package httpapi

import (
	"bytes"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"raftbank/client"
	"raftbank/internal/client/tokens"
	"raftbank/internal/support/requestlog"
)

func TestChangingRequestsAreLoggedWithoutErasableText(t *testing.T) {
	var text bytes.Buffer
	log := requestlog.New(&text, func(int, error) { t.Error("lines were lost") })
	verify := func(token string) (tokens.Holder, error) {
		if token != "shop" {
			return tokens.Holder{}, &client.Error{Code: client.CodeUnauthorised, Message: "unknown token"}
		}
		return tokens.Holder{Name: "shop", Rights: []string{"read", "transfer"}}, nil
	}
	api := New(Options{Bank: newBank(t), Listen: &net.TCPAddr{IP: net.IPv4zero}, Verify: verify, Requests: log})
	const payment = `"reference":"secret","parts":[{"from":"1","to":"2","amount":"5"}]}`
	for _, r := range [][4]string{
		{"shop", "PUT", "/v1/transfers/secret-1", "{" + payment},
		{"shop", "GET", "/v1/status", ""},
		{"nobody", "PUT", "/v1/transfers/secret-1", "{" + payment},
		{"shop", "PUT", "/v1/transfers/secret-1/refunds/secret-2?secret=1", "{}"},
		{"shop", "POST", "/v1/batches", `{"id":"secret-1",` + payment + "\n" + `{"id":"secret-2",` + payment},
		{"shop", "DELETE", "/v1/accounts/ana:eur/metadata", ""},
		{"shop", "POST", "/v1/books/reopen", `{"from":"2026-01-01"}`},
	} {
		send(t, api, request(r[1], r[2], r[3], "Authorization: Bearer "+r[0]))
	}
	log.Close()
	got := regexp.MustCompile(`,"duration_us":\d+|,"details":.*\]|\{"time":"[^"]+",("token":"shop","remote":"[^"]+",)?"operation":|"|\}\n`).ReplaceAllString(text.String()+"\n", "")
	for _, id := range []string{"1", "2"} {
		key, _ := client.TextID("transfer", "", "secret-"+id)
		got = strings.ReplaceAll(got, key.String(), "KEY"+id)
	}
	want := "PUT /v1/transfers/{id},id:KEY1,outcome:ok,status:200" +
		"PUT /v1/transfers/{id}/refunds/{refund},id:KEY2,of:KEY1,outcome:refused,reason:invalid_request,status:400" +
		"POST /v1/batches,id:KEY1,outcome:answered,status:200,items:2,committed:2" +
		"DELETE /v1/accounts/{account}/metadata,subject:ana:eur,outcome:refused,reason:forbidden,status:403" +
		"POST /v1/books/reopen,outcome:refused,reason:forbidden,status:403" +
		"tokens_refused,items:1\n"
	if got != want {
		t.Errorf("got  %swant %sin\n%s", got, want, &text)
	}
}

func TestLogHasDurationAndTraceID(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var text bytes.Buffer
		a := &API{requests: requestlog.New(&text, func(int, error) { t.Error("lines were lost") })}
		for _, traceparent := range []string{exampleTraceparent, "00-secret"} {
			r := request("PUT", "/v1/transfers/a", "", "traceparent: "+traceparent)
			l, _ := a.beginLog(httptest.NewRecorder(), r, tokens.Holder{})
			<-time.After(1500 * time.Millisecond)
			l.WriteHeader(http.StatusOK)
			l.end()
		}
		a.requests.Close()

		traced, untraced, _ := strings.Cut(text.String(), "\n")
		require.Contains(t, traced, `"status":200,"duration_us":1500000,"trace_id":"`+exampleTraceID+`"}`)
		require.Contains(t, untraced, `"status":200,"duration_us":1500000}`)
	})
}

func TestOnlySuccessfulPaymentsAreNotRetained(t *testing.T) {
	dir := t.TempDir()
	log := requestlog.New(requestlog.NewFile(filepath.Join(dir, "requests.log"), 1<<20), func(int, error) { t.Error("lines were lost") })
	api := New(Options{Bank: newBank(t), Listen: &net.TCPAddr{IP: net.IPv6loopback}, Requests: log})
	const parts = `"parts":[{"from":"1","to":"2","amount":"1"}]}`
	send(t, api, request("PUT", "/v1/transfers/a", "{"+parts))
	send(t, api, request("POST", "/v1/batches", `{"id":"b",`+parts+"\n"+`{"id":"c",`+parts))
	send(t, api, request("GET", "/v1/accounts/ann:eur/holds?format=csv", ""))
	send(t, api, request("PUT", "/v1/transfers/d", "{}"))
	log.Close()
	text, err := os.ReadFile(filepath.Join(dir, "requests-retained.log"))
	got := strings.Join(regexp.MustCompile(`(PUT|POST|GET) [^"]+|"status":\d+`).FindAllString(string(text), -1), " ")
	if want := `GET /v1/accounts/{account}/holds "status":200 PUT /v1/transfers/{id} "status":400`; got != want {
		t.Errorf("got %s, %v; want %s", got, err, want)
	}
}

// BenchmarkRequestLog measures what the log adds to a payment, apart from the encoding in the background.
func BenchmarkRequestLog(b *testing.B) {
	a := &API{requests: requestlog.New(io.Discard, func(int, error) {})}
	defer a.requests.Close()
	r, w := request("PUT", "/v1/transfers/order-4711", ""), httptest.NewRecorder()
	r.Pattern = "PUT /v1/transfers/{id}"
	r.SetPathValue("id", "order-4711")
	for b.Loop() {
		l, _ := a.beginLog(w, r, tokens.Holder{Name: "shop"})
		l.WriteHeader(200)
		l.end()
	}
}
