//go:build clients

package clients

import (
	"encoding/json"
	"io"
	"maps"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"slices"
	"strings"
	"sync"
	"testing"
)

// prefix is the path under which the proxies serve the API.
const prefix = "/bank"

func forwarder(t *testing.T, b bank) *httputil.ReverseProxy {
	t.Helper()
	target, err := url.Parse(b.url)
	if err != nil {
		t.Fatal(err)
	}
	return httputil.NewSingleHostReverseProxy(target)
}

// serve returns the base URL of a proxy that ends with the test.
func serve(t *testing.T, h http.Handler) string {
	s := httptest.NewServer(http.StripPrefix(prefix, h))
	t.Cleanup(s.Close)
	return s.URL + prefix
}

// futureTransfer is a response of a later version, with fields and values that do not exist yet.
const futureTransfer = `{"id":"future","key":"5D2M7Q0XW3T9H4RZK8B6N1VCEA","status":"scheduled","reason":"new_reason","new_field":{"a":1},` +
	`"problem":{"title":"New","status":422,"code":"new_code","applied":"no","retry":"new_id","new_field":1}}`

// recordingProxy forwards the operations of the document that the bank serves. missing returns
// those that have not had a successful response.
func recordingProxy(t *testing.T, b bank) (base string, missing func() []string) {
	t.Helper()
	var doc struct {
		Paths map[string]map[string]struct{ OperationID string }
	}
	if err := json.Unmarshal([]byte(b.must(t, "GET", "/v1/openapi.json", "")), &doc); err != nil || len(doc.Paths) == 0 {
		t.Fatalf("the served document has no paths: %v", err)
	}
	var mu sync.Mutex // guards uncalled
	uncalled, mux := map[string]bool{}, http.NewServeMux()
	for path, methods := range doc.Paths {
		for method, op := range methods {
			uncalled[op.OperationID] = true
			forward := forwarder(t, b)
			forward.ModifyResponse = func(r *http.Response) error {
				mu.Lock()
				defer mu.Unlock()
				if r.StatusCode == http.StatusOK {
					delete(uncalled, op.OperationID)
				}
				return nil
			}
			mux.Handle(strings.ToUpper(method)+" "+path, forward)
		}
	}
	t.Logf("the document has %d operations", len(uncalled))
	mux.HandleFunc("GET /v1/transfers/future", func(w http.ResponseWriter, _ *http.Request) {
		w.Header().Set("Content-Type", "application/json")
		_, _ = io.WriteString(w, futureTransfer)
	})
	return serve(t, mux), func() []string {
		mu.Lock()
		defer mu.Unlock()
		return slices.Sorted(maps.Keys(uncalled))
	}
}

// unreliableProxy forwards every request, but replaces the first responses to PUT with each kind
// of failure that leaves the outcome unknown. paths returns the paths of all PUT requests.
func unreliableProxy(t *testing.T, b bank) (base string, paths func() []string) {
	failures := []func(http.ResponseWriter){
		func(http.ResponseWriter) { panic(http.ErrAbortHandler) },
		func(w http.ResponseWriter) {
			http.Error(w, "<html>Service Unavailable</html>", http.StatusServiceUnavailable)
		},
		func(w http.ResponseWriter) {
			w.Header().Set("Content-Type", "application/json")
			w.WriteHeader(http.StatusTooManyRequests)
			_, _ = io.WriteString(w, `{"message":"a gateway's own JSON"}`)
		},
		func(w http.ResponseWriter) {
			w.Header().Set("Content-Type", "application/problem+json")
			w.Header().Set("Retry-After", "1")
			w.WriteHeader(http.StatusGatewayTimeout)
			_, _ = io.WriteString(w, `{"title":"Unknown","status":504,"code":"outcome_unknown","applied":"unknown","retry":"same_id"}`)
		},
	}
	forward := forwarder(t, b)
	var mu sync.Mutex // guards seen
	var seen []string
	base = serve(t, http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		mu.Lock()
		n := len(seen)
		if r.Method == http.MethodPut {
			seen = append(seen, r.URL.Path)
		}
		mu.Unlock()
		if r.Method != http.MethodPut || n >= len(failures) {
			forward.ServeHTTP(w, r)
			return
		}
		forward.ServeHTTP(httptest.NewRecorder(), r)
		failures[n](w)
	}))
	return base, func() []string {
		mu.Lock()
		defer mu.Unlock()
		return slices.Clone(seen)
	}
}
