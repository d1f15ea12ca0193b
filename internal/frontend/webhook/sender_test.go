package webhook

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"os"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	standardwebhooks "github.com/standard-webhooks/standard-webhooks/libraries/go"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"raftbank/client"
)

// fakeFeed has events evt_1, evt_2 and so on. A position is the number of events before it.
type fakeFeed struct {
	mu     sync.Mutex // guards the fields below
	times  []time.Time
	err    error
	silent []string
	resume map[string]string // where to resume, for each position that belongs to another bank
}

func (f *fakeFeed) change(do func()) {
	f.mu.Lock()
	defer f.mu.Unlock()
	do()
}

func (f *fakeFeed) add(n int) {
	f.change(func() { f.times = append(f.times, slices.Repeat([]time.Time{time.Now()}, n)...) })
}

func (f *fakeFeed) read(ctx context.Context, q FeedQuery) (page FeedPage, err error) {
	f.change(func() {
		if resume, other := f.resume[q.After]; other {
			page.Resume, err = resume, client.ErrOtherBank
			return
		}
		at, _ := strconv.Atoi(q.After)
		if q.After == client.Now {
			at = len(f.times)
		}
		for ; at < len(f.times); at++ {
			n := strconv.Itoa(at + 1)
			page.Events = append(page.Events, FeedEvent{ID: "evt_" + n, After: n, Time: f.times[at], JSON: fmt.Appendf(nil, `{"n":%s,"owner":%q}`, n, q.Owner)})
		}
		page.Next, page.Silent, err = strconv.Itoa(at), f.silent, f.err
	})
	if len(page.Events) == 0 && err == nil {
		select {
		case <-time.After(q.Wait):
		case <-ctx.Done():
		}
	}
	return page, err
}

// harness runs a Sender.
type harness struct {
	*testing.T
	*Sender
	feed fakeFeed
	dir  string
	log  bytes.Buffer // read it only after stop
	stop func() error
}

func newHarness(t *testing.T) *harness { return &harness{T: t, dir: t.TempDir()} }

// start runs a new Sender on the same directory. With receivers, it uses them instead of the network.
func (h *harness) start(text string, receivers ...*receiver) {
	endpoints, err := load(h, text)
	if err == nil {
		h.Sender, err = Open(Options{Endpoints: endpoints, Dir: h.dir, Feed: h.feed.read, Log: slog.New(slog.NewTextHandler(&h.log, nil))})
	}
	if err != nil {
		h.Fatal(err)
	}
	for i, r := range receivers {
		h.deliveries[i].transport = r
	}
	ctx, cancel := context.WithCancel(context.Background())
	s, done := h.Sender, make(chan error)
	go func() { done <- s.Run(ctx) }()
	h.stop = sync.OnceValue(func() error { cancel(); return errors.Join(<-done, s.Close()) })
	stop := h.stop
	h.Cleanup(func() { _ = stop() })
}

// pass advances the fake time of a synctest bubble.
func pass(d time.Duration) {
	<-time.After(d)
	synctest.Wait()
}

// receiver is an endpoint in memory.
type receiver struct {
	answer func(attempt int, r *http.Request, w http.ResponseWriter) // nil: 200

	mu    sync.Mutex // guards the fields below
	ids   []string
	times []time.Time
}

func (c *receiver) RoundTrip(r *http.Request) (*http.Response, error) {
	c.mu.Lock()
	c.ids, c.times = append(c.ids, r.Header.Get("webhook-id")), append(c.times, time.Now())
	attempt := len(c.ids)
	c.mu.Unlock()
	w := httptest.NewRecorder()
	if c.answer != nil {
		c.answer(attempt, r, w)
	}
	if err := r.Context().Err(); err != nil {
		return nil, err
	}
	return w.Result(), nil
}

func (c *receiver) want(t *testing.T, ids string) {
	t.Helper()
	c.mu.Lock()
	defer c.mu.Unlock()
	if got := strings.ReplaceAll(strings.Join(c.ids, " "), "evt_", ""); got != ids {
		t.Fatalf("received %q, want %q", got, ids)
	}
}

const (
	unusedURL     = "http://127.0.0.1:1/"
	fromBeginning = "start = 'beginning'"
)

