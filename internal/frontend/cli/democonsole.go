package cli

import (
	"context"
	"encoding/json"
	"math/rand/v2"
	"net/http"
	"sync"
	"sync/atomic"
	"time"

	"raftbank/client"
	"raftbank/internal/core/shard"
)

// Bounds of the money that moves while somebody looks at the console.
const (
	watchedFor = 3 * time.Second // after a look
	moveEvery  = 15 * time.Millisecond
	maxMoving  = 64 // transfers under way: those with a cluster that stands still wait
	// quietAccounts at the start of each cluster are left to whoever tries the bank.
	quietAccounts = 100
)

// serveConsole gives the console buttons for faults, and lets money move while somebody looks. stop ends that.
func (b *demoBank) serveConsole(s *clientServer) (stop func()) {
	var looked atomic.Int64 // when somebody last did, in Unix nanoseconds
	s.api.HandleFunc("GET /demo", func(w http.ResponseWriter, _ *http.Request) {
		looked.Store(time.Now().UnixNano())
		fates := map[int]string{}
		for _, s := range b.topology.Servers() {
			fates[int(s.ID)] = b.fate(int(s.ID))
		}
		writeJSON(w, http.StatusOK, map[string]any{"servers": fates})
	})
	s.api.HandleFunc("POST /demo/faults", b.serveFault)
	ctx, cancel := context.WithCancel(context.Background())
	var moving sync.WaitGroup
	moving.Go(func() {
		tick := time.NewTicker(moveEvery)
		defer tick.Stop()
		places := make(chan struct{}, maxMoving)
		for {
			select {
			case <-ctx.Done():
				return
			case <-tick.C:
			}
			if time.Since(time.Unix(0, looked.Load())) > watchedFor || len(places) == maxMoving {
				continue
			}
			places <- struct{}{}
			moving.Go(func() {
				r, _ := b.client.Transfer(ctx, b.draw()) // r tells the error too
				if r.Outcome != "" {
					s.console.Observe(r)
				}
				<-places
			})
		}
	})
	return func() { cancel(); moving.Wait() }
}

// draw draws a small transfer between any two accounts that are not quiet.
func (b *demoBank) draw() client.Transfer {
	account := func() client.Account {
		c := b.topology.Clusters[rand.IntN(len(b.topology.Clusters))].Range
		return client.Account(c.First + quietAccounts + shard.Account(rand.Uint64N(c.Len()-quietAccounts)))
	}
	t := client.Transfer{From: account(), To: account(), Amount: client.Units(1 + rand.Uint64N(3))}
	for t.To == t.From {
		t.To = account()
	}
	return t
}

// fate says what the demo has done to a server; "": nothing.
func (b *demoBank) fate(n int) string {
	switch b.sup.state(n) {
	case serverDead:
		return "killed"
	case serverPaused:
		return "paused"
	}
	b.mu.Lock()
	defer b.mu.Unlock()
	if len(b.blocked[n]) == len(b.topology.Servers())-1 {
		return "cut off"
	}
	return ""
}

// serveFault runs a line of the shell that makes or mends a fault.
func (b *demoBank) serveFault(w http.ResponseWriter, r *http.Request) {
	var q struct {
		Line string `json:"line"`
	}
	var l shellLine
	err := json.NewDecoder(http.MaxBytesReader(w, r.Body, 1<<10)).Decode(&q)
	if err == nil {
		l, err = parseShellLine(q.Line)
	}
	if err == nil && (l.command == nil || !l.command.fault) {
		err = usageError("%q is not a fault command", q.Line)
	}
	text := ""
	if err == nil {
		text, err = callFault(r.Context(), b, l)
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
	_ = json.NewEncoder(w).Encode(v) // a reader who went away is no error of ours
}
