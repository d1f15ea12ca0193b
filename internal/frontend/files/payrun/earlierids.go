package payrun

import (
	"cmp"
	"context"
	"fmt"
	"slices"

	"raftbank/client"
	"raftbank/internal/bank"
	"raftbank/internal/frontend/cli/exit"
	"raftbank/internal/frontend/files/payfile"
	"raftbank/internal/text/human"
)

// keepEarlierIDs finds the lines that were sent under another spelling of their ids, and gives them
// that spelling again. The 0.3.0 preview read a workbook's 004711 as 4711, its INV-0007 as 7, and
// the text 1766750400.123451 as 1766750400.12345.
//
// Leading zeros never distinguish two lines, so the first is certainly the same payment. In the
// others, several ids have one earlier spelling, and the bank does not know which of them was sent.
// Paying such a line may pay it twice, and skipping it may leave it unpaid, so the user must decide.
func (r *Run) keepEarlierIDs(ctx context.Context, lines []*line) error {
	if !r.o.GlobalIDs && r.numbering != byBatchID { // that preview had no other ids
		return nil
	}
	var respelled []*line
	var ids []client.ID
	var transfers []client.Transfer
	for _, p := range lines {
		id, earlier := r.columnID(p.ID), r.columnID(earlierID(p))
		if id != earlier {
			t := p.transfer
			t.ID, t.Note.ID = earlier, earlierID(p)
			respelled, ids, transfers = append(respelled, p), append(ids, id, earlier), append(transfers, t)
		}
	}
	used, err := r.bank.transfers.Probe(ctx, ids...) // unlike a transfer, a probe also finds its unfinished copies
	if err != nil {
		return err
	}
	known, err := r.bank.transfers.LookUp(ctx, transfers)
	if err != nil {
		return err
	}
	for i, p := range respelled {
		switch earlier := earlierID(p); {
		case bank.IsUsed(used[2*i]) || !bank.IsUsed(used[2*i+1]):
		case p.EarlierID == "" && known[i].Other != nil && !p.mayBe(&known[i].Other.Transfer): // the file says 007, and 7 is another payment
		case payfile.Key(earlier) != payfile.Key(p.ID) && !r.o.EarlierIDs:
			r.plan.doubtful.Add(p.Line, fmt.Sprintf("the bank has a transfer with the id %s, which may be %s or another payment", earlier, p.ID))
		default:
			p.ID = earlier
			if err := r.identify(p); err != nil {
				return err
			}
		}
	}
	return nil
}

// mayBe reports whether a stored transfer is the line under an earlier reading of its terms.
func (p *line) mayBe(stored *client.Transfer) bool {
	t, terms := &p.transfer, bank.Terms{EffectiveDate: stored.EffectiveDate, Overdraw: stored.Overdraw}
	return stored.From == t.From && stored.To == t.To && stored.Amount == t.Amount && slices.Contains(p.earlierTerms(stored), terms)
}

// earlierID returns the spelling under which a line may have been sent. A CSV file with 004711 may
// have been saved from a workbook that was paid with 4711.
func earlierID(p *line) string { return cmp.Or(p.EarlierID, payfile.Key(p.ID)) }

// refuseDoubtful returns the error for lines that may have been sent under their earlier ids.
func (r *Run) refuseDoubtful() error {
	r.summary.BadLines = ProblemLines(r.o.Name, r.plan.doubtful.First)
	return exit.Usagef("%s of %s may or may not have been paid, because an earlier version shortened such ids; nothing was sent",
		human.Plural(r.plan.doubtful.Count, "line"), r.o.Name).
		Hint("check the payees' history, and give each unpaid line a different id, such as the same one as text with a letter in front. "+
			"If the listed lines were all sent, run: %s --earlier-ids", r.resumeCommand())
}
