package sim

import (
	"maps"
	"slices"
	"strconv"

	"raftbank/internal/core/ledger"
	"raftbank/internal/core/wire"
	"raftbank/internal/serverapi"
	"raftbank/internal/serverapi/query"
)

// Applications follow the bank through events, which each shard derives from its history rows
// (docs/guide/events.md). A cross-shard transfer has rows on every participant, and a split
// gives two shards the same old rows. Only one shard may report the event, or an application would
// process a payment twice. This file reads all streams at the end of the run and counts the events.

// eventsComeOnce checks that the event streams of all shards together report each of these exactly
// once: a committed transfer, a hold, an adjustment, the end of a hold, and an opened account. A
// transfer that is still prepared on some shard may be missing.
func (k *checker) eventsComeOnce() {
	if !k.w.o.checkEnabled(CheckEvents) {
		return
	}
	// Count the expected events from the reference model, then subtract the events in the streams.
	want, open := map[string]int{}, map[string]bool{}
	counted := map[ledger.Digest]bool{} // an id may have been used for several contents
	for _, t := range k.shards {
		for id, o := range t.ref.ids { // order does not matter
			kind := serverapi.EventCommitted
			if o.hasRecord && o.op.PlacesHold() {
				kind = serverapi.EventHoldPlaced
			}
			if o.hasRecord && adjusts(o.op) {
				kind = serverapi.EventHoldAdjusted
			}
			key := kind + " " + id.String()
			if o.state == ledger.Prepared {
				open[key] = true
			} else if o.state == ledger.Committed && !counted[o.digest] {
				want[key]++
				counted[o.digest] = true
				if o.ended {
					want[serverapi.EventHoldEnded+" "+id.String()]++
				}
			}
		}
		for name := range t.ref.names { // order does not matter
			want[serverapi.EventAccountOpened+" "+name]++
		}
	}
	for _, t := range k.shards {
		for _, key := range k.eventsOf(t) {
			want[key]--
		}
	}
	for _, key := range slices.Sorted(maps.Keys(want)) {
		// n is negative for a surplus event, and positive for a missing event.
		if n := want[key]; n < 0 || n > 0 && !open[key] {
			k.w.fail(CheckEvents, "the count of the event %q in the streams is off by %+d; each event must appear exactly once", key, -n)
			return
		}
	}
}

// eventsOf reads all events of a shard. It returns each as "TYPE ID", or as "TYPE NAME" for an
// account.
func (k *checker) eventsOf(t *shardTruth) (keys []string) {
	q := query.EventsArgs{Cursor: "0", Types: []string{serverapi.EventCommitted, serverapi.EventHoldPlaced, serverapi.EventHoldAdjusted, serverapi.EventHoldEnded, serverapi.EventAccountOpened}}
	for more := t.ref.opened; more; {
		page, err := eventsIn(t.state, q)
		if err != nil {
			k.w.fail(CheckEvents, "cannot read the events of %s from row %s: %v", t.id, q.Cursor, err)
			return keys
		}
		for i := range page.Entries {
			switch e := &page.Entries[i]; e.Type {
			case serverapi.EventAccountOpened:
				keys = append(keys, e.Type+" "+e.Account.Name)
			case serverapi.EventHoldAdjusted:
				keys = append(keys, e.Type+" "+e.Adjustment.ID.String())
			case serverapi.EventHoldPlaced, serverapi.EventHoldEnded:
				keys = append(keys, e.Type+" "+e.ID)
			default:
				keys = append(keys, serverapi.EventCommitted+" "+e.ID)
			}
		}
		q.Cursor, more = strconv.FormatUint(page.Next, 10), page.More
	}
	return keys
}

// eventsIn reads a page of events without a server.
func eventsIn(state *ledger.State, q query.EventsArgs) (page serverapi.Events, err error) {
	body, err := queryState(state, query.Events.With(q).Message(wire.Header{}, false))
	if err == nil {
		err = page.UnmarshalBinary(body)
	}
	return page, err
}
