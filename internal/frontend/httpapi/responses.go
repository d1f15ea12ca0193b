package httpapi

import (
	"cmp"
	"net/http"
	"time"
)

// otherRoute is the metrics label of all requests that match no route, so that callers cannot
// invent labels.
const otherRoute = "other"

// statusCallerGone is counted, as in nginx, for a request that fails after its caller has hung up.
const statusCallerGone = 499

// statusWriter remembers the status of a response. If an unready client server fails a request, it
// also closes the connection, so that the retry can go elsewhere.
type statusWriter struct {
	http.ResponseWriter
	status  int
	ready   func() error
	request *http.Request
}

// Unwrap is for http.ResponseController.
func (w *statusWriter) Unwrap() http.ResponseWriter { return w.ResponseWriter }

// WriteHeader implements http.ResponseWriter.
func (w *statusWriter) WriteHeader(status int) {
	if w.status < http.StatusOK {
		w.status = status
	}
	isBatch := w.request.Pattern == "POST /v1/batches" // its failures are in a 200
	if (status == http.StatusServiceUnavailable || isBatch) && w.ready() != nil {
		w.Header().Set("Connection", "close") // in HTTP/2, net/http sends GOAWAY
	}
	w.ResponseWriter.WriteHeader(status)
}

// ServeHTTP implements http.Handler.
func (a *API) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	began := time.Now()
	response := &statusWriter{ResponseWriter: w, ready: a.ready, request: r}
	status := http.StatusInternalServerError // if the handler panics, as it does to abort a download
	defer func() {
		if r.Context().Err() != nil && status >= http.StatusInternalServerError {
			status = statusCallerGone
		}
		route := r.Pattern
		if route == "" || route == "/" {
			route = otherRoute
		}
		if a.responded != nil {
			a.responded(route, status, time.Since(began))
		}
	}()
	a.dispatch(response, r)
	status = cmp.Or(response.status, http.StatusOK)
}
