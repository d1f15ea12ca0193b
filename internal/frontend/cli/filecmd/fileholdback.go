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
	// The bank knows only of a retry, so any other payment needs this command.
	passing := *r
	passing.args.HoldBack = choice{given: true}
	passing.args.Retry = false
	byHand := "if you have paid every timed_out line in another way, send only the later lines with: " + passing.resumeCommand()
	return exit.Errorf(client.CodeRefused, "%s aborted, %s%s", human.Plural(refused, "transfer"), reasons, r.withheldText()).
		Steps(byHand, r.result.RefusalSteps...)
}
