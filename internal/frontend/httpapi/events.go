package httpapi

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"strings"
	"time"

	"github.com/danielgtaylor/huma/v2"
	"github.com/danielgtaylor/huma/v2/adapters/humago"

	"raftbank/client"
	"raftbank/internal/text/safetext"
)

// Bounds of events.
const (
	eventsPause  = 200 * time.Millisecond // between two questions, if nothing happened
	streamWait   = 15 * time.Second       // then a stream says that it is alive
	writeTimeout = 10 * time.Second       // for a reader who does not read
	maxCatchUp   = 16                     // reads that a page makes without waiting, to skip rows that have no events
	streamType   = "text/event-stream"
)

// EventFilter says which events are wanted.
type EventFilter struct {
	After string   `query:"after" maxLength:"2000" example:"now" doc:"The position to resume from: the 'after' of an event or the 'next' of a page. Use 'now' for new events only. Omit it to start at the bank's first event."`
	Types []string `query:"types" enum:"committed,hold_placed,hold_extended,hold_ended,account_opened,account_changed" minItems:"1" doc:"The types of events to return. The default is committed. All types share their positions."`
}

// query returns the client's query for the events after a position.
func (f *EventFilter) query(after string) client.EventQuery {
	q := client.EventQuery{After: after}
	for _, t := range f.Types {
		q.Types = append(q.Types, client.EventType(t))
	}
	return q
}

// eventsRequest asks for the stream, or with its Accept header for a page.
type eventsRequest struct {
	EventFilter
	Limit int    `query:"limit" minimum:"1" maximum:"1000" doc:"End the response after this many events. Without it, the stream never ends."`
	Wait  int    `query:"wait" default:"30" minimum:"0" maximum:"30" doc:"Only for a JSON page: how many seconds to wait for the first event. With 0, an empty page is returned at once."`
	Last  string `header:"Last-Event-ID" maxLength:"2000" doc:"The position that an EventSource sends when it reconnects. It takes precedence over 'after'."`

	contentType       string // "": the caller refuses both
	head, eventSource bool
}

// Resolve implements huma.Resolver.
func (in *eventsRequest) Resolve(c huma.Context) []error {
	r, _ := humago.Unwrap(c)
	in.contentType = negotiate(r, streamType, jsonContentType)
	in.head, in.eventSource = r.Method == http.MethodHead, fromEventSource(r)
	return nil
}

// eventPageRequest asks for a page.
type eventPageRequest struct {
	EventFilter
	Limit int `query:"limit" default:"1000" minimum:"1" maximum:"1000" doc:"The maximum number of events per page."`
	Wait  int `query:"wait" default:"0" minimum:"0" maximum:"30" doc:"How many seconds to wait for the first event if there is none yet. Keep it below your HTTP client's timeout."`

	head bool
}

// Resolve implements huma.Resolver.
func (in *eventPageRequest) Resolve(c huma.Context) []error {
	in.head = c.Method() == http.MethodHead
	return nil
}

// event is something that happened in the bank.
type event struct {
	ID       string                 `json:"id" doc:"Identifies the event. It is the same in every delivery, so you can use it to discard duplicates."`
	Type     string                 `json:"type"`
	Time     time.Time              `json:"time" doc:"When it happened, by the bank's clock."`
	After    string                 `json:"after" doc:"The position just after this event. Store it to resume from here."`
	Transfer transferAnswer         `json:"transfer,omitzero" doc:"Present if the type is committed."`
	Hold     *holdAnswer            `json:"hold,omitempty" doc:"For the events of holds: the hold as the event left it."`
	Account  *client.ChangedAccount `json:"account,omitempty" doc:"For the events of accounts: the account's new settings."`
}

// eventsAnswer is a page of events.
type eventsAnswer struct {
	Events []event  `json:"events" doc:"Each event is delivered at least once. Events are ordered within a cluster only, so two transfers of one account can arrive in a different order than in its statement."`
	Next   string   `json:"next" doc:"The position to pass as 'after' in the next request."`
	Silent []string `json:"silent,omitempty" doc:"Clusters that did not respond. Their events are delivered later."`
}

