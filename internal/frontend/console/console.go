package console

import (
	"embed"
	"encoding/json"
	"html"
	"io/fs"
	"net/http"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/HdrHistogram/hdrhistogram-go"

	"raftbank/client"
	"raftbank/internal/bank"
	"raftbank/internal/text/zonename"
)

//go:embed files
var embedded embed.FS

//go:embed files/index.html
var indexPage string

// labelTag is where indexPage has the bank's label.
const labelTag = `<b id="label">`

const (
	maxSeconds = 60   // how many seconds of metrics are kept
	maxFailed  = 8    // transfers in the list of failures
	maxTraces  = 2048 // transfers whose steps are kept
	// maxLatencyUs is recorded for everything that takes longer.
	maxLatencyUs = 60_000_000
	// policy is the Content-Security-Policy: pages may load resources only from this server.
	policy = "default-src 'self'; frame-ancestors 'none'; base-uri 'none'; form-action 'self'"
)

// second has the metrics of the transfers that ended within one second.
type second struct {
	At        int64 `json:"at"` // Unix time
	Committed int   `json:"committed"`
	Refused   int   `json:"refused"`
	Between   int   `json:"between"` // cross-cluster transfers, committed or refused
	P50Us     int64 `json:"p50_us"`
}

// failure is a transfer or hold that went through this server and did not commit. Its id,
// accounts and amount are empty if they are not known.
type failure struct {
	ID        client.ID      `json:"id,omitzero"`
	From      string         `json:"from"`
	To        string         `json:"to"`
	Amount    string         `json:"amount"`
	Currency  string         `json:"currency,omitempty"`
	Outcome   client.Outcome `json:"outcome"`
	Reason    client.Reason  `json:"reason,omitempty"`
	Available string         `json:"available,omitempty"` // if the first payer had insufficient funds
	At        time.Time      `json:"at"`
}

// step is a message that the client sent or received for a transfer.
type step struct {
	AtUs  int64  `json:"at_us"`
	Actor string `json:"actor"` // "client" or a cluster, such as "C1"
	Text  string `json:"text"`
}

// Console keeps metrics, traces and failures of the recent transfers that went through this server.
// It is safe for concurrent use.
type Console struct {
	// Bank must be set before a request is served.
	Bank Bank

	now func() time.Time

	mu sync.Mutex
	// guarded by mu
	seconds []second // oldest first; the last one is still in progress
	latency *hdrhistogram.Histogram
	traces  map[client.ID][]step
	traced  []client.ID // the keys of traces, oldest first
	failed  []failure   // oldest first
}

// New returns an empty console that reads the time from now.
func New(now func() time.Time) *Console {
	return &Console{now: now, latency: hdrhistogram.New(1, maxLatencyUs, 3), traces: map[client.ID][]step{}}
}

// Observe records a transfer's result.
func (c *Console) Observe(r client.Result) { c.ObserveRequest(r, bank.Part{}) }

// ObserveRequest is Observe for a request that may not have been sent. It is a bank.Observer.
func (c *Console) ObserveRequest(r client.Result, requested bank.Part) {
	at := c.now()
	c.mu.Lock()
	defer c.mu.Unlock()
	c.count(at, &r)
	if r.Steps != nil {
		c.trace(&r)
	}
	if r.Outcome == client.Committed && len(c.failed) == 0 {
		return
	}
	// A retry replaces an earlier attempt that had no outcome.
	c.failed = slices.DeleteFunc(c.failed, func(f failure) bool { return f.ID == r.Transfer.ID && f.Outcome != client.Aborted })
	if r.Outcome != client.Committed {
		c.failed = append(c.failed, failureOf(&r, &requested, at))
		c.failed = slices.Delete(c.failed, 0, max(0, len(c.failed)-maxFailed))
	}
}

func failureOf(r *client.Result, requested *bank.Part, at time.Time) failure {
	t := &r.Transfer
	f := failure{ID: t.ID, Outcome: r.Outcome, Reason: r.Reason, At: at.UTC()}
	amount, currency := t.Amount, t.Currency
	if t.From != 0 && t.To != 0 {
		f.From, f.To = t.From.String(), t.To.String()
	} else { // the request was refused before its accounts had numbers
		f.From, f.To = requested.From, requested.To
		amount, currency = requested.Amount.Units, requested.Currency
		if currency == "" { // 500 would be shown for 5.00
			amount = client.Amount{}
		}
	}
	f.Currency = string(currency)
	if !amount.IsZero() {
		f.Amount = amount.String()
	}
	if r.Reason == client.ReasonInsufficientFunds && r.Account == t.From {
		f.Available = r.Available.String()
	}
	return f
}

