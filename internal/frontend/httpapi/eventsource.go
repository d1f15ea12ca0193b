package httpapi

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"strings"
	"time"

	"raftbank/client"
	"raftbank/internal/bank"
)

// reconnectDelay is how long an EventSource waits before it connects again, and how often a
// waiting stream tries the bank.
const reconnectDelay = time.Second

// oneLine replaces line breaks with spaces, so that a text stays on one line of an event stream.
var oneLine = strings.NewReplacer("\r", " ", "\n", " ")

// fromEventSource reports whether a request for events has both headers that the HTML standard
// makes an EventSource send. An EventSource never reconnects after a status other than 200. Other
// clients can act on a 429 or 503, and many of them send the Accept header alone.
func fromEventSource(r *http.Request) bool {
	return r.Method == http.MethodGet && r.Pattern == "GET /v1/events" &&
		strings.EqualFold(r.Header.Get("Accept"), streamType) &&
		strings.Contains(strings.ToLower(r.Header.Get("Cache-Control")), "no-cache")
}

// temporary reports whether the problem is an overload or an outage.
func (p *Problem) temporary() bool {
	return p.Status == http.StatusTooManyRequests || p.Status == http.StatusServiceUnavailable
}

// reject responds with the problem. If it is temporary, an EventSource gets an empty stream that
// makes it reconnect.
func (p *Problem) reject(w http.ResponseWriter, r *http.Request) {
	if p.temporary() && fromEventSource(r) {
		_ = p.writeRetry(w) // the response ends here in any case
		return
	}
	p.write(w)
}

// writeRetry sends the problem as a comment of an event stream, with the reconnection delay.
func (p *Problem) writeRetry(w http.ResponseWriter) error {
	w.Header().Set("Content-Type", streamType)
	return flushText(w, fmt.Sprintf("retry: %d\n: %s\n\n", reconnectDelay.Milliseconds(), oneLine.Replace(p.Error())))
}

// flushText sends a piece of an event stream at once.
func flushText(w http.ResponseWriter, text string) error {
	w.Header().Set("X-Accel-Buffering", "no") // otherwise nginx buffers the stream
	control := http.NewResponseController(w)
	_ = control.SetWriteDeadline(time.Now().Add(writeTimeout)) // if this fails, a dead reader is only detected later
	_, err := io.WriteString(w, text)
	err = cmp.Or(err, control.Flush())
	_ = control.SetWriteDeadline(time.Time{}) // HTTP/2 would end an idle stream at the deadline
	return err
}

// streamAfterOutage keeps a stream open while the bank is unavailable, and sends the events once
// the bank is back. Any other error ends the stream. The reader then reconnects and gets that error
// as an HTTP status.
func (a *API) streamAfterOutage(ctx context.Context, w http.ResponseWriter, in *eventsRequest, err error) {
	var first bank.Events
	for err != nil {
		if p := eventsProblem(first, err); !p.temporary() || p.writeRetry(w) != nil || errors.Is(err, client.ErrClosed) {
			return
		}
		select {
		case <-time.After(reconnectDelay):
		case <-a.drain.begun.Done():
			return
		case <-ctx.Done():
			return
		}
		first, err = a.payments.AwaitEvents(ctx, callerOf(ctx), in.query(a.drain.begun, cmp.Or(in.Last, in.After), in.Limit, 0))
	}
	a.stream(ctx, w, first, in)
}
