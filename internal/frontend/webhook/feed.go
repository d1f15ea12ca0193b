package webhook

import (
	"bytes"
	"context"
	"encoding/json"
	"time"

	"raftbank/client"
	"raftbank/internal/bank"
	"raftbank/internal/text/safetext"
)

// Feed reads a page of the bank's events. It is called concurrently.
type Feed func(context.Context, FeedQuery) (FeedPage, error)

// FeedQuery selects events as the parameters and the token of GET /v1/events/page do.
type FeedQuery struct {
	After string
	Owner string             // "": the events of all owners
	Types []client.EventType // empty: the default types
	Wait  time.Duration      // how long to wait for the first event

	AllowUnnamed bool
}

// FeedPage is a page of events.
type FeedPage struct {
	Events  []FeedEvent
	Next    string
	Silent  []string // clusters that did not answer
	Resume  string   // set together with client.ErrOtherBank, as in client.Events
	Waiting []client.EventWait
}

// FeedEvent is an encoded event, with the fields that a delivery needs.
type FeedEvent struct {
	ID, After string
	Time      time.Time
	JSON      []byte
}

// FeedOf returns the feed of a bank. Its errors are those of bank.Bank.EventPage.
func FeedOf(b *bank.Bank) Feed {
	return func(ctx context.Context, q FeedQuery) (FeedPage, error) {
		who := bank.Unrestricted()
		who.Owner = q.Owner
		got, err := b.EventPage(ctx, who, bank.EventQuery{After: q.After, Types: q.Types, AllowUnnamed: q.AllowUnnamed, Wait: q.Wait})
		if err != nil {
			return FeedPage{Resume: got.Resume}, err
		}
		page := FeedPage{Next: got.Next, Silent: got.Silent, Waiting: got.Waiting}
		for _, e := range got.Events {
			var text bytes.Buffer
			if err := json.NewEncoder(safetext.JSONWriter{To: &text}).Encode(e); err != nil {
				return FeedPage{}, err
			}
			page.Events = append(page.Events, FeedEvent{ID: e.ID, After: e.After, Time: e.Time, JSON: bytes.TrimSpace(text.Bytes())})
		}
		return page, nil
	}
}
