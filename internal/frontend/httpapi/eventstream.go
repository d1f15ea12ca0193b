package httpapi

import (
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"strings"
	"sync/atomic"
	"time"

	"raftbank/client"
	"raftbank/internal/bank"
	"raftbank/internal/text/safetext"
)

const (
	// maxBulkStreams is how many streams can hold a bulk page at once. A bulk page is an extra
	// large page for a reader that is catching up, and takes tens of megabytes.
	maxBulkStreams = 2
	// pageLifetime is how long a stream keeps sending from one page. It then reads the remaining
	// events from the bank again, so that a slow reader does not get text that has since been
	// erased.
	pageLifetime = time.Second
)

// bulkStreams counts the streams that have a bulk page.
type bulkStreams struct{ count atomic.Int32 }

func (b *bulkStreams) take() bool {
	if b.count.Add(1) > maxBulkStreams {
		b.release()
		return false
	}
	return true
}

func (b *bulkStreams) release() { b.count.Add(-1) }

// eventStream writes pages as server-sent events.
type eventStream struct {
	w     http.ResponseWriter
	after string // the position of the next read
	sent  int    // the number of events sent so far
	// wantsBulk says that more events are waiting, and that the reader took the last page promptly.
	wantsBulk bool
}

// stream sends events, starting with a page, until the reader disconnects or in.Limit events have
// been sent. A limit of 0 means no limit. An error ends the stream, and the reader learns the cause
// when it reconnects.
func (a *API) stream(ctx context.Context, w http.ResponseWriter, first bank.Events, in *eventsRequest) {
	s := eventStream{w: w}
	sendNext := func() error {
		q := in.query(a.drain.begun, s.after, max(in.Limit-s.sent, 0), streamWait)
		if s.wantsBulk && in.Limit == 0 && a.bulk.take() {
			defer a.bulk.release()
			q.Bulk, q.Wait = true, 0
		}
		page, err := a.payments.AwaitEvents(ctx, callerOf(ctx), q)
		if err != nil {
			return err
		}
		return s.send(page)
	}
	err := s.send(first)
	for err == nil && ctx.Err() == nil && a.drain.begun.Err() == nil && (in.Limit == 0 || s.sent < in.Limit) {
		err = sendNext()
	}
}

// send writes a page in pieces of the usual size, or as many of them as pageLifetime allows.
func (s *eventStream) send(page bank.Events) error {
	const size = client.MaxEventPageSize
	began := time.Now()
	behind := page.More || len(page.Events) > size
	s.wantsBulk = false
	for ; len(page.Events) > size; page.Events = page.Events[size:] {
		err := s.write(bank.Events{Events: page.Events[:size], Next: page.Events[size-1].After})
		if err != nil || time.Since(began) >= pageLifetime {
			return err
		}
	}
	err := s.write(page)
	s.wantsBulk = behind && time.Since(began) < pageLifetime
	return err
}

func (s *eventStream) write(page bank.Events) error {
	var text strings.Builder
	for _, x := range page.Events {
		data, err := json.Marshal(x)
		if err != nil {
			return err
		}
		fmt.Fprintf(&text, "id: %s\ndata: %s\n\n", x.After, safetext.JSON(data))
	}
	for _, cluster := range page.Silent { // sent as a comment, which browsers ignore
		fmt.Fprintf(&text, ": %s does not answer\n", cluster)
	}
	for _, wait := range page.Waiting {
		fmt.Fprintf(&text, ": %s\n", wait)
	}
	// An id without data dispatches no event. It advances the reader's position past rows without
	// events, and serves as a keep-alive.
	fmt.Fprintf(&text, "id: %s\n\n", page.Next)
	s.after = page.Next
	s.sent += len(page.Events)
	return flushText(s.w, text.String())
}
