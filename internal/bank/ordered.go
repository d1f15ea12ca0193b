package bank

import (
	"cmp"
	"context"
	"fmt"
	"iter"

	"raftbank/client"
)

// maxOpenRounds is how many rounds may leave a transfer without an outcome before the rest of an ordered
// batch is given up. Each of them can take a whole timeout, so a fast failure does not count.
const maxOpenRounds = 2

// PayInOrder is PayAll with the outcomes that the orders would have if each began after the previous one
// had ended. Orders that do not depend on each other are still sent together; see Sequence. A refusal
// does not stop the others.
//
// If an order is left without an outcome, those that depend on it are not sent, and if that happens
// repeatedly, no further ones are. Their errors are ErrUnavailable and retryable. Repeating the call
// with the same orders continues the work.
func (b *Bank) PayInOrder(ctx context.Context, who Caller, orders []Order) (iter.Seq2[Payment, error], error) {
	return b.payBatch(ctx, who, orders, func(ctx context.Context, who Caller, ts []client.Transfer) (sentBatch, error) {
		var parts []client.Part
		for i := range ts {
			parts = appendParts(parts, &ts[i])
		}
		capped := cappedPayees(ctx, b.client, parts)
		return sendInOrder(who, ts, capped, func(round []client.Transfer) (sentBatch, error) { return b.sendTogether(ctx, who, round) }), nil
	})
}

// sendInOrder sends transfers in rounds. capped is as in Sequence.
func sendInOrder(who Caller, ts []client.Transfer, capped map[client.Account]bool, send func([]client.Transfer) (sentBatch, error)) sentBatch {
	rounds, waitsFor := planRounds(ts, capped)
	all := sentBatch{results: make([]client.Result, len(ts))}
	// open has, for each transfer without an outcome, the one that was sent and is the cause.
	open, openRounds := make([]*client.Result, len(ts)), 0
	var lastOpen *client.Result
	for _, round := range rounds {
		var positions []int
		var transfers []client.Transfer
		for _, i := range round {
			for _, earlier := range waitsFor[i] {
				open[i] = cmp.Or(open[i], open[earlier])
			}
			if open[i] == nil && openRounds == maxOpenRounds {
				open[i] = lastOpen
			}
			if open[i] != nil {
				all.results[i] = heldBack(who, &ts[i], open[i])
			} else {
				positions, transfers = append(positions, i), append(transfers, ts[i])
			}
		}
		if len(transfers) == 0 {
			continue
		}
		sent, err := send(transfers)
		all.unconfirmed = cmp.Or(all.unconfirmed, sent.unconfirmed)
		before := lastOpen
		for n, i := range positions {
			r := &all.results[i]
			if err != nil { // the client was closed, but the earlier rounds must be reported
				*r = client.Result{Transfer: ts[i], Outcome: client.Unknown, Detail: err.Error()}
			} else {
				*r = sent.results[n]
			}
			if r.Outcome != client.Committed && r.Outcome != client.Aborted && (r.Outcome == client.Unknown || !isInvalid(r.Err())) {
				open[i] = r
				if !r.FailedFast {
					lastOpen = r
				}
			}
		}
		if lastOpen != before {
			openRounds++
		}
	}
	return all
}

// planRounds puts each transfer in the first round after those of all that it waits for.
func planRounds(ts []client.Transfer, capped map[client.Account]bool) (rounds, waitsFor [][]int) {
	sequence := Sequence{Capped: capped}
	var parts []client.Part
	waitsFor, roundOf := make([][]int, len(ts)), make([]int, len(ts))
	for i := range ts {
		parts = appendParts(parts[:0], &ts[i])
		for _, c := range ts[i].Conditions {
			parts = append(parts, client.Part{From: c.Account}) // it depends on that balance as on a payer's
		}
		waitsFor[i] = sequence.Add(parts...)
		for _, earlier := range waitsFor[i] {
			roundOf[i] = max(roundOf[i], roundOf[earlier]+1)
		}
		if roundOf[i] == len(rounds) {
			rounds = append(rounds, nil)
		}
		rounds[roundOf[i]] = append(rounds[roundOf[i]], i)
	}
	return rounds, waitsFor
}

// heldBack returns the result of a transfer that is not sent because another has no outcome.
func heldBack(who Caller, t *client.Transfer, cause *client.Result) client.Result {
	r := client.Result{Transfer: *t, Outcome: client.Unavailable}
	why := "has no outcome yet. Send the same batch again"
	if cause.Cause == client.CauseUnauthorised {
		r.Cause, why = cause.Cause, "is "+cause.Detail
	}
	id := cause.Transfer.Note.SentID(who.Owner, cause.Transfer.ID.String())
	r.Detail = fmt.Sprintf("the transfer was not sent, because transfer %s of this ordered batch %s", id, why)
	return r
}
