package demo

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
	"raftbank/internal/frontend/cli/exit"
	"raftbank/internal/frontend/cli/sandbox"
	"raftbank/internal/frontend/cli/shell"
	"raftbank/internal/frontend/httpapi"
)

// The background load that runs while the console is open.
const (
	watchedFor = 3 * time.Second // after the console's last request
	moveEvery  = 15 * time.Millisecond
	maxMoving  = 64 // transfers in flight; those on an unavailable cluster wait
	// quietAccounts at the start of each cluster are left for the user.
	quietAccounts = 100
)

// ServeConsole adds the routes for the console's fault buttons, and runs transfers while the
// console is open. observe receives their results. stop ends the transfers.
func (d *Demo) ServeConsole(api *httpapi.API, observe func(client.Result)) (stop func()) {
	var polled atomic.Int64 // time of the console's last request, in Unix nanoseconds
	api.HandleFunc("GET /demo", func(w http.ResponseWriter, _ *http.Request) {
		polled.Store(time.Now().UnixNano())
		conditions := map[int]string{}
		for _, s := range d.Bank.Topology.Servers() {
			conditions[int(s.ID)] = d.Bank.Condition(int(s.ID))
		}
		writeJSON(w, http.StatusOK, map[string]any{"servers": conditions})
	})
	api.HandleFunc("POST /demo/faults", d.serveFault)
	ctx, cancel := context.WithCancel(context.Background())
	var moving sync.WaitGroup
	moving.Go(func() {
		tick := time.NewTicker(moveEvery)
		defer tick.Stop()
		inFlight := make(chan struct{}, maxMoving)
		for {
			select {
			case <-ctx.Done():
				return
			case <-tick.C:
			}
			if time.Since(time.Unix(0, polled.Load())) > watchedFor || len(inFlight) == maxMoving {
				continue
			}
			inFlight <- struct{}{}
			moving.Go(func() {
				r, _ := d.Client.Transfer(ctx, d.randomTransfer()) // r describes the error
				if r.Outcome != "" {
					observe(r)
				}
				<-inFlight
			})
		}
	})
	return func() { cancel(); moving.Wait() }
}

// randomTransfer returns a small transfer between two random accounts that are not quiet.
func (d *Demo) randomTransfer() client.Transfer {
	account := func() client.Account {
		c := d.Bank.Topology.Clusters[rand.IntN(len(d.Bank.Topology.Clusters))].Range
		return client.Account(c.First + quietAccounts + shard.Account(rand.Uint64N(c.Len()-quietAccounts)))
	}
	t := client.Transfer{From: account(), To: account(), Amount: client.Units(1 + rand.Uint64N(3))}
	for t.To == t.From {
		t.To = account()
	}
	return t
}

// serveFault runs one of the shell's fault commands.
func (d *Demo) serveFault(w http.ResponseWriter, r *http.Request) {
	var q struct {
		Line string `json:"line"`
	}
	var l shell.Line
	err := json.NewDecoder(http.MaxBytesReader(w, r.Body, 1<<10)).Decode(&q)
	if err == nil {
		l, err = shell.Parse(q.Line)
	}
	if err == nil && !l.Fault {
		err = exit.Usagef("%q is not a fault command", q.Line)
	}
	text := ""
	if err == nil {
		text, err = sandbox.RunFault(r.Context(), d.Bank, l.Name, l.Args)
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
