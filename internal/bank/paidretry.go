package bank

import (
	"context"
	"fmt"
	"time"

	"raftbank/client"
)

// A refusal advises another attempt under a new id. That would pay twice if the id was a line of a
// file, and a retry has paid the line since. This file replaces the advice in that case.

// paidRetryTimeout bounds the look-up, which needs every cluster and delays an answer that is known.
const paidRetryTimeout = 500 * time.Millisecond

// RetriedError is the refusal of an id whose line a retry has paid.
type RetriedError struct {
	Err   error // the refusal
	Retry client.ID
}

// Error names the retry, in place of the refusal's own message.
func (e *RetriedError) Error() string {
	return fmt.Sprintf("this id was refused, but a retry has since paid its line as transfer %s; do not pay it again", e.Retry)
}

// Unwrap returns the refusal.
func (e *RetriedError) Unwrap() error { return e.Err }

// PaidRetries has, for refused ids, the retries that have paid their lines.
type PaidRetries map[client.ID]client.ID

// Explain returns a *RetriedError if a retry has paid in place of an id, and otherwise the refusal.
func (p PaidRetries) Explain(id client.ID, refusal error) error {
	if retry, paid := p[id]; paid {
		return &RetriedError{Err: refusal, Retry: retry}
	}
	return refusal
}

// PaidRetries looks for the retries of refused ids. After an error, the result is empty.
func (f Files) PaidRetries(ctx context.Context, refused ...client.ID) (PaidRetries, error) {
	ctx, cancel := context.WithTimeout(ctx, paidRetryTimeout)
	defer cancel()
	firsts := make([]Attempt, len(refused))
	for i, id := range refused {
		firsts[i].First = id
	}
	chains, err := f.Follow(ctx, firsts)
	paid := PaidRetries{}
	for i := range chains {
		if c := &chains[i]; c.Number > 0 && c.Paid() {
			paid[c.First] = c.ID()
		}
	}
	return paid, err
}

// paidRetriesOf is PaidRetries for the results that may have one. It returns nil without a request
// if there are none. A failed look-up leaves the refusals as they are.
func (b *Bank) paidRetriesOf(ctx context.Context, who Caller, results ...*client.Result) PaidRetries {
	var refused []client.ID
	for _, r := range results {
		if mayRepeatARefusal(r) {
			refused = append(refused, r.Transfer.ID)
		}
	}
	if refused == nil {
		return nil
	}
	paid, _ := b.Files(who).PaidRetries(ctx, refused...)
	return paid
}

// mayRepeatARefusal reports whether a result is a refusal whose id may have been refused before.
// Most refusals say so, but not those that have no stored transfer to compare with.
func mayRepeatARefusal(r *client.Result) bool {
	if r == nil || r.Outcome != client.Aborted || r.Transfer.ID.IsZero() {
		return false
	}
	return !r.Already.IsZero() || r.Reason == client.ReasonNoAccount || r.Reason == client.ReasonIDConflict || r.RefusedLocally()
}
