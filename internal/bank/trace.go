package bank

import (
	"cmp"
	"context"
	"sync"

	"raftbank/api"
	"raftbank/client"
	"raftbank/internal/serverapi/opsapi"
)

// Trace is an operator's view of a key: what the leaders know, and what every server has applied.
// Unlike a Payment, it can be that of a hold, or be incomplete because a cluster is silent.
type Trace struct {
	// Record has the outcome "held" or "ended" for a hold, because placing one commits no payment.
	Record client.TransferRecord
	Logs   opsapi.Explain

	// Parts are those of Record. If it has none, there is one with what the servers' logs know,
	// which may be nothing.
	Parts  []Part
	Total  []client.Money // unless the payment is aborted
	Others [][]Part       // the parts of Record.Others

	Details Details
	SentID  string // see Caller.VisibleSentID

	Refunds Refunds

	Conditions []StoredCondition
}

// Trace asks the leaders and all servers about a key. It is not for callers with an owner.
// Errors: client.ErrClosed; *ForbiddenError. That of an incomplete record is in Record.Error.
func (b *Bank) Trace(ctx context.Context, who Caller, key client.ID) (t Trace, err error) {
	if err := who.needBankWide(rightRead); err != nil {
		return t, err
	}
	var wg sync.WaitGroup
	wg.Go(func() { t.Logs, _ = b.client.Explain(ctx, key) }) // GetTransfer reports a closed client too
	t.Record, err = partialRecord(ctx, b.client, key)
	wg.Wait()

	r := &t.Record
	r.Outcome = cmp.Or(holdOutcome(r.Shards), r.Outcome)
	note := client.ParseNote(r.Text)
	t.Details = storedDetails(client.ParseNote(r.Text), r.Terms)
	t.SentID = who.VisibleSentID(&note, key.String())
	t.Parts = b.namedParts(ctx, r.Parts)
	t.Conditions = b.namedConditions(ctx, r.Conditions)
	if t.Parts == nil {
		t.Parts = []Part{b.loggedPart(ctx, r, &t.Logs)}
	}
	if r.Outcome == client.Committed || r.Outcome == client.Undecided {
		t.Total = client.TotalOf(r.Parts)
	}
	for i := range r.Others {
		t.Others = append(t.Others, b.namedParts(ctx, r.Others[i].Parts))
	}
	if canHaveRefunds(r.Outcome, r.RefundOf) {
		t.Refunds, _ = b.refundsOf(ctx, who, key, r.Parts) // Refunds.Unknown reports an outage
	}
	return t, err
}

// AdjustedHold returns the key of the hold if the trace is that of an accepted adjustment, and otherwise "".
func (t *Trace) AdjustedHold() string {
	for _, s := range t.Record.Shards {
		if t.Record.Outcome == client.NotFound && len(s.Entries) > 0 && s.Entries[0].Kind == "hold-adjust" {
			return s.Hold
		}
	}
	return ""
}

// holdOutcome returns "held" or "ended" if the rows are those of a hold, and otherwise "".
func holdOutcome(shards []api.ShardTransfer) (outcome client.Outcome) {
	for _, s := range shards {
		for _, e := range s.Entries {
			switch e.Kind {
			case "hold":
				outcome = "held"
			case "hold-end":
				outcome = "ended"
			}
		}
	}
	return outcome
}

// loggedPart completes a record without parts from the servers' logs, and returns its first part.
func (b *Bank) loggedPart(ctx context.Context, r *client.TransferRecord, logs *opsapi.Explain) (p Part) {
	for _, s := range logs.Servers {
		for _, e := range s.Entries {
			if r.From == "" {
				r.From, r.To = e.From, e.To
				r.Amount = e.Amount
			}
			if e.From == r.From && e.To == r.To {
				p.Currency = client.Currency(e.Currency)
			}
		}
	}
	name := func(number string) string {
		if a, err := client.ParseAccount(number); err == nil && a != 0 {
			return b.name(ctx, a)
		}
		return number
	}
	p.From, p.To = name(r.From), name(r.To)
	p.Amount.Units, _ = client.ParseAmount(r.Amount) // a cancelled key has none
	return p
}
