package recorder

import (
	"context"
	"errors"
	"fmt"
	"runtime"
	"sync"
	"time"

	"raftbank/client"
	"raftbank/lab/linear"
)

// settleBound is the time limit for finding out the outcome of one transfer.
const settleBound = 2 * time.Minute

// Result holds the counts and violations of a recording.
type Result struct {
	Accounts, Reads, Unanswered int // Unanswered counts the reads that failed
	Transfers, Again            int
	Outcomes                    map[string]int  // transfers by first outcome, and final one if different
	Searched                    int             // operations checked for linearizability
	Wrong                       []string        // descriptions of the violations
	Bad                         *linear.History // one of the histories that are not linearizable, or nil
}

// Check resolves every transfer, and then checks outcomes, balances and linearizability. Call it
// after Stop.
func (r *Recorder) Check() *Result {
	v := &Result{Accounts: len(r.accounts), Outcomes: map[string]int{}, Transfers: len(r.order), Again: r.again, Unanswered: r.failed}
	Parallel(len(r.order), func(i int) { r.agree(r.order[i]) })
	for _, k := range r.order {
		text := string(k.first)
		if k.first != k.settled {
			text += ", in the end " + string(k.settled)
		}
		v.Outcomes[text]++
	}
	histories := r.Histories()
	Parallel(len(histories), func(i int) { r.balance(&histories[i]) })
	histories = r.Histories() // now including the reads of the final balances
	var mu sync.Mutex         // guards v
	Parallel(len(histories), func(i int) {
		h := &histories[i]
		ok, decided := h.Check()
		text := h.Sessions()
		mu.Lock()
		defer mu.Unlock()
		for _, op := range h.Ops {
			if op.Read {
				v.Reads++
			}
		}
		v.Searched += decided
		if text != "" {
			v.Wrong = append(v.Wrong, text)
		}
		if !ok {
			v.Wrong = append(v.Wrong, fmt.Sprintf("no order explains the history of account %s", h.Account))
			v.Bad = h
		}
	})
	v.Wrong = append(v.Wrong, r.wrong...)
	return v
}

// Committed returns the committed transfers. Call it after Check.
func (r *Recorder) Committed() (all []client.Transfer) {
	for _, k := range r.order {
		if k.settled == client.Committed {
			all = append(all, k.Transfer)
		}
	}
	return all
}

// agree resolves a transfer through two clients. Both must get the same definite outcome, which
// must not contradict the outcome that was first reported.
func (r *Recorder) agree(k *Told) {
	for i := range min(2, len(r.clients)) {
		if o := r.Ask(i, k); o != client.Committed && o != client.Aborted {
			r.complain("transfer %s, first reported as %s, does not settle: %s", k.ID, k.first, o)
			return
		}
	}
	if k.first != client.Unknown && (k.first == client.Committed) != (k.settled == client.Committed) {
		r.complain("transfer %s was reported as %s, and is %s", k.ID, k.first, k.settled)
	}
}

// Ask resolves a transfer through client i. If no shard knows the id, Ask cancels it, so that the
// outcome is final.
func (r *Recorder) Ask(i int, k *Told) client.Outcome {
	ctx, cancel := context.WithTimeout(context.Background(), settleBound)
	defer cancel()
	res, err := r.clients[i].Resolve(ctx, k.ID)
	if errors.Is(err, client.ErrNotFound) {
		res, _ = r.clients[i].Cancel(ctx, k.ID) // a failure shows in res.Outcome
	}
	r.Answer(k, res.Outcome)
	return res.Outcome
}

// balance reads an account, and compares its sums with the transfers that are committed.
func (r *Recorder) balance(h *linear.History) {
	want := h.Opening
	for _, op := range h.Ops {
		if !op.Read {
			want.In, _ = want.In.Add(op.In)
			want.Out, _ = want.Out.Add(op.Out)
		}
	}
	if got, err := r.read(0, h.Account); err != nil || got != want {
		r.complain("account %s has %s (%v); its committed transfers make %s", h.Account, got, err, want)
	}
}

// Parallel calls f for every number in [0, n), with bounded concurrency, and waits for all calls.
func Parallel(n int, f func(int)) {
	next := make(chan int)
	var wait sync.WaitGroup
	for range 8 * runtime.GOMAXPROCS(0) {
		wait.Go(func() {
			for i := range next {
				f(i)
			}
		})
	}
	for i := range n {
		next <- i
	}
	close(next)
	wait.Wait()
}
