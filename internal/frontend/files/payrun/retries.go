package payrun

// This file follows the chains of refused lines. The package's documentation has the argument.

import (
	"cmp"
	"context"
	"errors"
	"fmt"

	"raftbank/client"
	"raftbank/internal/bank"
	"raftbank/internal/frontend/files/payfile"
	"raftbank/internal/text/human"
)

// retryOfKey is the key of the metadata that gives a retry's first id, so that a search finds it.
const retryOfKey = "retry_of"

// retryFindings is what a plan has found out about refused lines.
type retryFindings struct {
	begun    bool             // the id of some line or position of the batch is used
	paid     int              // lines that a retry has paid
	replaced payfile.Problems // see line.replaced
	origin   originFindings
	local    bool // some line's chain begins with an id that is its batch's own

	correctable int // changed lines that the batch has refused, and that no retry has paid
}

// isRetry reports whether the line has a retry id.
func (p *line) isRetry() bool { return !p.Retry.IsZero() }

// onlyRetries reports whether every line has a retry id, so that no id depends on the batch.
func (r *Run) onlyRetries() bool { return r.file.Retries > 0 && r.file.Retries == r.file.Entries }

// isRejectedFile reports whether --rejected has written the file, or some of its lines.
func (r *Run) isRejectedFile() bool { return r.file.Retries > 0 || r.file.Origin.Batch != "" }

// firstID returns the id with which the line's chain begins.
func (p *line) firstID() client.ID { return cmp.Or(p.attempt.First, p.transfer.ID) }

// hasGlobalID reports whether the line's chain begins with the bank-wide id in its id column.
func (p *line) hasGlobalID() bool {
	id, err := client.TransferID(p.ID)
	return err == nil && id == p.firstID()
}

// hasSharedID reports whether the line's chain begins with an id that any batch would give it.
func (p *line) hasSharedID() bool {
	return p.ID != "" && (p.firstID() == bank.FileID(payfile.Key(p.ID)) || p.hasGlobalID())
}

// retryUnder makes a line with a retry id the transfer of an attempt.
func (p *line) retryUnder(a bank.Attempt) {
	p.attempt = a
	p.transfer.ID = a.ID()
	first := a.First.String()
	if p.hasGlobalID() {
		first = p.ID
	}
	p.transfer.Note.Metadata = map[string]string{retryOfKey: first}
}

// lookUpRetries chooses the attempt of each line with a retry id, and records any outcome.
func (r *Run) lookUpRetries(ctx context.Context, lines []*line) error {
	from := make([]bank.Attempt, len(lines))
	for i, p := range lines {
		from[i] = p.attempt
	}
	chains, err := r.bank.files.Follow(ctx, from)
	if err != nil {
		return err
	}
	var sent, refused []*line
	var refusals []client.Result
	for i, p := range lines {
		c := &chains[i]
		p.retryUnder(c.Attempt)
		switch {
		case c.Paid():
			r.applyPaid(ctx, p, c)
		case c.Sent != nil:
			sent = append(sent, p)
		case c.Number > p.Retry.Attempt:
			refused = append(refused, p)
			refusals = append(refusals, *c.Refusal)
		}
	}
	// An unfinished attempt can be continued only with the same content.
	known, err := r.bank.transfers.LookUp(ctx, transfersOf(sent))
	if err != nil {
		return err
	}
	for i, p := range sent {
		r.applyKnown(p, &known[i])
	}
	return r.keepRefused(ctx, refused, refusals)
}

// keepRefused takes lines back to their last refusals, unless those precede the batch. As with any
// other line, continuing a batch must not pay what it has refused: the user may have paid that by hand.
func (r *Run) keepRefused(ctx context.Context, lines []*line, refusals []client.Result) error {
	transfers := make([]client.Transfer, len(lines))
	for i := range refusals {
		transfers[i] = refusals[i].Transfer
	}
	starts, err := r.bank.files.StartTimes(ctx, r.batch, bank.RetryIDs, transfers)
	for i, start := range starts {
		if start.IsZero() || refusals[i].Already.Before(start) {
			continue
		}
		p := lines[i]
		p.attempt.Number--
		p.retryUnder(p.attempt)
		if p.refusal == nil { // otherwise Send refuses it again, with a better message
			r.applyKnown(p, &client.Known{Result: refusals[i]})
		}
	}
	return err
}

