package httpapi

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"reflect"
	"strings"
	"time"

	"github.com/danielgtaylor/huma/v2"
	"github.com/danielgtaylor/huma/v2/adapters/humago"

	"raftbank/client"
)

// Bounds of events.
const (
	maxReaders   = 64                     // at once: each asks every cluster again and again
	eventsPause  = 200 * time.Millisecond // between two questions, if nothing happened
	pageWait     = 30 * time.Second       // for the first event of a page
	streamWait   = 15 * time.Second       // then a stream says that it is alive
	writeTimeout = 10 * time.Second       // for a reader who does not read
	streamType   = "text/event-stream"
)

// eventsRequest says where to go on.
type eventsRequest struct {
	After  string   `query:"after" maxLength:"2000" doc:"The position to resume from: the 'after' of an event or the 'next' of a page. Use 'now' for new events only. Omit it to start at the bank's first event."`
	Types  []string `query:"types" enum:"committed" doc:"Return only events of these types."`
	Last   string   `header:"Last-Event-ID" maxLength:"2000" doc:"The position that an EventSource sends when it reconnects. It takes precedence over 'after'."`
	Accept string   `header:"Accept" hidden:"true"`

	head, eventSource bool
}

// Resolve implements huma.Resolver.
func (in *eventsRequest) Resolve(c huma.Context) []error {
	r, _ := humago.Unwrap(c)
	in.head, in.eventSource = r.Method == http.MethodHead, fromEventSource(r)
	return nil
}

// event is something that happened in the bank.
type event struct {
	Type     string         `json:"type" enum:"committed"`
	After    string         `json:"after" doc:"The position just after this event. Store it to resume from here."`
	Transfer transferAnswer `json:"transfer"`
}

// eventsAnswer is a page of events.
type eventsAnswer struct {
	Events []event  `json:"events" doc:"Each event is delivered at least once. Events are ordered within a cluster only, so two transfers of one account can arrive in a different order than in its statement."`
	Next   string   `json:"next" doc:"The position to pass as 'after' in the next request."`
	Silent []string `json:"silent,omitempty" doc:"Clusters that did not respond. Their events are delivered later."`
}

func (a *API) eventRoute(api huma.API) {
	route(api, huma.Operation{
		OperationID: "getEvents", Method: http.MethodGet, Path: "/v1/events", Summary: "Read events",
		Description: "Streams committed transfers as server-sent events. After a disconnect, resume from the last position. With 'Accept: application/json' " +
			"it returns one page instead, and waits up to 30 seconds for the first event.",
	}, []string{codeOtherBank, codeBusy, codeUnavailable, codeConfigurations}, a.getEvents)
	schemas, op := api.OpenAPI().Components.Schemas, api.OpenAPI().Paths["/v1/events"].Get
	op.Responses["200"].Content = map[string]*huma.MediaType{
		"application/json": {Schema: schemas.Schema(reflect.TypeFor[eventsAnswer](), true, "")},
		streamType:         {Schema: &huma.Schema{Type: huma.TypeString}},
	}
}

func (a *API) getEvents(ctx context.Context, in *eventsRequest) (*body[func(huma.Context)], error) {
	leave, p := a.readers.enter(ctx)
	if p != nil {
		return answer(func(c huma.Context) {
			r, w := humago.Unwrap(c)
			p.reject(w, r)
		})
	}
	page := strings.Contains(in.Accept, "application/json") && !strings.Contains(in.Accept, streamType)
	wait := time.Duration(0) // a stream begins at once
	if page && !in.head {
		wait = pageWait
	}
	var first client.Events
	var events []event
	var err error
	after, end := cmp.Or(in.Last, in.After), time.Now().Add(wait)
	for {
		first, err = a.awaitEvents(ctx, after, time.Until(end))
		if err == nil {
			events, err = a.eventsOf(ctx, &first)
		}
		if err != nil && in.eventSource && eventsProblem(err).temporary() {
			return answer(func(c huma.Context) {
				defer leave()
				_, w := humago.Unwrap(c)
				a.streamAfterOutage(ctx, w, after, err)
			})
		}
		if err != nil {
			leave()
			return nil, eventsProblem(err)
		}
		if len(events) > 0 || !time.Now().Before(end) || ctx.Err() != nil {
			break
		}
		after = first.Next // what happened was not for this reader
	}
	return answer(func(c huma.Context) {
		defer leave()
		_, w := humago.Unwrap(c)
		if page {
			w.Header().Set("Content-Type", "application/json")
			_ = json.NewEncoder(w).Encode(eventsAnswer{Events: events, Next: first.Next, Silent: first.Silent})
			return
		}
		w.Header().Set("Content-Type", streamType)
		if !in.head {
			a.stream(ctx, w, first)
		}
	})
}

func eventsProblem(err error) *Problem {
	if errors.Is(err, client.ErrOtherBank) {
		return newProblem(codeOtherBank, "%v; omit 'after' to start from this bank's first event", err)
	}
	return problemOf(err)
}

// awaitEvents asks until something has happened, or the time is over.
func (a *API) awaitEvents(ctx context.Context, after string, wait time.Duration) (client.Events, error) {
	for end := time.Now().Add(wait); ; {
		e, err := a.bank.Events(ctx, after)
		if err != nil || len(e.Events) > 0 || !time.Now().Before(end) {
			return e, err
		}
		after = e.Next
		select {
		case <-time.After(eventsPause):
		case <-ctx.Done():
			return e, nil
		}
	}
}

// eventsOf tells the events that the caller may see, with the names of their accounts.
func (a *API) eventsOf(ctx context.Context, e *client.Events) ([]event, error) {
	list, all := []event{}, []client.Part(nil)
	for _, x := range e.Events {
		all = append(all, x.Parts...)
	}
	a.names(ctx, all) // all at once; below they are known
	for _, x := range e.Events {
		parts, err := a.touches(ctx, x.Parts)
		switch {
		case err != nil:
			return nil, err
		case len(parts) == 0 && callerOf(ctx).Owner != "":
			continue
		}
		list = append(list, event{Type: string(client.Committed), After: x.After, Transfer: transferAnswer{
			ID: x.Note.SentID(callerOf(ctx).Owner, x.ID.String()), Key: x.ID, Status: client.Committed, CommittedAt: x.Time, Parts: a.partsOf(ctx, parts),
			Reference: x.Note.Reference, Date: x.Note.Date, Metadata: x.Note.Metadata}})
	}
	return list, nil
}

// stream sends events until the reader goes away.
func (a *API) stream(ctx context.Context, w http.ResponseWriter, e client.Events) {
	for {
		var text strings.Builder
		events, err := a.eventsOf(ctx, &e)
		if err != nil { // whoever connects again goes on here
			return
		}
		for _, x := range events {
			data, err := json.Marshal(x)
			if err != nil {
				return
			}
			fmt.Fprintf(&text, "id: %s\ndata: %s\n\n", x.After, data)
		}
		for _, cluster := range e.Silent { // a comment, which browsers pass over
			fmt.Fprintf(&text, ": %s does not answer\n", cluster)
		}
		// An id alone is no event. It moves the position past rows that tell nothing, and shows that the stream is alive.
		fmt.Fprintf(&text, "id: %s\n\n", e.Next)
		if flushText(w, text.String()) != nil || ctx.Err() != nil {
			return
		}
		next, err := a.awaitEvents(ctx, e.Next, streamWait)
		if err != nil { // whoever connects again is told why
			return
		}
		e = next
	}
}
