package sim

import (
	"reflect"
	"strconv"

	"raftbank/internal/core/wire"
	"raftbank/internal/serverapi"
	"raftbank/internal/serverapi/query"
)

// The event feed presents a shard's history to applications as events, such as "committed" or "hold
// placed". A consumer reads it in pages, with the position of a row as its cursor, so it would
// never see an event that a page has skipped.
//
// The history can change while a request is in flight. This file therefore computes the page from
// the shard's truth twice, at the request and at the reply, and requires the server's page to lie
// between the two (docs/internals/simulation.md).

// feedReaders imitates consumers of the event feed, in one seed of four. A server builds each page
// in a background job, so erasures, splits, elections and disk damage can happen between the page's
// snapshot and its reply.
type feedReaders struct {
	rng   random
	share float64 // fraction of the clients' operations
}

func newFeedReaders(seed uint64) feedReaders {
	rng := newRandom(seed, "feed readers")
	return feedReaders{rng: rng, share: pick(rng, []float64{0, 0, 0, 0.15})}
}

// readFeed may draw a read of events, and reports whether it did.
func (l *workload) readFeed(c *clientProc) bool {
	rng := l.historians.feed.rng
	if !rng.chance(l.historians.feed.share) {
		return false
	}
	t := l.w.check.truth(pick(rng, c.view().Clusters).Shard)
	if t.state.Genesis() == nil {
		return false
	}
	q := query.EventsArgs{
		Cursor:   strconv.FormatInt(max(0, int64(t.state.RowCount())-rng.between(0, 600)), 10),
		Types:    []string{serverapi.EventCommitted, serverapi.EventHoldPlaced, serverapi.EventHoldExtended, serverapi.EventHoldAdjusted, serverapi.EventHoldEnded},
		Limit:    pick(rng, []uint32{0, serverapi.BulkEvents}),
		Encoding: pick(rng, []serverapi.EventEncoding{"", serverapi.CompactEvents}),
	}
	before, _ := eventsIn(t.state, q) // cannot fail: the cursor is within the history
	l.query(c, place{t.id, c.view().Version()}, *query.Events.With(q).Message(wire.Header{}, true), func(body []byte) {
		if body == nil || !l.w.o.checkEnabled(CheckEvents) {
			return
		}
		l.w.count("past", "pages of events", 1)
		after, _ := eventsIn(t.state, q)
		if problem := checkEventPage(body, &before, &after); problem != "" {
			l.w.fail(CheckEvents, "%s: the page of %s from row %s %s", c.name(), t.id, q.Cursor, problem)
		}
	})
	return true
}

// checkEventPage checks that a page neither skips nor alters events, and has no text that was
// erased before the request. before and after are the true pages when the request was sent and when
// the reply arrived. It returns "" if the page is correct.
func checkEventPage(body []byte, before, after *serverapi.Events) (problem string) {
	var page serverapi.Events
	if err := page.UnmarshalBinary(body); err != nil {
		return "is invalid: " + err.Error()
	}
	n := len(page.Entries)
	switch {
	case page.Next < before.Next:
		return "ends too early: it must cover the rows that existed when it was requested"
	// The page has too many events, or its cursor has moved past an event that it lacks.
	case n > len(after.Entries) || n < len(after.Entries) && after.Entries[n].Row < page.Next:
		return "has more or fewer events than the history has in its range of rows"
	}
	for i := range page.Entries {
		got, want := takeTexts(&page.Entries[i]), takeTexts(&after.Entries[i])
		// Text that was erased during the request may still appear. If the event is newer than the
		// request and its text has been erased, the original text is unknown, so any text is
		// accepted.
		earlier := got
		if i < len(before.Entries) {
			earlier = takeTexts(&before.Entries[i])
		}
		for k := range got {
			if got[k] != want[k] && (want[k] != "" || got[k] != earlier[k]) {
				return "has wrong or erased text: " + got[k]
			}
		}
		if !reflect.DeepEqual(page.Entries[i], after.Entries[i]) {
			return "has a wrong event for " + page.Entries[i].ID
		}
	}
	return ""
}

// takeTexts clears the fields of an event that erasures and splits can change, and returns the
// texts that it has removed.
func takeTexts(e *serverapi.Event) (texts [3]string) {
	e.TextAt = 0
	texts[0], e.Text = e.Text, ""
	if h := e.HoldInfo; h != nil {
		texts[1], h.Text = h.Text, ""
	}
	if a := e.Adjustment; a != nil {
		texts[2], a.Text = a.Text, ""
	}
	return texts
}