func TestRetriesInOrderWithBackoff(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		h := newHarness(t)
		h.feed.add(3)
		r := &receiver{answer: func(attempt int, _ *http.Request, w http.ResponseWriter) {
			if attempt == 13 {
				w.Header().Set("Retry-After", "1800")
			}
			if attempt >= 2 && attempt <= 13 {
				w.WriteHeader(400 + attempt)
			}
		}}
		h.start(endpointText("a", unusedURL, fromBeginning), r)
		pass(2 * time.Hour)
		r.want(t, "1 "+strings.Repeat("2 ", 13)+"3")
		for i, seconds := range []time.Duration{1, 2, 4, 8, 16, 32, 64, 128, 256, 300, 300, 1800} {
			if delay, most := r.times[i+2].Sub(r.times[i+1]), seconds*time.Second; delay > most || delay < most*3/4 {
				t.Errorf("retry %d came after %v, want about %v", i+1, delay, most)
			}
		}
		if d := h.deliveries[0]; d.delivered.Load() != 3 || d.failed.Load() != 12 {
			t.Errorf("counted %d deliveries and %d failures; want 3 and 12", d.delivered.Load(), d.failed.Load())
		}
	})
}

func TestStalledEndpointDelaysNoOther(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		h, healthy := newHarness(t), &receiver{}
		stalled := &receiver{answer: func(_ int, r *http.Request, _ http.ResponseWriter) { <-r.Context().Done() }}
		h.feed.add(3)
		h.start(endpointText("a", unusedURL, fromBeginning)+endpointText("b", unusedURL, fromBeginning), stalled, healthy)
		pass(0)
		healthy.want(t, "1 2 3")
		pass(40 * time.Second)
		stalled.want(t, "1 1")
		if a, b := h.deliveries[0].lag(), h.deliveries[1].lag(); a != 40*time.Second || b != 0 {
			t.Errorf("the lags are %v and %v; want 40s and 0s", a, b)
		}
	})
}

func TestRestartContinuesAfterLastAcceptedEvent(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		h, text := newHarness(t), endpointText("a", unusedURL)
		r := &receiver{answer: func(attempt int, r *http.Request, w http.ResponseWriter) {
			n, _ := strconv.Atoi(strings.TrimPrefix(r.Header.Get("webhook-id"), "evt_"))
			if saved, _ := os.ReadFile(h.dir + "/a.position"); string(saved) != fmt.Sprintln(n-1) {
				t.Errorf("event %d was sent while the saved position was %q", n, saved)
			}
			if attempt == 3 {
				w.WriteHeader(500)
			}
		}}
		h.feed.add(2) // before the endpoint existed
		for _, added := range []int{4, 0, 0} {
			h.start(text, r)
			pass(0)
			if err := errors.Join(h.Ready(), h.stop()); err != nil {
				t.Fatal(err)
			}
			h.feed.add(added)
		}
		r.want(t, "3 4 5 5 6")
	})
}

func TestLagCountsWhileTheFeedIsIncomplete(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		h, r := newHarness(t), &receiver{}
		h.feed.err = errors.New("no cluster answers")
		h.start(endpointText("a", unusedURL), r)
		pass(time.Minute)
		if lag := h.deliveries[0].lag(); lag != time.Minute || h.Ready() == nil {
			t.Errorf("without a bank: lag %v, ready: %v; want one minute and an error", lag, h.Ready())
		}
		h.feed.change(func() { h.feed.err, h.feed.silent = nil, []string{"C2"} })
		pass(time.Minute)
		h.feed.add(1)
		pass(time.Minute)
		r.want(t, "1")
		if lag := h.deliveries[0].lag(); lag != 3*time.Minute {
			t.Errorf("with a silent cluster: lag %v; want three minutes", lag)
		}
		h.feed.change(func() { h.feed.silent = nil })
		pass(time.Minute)
		if lag := h.deliveries[0].lag(); lag != 0 {
			t.Errorf("after the recovery: lag %v; want 0", lag)
		}
	})
}

func TestStopsIfThePositionCannotBeSaved(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		h := newHarness(t)
		r := &receiver{answer: func(int, *http.Request, http.ResponseWriter) { _ = os.MkdirAll(h.dir+"/a.position/x", 0o700) }}
		h.feed.add(2)
		h.start(endpointText("a", unusedURL, fromBeginning), r)
		pass(time.Minute)
		r.want(t, "1")
		if err := h.stop(); err == nil || !strings.Contains(err.Error(), "cannot save the position of endpoint a") {
			t.Errorf("Run returned %v; want an error that the position cannot be saved", err)
		}
	})
}

