package httpapi

import (
	"cmp"
	"context"
	"errors"
	"net/http"
	"time"

	"github.com/danielgtaylor/huma/v2"
	"github.com/danielgtaylor/huma/v2/adapters/humago"

	"raftbank/client"
	"raftbank/internal/bank"
)

// Bounds of events.
const (
	streamWait   = 15 * time.Second // the time between the keep-alive messages of an idle stream
	writeTimeout = 10 * time.Second // the time after which a stalled reader is disconnected
	streamType   = "text/event-stream"
)

// EventFilter says which events are wanted.
type EventFilter struct {
	After string   `query:"after" maxLength:"6000" example:"now" doc:"The position to resume from: the 'after' of an event or the 'next' of a page. Use 'now' for new events only. Omit it to start at the bank's first event."`
	Types []string `query:"types" enum:"committed,hold_placed,hold_extended,hold_ended,account_opened,account_changed,text_erased,hold_adjusted" minItems:"1" doc:"The types of events to return, separated by commas or in repeated parameters. The default is committed. All types share their positions."`

	AllowUnnamed bool `query:"allow_unnamed" doc:"Do not wait for the name of an account whose cluster is down. The event then has the account's number, and lists it in 'unnamed'."`
}

// query returns the query for the events after a position. Its wait ends with stop.
func (f *EventFilter) query(stop context.Context, after string, limit int, wait time.Duration) bank.EventQuery {
	q := bank.EventQuery{After: after, AllowUnnamed: f.AllowUnnamed, Limit: limit, Wait: wait, Stop: stop.Done()}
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
	Last  string `header:"Last-Event-ID" maxLength:"6000" doc:"The position that an EventSource sends when it reconnects. It takes precedence over 'after'."`

	contentType       string // "" if the caller accepts neither a stream nor a page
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

func (a *API) listEvents(ctx context.Context, in *eventPageRequest) (*body[bank.Events], error) {
	wait := time.Duration(in.Wait) * time.Second
	if in.head {
		wait = 0
	}
	page, err := a.payments.EventPage(ctx, callerOf(ctx), in.query(a.drain.begun, in.After, in.Limit, wait))
	if err != nil {
		return nil, eventsProblem(page, err)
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
		read := a.payments.AwaitEvents
		if in.contentType == jsonContentType {
			read = a.payments.EventPage
		}
		first, err := read(ctx, callerOf(ctx), in.query(a.drain.begun, cmp.Or(in.Last, in.After), in.Limit, wait))
		switch {
		case err != nil && in.eventSource && eventsProblem(first, err).temporary():
			a.streamAfterOutage(ctx, w, in, err)
		case err != nil:
			eventsProblem(first, err).write(w)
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

// eventsProblem converts the results of a failed read.
func eventsProblem(page bank.Events, err error) *Problem {
	switch {
	case !errors.Is(err, client.ErrOtherBank):
		return problemOf(err)
	case page.Resume == "":
		return newProblem(codeOtherBank, "%v; omit 'after' to start from this bank's first event", err)
	}
	p := newProblem(codeOtherBank, "some events before the position were lost, because this bank was restored from an older backup or a log was damaged; "+
		"to continue without missing an event, pass 'resume' as 'after'")
	p.Resume = page.Resume
	return p
}