// applyOwn records what is known under the own ids of lines, unless a retry has paid them since.
func (r *Run) applyOwn(ctx context.Context, lines []*line, known []client.Known) error {
	var from []bank.Attempt
	var positions []int
	for i, p := range lines {
		k := &known[i]
		r.plan.retries.begun = r.plan.retries.begun || bank.IsUsed(*k)
		// The look-up of an invalid line finds nothing, even if its id is used up.
		refused := k.Result.Outcome == client.Aborted || p.isInvalid()
		if k.Other != nil { // only an id column shows that this is the same line, corrected
			refused = k.Other.Outcome == client.Aborted && r.numbering.usesColumn()
		}
		if refused {
			from = append(from, bank.Attempt{First: p.transfer.ID})
			positions = append(positions, i)
		} else {
			r.applyKnown(p, k)
		}
	}
	chains, err := r.bank.files.Follow(ctx, from)
	for n := range chains {
		c, i := &chains[n], positions[n]
		p := lines[i]
		p.attempt, p.blank = c.Attempt, c.Blank
		r.plan.retries.begun = r.plan.retries.begun || c.Number > 0
		if c.Paid() && c.Number > 0 {
			r.applyRetried(ctx, p, c, known[i].Other)
			continue
		}
		r.applyKnown(p, &known[i])
		// Once a line has been retried with its retry id, every batch can offer that same id.
		if c.Number == 1 && p.hasGlobalID() {
			p.refusedElsewhere = r.marked.IsZero() || cmp.Or(p.finishedAt, c.Refusal.Already).Before(r.marked)
		}
	}
	return err
}

// applyRetried records a line whose own id was refused, and then paid by a retry. The id alone does not
// show that this is the same line, so it must be the one that was refused or the one that was paid.
// other is the refusal, if the bank knows it to be that of another transfer.
func (r *Run) applyRetried(ctx context.Context, p *line, c *bank.Chain, other *client.Result) {
	switch {
	case p.matches(&c.Sent.Transfer):
	case other != nil:
		r.noteChanged(p, other, c.Sent)
		return
	case c.Blank:
		r.plan.doubts.moved.addUnproven(p)
	}
	r.applyPaid(ctx, p, c)
}

// matches reports whether the line has the accounts, the amount and the terms of a payment.
func (p *line) matches(paid *client.Transfer) bool {
	return p.refusal == nil && sameTransfer(paid, &p.transfer)
}

// applyPaid replaces a line with the payment that its chain has made, so that reports and reversals
// have the money that moved.
func (r *Run) applyPaid(ctx context.Context, p *line, c *bank.Chain) {
	paid := c.Sent.Transfer
	paid.Currency = cmp.Or(paid.Currency, client.Currency(r.o.Topology.Currency.String()))
	if !p.matches(&paid) {
		names := r.bank.client.Names(ctx, paid.From, paid.To)
		p.From, p.To = names[paid.From], names[paid.To]
		p.EffectiveDate, p.Overdraw = paid.EffectiveDate, paid.Overdraw
		p.named = true
		p.replaced = true
		amount := r.host.Money(paid.Amount.String(), paid.Currency)
		r.plan.retries.replaced.Add(p.Line, human.Transfer(p.From, p.To, amount)+termsBeside(&paid, &p.transfer))
	}
	p.transfer, p.refusal = paid, nil
	r.plan.retries.paid++
	r.applyKnown(p, &client.Known{Result: *c.Sent})
}

// noteRetried says which lines count as paid although this batch may not have paid them.
func (r *Run) noteRetried() {
	if n := r.plan.retries.paid; n > 0 {
		r.host.Notef("already paid from a rejected file: %s", human.Plural(n, "line"))
	}
	if replaced := &r.plan.retries.replaced; replaced.Count > 0 {
		r.host.Tellf("paid in another form than this file has, and not paid again: %s. The first is %v",
			human.Plural(replaced.Count, "line"), &replaced.First[0])
	}
}

// useUpEarlier must precede any use of a retry's id. If ok is false, the result is that of the line.
func (r *Run) useUpEarlier(ctx context.Context, p *line) (result client.Result, ok bool) {
	failed, err := r.bank.files.UseUpEarlier(ctx, p.attempt)
	switch {
	case err == nil:
		return result, true
	case errors.Is(err, client.ErrCommitted):
		return client.Result{Transfer: p.transfer, Outcome: client.Aborted, Reason: client.ReasonIDConflict}, false
	}
	detail := fmt.Sprintf("not sent, because the line's refused id could not be used up: %v", err)
	return client.Result{Transfer: p.transfer, Outcome: client.Unavailable, Shard: failed.Shard, Cause: failed.Cause, Detail: detail}, false
}

// markRetryIDs records that the refused lines of a new batch get retry ids. It must precede the
// batch's other records, because a batch that has some without this one counts as an older release's.
func (r *Run) markRetryIDs(ctx context.Context) error {
	// A user who is trying out the bank should see only transfers in datastore, and no markers.
	trial := r.isPlayMoney() && (r.isCasual() || r.o.Demo) && r.o.Rejected == "" && r.file.Retries == 0 && !r.isHistory()
	begun := r.plan.retries.begun && !r.numbering.isShared() || !r.marked.IsZero()
	if trial || begun {
		return nil
	}
	return r.bank.files.Start(ctx, r.batch, bank.RetryIDs)
}
