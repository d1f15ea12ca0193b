package webhook

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net/http"
	"slices"
	"sync/atomic"
	"time"

	"raftbank/client"
)

const (
	feedWait   = 5 * time.Second // how long a read of the feed waits for an event
	maxBackoff = 5 * time.Minute
	// maxFeedBackoff limits the pause after a failed read of the feed. It is lower than the limit
	// for receivers, so that webhooks resume soon after an outage of the bank.
	maxFeedBackoff = 10 * time.Second
	maxRetryAfter  = time.Hour
)

// delivery sends the events of one endpoint.
type delivery struct {
	Endpoint
	feed      Feed
	positions *positions
	transport http.RoundTripper
	log       *slog.Logger

	// Owned by the goroutine that calls run.
	position        string             // the saved position; "" if none has been saved yet
	incompleteSince time.Time          // when the feed began to fail or to lack a cluster; zero: it is complete
	waits           []client.EventWait // the waits that the last page reported; see logWaits
	feedBackoff     backoff            // reset by a page that was read
	postBackoff     backoff            // reset by an event that was accepted

	// Also read by the goroutines that report metrics and readiness.
	started           atomic.Bool  // a position is saved
	behindSinceNs     atomic.Int64 // 0: nothing is known to be waiting
	delivered, failed atomic.Uint64
}

// retry is a failure after which the delivery continues from its saved position.
type retry struct {
	message    string
	attributes []any
	delay      time.Duration
}

// run delivers events until ctx ends. It fails only if it cannot save a position.
func (d *delivery) run(ctx context.Context) error {
	for {
		again, err := d.sendPage(ctx)
		if err != nil || ctx.Err() != nil {
			return err
		}
		if again == nil {
			continue
		}
		d.log.Warn(again.message, append(again.attributes, "retry_in", again.delay.Round(100*time.Millisecond))...)
		select {
		case <-time.After(again.delay):
		case <-ctx.Done():
			return nil
		}
	}
}

// sendPage reads one page of the feed and sends its events, up to the first that fails. A retry
// reads the page again, so it does not send text that was erased in the meantime.
func (d *delivery) sendPage(ctx context.Context) (*retry, error) {
	query := FeedQuery{After: d.position, Owner: d.Owner, Types: d.Types, Wait: feedWait, AllowUnnamed: d.AllowUnnamed}
	if d.position == "" { // "now" must become a saved position at once, or a restart would move it
		query.After, query.Wait = d.start, 0
	}
	page, err := d.feed(ctx, query)
	if errors.Is(err, client.ErrOtherBank) && page.Resume != "" {
		d.log.Warn("the bank was restored or damaged, and has lost events that may have been delivered; resuming before them", "position", d.position, "resume", page.Resume)
		return nil, d.advance(page.Resume)
	}
	d.noteCompleteness(err == nil && len(page.Silent) == 0)
	if err != nil {
		d.behindSinceNs.CompareAndSwap(0, d.incompleteSince.UnixNano())
		if errors.Is(err, client.ErrOtherBank) {
			err = fmt.Errorf("%w. To send all events of this bank, stop this process, set start = 'beginning' for the endpoint, and delete %s", err, d.positions.file(d.Name))
		}
		return &retry{message: "cannot read the event feed", attributes: []any{"err", err}, delay: d.feedBackoff.next(maxFeedBackoff)}, nil
	}
	if d.feedBackoff.reset() {
		d.log.Info("the event feed has recovered")
	}
	d.logWaits(page.Waiting)
	oldest := oldestFrom(page.Events)
	for i, event := range page.Events {
		d.noteWaiting(oldest[i])
		if err := d.post(ctx, event); err != nil {
			d.failed.Add(1)
			again := &retry{message: "cannot deliver an event", attributes: []any{"event", event.ID, "after", event.After, "err", err}, delay: d.postBackoff.next(maxBackoff)}
			if rejected, ok := errors.AsType[*rejection](err); ok {
				again.delay = max(again.delay, min(rejected.retryAfter, maxRetryAfter))
			}
			return again, nil
		}
		if err := d.advance(event.After); err != nil {
			return nil, err
		}
		if d.postBackoff.reset() {
			d.log.Info("delivery has recovered")
		}
		d.delivered.Add(1)
		d.log.Debug("delivered an event", "event", event.ID)
	}
	d.noteWaiting(time.Time{})
	return nil, d.advance(page.Next)
}

func (d *delivery) advance(position string) error {
	if position == d.position {
		return nil
	}
	if err := d.positions.save(d.Name, position); err != nil {
		return err
	}
	d.position = position
	d.started.Store(true)
	return nil
}

// logWaits logs once that a working cluster's events are delayed by another cluster.
func (d *delivery) logWaits(waits []client.EventWait) {
	for _, w := range waits {
		if !slices.Contains(d.waits, w) {
			d.log.Warn("events wait for a cluster that is down", "cluster", w.Cluster, "waits_for", w.WaitsFor, "needs", w.Needs)
		}
	}
	d.waits = waits
}

func (d *delivery) noteCompleteness(complete bool) {
	if complete {
		d.incompleteSince = time.Time{}
	} else if d.incompleteSince.IsZero() {
		d.incompleteSince = time.Now()
	}
}

// oldestFrom returns, for each event, the earliest time among that event and all events after it.
func oldestFrom(events []FeedEvent) []time.Time {
	times := make([]time.Time, len(events))
	var oldest time.Time
	for i, event := range slices.Backward(events) {
		oldest = earlier(oldest, event.Time)
		times[i] = oldest
	}
	return times
}

// earlier returns the earlier of two times, ignoring one that is zero.
func earlier(a, b time.Time) time.Time {
	if a.IsZero() || !b.IsZero() && b.Before(a) {
		return b
	}
	return a
}

// noteWaiting records since when the endpoint has been behind: the time of the oldest undelivered
// event, or zero if there is none. A cluster that does not answer may have had an undelivered event
// ever since it stopped answering.
func (d *delivery) noteWaiting(oldest time.Time) {
	oldest = earlier(oldest, d.incompleteSince)
	if oldest.IsZero() {
		d.behindSinceNs.Store(0)
	} else {
		d.behindSinceNs.Store(oldest.UnixNano())
	}
}

func (d *delivery) lag() time.Duration {
	if since := d.behindSinceNs.Load(); since != 0 {
		return max(0, time.Since(time.Unix(0, since)))
	}
	return 0
}
