package bank

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"time"

	"raftbank/client"
	"raftbank/internal/client/ownership"
)

const (
	// eventsPause is the time between two reads that find nothing.
	eventsPause = 200 * time.Millisecond
	// maxCatchUp is how many reads a page makes without waiting, to skip rows that have no events.
	maxCatchUp = 16
)

// Event is something that happened in the bank.
type Event struct {
	ID       string                 `json:"id" doc:"Identifies the event. It is the same in every delivery and for every owner. Committed events are duplicates if the owner and transfer.key are equal, and other events if the owner and this id are."`
	Type     string                 `json:"type"`
	Time     time.Time              `json:"time" doc:"When it happened, by the bank's clock."`
	After    string                 `json:"after" doc:"The position just after this event. Store it to resume from here."`
	Transfer Payment                `json:"transfer,omitzero" doc:"Present if the type is committed."`
	Hold     *Hold                  `json:"hold,omitempty" doc:"For the events of holds: the hold as the event left it."`
	Account  *client.ChangedAccount `json:"account,omitempty" doc:"For the events of accounts: the account's new settings."`
	Erased   *client.ErasedText     `json:"erased,omitempty" doc:"For text_erased: whose text to erase from your own copies. The same erasure can be reported more than once."`

	Adjustment *Adjustment      `json:"adjustment,omitempty" doc:"For hold_adjusted: the adjustment."`
	Actor      client.Actor     `json:"actor,omitzero"`
	Unnamed    []client.Account `json:"unnamed,omitempty" doc:"Only with allow_unnamed: the accounts that this event has by number instead of by name, because their cluster did not respond."`

	// Stored is set instead of Transfer, Hold, Account and Erased if EventQuery.AsStored is.
	Stored *client.Event `json:"-"`
}

// Events is a page of events.
type Events struct {
	Events []Event  `json:"events" doc:"Each event is delivered at least once. Events are ordered within a cluster only, so two transfers of one account can arrive in a different order than in its statement."`
	Next   string   `json:"next" doc:"The position to pass as 'after' in the next request."`
	Silent []string `json:"silent,omitempty" doc:"Clusters that did not respond. Their events are delivered later."`
	More   bool     `json:"more,omitempty" doc:"True if the reader may not have caught up with the clusters that responded, even if this page is empty."`

	Waiting []client.EventWait `json:"waiting,omitempty" doc:"Clusters that responded, but whose events are delayed because the next one needs a silent cluster."`

	Obstacles client.Obstacles `json:"-"` // of the clusters in Silent

	// Resume is set only beside client.ErrOtherBank, as in client.Events.
	Resume string `json:"-"`
}

// EventQuery selects a page of events.
type EventQuery struct {
	client.EventQuery
	Limit int           // 0: none
	Wait  time.Duration // for the first event
	// Stop ends the wait when it is closed, without interrupting a read. It may be nil.
	Stop <-chan struct{}
	// AsStored asks for the events as the clusters have them, which saves the lookup of names. It is
	// ignored for a caller with an owner.
	AsStored bool
}

// EventPage is AwaitEvents for a reader that polls. It reads on past rows without events, so that an
// empty page usually means that the reader has caught up. A page for client.Now is empty unless it
// waits, so that the reader can save a position before it handles any event.
func (b *Bank) EventPage(ctx context.Context, who Caller, q EventQuery) (Events, error) {
	page, err := b.AwaitEvents(ctx, who, q)
	for reads := 1; err == nil && len(page.Events) == 0 && q.After != client.Now && page.Next != q.After && reads < maxCatchUp; reads++ {
		q.After, q.Wait = page.Next, 0
		page, err = b.AwaitEvents(ctx, who, q)
	}
	return page, err
}

// AwaitEvents reads until there are events that the caller may see, or the wait is over.
// Errors: those of client.Client.EventsOf.
func (b *Bank) AwaitEvents(ctx context.Context, who Caller, q EventQuery) (page Events, err error) {
	if err := who.need(rightRead); err != nil {
		return Events{}, err
	}
	for end := time.Now().Add(q.Wait); ; q.After = page.Next {
		e, err := b.readEvents(ctx, who, q)
		if err == nil && b.ownershipUnknown(ctx, who, e.Events) {
			q.AllowUnnamed = false
			e, err = b.readEvents(ctx, who, q)
		}
		if err != nil {
			return Events{Resume: e.Resume}, err
		}
		page = Events{Next: e.Next, Silent: e.Silent, Obstacles: e.Obstacles, Waiting: e.Waiting, More: e.More}
		if q.AsStored && who.Owner == "" {
			page.Events = storedEvents(e.Events, q.Limit)
		} else if page.Events, err = b.visibleEvents(ctx, who, e.Events, q.Limit); err != nil {
			return page, err
		}
		if n := len(page.Events); n > 0 && n == q.Limit {
			page.Next, page.More = page.Events[n-1].After, true
		}
		if len(page.Events) > 0 || !time.Now().Before(end) || ctx.Err() != nil {
			return page, nil
		}
		if len(e.Events) > 0 || e.More {
			continue // the rows were of other owners or types, and more may follow
		}
		select {
		case <-time.After(eventsPause):
		case <-q.Stop:
			return page, nil
		case <-ctx.Done():
			return page, nil
		}
	}
}

