package client

import (
	"crypto/sha256"
	"fmt"
	"slices"
	"strconv"

	"raftbank/internal/core/shard"
	"raftbank/internal/serverapi"
)

// EventType says what an Event reports.
type EventType string

// Types of events.
const (
	EventCommitted      EventType = serverapi.EventCommitted // a transfer, a capture or a refund
	EventHoldPlaced     EventType = serverapi.EventHoldPlaced
	EventHoldExtended   EventType = serverapi.EventHoldExtended
	EventHoldAdjusted   EventType = serverapi.EventHoldAdjusted // it is not among EventTypes
	EventHoldEnded      EventType = serverapi.EventHoldEnded    // it was captured in full or released, or it expired
	EventAccountOpened  EventType = serverapi.EventAccountOpened
	EventAccountChanged EventType = serverapi.EventAccountChanged // its settings or metadata changed
	// EventTextErased reports that some text was erased, so that readers can erase their copies. It
	// can be delivered more than once.
	EventTextErased EventType = serverapi.EventTextErased
)

// EventTypes returns the types that report payments, holds and accounts. The list does not grow, so
// a program that asks for it never gets a type that it does not know.
func EventTypes() []EventType {
	return []EventType{EventCommitted, EventHoldPlaced, EventHoldExtended, EventHoldEnded, EventAccountOpened, EventAccountChanged}
}

// AllEventTypes returns every type of event that this version knows.
func AllEventTypes() []EventType { return append(EventTypes(), EventTextErased, EventHoldAdjusted) }

// MaxEventPageSize is the default of EventQuery.PageSize, and the largest that has an effect.
const MaxEventPageSize = serverapi.PageEvents

// EventQuery selects events.
type EventQuery struct {
	After string      // "" for the bank's first event, Now, or a position that an earlier call returned
	Types []EventType // empty: EventCommitted
	// PageSize is about how many events to read if that many are waiting. It saves work for a caller
	// that needs only a few. It is not a limit: a call can return more.
	PageSize int
	// Bulk reads pages of up to about 8,000 events instead of PageSize, and of at most about 2 MiB
	// from each cluster. If PageSize is 0, a call reads up to two pages of twice that size. Set it
	// to keep up with a busy bank.
	Bulk bool
	// Named is for a reader that looks up the names of the accounts in each event. If an event
	// needs a name from a cluster that does not answer, that event and the later events of its own
	// cluster are left for another call.
	Named bool
	// AllowUnnamed, with Named, returns such an event at once, and lists the accounts in Event.Unnamed.
	AllowUnnamed bool
}

// clusterLimit returns how many events to request from each of some clusters.
func (q *EventQuery) clusterLimit(clusters int) uint32 {
	size := MaxEventPageSize
	if q.PageSize > 0 {
		size = min(q.PageSize, size)
	}
	switch {
	case q.Bulk && q.PageSize > 0:
		size = serverapi.BulkEvents / 2
	case q.Bulk:
		size = serverapi.BulkEvents
	}
	return uint32(size / clusters)
}

// bulkRounds is how many pages a call with EventQuery.Bulk reads from each cluster at most. The
// second is built while the client converts the first.
const bulkRounds = 2

// maxRounds returns how many pages a call may read from each cluster.
func (q *EventQuery) maxRounds() int {
	if q.Bulk && q.PageSize <= 0 {
		return bulkRounds
	}
	return 1
}

// ChangedAccount is an account with the version that an event created.
type ChangedAccount struct {
	Account  Account  `json:"account"`
	Name     string   `json:"name,omitempty"` // empty for a founding account
	Currency Currency `json:"currency,omitempty"`
	AccountChange
}

// typeNames returns the types for a request, or nil if every release of the server reports them.
func (q *EventQuery) typeNames() (names []string, err error) {
	for _, t := range q.Types {
		if !slices.Contains(AllEventTypes(), t) {
			return nil, &Error{Code: CodeUsage, Phase: "read", Message: fmt.Sprintf("invalid event type %.100q: must be one of %v", t, AllEventTypes())}
		}
		if !slices.Contains(names, string(t)) {
			names = append(names, string(t))
		}
	}
	if slices.Equal(names, []string{serverapi.EventCommitted}) {
		return nil, nil
	}
	return names, nil
}

// eventID derives an event's id from its row. A restore keeps the rows of the backup, but reuses the
// positions after them, so the row's time and subject are included.
func eventID(cluster shard.ID, row *serverapi.Event) string {
	b := append(make([]byte, 0, 128), "raftbank event"...)
	b = strconv.AppendUint(append(b, ' '), uint64(cluster), 10)
	b = strconv.AppendUint(append(b, ' '), row.Row, 10)
	b = strconv.AppendInt(append(b, ' '), row.TimeNs, 10)
	b = append(append(b, ' '), row.ID...)
	b = append(append(b, ' '), row.To...)
	sum := sha256.Sum256(b)
	return "evt_" + ID(sum[:16]).String()
}
