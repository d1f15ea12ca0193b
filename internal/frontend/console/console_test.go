package console

import (
	"encoding/json"
	"net/http"
	"net/http/httptest"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"raftbank/api"
	"raftbank/client"
)

// clock is a clock that the test sets.
type clock struct{ at time.Time }

func (c *clock) now() time.Time { return c.at }

func result(outcome client.Outcome, kind client.Kind, latency time.Duration) client.Result {
	return client.Result{Outcome: outcome, Kind: kind, Latency: latency,
		Transfer: client.Transfer{ID: client.NewID(), From: 1, To: 1001, Amount: client.Units(3)}}
}

func getLive(t *testing.T, c *Console) (v live) {
	t.Helper()
	w := httptest.NewRecorder()
	c.Bank = fakeBank{}
	c.Live(w, httptest.NewRequest("GET", "/", nil))
	if err := json.Unmarshal(w.Body.Bytes(), &v); err != nil {
		t.Fatal(err)
	}
	return v
}

func TestLiveReportsCompletedSeconds(t *testing.T) {
	c := &clock{time.Unix(1000, 0)}
	s := New(c.now)
	if v := getLive(t, s); len(v.Seconds) != maxSeconds || len(v.Failed) != 0 {
		t.Errorf("at first: %+v; want %d seconds and no failures", v, maxSeconds)
	}
	for range 3 {
		s.Observe(result(client.Committed, client.Cross, 2*time.Millisecond))
	}
	s.Observe(result(client.Aborted, client.Intra, time.Millisecond))
	s.Observe(result(client.Unknown, client.Cross, time.Second)) // without an answer there is no latency
	if v := getLive(t, s); v.Seconds[maxSeconds-1].Committed != 0 {
		t.Error("the current second is reported before it has ended")
	}
	c.at = c.at.Add(3 * time.Second)
	v := getLive(t, s)
	if got, want := v.Seconds[maxSeconds-3], (second{At: 1000, Committed: 3, Refused: 1, Between: 3, P50Us: 2000}); got != want {
		t.Errorf("the second has %+v, want %+v", got, want)
	}
	c.at = c.at.Add(-time.Hour) // results count in the latest second if the clock goes back
	s.Observe(result(client.Committed, client.Intra, time.Millisecond))
	c.at = c.at.Add(time.Hour + time.Second)
	if v := getLive(t, s); v.Seconds[maxSeconds-1].Committed != 1 || len(v.Seconds) != maxSeconds {
		t.Errorf("after the clock was set back: %+v", v.Seconds[maxSeconds-3:])
	}
}

// A failure is not dropped because others came in the same second, and a retry that commits removes
// its earlier attempt.
func TestFailuresAreListedUntilARetryCommits(t *testing.T) {
	s := New((&clock{time.Unix(1000, 0)}).now)
	poor := result(client.Aborted, client.Intra, time.Millisecond)
	poor.Reason, poor.Account, poor.Available = client.ReasonInsufficientFunds, 1, client.Units(2)
	for range maxFailed + 1 {
		poor.Transfer.ID = client.NewID()
		s.Observe(poor)
	}

	// The list is bounded, and has the newest failure first.
	v := getLive(t, s)
	require.Len(t, v.Failed, maxFailed)
	require.Equal(t, poor.Transfer.ID, v.Failed[0].ID)
	require.Equal(t, "2", v.Failed[0].Available)
	require.Equal(t, "name-1", v.Failed[0].From)

	// An unknown outcome is listed until its retry commits.
	retried := result(client.Unknown, client.Cross, time.Second)
	s.Observe(retried)
	require.Equal(t, client.Unknown, getLive(t, s).Failed[0].Outcome, "an unknown outcome is not listed")
	retried.Outcome = client.Committed
	s.Observe(retried)
	require.Equal(t, poor.Transfer.ID, getLive(t, s).Failed[0].ID, "a committed transfer is still listed")
}

func TestOnlyRecentTracesAreKept(t *testing.T) {
	s := New((&clock{time.Unix(1000, 0)}).now)
	get := func(id string) []step {
		w, r := httptest.NewRecorder(), httptest.NewRequest("GET", "/", nil)
		r.SetPathValue("id", id)
		s.Transfer(w, r)
		var v struct{ Steps []step }
		if err := json.Unmarshal(w.Body.Bytes(), &v); err != nil {
			t.Fatal(err)
		}
		return v.Steps
	}
	first := result(client.Committed, client.Cross, 2*time.Millisecond)
	first.Steps = []api.Step{{At: time.Millisecond, Actor: "C1", Text: "voted YES"}}
	s.Observe(first)
	if got := get(first.Transfer.ID.String()); !slices.Equal(got, []step{{AtUs: 1000, Actor: "C1", Text: "voted YES"}}) {
		t.Errorf("got steps %+v, want only C1's YES vote at 1000 us", got)
	}
	for range maxTraces {
		r := first
		r.Transfer.ID = client.NewID()
		s.Observe(r)
	}
	if got := get(first.Transfer.ID.String()); got != nil || len(s.traces) != maxTraces {
		t.Errorf("the oldest of %d transfers has %v; %d are kept; want no steps for it, and %d kept", maxTraces+1, got, len(s.traces), maxTraces)
	}
	if got := get("nonsense"); got != nil {
		t.Errorf("an invalid id has the steps %v, want none", got)
	}
}

// Every file that a page refers to must exist on this server, and no script may insert stored text
// as HTML.
func TestPagesAreSelfContainedAndInjectNoHTML(t *testing.T) {
	get := func(path string) *httptest.ResponseRecorder {
		w := httptest.NewRecorder()
		Files("").ServeHTTP(w, httptest.NewRequest("GET", path, nil))
		return w
	}
	named := regexp.MustCompile(`(?:src|href)="(console/[^"]+)"|from "\./([^"]+)"`)
	done := map[string]bool{}
	for todo := []string{"/"}; len(todo) > 0; todo = todo[1:] {
		if done[todo[0]] {
			continue
		}
		done[todo[0]] = true
		w := get(todo[0])
		text := w.Body.String()
		if w.Code != http.StatusOK || w.Header().Get("Content-Security-Policy") != policy {
			t.Errorf("%s: got %d with headers %v, want 200 with the Content-Security-Policy", todo[0], w.Code, w.Header())
		}
		for _, m := range named.FindAllStringSubmatch(text, -1) {
			todo = append(todo, "/"+m[1])
			if m[2] != "" {
				todo[len(todo)-1] = "/console/" + m[2]
			}
		}
		for _, bad := range []string{"innerHTML", "outerHTML", "insertAdjacentHTML", "document.write", "eval(", "https://", "//cdn", "<button", "style="} {
			if strings.Contains(text, bad) {
				t.Errorf("%s has %q", todo[0], bad)
			}
		}
	}
	if len(done) < 10 {
		t.Errorf("the pages refer to only %d files: %v", len(done), done)
	}
	if code := get("/console/nothing.js").Code; code != http.StatusNotFound {
		t.Errorf("a file that does not exist: %d", code)
	}
}
