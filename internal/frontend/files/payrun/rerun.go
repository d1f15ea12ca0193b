package payrun

import (
	"cmp"
	"fmt"

	"raftbank/internal/frontend/cli/exit"
	"raftbank/internal/text/human"
)

// CheckRerun refuses a file that was run before, unless the user named the batch. Resuming cannot
// be distinguished from paying again: next month's payroll may be this month's with one more line,
// and only that line would be paid. Call it after Check.
func (r *Run) CheckRerun() error {
	if err := cmp.Or(r.checkStillPaid(), r.checkAgain(), r.checkChangedIDs()); err != nil {
		return err
	}
	open, removed, last := r.linesLeft(), r.plan.removed, r.plan.last
	if last.IsZero() && r.numbering != byFileID { // with other ids, the same name is next month's file
		last = r.marked
	}
	if removed > 0 && r.plan.open+r.summary.AlreadyAborted > 0 { // a line in the place of a refused one would count as refused
		return r.refuseRemoved()
	}
	if err := cmp.Or(r.checkUndone(), r.checkFinished()); err != nil || r.onlyRetries() {
		return err
	}
	exempt := r.o.BatchGiven || r.o.Again || r.o.GlobalIDs || r.o.Unchanged
	if !exempt && r.plan.open > 0 && !r.repeats.named.IsZero() {
		return r.refuseCopy("%s was run with the same payments under a named batch on %s; nothing was sent", r.o.Name, timeText(r.repeats.named))
	}
	if r.o.BatchGiven || r.numbering == byGlobalID || r.o.Unchanged || last.IsZero() {
		return nil
	}
	committed := r.summary.AlreadyCommitted
	text := fmt.Sprintf("%s was run before, on %s: %s committed", r.batch.Name, timeText(last), human.Count(committed))
	// Invalid lines are refused without a request, so the bank has no record of them.
	if refused := r.summary.Total - committed - open; refused > 0 {
		text += fmt.Sprintf(", %s refused", human.Count(refused))
	}
	switch g := &r.repeats; {
	case open == 0 && r.isCasual():
		return exit.Usagef("%s; nothing was sent", text).Steps("to pay it again, run: " + r.newBatchCommand())
	case open == 0:
		return r.refuseFinished(text + "; nothing was sent")
	case !g.overtaken.IsZero():
		return exit.Usagef("%s, %s left. But %s, and may have paid those; nothing was sent now", text, human.Count(open), g.overtakenText()).
			Steps("to " + r.payAgain())
	}
	return exit.Usagef("%s, %s left; nothing was sent now", text, human.Count(open)).Steps(
		"to send the remaining lines, run: "+r.resumeCommand(),
		"to "+r.payAgain())
}

// checkAgain refuses --again without a batch name, with which a script that repeats a failed command
// would pay the file every time.
func (r *Run) checkAgain() error {
	if !r.o.Again || r.o.BatchGiven || r.isTrial() {
		return nil
	}
	r.plan.exposure.vague = true // this run has a batch of its own, so it knows of no other
	return exit.Usagef("--again needs --batch NAME, so that repeating the command pays nothing twice; nothing was sent").Steps(
		"to pay the file once, or to finish an earlier run, omit --again",
		"to "+r.payAgain())
}

// refuseFinished returns the error for a batch that has sent every line.
func (r *Run) refuseFinished(message string) error {
	first := "to see its result, run: " + r.resumeCommand()
	if r.summary.AlreadyCommitted < r.summary.Total {
		first = r.retryAdvice(false)
	}
	return exit.Usagef("%s", message).Steps(first, "to "+r.payAgain())
}

// checkFinished refuses --again for a batch that has nothing left to send. Its user expects payments.
func (r *Run) checkFinished() error {
	if !r.o.Again || !r.o.BatchGiven || r.plan.done == 0 || r.linesLeft() > 0 {
		return nil
	}
	counts := fmt.Sprintf("%s committed, %s refused; nothing was sent",
		human.Count(r.summary.AlreadyCommitted), human.Count(r.summary.Total-r.summary.AlreadyCommitted))
	if r.onlyRetries() || r.o.GlobalIDs {
		return exit.Usagef("the lines of this file pay once in any batch, and all have been sent: %s", counts).
			Steps("to see its result, run: " + r.resumeCommand())
	}
	return r.refuseFinished(fmt.Sprintf("batch %s has already finished: %s", r.batch.Name, counts))
}

// refuseRemoved returns the error for a file that has fewer lines than its batch has sent.
func (r *Run) refuseRemoved() error {
	if r.onlyRetries() {
		return exit.Usagef("batch %s has paid %s without a retry_id, which may be in %s too; nothing was sent",
			r.batch.Name, human.Plural(r.plan.removed, "line"), r.o.Name).
			Hint("if those were other payments, run: %s", r.host.Command(nextAttempt(r.batch.Name)))
	}
	if r.isCasual() {
		return r.refuseEdited()
	}
	return exit.Usagef("batch %s sent %s beyond the end of %s: lines have been removed, so others would be paid again; nothing was sent",
		r.batch.Name, human.Plural(r.plan.removed, "line"), r.o.Name).
		Hint("restore the original lines, including refused ones, and add new lines at the end%s. To %s", r.skippedAdvice(), r.payAgain())
}

// isPlayMoney reports whether the file has only numbered accounts, and those have no currency.
func (r *Run) isPlayMoney() bool { return r.plan.numbered && r.o.Topology.Currency == 0 }

// isTrial reports whether no real money moves.
func (r *Run) isTrial() bool { return r.isPlayMoney() || r.o.Demo }

// isCasual reports whether the file has play money and no batch name. Its user is trying out the bank,
// and usually edits the file in order to send all of it again.
func (r *Run) isCasual() bool { return r.isPlayMoney() && !r.o.BatchGiven && !r.o.GlobalIDs }

// refuseEdited returns the short error for a casual file that was edited after its run.
func (r *Run) refuseEdited() error {
	e := exit.Usagef("%s has changed since it was run; nothing was sent", r.o.Name)
	e.Brief = true
	again := "to " + r.payAgain()
	if r.plan.unfinished == 0 {
		return e.Steps(again)
	}
	// The bank cannot tell lines that were added later from those that a run did not reach.
	return e.Steps("if that run did not finish, undo the changes and continue it: "+r.resumeCommand(), again)
}
