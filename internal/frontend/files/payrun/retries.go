package payrun

// This file follows the chains of refused lines, and chooses those that Options.Retry sends. The
// package's documentation has the argument.

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"time"

	"raftbank/client"
	"raftbank/internal/bank"
	"raftbank/internal/frontend/cli/exit"
	"raftbank/internal/frontend/files/payfile"
	"raftbank/internal/text/human"
)

// retryOfKey is the key of the metadata that gives a retry's first id, so that a search finds it.
const retryOfKey = "retry_of"

// retryFindings is what a plan has found out about refused lines.
type retryFindings struct {
	begun       bool        // the id of some line or position of the batch is used
	started     time.Time   // when the batch wrote its marker; zero unless it has refused a line since
	allowed     bool        // the lines that this run sends can be retried; set by Begin
	taken       int         // refused lines that this run sends again
	overtakes   bool        // one of those has not timed out, so a history has gone on without it
	shifted     bool        // one of those is not the line that was refused in its place
	beyond      []client.ID // the refused positions that no line has, or only one with an amount of zero
	unsent      bool        // some valid line has not been sent under any id
	edits       edits
	renumbering renumbering
	old         oldFindings
	local       bool // some line's chain begins with an id that is its batch's own
}

// These are the reasons for which --retry does not take a refused line.
const (
	barCancelled = "its id was cancelled. If an earlier release wrote the line to a rejected file, pay it from there"
	barConflict  = "another run sent a different version of it, and may have paid that"
	barUndone    = "its batch was undone"
	barUnmarked  = "its batch began with --unchanged or with raftbank 0.7.0 or older, or another batch refused it. " +
		"Pay it from its rejected file if it has one, and otherwise with raftbank transfer"
)

// refusedChain is a line whose first id has been refused.
type refusedChain struct {
	*line
	chain  *bank.Chain
	first  *client.Known   // the look-up of the line under its first id
	stated client.Transfer // as the file has it; line.transfer may be in an earlier release's form
}

// firstID returns the id with which the line's chain begins.
func (p *line) firstID() client.ID { return cmp.Or(p.attempt.First, p.transfer.ID) }

// isAttempt reports whether the line is sent, or was paid, under a later id than its first.
func (p *line) isAttempt() bool { return p.attempt.Number > 0 && p.transfer.ID == p.attempt.ID() }

// hasGlobalID reports whether the line's chain begins with the bank-wide id in its id column.
func (p *line) hasGlobalID() bool {
	id, err := client.TransferID(p.ID)
	return err == nil && id == p.firstID()
}

// hasSharedID reports whether the line's chain begins with an id that any batch would give it.
func (p *line) hasSharedID() bool {
	return p.ID != "" && (p.firstID() == bank.FileID(payfile.Key(p.ID)) || p.hasGlobalID())
}

// matches reports whether the line has the accounts, the amount and the terms of a transfer.
func (p *line) matches(t *client.Transfer) bool {
	return p.refusal == nil && sameTransfer(t, &p.transfer)
}

// retryUnder makes the line the transfer of an attempt.
func (p *line) retryUnder(a bank.Attempt) {
	p.attempt = a
	p.transfer.ID = a.ID()
	p.transfer.Note.ID = ""
	first := a.First.String()
	if p.hasGlobalID() {
		first = p.ID
	}
	p.transfer.Note.Metadata = map[string]string{retryOfKey: first}
	p.noteLineID()
}

// applyOwn records what is known under the first ids of lines, and follows the refused ones. forms
// has the lines as they were looked up.
func (r *Run) applyOwn(ctx context.Context, lines []*line, forms []client.Transfer, known []client.Known) error {
	var refused []refusedChain
	var firsts []bank.Attempt
	for i, p := range lines {
		k, stated := &known[i], p.transfer
		p.transfer = forms[i]
		r.plan.retries.begun = r.plan.retries.begun || bank.IsUsed(*k)
		// The look-up of an invalid line finds nothing, even if its id is used up.
		if cmp.Or(k.Other, &k.Result).Outcome == client.Aborted || p.isInvalid() && k.Other == nil {
			refused = append(refused, refusedChain{line: p, first: k, stated: stated})
			firsts = append(firsts, bank.Attempt{First: p.transfer.ID})
		} else {
			r.applyKnown(p, k)
		}
	}
	chains, err := r.bank.files.Follow(ctx, firsts)
	if err != nil {
		return err
	}
	var paid, unpaid []refusedChain
	var undecided []*line
	for i, p := range refused {
		p.chain = &chains[i]
		p.attempt = p.chain.Attempt
		r.plan.retries.begun = r.plan.retries.begun || p.attempt.Number > 0
		switch {
		case p.attempt.Number == 0:
			r.applyKnown(p.line, p.first)
		case p.chain.Paid():
			paid = append(paid, p)
		case p.chain.Sent != nil:
			r.reopen(p)
			undecided = append(undecided, p.line)
		default:
			unpaid = append(unpaid, p)
		}
	}
	return cmp.Or(r.applyRetried(ctx, paid), r.applyUndecided(ctx, undecided), r.applyRefused(ctx, unpaid))
}

