package httpapi

import (
	"encoding/json"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"

	"raftbank/internal/serverapi/errcode"
)

const (
	idA   = "01KCQ8Z5W3N7F0R9V2T4X6Y8AB"
	uuidA = "019b2e8f-9783-a9de-0c27-62d13a6f214b" // idA in the spelling of a UUID
	idB   = "019B2F0B-5D1C-7A3E-8F12-3456789ABCDE"
	five  = `{"parts":[{"from":"1","to":"1001","amount":"5"}]}`
)

var loopback = &net.TCPAddr{IP: net.IPv4(127, 0, 0, 1), Port: 9000}

func newAPI(b Bank) *API { return New(Options{Bank: b, Version: "test", Listen: loopback}) }

// request builds a request to localhost. Each header has the form "Name: value".
func request(method, path, body string, headers ...string) *http.Request {
	r := httptest.NewRequest(method, "http://localhost:9000"+path, strings.NewReader(body))
	if body != "" {
		r.Header.Set("Content-Type", "application/json")
	}
	for _, h := range headers {
		name, value, _ := strings.Cut(h, ": ")
		r.Header.Set(name, value)
	}
	r.Host = r.Header.Get("Host")
	if r.Host == "" {
		r.Host = "localhost:9000"
	}
	return r
}

// send serves a request and checks the rules that apply to every response. It returns the status,
// the body, and the Problem if the status is an error. Any goroutine may call it.
func send(t *testing.T, api *API, r *http.Request) (int, string, *Problem) {
	t.Helper()
	w := httptest.NewRecorder()
	api.ServeHTTP(w, r)
	a := w.Result()
	text, err := io.ReadAll(a.Body)
	assert.NoError(t, err)
	which := fmt.Sprintf("%s %.200s: %.300s", r.Method, r.URL, text)
	assert.Equal(t, "no-store", a.Header.Get("Cache-Control"), which)
	assert.NotContains(t, string(text), "$schema", which)
	if a.StatusCode < 400 {
		return a.StatusCode, string(text), nil
	}

	// An error is a problem that agrees with its code in errcode.
	var p Problem
	assert.NoError(t, json.Unmarshal(text, &p), which)
	assert.Equal(t, problemContentType, a.Header.Get("Content-Type"), which)
	m := errcode.Of(p.Code)
	if strings.Contains(p.Detail, "applied and then replaced") {
		m = m.Overtaken()
	}
	if strings.Contains(p.Detail, "a retry has since paid") {
		m.Retry = "no"
	}
	assert.Equal(t, a.StatusCode, p.Status, which)
	assert.Equal(t, m.Status, p.Status, which)
	assert.Equal(t, m.Title, p.Title, which)
	assert.Equal(t, m.Applied, p.Applied, which)
	assert.Equal(t, m.Retry, p.Retry, which)

	// The OpenAPI document lists its status.
	op := documentedAt(api, r)
	if op != nil && p.Code != codeNoRoute {
		assert.Contains(t, op, strconv.Itoa(p.Status), which)
	}
	return a.StatusCode, string(text), &p
}

// parsedDocument is the part of the OpenAPI document that lists the statuses of each operation.
type parsedDocument struct {
	Paths map[string]map[string]struct{ Responses map[string]any }
}

// parsedDocuments caches the *parsedDocument of an open bank and of a protected one. Rendering and
// parsing take much longer than a request.
var parsedDocuments sync.Map

// documentedAt returns the statuses that the OpenAPI document lists for a request's route, or nil
// if the route is not documented.
func documentedAt(api *API, r *http.Request) (statuses []string) {
	_, pattern := api.mux.Handler(r)
	method, path, _ := strings.Cut(pattern, " ")
	open := api.verify == nil
	doc, ok := parsedDocuments.Load(open)
	if !ok {
		w := httptest.NewRecorder()
		api.ServeHTTP(w, httptest.NewRequest("GET", "http://localhost/v1/openapi.json", nil))
		doc = &parsedDocument{}
		if err := json.Unmarshal(w.Body.Bytes(), doc); err != nil {
			panic(err)
		}
		if w.Code != http.StatusOK {
			return nil // this API refuses every request
		}
		parsedDocuments.Store(open, doc)
	}
	for status := range doc.(*parsedDocument).Paths[path][strings.ToLower(method)].Responses {
		statuses = append(statuses, status)
	}
	return statuses
}

// at returns the time that is the given number of minutes after noon on 2026-05-03, in UTC.
func at(minute int) time.Time {
	return time.Date(2026, 5, 3, 12, minute, 0, 0, time.UTC)
}

// discardResponse is an http.ResponseWriter that discards the response.
type discardResponse struct{}

func (discardResponse) Header() http.Header         { return http.Header{} }
func (discardResponse) Write(b []byte) (int, error) { return len(b), nil }
func (discardResponse) WriteHeader(int)             {}
