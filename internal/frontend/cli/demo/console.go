package demo

import (
	"context"
	"encoding/json"
	"net/http"
	"sync"
	"sync/atomic"
	"time"

	"raftbank/client"
	"raftbank/internal/frontend/cli/exit"
	"raftbank/internal/frontend/cli/sandbox"
	"raftbank/internal/frontend/cli/shell"
	"raftbank/internal/frontend/httpapi"
)

// The marketplace that runs while the console is open.
const (
	watchedFor = 3 * time.Second // after the console's last request
	orderEvery = 400 * time.Millisecond
	maxOrders  = 64 // in flight; those on an unavailable cluster wait
)

// ServeConsole adds the routes for the console's fault buttons, and runs a small marketplace while
// the console is open. observe receives the results of its payments. stop ends it.
func (d *Demo) ServeConsole(api *httpapi.API, observe func(client.Result)) (stop func()) {
	var polled atomic.Int64 // time of the console's last request, in Unix nanoseconds
	api.HandleFunc("GET /demo", func(w http.ResponseWriter, _ *http.Request) {
		polled.Store(time.Now().UnixNano())
		conditions := map[int]string{}
		for _, s := range d.Bank.Topology().Servers() {
			conditions[int(s.ID)] = d.Bank.Condition(int(s.ID))
		}
		writeJSON(w, http.StatusOK, map[string]any{"servers": conditions})
	})
	api.HandleFunc("POST /demo/faults", d.serveFault)
	ctx, cancel := context.WithCancel(context.Background())
	var running sync.WaitGroup
	running.Go(func() {
		m := newMarket(d.Client, observe)
		tick := time.NewTicker(orderEvery)
		defer tick.Stop()
		inFlight := make(chan struct{}, maxOrders)
		for open, n := false, firstOrder; ; {
			select {
			case <-ctx.Done():
				return
			case <-tick.C:
			}
			switch {
			case time.Since(time.Unix(0, polled.Load())) > watchedFor, len(inFlight) == maxOrders:
			case !open:
				open = m.open(ctx) == nil // it fails while the servers start, and can be repeated
			default:
				order := n
				n++
				inFlight <- struct{}{}
				running.Go(func() {
					m.sell(ctx, order)
					<-inFlight
				})
			}
		}
	})
	return func() { cancel(); running.Wait() }
}

// serveFault runs one of the shell's fault commands, or Grow.
func (d *Demo) serveFault(w http.ResponseWriter, r *http.Request) {
	var q struct {
		Line string `json:"line"`
	}
	var l shell.Line
	err := json.NewDecoder(http.MaxBytesReader(w, r.Body, 1<<10)).Decode(&q)
	if err == nil {
		l, err = shell.Parse(q.Line)
	}
	text := ""
	switch {
	case err != nil:
	case l.Name == shell.Grow:
		text, err = d.Grow(r.Context(), l.Args)
	case l.Fault:
		text, err = sandbox.RunFault(r.Context(), d.Bank, l.Name, l.Args)
	default:
		err = exit.Usagef("%q is not a fault command", q.Line)
	}
	if err != nil {
		writeJSON(w, http.StatusConflict, map[string]string{"title": "The command failed", "detail": err.Error(), "code": client.CodeRefused, "retry": "no"})
		return
	}
	writeJSON(w, http.StatusOK, map[string]string{"text": text})
}

func writeJSON(w http.ResponseWriter, status int, v any) {
	w.Header().Set("Content-Type", "application/json")
	w.WriteHeader(status)
	_ = json.NewEncoder(w).Encode(v) // the caller may have disconnected
}