// reopen prepares a refused line for the attempt that its chain has reached.
func (r *Run) reopen(p refusedChain) {
	p.transfer = p.stated
	p.retryUnder(p.chain.Attempt)
	if at := p.chain.Refusal.Already; at.After(r.plan.last) {
		r.plan.last = at
	}
}

// applyUndecided looks up attempts that have begun. Only the same content can continue one.
func (r *Run) applyUndecided(ctx context.Context, lines []*line) error {
	known, err := r.bank.transfers.LookUp(ctx, transfersOf(lines))
	for i := range known {
		r.applyKnown(lines[i], &known[i])
	}
	return err
}

// applyRetried records the lines whose chains have paid. Each must be what was paid.
func (r *Run) applyRetried(ctx context.Context, lines []refusedChain) error {
	ids := make([]client.ID, len(lines))
	for i, p := range lines {
		ids[i] = p.firstID()
	}
	taken, err := r.bank.files.Taken(ctx, ids)
	if err != nil {
		return err
	}
	for i, p := range lines {
		paid := p.chain.Sent
		if sameTransfer(&p.stated, &paid.Transfer) {
			p.transfer = p.stated
		}
		p.paidByOldFile = !taken[i] && !r.o.Retry
		if p.matches(&paid.Transfer) || r.standsForCorrection(p) {
			r.applyPaid(ctx, p.line, p.chain)
		} else {
			r.noteChanged(p.line, paid)
			r.plan.exposure.vague = true // notePaid sees only the refusal of its first id
		}
	}
	return nil
}

// applyRefused takes the lines that this run retries, and records the others as refused.
func (r *Run) applyRefused(ctx context.Context, lines []refusedChain) error {
	if err := r.findBars(ctx, lines); err != nil {
		return err
	}
	f := &r.plan.retries
	for _, p := range lines {
		last := *p.chain.Refusal
		isLast := p.matches(&last.Transfer)
		differs := p.first.Other != nil && !isLast
		switch {
		case r.skips(p.line) && !r.reversing: // as if it had been deleted
			f.beyond = append(f.beyond, p.firstID())
		case p.bar == "" && r.takes(last.Reason):
			f.shifted = f.shifted || differs
			if r.numbering.usesColumn() && (differs || p.chain.Blank) {
				f.renumbering.suspect(p.line)
			}
			r.reopen(p)
		case differs && p.bar != "" && !p.chain.Blank:
			r.noteChanged(p.line, &last)
		default:
			r.noteEdit(p, differs)
			if p.first.Other == nil && !isLast {
				r.applyKnown(p.line, p.first)
			} else {
				last.Transfer = p.transfer
				r.applyKnown(p.line, &client.Known{Result: last})
			}
		}
	}
	return nil
}

// takes reports whether the run retries a line that has no bar, and counts it if so.
func (r *Run) takes(refusal client.Reason) bool {
	overtakes := refusal != client.ReasonTimedOut
	if !r.o.Retry || overtakes && r.waitsForRetries() {
		return false
	}
	f := &r.plan.retries
	f.taken++
	f.overtakes = f.overtakes || overtakes
	return true
}

// findBars sets line.bar for the refused lines that must never be retried.
func (r *Run) findBars(ctx context.Context, lines []refusedChain) error {
	if len(lines) == 0 {
		return nil
	}
	refusals := make([]client.Transfer, len(lines))
	ids := make([]client.ID, len(lines))
	for i, p := range lines {
		refusals[i] = p.chain.Refusal.Transfer
		ids[i] = p.firstID()
	}
	starts, err := r.bank.files.StartTimes(ctx, r.batch, bank.RetryIDs, refusals)
	if err != nil {
		return err
	}
	undone, err := r.bank.files.UndoneAt(ctx, append(ids, r.batch.ID(0)))
	if err != nil {
		return err
	}
	r.plan.retries.started = starts[0]
	unoffered, err := r.isUnofferedTrial(ctx)
	if err != nil {
		return err
	}
	for i, p := range lines {
		refusal := p.chain.Refusal
		// A line that has been retried before is known to be paid in no other way than by its chain.
		early := starts[i].IsZero() || p.attempt.Number == 1 && refusal.Already.Before(starts[i])
		p.refusedElsewhere = early && p.attempt.Number == 1 && p.hasGlobalID() && (r.marked.IsZero() || refusal.Already.Before(r.marked))
		switch {
		case !undone[i].IsZero() || !undone[len(lines)].IsZero():
			p.bar = barUndone
		case early && (!unoffered || !p.Founding()):
			p.bar = barUnmarked
		case refusal.Reason == client.ReasonCancelled:
			p.bar = barCancelled
		}
	}
	return nil
}

