package filecmd

import (
	"context"
	"fmt"

	"raftbank/client"
	"raftbank/internal/bank"
	"raftbank/internal/frontend/cli/exit"
	"raftbank/internal/frontend/files/payfile"
	"raftbank/internal/frontend/files/payrun"
	"raftbank/internal/frontend/report"
	"raftbank/internal/text/human"
)

// stateConflicts are the lines of a book whose accounts would not get the book's states.
type stateConflicts struct {
	kept    payfile.Problems // the account keeps another block
	refused payfile.Problems
}

// checkStates adds the conflicts of some lines to k.states.
func (k *importCheck) checkStates(ctx context.Context, lines []bank.ImportLine) error {
	conflicts, err := k.imported.CheckStates(ctx, lines)
	for _, c := range conflicts {
		name := c.Opening.Name
		money := func(n string) string { return k.app.Money(n, client.Currency(c.Now.Currency)) }
		switch {
		case c.Refusal == "":
			k.states.kept.Add(c.Line, fmt.Sprintf("%s has the state %s, and the file says %s. To lift a block, run: raftbank account set %[1]s --state %[3]s", name, c.Now.State, c.State))
		case c.Refusal == client.ReasonAccountClosed:
			k.states.refused.Add(c.Line, fmt.Sprintf("account %s is permanently closed, so it cannot get the state %s", name, c.State))
		case c.Now.Balance == "0":
			k.states.refused.Add(c.Line, fmt.Sprintf("account %s cannot be closed: it has holds of %s", name, money(c.Now.Held)))
		default:
			k.states.refused.Add(c.Line, fmt.Sprintf("account %s cannot be closed: it has a balance of %s", name, money(c.Now.Balance)))
		}
	}
	return err
}

// report warns of the blocks that stay, and returns an error if the bank would refuse a state.
// Closing is permanent, so a file with one such mistake must not close its other accounts.
func (s *stateConflicts) report(warnings fileWarnings, v *report.Import) error {
	if n := s.kept.Count; n > 0 {
		warnings.add(report.WarnAccounts, fmt.Sprintf("an import lifts no block, so %s will be frozen. The first is in %v", human.Plural(n, "account"), &s.kept.First[0]))
	}
	if s.refused.Count == 0 {
		return nil
	}
	file := warnings.args.File
	v.BadLines = payrun.ProblemLines(file, s.refused.First)
	tellBadLines(warnings.app, v.BadLines)
	return exit.Errorf(client.CodeRefused, "the bank would refuse %s of %s; nothing was sent", human.Plural(s.refused.Count, "line"), file)
}
