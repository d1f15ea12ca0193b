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

// unreadyHeader marks the failures of a client server that is unready, or whose id checks wait for a
// cluster. It lets a caller whose connections never reach minConnAge choose another address for the
// next one.
const unreadyHeader = "Raftbank-Unready"

// minConnAge is how long an unready client server keeps a connection. If the whole bank is down,
// every caller comes back, and a handshake for each retry would delay the recovery.
const minConnAge = 5 * time.Second

// acceptedKey is the context key of the time at which a request's connection was accepted.
type acceptedKey struct{}

// statusWriter remembers the status of a response. If a retry should go to another client server,
// it also says so, and closes the connection unless that is new.
type statusWriter struct {
	http.ResponseWriter
	status    int
	sendsAway func() bool
	request   *http.Request
}

// Unwrap is for http.ResponseController.
func (w *statusWriter) Unwrap() http.ResponseWriter { return w.ResponseWriter }

// WriteHeader implements http.ResponseWriter.
func (w *statusWriter) WriteHeader(status int) {
	if w.status < http.StatusOK {
		w.status = status
	}
	isBatch := w.request.Pattern == "POST /v1/batches" // its failures are in a 200
	if (status == http.StatusServiceUnavailable || isBatch) && w.sendsAway() {
		w.sendAway()
	}
	w.ResponseWriter.WriteHeader(status)
}

func (w *statusWriter) sendAway() {
	w.Header().Set(unreadyHeader, "true")
	accepted, _ := w.request.Context().Value(acceptedKey{}).(time.Time) // zero without a Server
	if time.Since(accepted) >= minConnAge {
		w.Header().Set("Connection", "close") // in HTTP/2, net/http sends GOAWAY
	}
}

// ServeHTTP implements http.Handler.
func (a *API) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	began := time.Now()
	response := &statusWriter{ResponseWriter: w, sendsAway: a.sendsAway, request: r}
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
