package console

import (
	"embed"
	"encoding/json"
	"io/fs"
	"net/http"
	"strings"
	"sync"
	"time"

	"github.com/HdrHistogram/hdrhistogram-go"

	"raftbank/client"
)

//go:embed files
var embedded embed.FS

const (
	maxSeconds = 60   // of figures
	maxRecent  = 12   // transfers in the list
	maxSeen    = 2048 // transfers that are remembered with their steps
	// maxLatencyUs counts for all that takes longer.
	maxLatencyUs = 60_000_000
	// listBurst is how many transfers the list takes in a second when very many move: people read it.
	listBurst = 3
	// policy lets the pages load what comes from this server, and nothing else.
	policy = "default-src 'self'; frame-ancestors 'none'; base-uri 'none'; form-action 'self'"
)

// second is what ended within one second.
type second struct {
	At        int64 `json:"at"` // Unix time
	Committed int   `json:"committed"`
	Refused   int   `json:"refused"`
	Between   int   `json:"between"` // of both, transfers between two clusters
	P50Us     int64 `json:"p50_us"`
}

// Seen is a transfer that went through this server.
type Seen struct {
	ID        string         `json:"id"`
	From      string         `json:"from"`
	To        string         `json:"to"`
	Amount    string         `json:"amount"`
	Currency  string         `json:"currency,omitempty"`
	Outcome   client.Outcome `json:"outcome"`
	Reason    client.Reason  `json:"reason,omitempty"`
	Detail    string         `json:"detail,omitempty"` // why it was aborted
	At        time.Time      `json:"at"`               // when the answer came
	LatencyUs int64          `json:"latency_us"`
	Steps     []Step         `json:"steps,omitempty"`
}

// Step is one thing that the client did or heard.
type Step struct {
	AtUs  int64  `json:"at_us"`
	Actor string `json:"actor"` // "client" or a cluster, "C1"
	Text  string `json:"text"`
	// Kind, Request and To are those of client.Step. The picture is drawn from them, not from Text.
	Kind    client.StepKind `json:"kind,omitempty"`
	Request string          `json:"request,omitempty"`
	To      string          `json:"to,omitempty"`
}

// Console remembers what went through this server. It is safe for concurrent use.
type Console struct {
	// Bank must be set before a request is served.
	Bank Bank

	now func() time.Time

	mu sync.Mutex
	// guarded by mu
	seconds []second // oldest first; the last one is not over
	latency *hdrhistogram.Histogram
	seen    map[client.ID]Seen
	order   []client.ID // ids in seen, oldest first
	listed  []Seen      // oldest first
}

// New returns a console that has seen nothing. now is its clock.
func New(now func() time.Time) *Console {
	return &Console{now: now, latency: hdrhistogram.New(1, maxLatencyUs, 3), seen: map[client.ID]Seen{}}
}

// Observe notes a transfer's result.
func (c *Console) Observe(r client.Result) {
	at := c.now()
	c.mu.Lock()
	defer c.mu.Unlock()
	c.count(at, &r)
	quiet := len(c.listed) < listBurst || at.Sub(c.listed[len(c.listed)-listBurst].At) >= time.Second
	if r.Steps == nil && !quiet {
		return
	}
	s := Seen{ID: r.Transfer.ID.String(), From: r.Transfer.From.String(), To: r.Transfer.To.String(), Amount: r.Transfer.Amount.String(),
		Currency: string(r.Transfer.Currency),
		Outcome:  r.Outcome, Reason: r.Reason, At: at.UTC(), LatencyUs: r.Latency.Microseconds()}
	if r.Outcome == client.Aborted {
		s.Detail = r.Why()
	}
	if quiet {
		c.listed = append(c.listed, s)
		c.listed = c.listed[max(0, len(c.listed)-maxRecent):]
	}
	for _, step := range r.Steps {
		s.Steps = append(s.Steps, Step{
			AtUs: step.At.Microseconds(), Actor: step.Actor, Text: step.Text, Kind: step.Kind, Request: step.Request, To: step.To,
		})
	}
	if _, again := c.seen[r.Transfer.ID]; !again {
		c.order = append(c.order, r.Transfer.ID)
	}
	c.seen[r.Transfer.ID] = s
	if len(c.order) > maxSeen {
		delete(c.seen, c.order[0])
		c.order = c.order[1:]
	}
}

// count adds a result to the figures of its second. The caller holds mu.
func (c *Console) count(at time.Time, r *client.Result) {
	c.advance(at)
	s := &c.seconds[len(c.seconds)-1]
	switch r.Outcome {
	case client.Committed:
		s.Committed++
	case client.Aborted:
		s.Refused++
	default:
		return // no answer, no latency
	}
	if r.Kind == client.Cross {
		s.Between++
	}
	if r.Kind != "" { // else no server was asked
		_ = c.latency.RecordValue(min(r.Latency.Microseconds(), maxLatencyUs)) // in range
	}
}

// advance begins the seconds up to a time. The caller holds mu.
func (c *Console) advance(at time.Time) {
	now := at.Unix()
	if n := len(c.seconds); n > 0 {
		if c.seconds[n-1].At >= now {
			return // a clock that was set back counts as standing still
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

// Live answers with the last minute's figures and the newest transfers.
func (c *Console) Live(w http.ResponseWriter, r *http.Request) {
	c.mu.Lock()
	c.advance(c.now())
	v := struct {
		Seconds []second `json:"seconds"` // those that are over, oldest first
		Recent  []Seen   `json:"recent"`  // newest first
	}{Seconds: append([]second{}, c.seconds[:len(c.seconds)-1]...), Recent: []Seen{}}
	for i := range c.listed {
		v.Recent = append(v.Recent, c.listed[len(c.listed)-1-i])
	}
	c.mu.Unlock()
	for i := range v.Recent {
		c.name(r.Context(), &v.Recent[i].From, &v.Recent[i].To)
	}
	write(w, http.StatusOK, v)
}

// Transfer answers with a transfer that went through this server, and its steps; 404 if it has forgotten it. The path names it: {id}.
func (c *Console) Transfer(w http.ResponseWriter, r *http.Request) {
	id, err := client.ParseID(r.PathValue("id"))
	c.mu.Lock()
	s, ok := c.seen[id]
	c.mu.Unlock()
	if err != nil || !ok {
		write(w, http.StatusNotFound, map[string]string{"title": "Transfer not found", "detail": "The transfer is not among those recently sent through this server.", "retry": "no"})
		return
	}
	write(w, http.StatusOK, s)
}

func write(w http.ResponseWriter, status int, v any) {
	w.Header().Set("Content-Type", "application/json")
	w.WriteHeader(status)
	_ = json.NewEncoder(w).Encode(v) // a reader who went away is no error of ours
}

// Files serves the pages: index.html at "/", all else under "/console/".
func Files() http.Handler {
	files, err := fs.Sub(embedded, "files")
	if err != nil {
		panic("unreachable: the pages are embedded")
	}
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
		r = r.Clone(r.Context())
		r.URL.Path = strings.TrimPrefix(r.URL.Path, "/console")
		serve.ServeHTTP(w, r)
	})
}
