package payrun

// This file is for ids that only number the rows. Deleting a refused line then moves a paid one up to
// a refused id, where a retry would pay it again. The ids that follow the last line's show that.

import (
	"context"
	"fmt"
	"regexp"
	"strconv"

	"raftbank/client"
	"raftbank/internal/bank"
	"raftbank/internal/frontend/cli/exit"
	"raftbank/internal/text/human"
)

// renumbering is what a plan knows about the lines that may have moved up.
type renumbering struct {
	lastID   string              // of the last line so far
	suspects map[client.Part]int // the numbers of the retried lines that may not be the refused ones
}

var numberedID = regexp.MustCompile(`^(.*?)(\d{1,9})$`)

func partOf(t *client.Transfer) client.Part {
	return client.Part{From: t.From, To: t.To, Amount: t.Amount}
}

func (n *renumbering) suspect(p *line) {
	if n.suspects == nil {
		n.suspects = map[client.Part]int{}
	}
	n.suspects[partOf(&p.transfer)] = p.Line
}

// checkRenumbered refuses to retry a line that one of the ids beyond the end of the file has paid.
func (r *Run) checkRenumbered(ctx context.Context) error {
	n := &r.plan.retries.renumbering
	match := numberedID.FindStringSubmatch(n.lastID)
	if len(n.suspects) == 0 || match == nil || r.o.Again || r.repeats.sameAsBefore {
		return nil
	}
	last, _ := strconv.Atoi(match[2]) // it has only a few digits
	texts := make([]string, placesAfterEnd)
	firsts := make([]bank.Attempt, placesAfterEnd)
	for i := range firsts {
		texts[i] = fmt.Sprintf("%s%0*d", match[1], len(match[2]), last+1+i)
		firsts[i].First = r.columnID(texts[i])
	}
	chains, err := r.bank.files.Follow(ctx, firsts)
	if err != nil {
		return r.lookUpFailed(ctx, exit.From(err))
	}
	for i, c := range chains {
		if c.Sent == nil {
			continue
		}
		if line := n.suspects[partOf(&c.Sent.Transfer)]; line != 0 {
			return exit.Usagef("%s: line %d has the accounts and the amount that were paid under the id %s, so it may have been renumbered; nothing was sent",
				r.o.Name, line, human.Quote(texts[i])).
				Steps("give every paid line its earlier id. To leave out a refused line, set its amount to 0",
					"if that was another payment, and the line is still due, run: "+r.host.AgainCommand(r.batch.Name))
		}
	}
	return nil
}