func (a *API) eventRoute(api huma.API) {
	route(api, huma.Operation{
		OperationID: "listEvents", Method: http.MethodGet, Path: "/v1/events/page", Summary: "Get a page of events",
		Description: "Returns the events after a position: committed transfers, unless 'types' asks for others. The feed has no end, so every page has a 'next', even an empty one.",
		Middlewares: huma.Middlewares{a.limits.readers.middleware},
	}, []string{codeOtherBank, codeConfigurations}, a.listEvents)
	route(api, huma.Operation{
		OperationID: "getEvents", Method: http.MethodGet, Path: "/v1/events", Summary: "Stream events",
		Description: "Streams committed transfers, or the events in 'types', as server-sent events whose data is an Event. After a disconnect, resume from the last position. " +
			"Generated clients usually wait for the end of a response, so use listEvents with them, or set 'limit'. " +
			"If the Accept header prefers application/json, the response is an EventPage instead, as from listEvents.",
	}, []string{codeNotAcceptable, codeOtherBank, codeConfigurations}, a.getEvents)
	api.OpenAPI().Paths["/v1/events"].Get.Responses["200"].Content = streamContent(streamType)
}

func (a *API) listEvents(ctx context.Context, in *eventPageRequest) (*body[eventsAnswer], error) {
	wait := time.Duration(in.Wait) * time.Second
	if in.head {
		wait = 0
	}
	page, err := a.eventPage(ctx, in.query(in.After), in.Limit, wait)
	if err != nil {
		return nil, eventsProblem(err)
	}
	return answer(page)
}

func (a *API) getEvents(ctx context.Context, in *eventsRequest) (*body[func(huma.Context)], error) {
	if in.contentType == "" {
		return nil, newProblem(codeNotAcceptable, "the Accept header refuses both %s and %s; allow one of them", streamType, jsonContentType)
	}
	return answer(func(c huma.Context) {
		r, w := humago.Unwrap(c)
		reader, full := a.limits.readers.take(ctx, callerOf(ctx).Name, 1)
		if full != nil {
			full.reject(w, r)
			return
		}
		defer reader.release()
		wait := time.Duration(0) // a stream begins at once
		if in.contentType == jsonContentType && !in.head {
			wait = time.Duration(in.Wait) * time.Second
		}
		read := a.awaitEvents
		if in.contentType == jsonContentType {
			read = a.eventPage
		}
		first, err := read(ctx, in.query(cmp.Or(in.Last, in.After)), in.Limit, wait)
		switch {
		case err != nil && in.eventSource && eventsProblem(err).temporary():
			a.streamAfterOutage(ctx, w, in, err)
		case err != nil:
			eventsProblem(err).write(w)
		case in.contentType == jsonContentType:
			w.Header().Set("Content-Type", jsonContentType)
			_ = newEncoder(w).Encode(first) // the caller may have gone away
		default:
			w.Header().Set("Content-Type", streamLabel(r, streamType))
			if !in.head {
				a.stream(ctx, w, first, in)
			}
		}
	})
}

func eventsProblem(err error) *Problem {
	if errors.Is(err, client.ErrOtherBank) {
		return newProblem(codeOtherBank, "%v; omit 'after' to start from this bank's first event", err)
	}
	return problemOf(err)
}

// eventPage is awaitEvents for a page. It reads on past rows without events, so that an empty page
// usually means that the reader has caught up. A page for "now" is empty unless it waits, so that the
// reader can save a position before it handles any event.
func (a *API) eventPage(ctx context.Context, q client.EventQuery, limit int, wait time.Duration) (eventsAnswer, error) {
	page, err := a.awaitEvents(ctx, q, limit, wait)
	for reads := 1; err == nil && len(page.Events) == 0 && q.After != client.Now && page.Next != q.After && reads < maxCatchUp; reads++ {
		q.After = page.Next
		page, err = a.awaitEvents(ctx, q, limit, 0)
	}
	return page, err
}

