package httpapi

import (
	"context"
	"errors"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"raftbank/client"
	"raftbank/internal/bank"
	"raftbank/internal/client/tokens"
)

var eventSourceHeaders = []string{"Accept: text/event-stream", "Cache-Control: no-cache"}

// record serves a request, and cancels it if it takes a minute.
func record(api *API, r *http.Request) *httptest.ResponseRecorder {
	ctx, cancel := context.WithTimeout(r.Context(), time.Minute)
	defer cancel()
	w := httptest.NewRecorder()
	api.ServeHTTP(w, r.WithContext(ctx))
	return w
}

// TestEventSourceIsToldToRetry: every 429 and 503 becomes a stream for an EventSource, and for no
// other client.
func TestEventSourceIsToldToRetry(t *testing.T) {
	for name, x := range map[string]struct {
		status int
		setUp  func(*API)
	}{
		"readers":  {429, func(a *API) { exhaust(a.limits.readers) }},
		"reads":    {429, func(a *API) { exhaust(a.limits.reads) }},
		"requests": {429, func(a *API) { exhaust(a.limits.requests) }},
		"clusters": {503, func(a *API) { a.payments = bank.New(&feed{err: errOutage}, nil) }},
		"shutdown": {503, func(a *API) { a.payments = bank.New(&feed{err: client.ErrClosed}, nil) }},
		"tokens":   {503, func(a *API) { a.verify = func(string) (tokens.Holder, error) { return tokens.Holder{}, errOutage } }},
	} {
		synctest.Test(t, func(t *testing.T) {
			api := newAPI(&feed{})
			x.setUp(api)
			get := func(headers ...string) *httptest.ResponseRecorder {
				return record(api, request("GET", "/v1/events", "", append(headers, "Authorization: Bearer x")...))
			}

			// An EventSource gets a stream that begins with the retry delay.
			w := get(eventSourceHeaders...)
			require.Equal(t, 200, w.Code, name)
			require.Equal(t, streamType, w.Header().Get("Content-Type"), name)
			require.Regexp(t, "^retry: 1000\n: ", w.Body.String(), name)

			// Other clients get the status.
			for _, header := range []string{"Accept: */*", "Accept: application/json", eventSourceHeaders[0], eventSourceHeaders[1]} {
				w := get(header)
				require.Equal(t, x.status, w.Code, "%s, %s", name, header)
				require.Equal(t, "1", w.Header().Get("Retry-After"), "%s, %s", name, header)
			}
		})
	}
	w := record(newAPI(&feed{err: client.ErrOtherBank}), request("GET", "/v1/events", "", eventSourceHeaders...))
	require.Equal(t, 410, w.Code, "a permanent error")
}

// recovering is a bank whose events are unavailable until a given time.
type recovering struct {
	*feed
	at time.Time
}

func (b recovering) EventsOf(ctx context.Context, q client.EventQuery) (client.Events, error) {
	if time.Now().Before(b.at) {
		return client.Events{Next: q.After}, errOutage
	}
	return b.feed.EventsOf(ctx, q)
}

func TestEventSourceWaitsForTheBank(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		api := newAPI(recovering{&feed{events: []client.Events{oneEvent("a")}}, time.Now().Add(2 * time.Second)})
		text := record(api, request("GET", "/v1/events", "", eventSourceHeaders...)).Body.String()
		if want := strings.Repeat("retry: 1000\n: unavailable: no leader in C1\n\n", 2) + "id: a\ndata: "; !strings.HasPrefix(text, want) || used(api.limits.readers) != 0 {
			t.Errorf("%d readers left, stream %q, want %q", used(api.limits.readers), text, want)
		}
	})
}

func TestHeadOfEventsEnds(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		for _, kind := range []string{streamType, "application/json"} {
			api, start := newAPI(&feed{}), time.Now()
			w := record(api, request("HEAD", "/v1/events", "", "Accept: "+kind))
			require.Zero(t, time.Since(start), kind)
			require.Equal(t, 200, w.Code, kind)
			require.Equal(t, kind, w.Header().Get("Content-Type"), kind)
			require.Zero(t, used(api.limits.readers), kind)
		}
	})
}

func TestEmptyObjectCountsAsAnAbsentBody(t *testing.T) {
	for _, target := range [][2]string{{"PUT", "/v1/holds/" + idA + "/release"}, {"POST", "/v1/audits"}, {"DELETE", "/v1/transfers/" + idB}} {
		b := newBank(t)
		b.holdForBob(t)
		api := newAPI(b)
		status := func(body string) int { return record(api, request(target[0], target[1], body)).Code }
		for body, want := range map[string]int{"": 200, "{}": 200, "{ }\n": 200, `{"a":1}`: 400, "{}" + strings.Repeat(" ", 100) + "x": 400} {
			if got := status(body); got != want {
				t.Errorf("%v with %q: %d, want %d", target, body, got, want)
			}
		}
	}
}

func TestMediaTypeSpellings(t *testing.T) {
	for kind, want := range map[string]int{"application/json ; charset=utf-8": 200, "Application/JSON": 200, "application/json\t;": 200, "text/plain ; a=b": 415} {
		if got, text, _ := send(t, newAPI(newBank(t)), request("PUT", "/v1/transfers/"+idA, five, "Content-Type: "+kind)); got != want {
			t.Errorf("Content-Type %q: got %d %s, want status %d", kind, got, text, want)
		}
	}
}

func TestIfMatch(t *testing.T) {
	const opening = `{"currency":"EUR"}`
	b := newBank(t)
	for _, x := range []struct {
		method, path, body, condition string
		bank                          Bank
		want                          int
	}{
		{"PUT", "/v1/accounts/nobody:eur", opening, "*", b, 412},
		{"PUT", "/v1/transfers/" + idA, five, "*", b, 412},
		{"PUT", "/v1/transfers/" + idA, five, "*", outage{b}, 503},
		{"PUT", "/v1/transfers/" + idA, five, `"1"`, b, 412},
		{"POST", "/v1/audits", "", "*", b, 412},
		{"PATCH", "/v1/accounts/1", `{"version":0}`, "*", b, 200},
	} {
		if got, text, _ := send(t, newAPI(x.bank), request(x.method, x.path, x.body, "If-Match: "+x.condition)); got != x.want || b.sent != nil {
			t.Errorf("%+v: %d %s, sent %v; want status %d and nothing sent", x, got, text, b.sent, x.want)
		}
	}
}

func TestForbiddenChallenge(t *testing.T) {
	api, sign, _ := newProtectedAPI(t, newBank(t))
	for header, want := range map[string]string{
		"Authorization: Bearer " + sign("read", time.Hour): `Bearer error="insufficient_scope"`,
		"Sec-Fetch-Site: cross-site":                       "",
	} {
		if w := record(api, request("PUT", "/v1/transfers/"+idA, five, header)); w.Code != 403 || w.Header().Get("WWW-Authenticate") != want {
			t.Errorf("%.20s: %d %v, want %q", header, w.Code, w.Header(), want)
		}
	}
}

func TestNotReady(t *testing.T) {
	api := New(Options{Bank: newBank(t), Ready: func() error { return errors.New("token http is revoked") }})
	for path, want := range map[string]int{"/readyz": 503, "/livez": 200} {
		if w := record(api, request("GET", path, "")); w.Code != want {
			t.Errorf("%s: got %d %s, want status %d", path, w.Code, w.Body, want)
		}
	}
}