// trace keeps the steps of a transfer. The caller holds mu.
func (c *Console) trace(r *client.Result) {
	var steps []step
	for _, s := range r.Steps {
		steps = append(steps, step{AtUs: s.At.Microseconds(), Actor: s.Actor, Text: s.Text})
	}
	if _, again := c.traces[r.Transfer.ID]; !again {
		c.traced = append(c.traced, r.Transfer.ID)
	}
	c.traces[r.Transfer.ID] = steps
	if len(c.traced) > maxTraces {
		delete(c.traces, c.traced[0])
		c.traced = c.traced[1:]
	}
}

// count adds a result to the metrics of the current second. The caller holds mu.
func (c *Console) count(at time.Time, r *client.Result) {
	c.advance(at)
	s := &c.seconds[len(c.seconds)-1]
	switch r.Outcome {
	case client.Committed:
		s.Committed++
	case client.Aborted:
		s.Refused++
	default:
		return // an unanswered transfer has no latency
	}
	if r.Kind == client.Cross {
		s.Between++
	}
	if r.Kind != "" { // a transfer without a kind was never sent to a server
		_ = c.latency.RecordValue(min(r.Latency.Microseconds(), maxLatencyUs)) // in range
	}
}

// advance completes the current second, appends an empty entry for each later second up to at, and
// drops the entries older than maxSeconds. The caller holds mu.
func (c *Console) advance(at time.Time) {
	now := at.Unix()
	if n := len(c.seconds); n > 0 {
		if c.seconds[n-1].At >= now {
			return // still the same second, or the clock was set back
		}
		c.seconds[n-1].P50Us = c.latency.ValueAtQuantile(50)
		c.latency.Reset()
	}
	first := now - maxSeconds
	if n := len(c.seconds); n > 0 {
		first = max(first, c.seconds[n-1].At+1)
	}
	for t := first; t <= now; t++ {
		c.seconds = append(c.seconds, second{At: t})
	}
	c.seconds = c.seconds[max(0, len(c.seconds)-maxSeconds-1):]
}

// live is the response of Live.
type live struct {
	Seconds []second  `json:"seconds"` // completed seconds, oldest first
	Failed  []failure `json:"failed"`  // newest first
}

// Live responds with the last minute's metrics and the latest failures.
func (c *Console) Live(w http.ResponseWriter, r *http.Request) {
	c.mu.Lock()
	c.advance(c.now())
	v := live{Seconds: slices.Clone(c.seconds[:len(c.seconds)-1]), Failed: append([]failure{}, c.failed...)}
	c.mu.Unlock()
	slices.Reverse(v.Failed)
	for i := range v.Failed {
		c.name(r.Context(), &v.Failed[i].From, &v.Failed[i].To)
	}
	write(w, http.StatusOK, v)
}

// Transfer responds with the steps of the transfer whose key is the path's {id}. There are none
// unless this server has recently traced it.
func (c *Console) Transfer(w http.ResponseWriter, r *http.Request) {
	id, _ := client.ParseID(r.PathValue("id")) // no transfer has the zero id
	c.mu.Lock()
	steps := c.traces[id]
	c.mu.Unlock()
	write(w, http.StatusOK, map[string][]step{"steps": steps})
}

// Zones responds with the current names of time zones by their former ones, which browsers still use.
func Zones(w http.ResponseWriter, _ *http.Request) { write(w, http.StatusOK, zonename.Renamed()) }

func write(w http.ResponseWriter, status int, v any) {
	w.Header().Set("Content-Type", "application/json")
	w.WriteHeader(status)
	_ = json.NewEncoder(w).Encode(v) // the caller may have disconnected
}

// Files serves the pages: index.html at "/", all else under "/console/". The header shows the
// bank's label, also before a user has signed in.
func Files(label string) http.Handler {
	files, err := fs.Sub(embedded, "files")
	if err != nil {
		panic("unreachable: the pages are embedded")
	}
	index := strings.Replace(indexPage, labelTag, labelTag+html.EscapeString(label), 1)
	serve := http.FileServerFS(files)
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		// The location is relative, to keep the path prefix of a proxy. http.Redirect would make it absolute.
		if home, ok := map[string]string{"/console": "./", "/console/": "../"}[r.URL.Path]; ok {
			w.Header().Set("Location", home)
			w.WriteHeader(http.StatusFound)
			return
		}
		w.Header().Set("Content-Security-Policy", policy)
		w.Header().Set("Referrer-Policy", "no-referrer")
		if r.URL.Path == "/" {
			http.ServeContent(w, r, "index.html", time.Time{}, strings.NewReader(index))
			return
		}
		r = r.Clone(r.Context())
		r.URL.Path = strings.TrimPrefix(r.URL.Path, "/console")
		serve.ServeHTTP(w, r)
	})
}
