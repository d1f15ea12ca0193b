package payrun

// This file decides how the rejected file offers each refused line.

import (
	"context"
	"errors"

	"raftbank/client"
	"raftbank/internal/bank"
	"raftbank/internal/frontend/files/payfile"
	"raftbank/internal/serverapi/errcode"
)

// These are the reasons for writing a line only as a comment.
const (
	heldConflict  = "another run sent a different version of this line, and may have paid it"
	heldCancelled = "it was cancelled, and this file would pay it under a new id"
	heldElsewhere = "another batch may have refused and retried this id; check that before you pay it"
	heldPaid      = "another run has fixed and paid it"
	heldUnchecked = "the bank could not be asked about it; run the original file again with its --batch and a new --rejected file"
)

// offer is how the rejected file has a line.
type offer struct {
	retry payfile.RetryID // zero: the line is identified by the batch that NextAttempt names
	held  string          // why the line is only a comment; "": it can be paid
}

// offers makes the offers of one run.
type offers struct {
	run      *Run
	asked    bool  // retryIDs has been read since the first refusal
	retryIDs bool  // see markRetryIDs
	failed   error // the first failed request; no more are made, because each would wait as long

	withID, withoutID int              // the offers so far; withoutID counts no comments
	elsewhere         payfile.Problems // lines with heldElsewhere that Review could not foresee
	unchecked         int              // lines with heldUnchecked
	held              int              // lines that are only comments, for any reason
}

// make returns the offer for a refused line.
func (o *offers) make(ctx context.Context, p *line) offer {
	x := o.identify(ctx, p)
	switch reason := p.refused.Reason; {
	case reason == client.ReasonIDConflict:
		x.held = heldConflict
	case reason == client.ReasonCancelled:
		x.held = heldCancelled
	case p.refusedElsewhere:
		x.held = heldElsewhere
	case x.held == heldElsewhere:
		o.elsewhere.Add(p.Line, p.ID)
	case x.held == "" && errcode.Of(reason).MayBeUnrecorded() && !p.missing() && !p.isRetry():
		x.held = o.useUp(ctx, p)
	}
	if x.held != "" {
		o.held++
	}
	if x.held == heldUnchecked {
		o.unchecked++
	}
	if !x.retry.IsZero() {
		o.withID++
	} else if x.held == "" {
		o.withoutID++
	}
	return x
}

// identify gives a line its retry id, unless an older release may have offered it without one.
func (o *offers) identify(ctx context.Context, p *line) offer {
	if p.isRetry() {
		return offer{retry: payfile.RetryID{First: p.attempt.First, Attempt: p.attempt.Number + 1}}
	}
	r, claim := o.run, bank.Unclaimed
	if !o.asked {
		// A run that began the batch at the same time may have marked it since Check.
		o.retryIDs, o.failed = r.bank.files.HasRetryIDs(ctx, r.batch)
		o.asked = true
	}
	switch {
	case o.failed != nil:
	case p.hasGlobalID() && p.finishedAt.IsZero() && p.attempt.Number == 0: // unused before this run, so unclaimed
	case p.hasGlobalID(): // batches of either kind can share the line, so it is decided by itself
		retried := bank.NewFileBatch(NextAttempt(r.batch.Name)).KeyID(payfile.Key(p.ID))
		claim, o.failed = r.bank.files.RetryClaim(ctx, r.batch, p.firstID(), retried)
	case r.numbering == byFileID: // no release has offered such a line without a retry id
	case !o.retryIDs:
		claim = bank.OwnClaim
	}
	switch {
	case o.failed != nil:
		return offer{held: heldUnchecked}
	case claim == bank.OtherClaim:
		return offer{held: heldElsewhere}
	case claim == bank.OwnClaim:
		return offer{}
	}
	return offer{retry: payfile.RetryID{First: p.firstID(), Attempt: max(1, p.attempt.Number)}}
}

// useUp records a refusal that left the line's id unused, so that neither the corrected line nor
// another one can take that id in the original file. It returns offer.held.
func (o *offers) useUp(ctx context.Context, p *line) string {
	_, err := o.run.bank.transfers.Cancel(ctx, p.transfer.ID)
	switch {
	case err == nil:
		return ""
	case errors.Is(err, client.ErrCommitted):
		return heldPaid
	}
	o.failed = err
	return heldUnchecked
}

// withOwnReason restores the reason that useUp has hidden, if the line is still invalid. Otherwise the
// line would count as cancelled, and no later rejected file would offer it.
func (p *line) withOwnReason(refusal client.Result) client.Result {
	switch {
	case refusal.Reason != client.ReasonCancelled || !p.isInvalid() || p.missing():
	case p.refusal != nil:
		refusal.Reason = p.refusal.Reason
	case p.transfer.From == p.transfer.To:
		refusal.Reason = client.ReasonSameAccount
	default:
		refusal.Reason = client.ReasonBadAmount
	}
	return refusal
}
