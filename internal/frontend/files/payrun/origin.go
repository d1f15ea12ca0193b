package payrun

// This file guards a rejected file that has no retry ids, by the batch that its first comment names.

import (
	"context"
	"slices"

	"raftbank/client"
	"raftbank/internal/bank"
	"raftbank/internal/frontend/cli/exit"
	"raftbank/internal/frontend/files/payfile"
)

// originFindings says how else the open lines of such a file may be paid.
type originFindings struct {
	hasRetryIDs bool // another rejected file can have the same lines with retry ids
	paid        bool // the batch that the file prints seems to have paid one of them
}

// lookUpOrigin examines a window's lines without retry ids, once they have been looked up.
func (r *Run) lookUpOrigin(ctx context.Context, lines []*line) (err error) {
	origin, found := r.file.Origin, &r.plan.retries.origin
	if origin.Batch == "" || found.hasRetryIDs || found.paid {
		return nil
	}
	open := slices.DeleteFunc(slices.Clone(lines), func(p *line) bool { return !p.finishedAt.IsZero() })
	if len(open) == 0 {
		return nil
	}
	if found.hasRetryIDs, err = r.bank.files.HasRetryIDs(ctx, bank.NewFileBatch(origin.Batch)); err != nil {
		return err
	}
	if printed := bank.NewFileBatch(NextAttempt(origin.Batch)); printed.Name != r.batch.Name {
		found.paid, err = r.seemsPaidBy(ctx, printed, open)
	}
	return err
}

// seemsPaidBy reports whether another batch of the same rejected file has paid one of some lines.
// Positions do not show that, because the user may have deleted the paid lines. Without ids, a line
// must therefore have the accounts of a payment, or too few lines must have been deleted.
func (r *Run) seemsPaidBy(ctx context.Context, other bank.FileBatch, lines []*line) (bool, error) {
	var firsts []bank.Attempt
	accounts := map[[2]client.Account]bool{}
	for _, p := range lines {
		accounts[[2]client.Account{p.transfer.From, p.transfer.To}] = true
		if r.file.HasIDs {
			firsts = append(firsts, bank.Attempt{First: other.KeyID(payfile.Key(p.ID))})
		}
	}
	if !r.file.HasIDs {
		for place := lines[0].Place; place <= lines[len(lines)-1].Place+placesAfterEnd; place++ {
			firsts = append(firsts, bank.Attempt{First: other.ID(place)})
		}
	}
	chains, err := r.bank.files.Follow(ctx, firsts)
	unpaid := r.file.Origin.Lines
	for _, c := range chains {
		if !c.Paid() {
			continue
		}
		unpaid--
		t := &c.Sent.Transfer
		if r.file.HasIDs || accounts[[2]client.Account{t.From, t.To}] || r.file.Entries > unpaid {
			return true, nil
		}
	}
	return false, err
}

// checkRetryIDs refuses lines of a rejected file that could be paid twice for lack of a retry id.
func (r *Run) checkRetryIDs() error {
	origin := r.file.Origin.Batch
	switch found := r.plan.retries.origin; {
	case r.o.Again || r.plan.open == 0:
	case r.file.RetryWarning != "":
		return r.refuseRisk(exit.Usagef("%s", r.file.RetryWarning))
	case found.hasRetryIDs:
		return r.refuseRisk(exit.Usagef("batch %s gives its refused lines a retry_id, but this file has none, so they could be paid twice", origin).
			Hint("write a rejected file that has them: run the original file again with its --batch and a new --rejected file"))
	case found.paid:
		return r.refuseRisk(exit.Usagef("batch %s has paid lines of this rejected file, which batch %s would pay again", NextAttempt(origin), r.batch.Name).
			Hint("run the command in the file's first lines instead"))
	}
	return nil
}
