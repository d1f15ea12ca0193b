package sim

import (
	"reflect"
	"strconv"

	"raftbank/internal/core/wire"
	"raftbank/internal/serverapi"
	"raftbank/internal/serverapi/query"
)

// feedReaders ask the servers for pages of events, in one seed of four. The pages are jobs, so
// erasures, splits, elections and damage come between their snapshots and their replies.
type feedReaders struct {
	rng   random
	share float64 // of the clients' operations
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
	before, _ := eventsIn(t.state, q) // the row exists
	l.query(c, place{t.id, c.view().Version()}, *query.Events.With(q).Message(wire.Header{}, true), func(body []byte) {
		if body == nil || !l.w.o.looks(CheckEvents) {
			return
		}
		l.w.count("past", "pages of events", 1)
		after, _ := eventsIn(t.state, q)
		if problem := judgePage(body, &before, &after); problem != "" {
			l.w.fail(CheckEvents, "%s: the page of %s from row %s %s", c.name(), t.id, q.Cursor, problem)
		}
	})
	return true
}

// judgePage compares a reply with the true pages at the times of its request and of its arrival.
func judgePage(body []byte, before, after *serverapi.Events) (problem string) {
	var page serverapi.Events
	if err := page.UnmarshalBinary(body); err != nil {
		return "is invalid: " + err.Error()
	}
	n := len(page.Entries)
	switch {
	case page.Next < before.Next:
		return "ends before its read point"
	case n > len(after.Entries) || n < len(after.Entries) && after.Entries[n].Row < page.Next:
		return "has the wrong number of events"
	}
	for i := range page.Entries {
		got, want := takeTexts(&page.Entries[i]), takeTexts(&after.Entries[i])
		earlier := got // of an event after the request, erased text is not known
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

// takeTexts removes what erasures and splits change in an event, and returns its texts.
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