func TestOpenRefusesABusyDirectoryAndAnEmptyPosition(t *testing.T) {
	o := Options{Dir: t.TempDir(), Log: slog.Default(), Endpoints: []Endpoint{{Name: "a"}}}
	first, err := Open(o)
	if err != nil {
		t.Fatal(err)
	}
	if _, err := Open(o); err == nil || !strings.Contains(err.Error(), "in use by another process") {
		t.Errorf("a second Open: %v; want an error that the directory is in use", err)
	}
	if err := errors.Join(first.Close(), os.WriteFile(o.Dir+"/a.position", nil, 0o600)); err != nil {
		t.Fatal(err)
	}
	if _, err := Open(o); err == nil || !strings.Contains(err.Error(), "a.position is empty") {
		t.Errorf("with an empty file: %v; want an error that a.position is empty", err)
	}
}

// TestOverHTTP checks the signatures, and that a redirect counts as a failure and is not followed.
func TestOverHTTP(t *testing.T) {
	paths := make(chan string, 16)
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		body, _ := io.ReadAll(r.Body)
		for _, secret := range []string{secretA, secretB} {
			verifier, _ := standardwebhooks.NewWebhook(secret)
			assert.NoError(t, verifier.Verify(body, r.Header))
			assert.Equal(t, `{"n":1,"owner":"shop"}`, string(body))
		}
		http.Redirect(w, r, "/elsewhere", http.StatusTemporaryRedirect)
		paths <- r.URL.Path
	}))
	defer server.Close()
	h := newHarness(t)
	h.feed.add(1)
	h.start("[[endpoint]]\nname = 'a'\nurl = '" + server.URL + "/hunter2'\nsecret_file = 'secrets'\nowner = 'shop'\n" + fromBeginning)

	// The second request is a retry, and not the target of the redirect.
	first, second := <-paths, <-paths
	server.Close()
	err := h.deliveries[0].post(t.Context(), FeedEvent{})
	require.NoError(t, h.stop())
	require.Equal(t, "/hunter2", first)
	require.Equal(t, first, second)

	// The log and the error of a failed request reveal neither the URL nor the secret.
	log := fmt.Sprint(h.log.String(), err)
	require.Error(t, err)
	require.Contains(t, log, "redirects are not followed")
	require.NotContains(t, log, "hunter2")
	require.NotContains(t, log, "QUFB")
	require.Nil(t, newTransport().Proxy, "the transport uses a proxy")
}

func TestResumesAfterARestore(t *testing.T) {
	for resume, want := range map[string]struct{ ids, log string }{
		"1": {"2 3", "position=old resume=1"},
		"":  {"", "set start = 'beginning'"}, // an unrelated bank
	} {
		synctest.Test(t, func(t *testing.T) {
			h, r := newHarness(t), &receiver{}
			h.feed.add(3)
			h.feed.resume = map[string]string{"old": resume}
			if err := os.WriteFile(h.dir+"/a.position", []byte("old\n"), 0o600); err != nil {
				t.Fatal(err)
			}
			h.start(endpointText("a", unusedURL, ""), r)
			pass(time.Minute)
			r.want(t, want.ids)
			if err := h.stop(); err != nil || !strings.Contains(h.log.String(), want.log) {
				t.Errorf("%v, the log lacks %q:\n%s", err, want.log, &h.log)
			}
		})
	}
}

// TestLagIsThatOfTheOldestWaitingEvent checks the lag metric with a page whose events are not in
// the order of their times, as with several clusters.
func TestLagIsThatOfTheOldestWaitingEvent(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		h := newHarness(t)
		for _, age := range []time.Duration{9, 2, 5, 1} {
			h.feed.times = append(h.feed.times, time.Now().Add(-age))
		}
		var lags []time.Duration
		r := &receiver{answer: func(int, *http.Request, http.ResponseWriter) { lags = append(lags, h.deliveries[0].lag()) }}
		h.start(endpointText("a", unusedURL, fromBeginning), r)
		pass(0)
		if !slices.Equal(lags, []time.Duration{9, 5, 5, 1}) {
			t.Errorf("the lags were %v", lags)
		}
	})
}