// readEvents reads about as many events as a query needs.
func (b *Bank) readEvents(ctx context.Context, who Caller, q EventQuery) (client.Events, error) {
	size := client.MaxEventPageSize
	if q.Limit > 0 {
		size = min(q.Limit, size)
	}
	reads := b.reads.begin(who.Name)
	defer b.reads.end(who.Name)
	q.PageSize = max(size/reads, 1)
	q.Bulk = q.Bulk && reads == 1
	q.Named = !q.AsStored || who.Owner != ""
	return b.client.EventsOf(ctx, q.EventQuery)
}

// ownershipUnknown reports whether an unnamed account may belong to the caller's owner. Only its name
// can show whether the caller may see the event.
func (b *Bank) ownershipUnknown(ctx context.Context, who Caller, events []client.Event) bool {
	for i := range events {
		for _, a := range events[i].Unnamed {
			if _, err := b.gateway(who).Owns(ctx, a); errors.Is(err, client.ErrUnavailable) {
				return true
			}
		}
	}
	return false
}

// storedEvents wraps at most limit events, or all if that is 0.
func storedEvents(events []client.Event, limit int) []Event {
	list := make([]Event, min(len(events), cmp.Or(limit, len(events))))
	for i := range list {
		x := &events[i]
		list[i] = Event{ID: x.EventID, Type: string(x.Type), Time: x.Time, After: x.After, Stored: x}
	}
	return list
}

// visibleEvents converts the events that the caller may see: at most limit, unless that is 0.
func (b *Bank) visibleEvents(ctx context.Context, who Caller, events []client.Event, limit int) ([]Event, error) {
	list := []Event{}
	if who.Owner == "" { // it sees them all
		list = slices.Grow(list, min(len(events), cmp.Or(limit, len(events))))
	}
	names := b.eventNames(ctx, events)
	for i := range events {
		x := &events[i]
		parts, err := b.gateway(who).VisibleParts(ctx, involved(x), ownership.Facts{Committed: true})
		switch {
		case err != nil:
			return nil, err
		case len(parts) == 0 && who.Owner != "":
			continue
		}
		if list = append(list, eventOf(who, x, parts, names)); len(list) == limit {
			break
		}
	}
	return list, nil
}

// eventNames returns the names of the events' accounts, with at most one request per cluster. It does
// not wait again for those that are known to be unavailable.
func (b *Bank) eventNames(ctx context.Context, events []client.Event) map[client.Account]string {
	var all []client.Account
	unnamed := map[client.Account]bool{}
	for i := range events {
		for _, p := range involved(&events[i]) {
			all = append(all, p.From, p.To)
		}
		for _, a := range events[i].Unnamed {
			unnamed[a] = true
		}
	}
	names := b.client.Names(ctx, slices.DeleteFunc(all, func(a client.Account) bool { return unnamed[a] })...)
	for a := range unnamed {
		names[a] = a.String()
	}
	return names
}

// involved returns the accounts whose owners may see an event, as parts.
func involved(x *client.Event) []client.Part {
	if x.Account != nil {
		return []client.Part{{From: x.Account.Account, To: x.Account.Account}}
	}
	if x.Erased == nil {
		return x.Parts
	}
	parts := slices.Clone(x.Parts)
	for i := range parts {
		if x.Erased.Refused { // what others tried to pay an owner is not its business
			parts[i].To = parts[i].From
		}
	}
	if a := x.Erased.Account; a != 0 {
		parts = append(parts, client.Part{From: a, To: a})
	}
	return parts
}

// eventOf converts an event of which the caller may see some parts.
func eventOf(who Caller, x *client.Event, parts []client.Part, names map[client.Account]string) Event {
	out := Event{ID: x.EventID, Type: string(cmp.Or(x.Type, client.EventCommitted)), Time: x.Time, After: x.After, Erased: x.Erased}
	out.Actor = who.visibleActor(x.Actor)
	for _, a := range x.Unnamed {
		if slices.ContainsFunc(parts, func(p client.Part) bool { return p.From == a || p.To == a }) {
			out.Unnamed = append(out.Unnamed, a)
		}
	}
	switch {
	case x.Account != nil:
		out.Account = new(*x.Account)
		out.Account.Actor = out.Actor
	case x.HoldInfo != nil:
		out.Hold = &holdsWithNames(who, []client.HoldInfo{*x.HoldInfo}, names)[0]
		out.Hold.EndedBy = x.EndedBy
		if x.Adjustment != nil {
			out.Adjustment = new(adjustmentOf(who, x.HoldInfo, x.Adjustment))
		}
	case x.Erased == nil:
		t := client.FoundTransfer{Key: x.ID, Outcome: client.Committed, CommittedAt: x.Time, Parts: parts, Note: x.Note, Hold: x.Hold, RefundOf: x.RefundOf}
		out.Transfer = seenAs(who, &t, EventDetails(x), names)
	}
	return out
}