// replanIfHistory makes the plan again if it has retried lines before the file turned out to be a history.
func (r *Run) replanIfHistory(ctx context.Context) error {
	if !r.plan.retries.overtakes || !r.waitsForRetries() || r.plan.lookUpErr != nil {
		return nil
	}
	r.o.HoldBack = true
	return r.findPlan(ctx, r.numbering, nil)
}

// followGaps examines the refused positions that no line has. A retry may have paid them.
func (r *Run) followGaps(ctx context.Context, firsts []bank.Attempt) error {
	chains, err := r.bank.files.Follow(ctx, firsts)
	for _, c := range chains {
		if c.Sent != nil {
			r.plan.removed++
		} else {
			r.plan.retries.beyond = append(r.plan.retries.beyond, c.First)
		}
	}
	return err
}

// checkBegun refuses to retry a batch that does not exist, because that would pay the whole file.
func (r *Run) checkBegun(ctx context.Context) error {
	if !r.o.Retry || !r.isNew() || r.isPlayMoney() { // the bank has no record of play money that was invalid
		return nil
	}
	marked, err := r.bank.files.HasRetryIDs(ctx, r.batch)
	if err != nil {
		return r.lookUpFailed(ctx, exit.From(err))
	}
	if marked {
		return nil
	}
	return exit.Usagef("the bank has no record of a batch %s, so there is nothing to retry; nothing was sent", r.batch.Name).
		Hint("pass the batch name that the first run printed. By default, a batch is named after its file")
}

// markRetryIDs records that the refused lines of a new batch can be retried. It must precede the
// batch's other records, because a batch that has some without this one counts as an older release's.
func (r *Run) markRetryIDs(ctx context.Context) (err error) {
	f := &r.plan.retries
	f.allowed = true
	unmarked := r.isPlayMoney() && !r.numbering.usesColumn() // see isUnofferedTrial
	begun := f.begun && !r.numbering.isShared() || !r.marked.IsZero()
	switch {
	case f.taken > 0:
	case begun && unmarked:
		return nil
	case begun:
		f.allowed, err = r.bank.files.HasRetryIDs(ctx, r.batch)
		return err
	case unmarked && (r.isCasual() || r.o.Demo) && r.file.Retries == 0 && !r.isHistory():
		return nil // a user who is trying out the bank should see only transfers in datastore
	}
	return r.bank.files.Start(ctx, r.batch, bank.RetryIDs)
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

// useUpInvalid records a refusal that would leave the line's id unused, so that the corrected line
// needs a retry like any other. If ok is false, the result is that of the line.
func (r *Run) useUpInvalid(ctx context.Context, p *line) (result client.Result, ok bool) {
	if !p.isInvalid() || p.missing() || r.isCasual() || r.o.Demo || r.plan.lookUpErr != nil {
		return result, true
	}
	result, _ = r.bank.transfers.RefuseMissing(ctx, p.transfer) // the result has the error
	return result, result.Outcome == client.Aborted
}

// withOwnReason restores the reason that useUpInvalid has hidden, if the line is still invalid.
func (p *line) withOwnReason(refusal client.Result) client.Result {
	hidden := refusal.Reason == client.ReasonNoAccount || refusal.Reason == client.ReasonCancelled
	switch {
	case !hidden || !p.isInvalid() || p.missing():
	case p.refusal != nil:
		refusal.Reason = p.refusal.Reason
	case p.transfer.From == p.transfer.To:
		refusal.Reason = client.ReasonSameAccount
	default:
		refusal.Reason = client.ReasonBadAmount
	}
	return refusal
}

// noteRetries says which lines the run retries.
func (r *Run) noteRetries() {
	if n := r.plan.retries.taken; n > 0 {
		r.host.Notef("retrying %s", human.Plural(n, "refused line"))
	}
}

// retryAdvice returns the step that pays the refused lines. passTimeouts is as Options.PassTimeouts.
func (r *Run) retryAdvice(passTimeouts bool) string {
	purpose := "to pay the refused lines"
	if passTimeouts {
		purpose += " out of order"
	}
	return purpose + ", correct them in the file if necessary, and run: " + r.host.RetryCommand(passTimeouts)
}
