package client

import "context"

// RefusedLocally reports whether the client refused the transfer without asking the bank, for
// example because its configuration lacks one of the accounts, or because an account would pay itself.
func (r *Result) RefusedLocally() bool { return r.Outcome == Aborted && (r.Kind == "" || r.malformed) }

// Gateway is for a program that executes other people's requests, beside other copies of itself.
type Gateway struct {
	// Bank is usually a *Client.
	Bank interface {
		LookUp(ctx context.Context, ts []Transfer) ([]Known, error)
	}
}

// ConfirmRefusals asks the bank about the transfers that were refused locally, and corrects their
// results. This client's configuration may be wrong, and another gateway may have executed an earlier
// copy of the request. If the bank does not answer, their outcome becomes Unknown.
//
// Errors: as those of Client.LookUp.
func (g Gateway) ConfirmRefusals(ctx context.Context, results []Result) error {
	var refused []*Result
	var transfers []Transfer
	for i := range results {
		if r := &results[i]; r.RefusedLocally() {
			refused, transfers = append(refused, r), append(transfers, r.Transfer)
		}
	}
	if refused == nil {
		return nil
	}
	known, err := g.Bank.LookUp(ctx, transfers)
	for i, r := range refused {
		switch {
		case err != nil:
			*r = Result{Transfer: transfers[i], Outcome: Unknown}
		case known[i].Result.Outcome == Committed:
			*r = known[i].Result
		case known[i].Other != nil:
			*r = Result{Transfer: transfers[i], Outcome: Aborted, Reason: ReasonIDConflict}
		}
	}
	return err
}