// awaitEvents reads until there are events that the caller may see, or the time is over. It returns
// at most limit events, unless limit is 0.
func (a *API) awaitEvents(ctx context.Context, q client.EventQuery, limit int, wait time.Duration) (page eventsAnswer, err error) {
	for end := time.Now().Add(wait); ; q.After = page.Next {
		e, err := a.bank.EventsOf(ctx, q)
		if err != nil {
			return page, err
		}
		page = eventsAnswer{Next: e.Next, Silent: e.Silent}
		if page.Events, err = a.eventsOf(ctx, &e, limit); err != nil {
			return page, err
		}
		if n := len(page.Events); n > 0 && n == limit {
			page.Next = page.Events[n-1].After
		}
		if len(page.Events) > 0 || !time.Now().Before(end) || ctx.Err() != nil {
			return page, nil
		}
		if len(e.Events) > 0 || e.More {
			continue // the rows were of other owners or types, and more may follow
		}
		select {
		case <-time.After(eventsPause):
		case <-ctx.Done():
			return page, nil
		}
	}
}

// eventsOf returns the events that the caller may see, with the names of their accounts: at most
// limit, unless that is 0.
func (a *API) eventsOf(ctx context.Context, e *client.Events, limit int) ([]event, error) {
	list, all := []event{}, []client.Part(nil)
	for i := range e.Events {
		all = append(all, involved(&e.Events[i])...)
	}
	a.names(ctx, all) // fills the client's cache in one request per cluster
	for i := range e.Events {
		x := &e.Events[i]
		parts, err := a.gateway(ctx).VisibleParts(ctx, involved(x))
		switch {
		case err != nil:
			return nil, err
		case len(parts) == 0 && callerOf(ctx).Owner != "":
			continue
		}
		if list = append(list, a.eventOf(ctx, x, parts)); len(list) == limit {
			break
		}
	}
	return list, nil
}

// involved returns the accounts whose owners may see an event, as parts.
func involved(x *client.Event) []client.Part {
	if x.Account != nil {
		return []client.Part{{From: x.Account.Account, To: x.Account.Account}}
	}
	return x.Parts
}

// eventOf converts an event of which the caller may see some parts.
func (a *API) eventOf(ctx context.Context, x *client.Event, parts []client.Part) event {
	out := event{ID: x.EventID, Type: string(cmp.Or(x.Type, client.EventCommitted)), Time: x.Time, After: x.After, Account: x.Account}
	switch {
	case x.HoldInfo != nil:
		out.Hold = &a.told(ctx, []client.HoldInfo{*x.HoldInfo}, "")[0]
		out.Hold.EndedBy = x.EndedBy
	case x.Account == nil:
		out.Transfer = transferAnswer{
			ID: x.Note.SentID(callerOf(ctx).Owner, x.ID.String()), Key: x.ID, Status: client.Committed, CommittedAt: x.Time, Parts: a.partsOf(ctx, parts),
			Reference: x.Note.Reference, Date: x.Note.Date, Metadata: x.Note.Metadata}
		if !x.RefundOf.IsZero() {
			out.Transfer.RefundOf = x.RefundOf.String()
		}
		if x.Hold != (client.ID{}) {
			out.Transfer.Hold = x.Hold.String()
		}
	}
	return out
}

// stream sends events, starting with a page, until the reader goes away or in.Limit events have
// been sent. A limit of 0 is none.
func (a *API) stream(ctx context.Context, w http.ResponseWriter, e eventsAnswer, in *eventsRequest) {
	for limit := in.Limit; ; {
		var text strings.Builder
		for _, x := range e.Events {
			data, err := json.Marshal(x)
			if err != nil {
				return
			}
			fmt.Fprintf(&text, "id: %s\ndata: %s\n\n", x.After, safetext.JSON(data))
		}
		for _, cluster := range e.Silent { // a comment, which browsers pass over
			fmt.Fprintf(&text, ": %s does not answer\n", cluster)
		}
		// An id alone is no event. It moves the position past rows that tell nothing, and shows that the stream is alive.
		fmt.Fprintf(&text, "id: %s\n\n", e.Next)
		if flushText(w, text.String()) != nil || ctx.Err() != nil {
			return
		}
		if limit > 0 {
			if limit -= len(e.Events); limit == 0 {
				return
			}
		}
		next, err := a.awaitEvents(ctx, in.query(e.Next), limit, streamWait)
		if err != nil { // whoever connects again is told why
			return
		}
		e = next
	}
}
