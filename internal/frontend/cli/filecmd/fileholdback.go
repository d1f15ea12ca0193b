package filecmd

import (
	"fmt"

	"raftbank/client"
	"raftbank/internal/frontend/cli/exit"
	"raftbank/internal/text/human"
)

// withheldText returns the end of an error message that counts the withheld lines, or "".
func (r *fileRun) withheldText() string {
	if r.result.Withheld == 0 {
		return ""
	}
	return fmt.Sprintf("; %s not sent, to keep the order of the statements", human.Plural(r.result.Withheld, "later line"))
}

// awaitRetries returns the error of a history in which lines have timed out. refused
// counts the refusals for any reason.
func (r *fileRun) awaitRetries(refused int) error {
	reasons := "and every refusal is timed_out"
	if others := refused - r.result.TimedOut; others > 0 {
		reasons = human.Count(others) + " of them for another reason than timed_out"
	}
	steps := r.retrySteps()
	return exit.Errorf(client.CodeRefused, "%s aborted, %s%s", human.Plural(refused, "transfer"), reasons, r.withheldText()).
		Steps(steps[0], steps[1:]...)
}

// retrySteps says how to pay the lines that have timed out, and then those that wait for them.
func (r *fileRun) retrySteps() []string {
	// The bank knows only of a retry from a rejected file, so any other payment needs this command.
	passing := *r
	passing.args.HoldBack = choice{given: true}
	passing.args.Rejected = ""
	byHand := "if you have paid a timed_out line in another way, delete it from the rejected file before you run that. " +
		"Once every timed_out line is paid, send the later lines with: " + passing.resumeCommand()
	switch {
	case r.args.Rejected == "":
		writing := *r
		writing.args.Rejected = "refused.csv"
		return []string{byHand, "to write the refused lines to a file for a retry, run: " + writing.resumeCommand()}
	case r.result.Comments == r.result.Refused:
		return []string{byHand, fmt.Sprintf("the comments in %s say why these lines cannot be retried from it", r.args.Rejected)}
	}
	retry := "to pay the refused lines, run: " + r.RejectedCommand()
	if r.result.WithoutRetryID == 0 {
		return []string{byHand, retry, "then, to continue, run: " + r.resumeCommand()}
	}
	return []string{byHand, retry, "this batch has no retry ids, so it will still report those lines as refused. Once they are paid, run: " + passing.resumeCommand()}
}
