package httpapi

import (
	"bytes"
	"context"
	"time"

	"raftbank/client"
)

// FeedQuery selects events as the parameters and the token of GET /v1/events/page do.
type FeedQuery struct {
	After string
	Owner string             // "": the events of all owners
	Types []client.EventType // empty: the default types
	Wait  time.Duration      // for the first event
}

// FeedPage is a page of events.
type FeedPage struct {
	Events []FeedEvent
	Next   string
	Silent []string // clusters that did not answer
}

// FeedEvent is an event as the API encodes it, with the fields that a forwarder needs.
type FeedEvent struct {
	ID, After string
	Time      time.Time
	JSON      []byte
}

// ReadFeed returns what GET /v1/events/page would, for a program that forwards events.
// Errors: those of client.Client.EventsOf.
func ReadFeed(ctx context.Context, bank Bank, q FeedQuery) (FeedPage, error) {
	a := &API{bank: bank}
	ctx = context.WithValue(ctx, callerKey{}, client.Holder{Owner: q.Owner})
	got, err := a.eventPage(ctx, client.EventQuery{After: q.After, Types: q.Types}, 0, q.Wait)
	if err != nil {
		return FeedPage{}, err
	}
	page := FeedPage{Next: got.Next, Silent: got.Silent}
	for _, e := range got.Events {
		var text bytes.Buffer
		if err := newEncoder(&text).Encode(e); err != nil {
			return FeedPage{}, err
		}
		page.Events = append(page.Events, FeedEvent{ID: e.ID, After: e.After, Time: e.Time, JSON: bytes.TrimSpace(text.Bytes())})
	}
	return page, nil
}
