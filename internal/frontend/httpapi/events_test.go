package httpapi

import (
	"context"
	"encoding/json"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"raftbank/client"
	"raftbank/internal/bank"
)

func oneEvent(position string) client.Events {
	return client.Events{Next: position + "+", Events: []client.Event{{After: position, ID: client.ID{1}, From: 1, To: 2, Amount: client.Units(5), Time: at(0)}}}
}

func TestEventPollWaitsUpTo30SecondsForAnEvent(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		for _, x := range []struct {
			events []client.Events
			want   string
			takes  time.Duration
		}{
			{[]client.Events{{Next: "a"}, {Next: "b"}, oneEvent("c")}, `"next":"c+"`, 400 * time.Millisecond},
			{[]client.Events{{Next: "a", More: true}, {Next: "b", More: true}, oneEvent("c")}, `"next":"c+"`, 0},
			{nil, `{"events":[],"next":"start"}`, 30 * time.Second},
		} {
			start := time.Now()
			_, text, _ := send(t, newAPI(&feed{events: x.events}), request("GET", "/v1/events?after=start&types=committed", "", "Accept: application/json"))
			if took := time.Since(start); took != x.takes || !strings.Contains(text, x.want) {
				t.Errorf("after %v, not %v: %s", took, x.takes, text)
			}
			if !json.Valid([]byte(text)) {
				t.Errorf("no JSON: %s", text)
			}
		}
	})
}

func TestEmptyPageSaysIfMoreRowsFollow(t *testing.T) {
	var reads []client.Events
	for i := range 100 {
		reads = append(reads, client.Events{Next: strings.Repeat("a", i+1), More: true})
	}
	_, text, _ := send(t, newAPI(&feed{events: reads}), request("GET", "/v1/events/page?after=start", ""))
	if !strings.Contains(text, `"events":[]`) || !strings.Contains(text, `"more":true`) {
		t.Errorf("got %s, want an empty page with more", text)
	}
}

// A webhook whose first page had events would have no position until its receiver accepts one, and
// each retry would start at a later "now".
func TestTheFeedReturnsNowAsAPositionWithoutEvents(t *testing.T) {
	busy := &feed{events: []client.Events{{Next: "a"}, oneEvent("b")}}
	page, err := bank.New(busy, nil).EventPage(t.Context(), bank.Unrestricted(), bank.EventQuery{After: client.Now})
	require.NoError(t, err)
	require.Empty(t, page.Events)
	require.Equal(t, "a", page.Next)
}

// When the bank ends the stream, the reader's quota must be released.
func TestEventStreamSendsAPositionWithEachEvent(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b := &feed{events: []client.Events{oneEvent("a"), {Next: "b"}, oneEvent("c")}, ended: make(chan struct{})}
		api, w := newAPI(b), httptest.NewRecorder()
		done := make(chan struct{})
		go func() {
			defer close(done)
			api.ServeHTTP(w, request("GET", "/v1/events", "", "Last-Event-ID: x"))
		}()
		<-time.After(streamWait + time.Second) // on synctest's fake clock
		close(b.ended)
		<-done
		text := w.Body.String()
		for _, want := range []string{"id: a\ndata: {\"id\":\"\",\"type\":\"committed\",\"time\":\"2026-05-03T12:00:00Z\",\"after\":\"a\"", "\n\nid: a+\n\n", "id: c\ndata: ", "id: c+\n\nid: c+\n\n"} {
			if !strings.Contains(text, want) {
				t.Errorf("the stream lacks %q:\n%s", want, text)
			}
		}
		if used(api.limits.readers) != 0 {
			t.Error("the reader's quota was not released")
		}
	})
	if status, _, p := send(t, newAPI(&feed{err: client.ErrOtherBank}), request("GET", "/v1/events?after=x", "")); status != 410 || p.Code != codeOtherBank {
		t.Errorf("another bank: %d %+v; want 410 with code %s", status, p, codeOtherBank)
	}
}

// restoredBank is older than every event position.
type restoredBank struct{ Bank }

func (restoredBank) EventsOf(context.Context, client.EventQuery) (client.Events, error) {
	return client.Events{Resume: "backup"}, client.ErrOtherBank
}

func TestPositionAfterTheBackupSaysWhereToResume(t *testing.T) {
	for _, r := range []*http.Request{
		request("GET", "/v1/events/page?after=x", ""),
		request("GET", "/v1/events?after=x", "", "Accept: application/json"),
		request("GET", "/v1/events?after=x", "", eventSourceHeaders...),
	} {
		status, _, p := send(t, newAPI(restoredBank{newBank(t)}), r)
		require.Equal(t, 410, status, "%s with %v", r.URL, r.Header)
		require.Equal(t, codeOtherBank, p.Code, "%s with %v", r.URL, r.Header)
		require.Equal(t, "backup", p.Resume, "%s with %v", r.URL, r.Header)
	}
}

func TestEventReaderCountsAgainstItsTokensShare(t *testing.T) {
	api, sign, _ := newProtectedAPI(t, newBank(t))
	useShare(api.limits.readers, "tester")
	r := request("GET", "/v1/events", "", "Accept: application/json", "Authorization: Bearer "+sign("read", time.Hour))
	_, _, p := send(t, api, r)
	require.NotNil(t, p)
	require.Equal(t, codeBusy, p.Code)
	require.Contains(t, p.Detail, "token tester")
}
