package payrun

// The file of refused lines pays them under new ids. Overlapping exports put one bank-wide id into
// several batches, and only one of those may offer it for a retry.

import (
	"context"

	"raftbank/client"
	"raftbank/internal/frontend/payfile"
	"raftbank/internal/frontend/report"
	"raftbank/internal/text/human"
)

// hasGlobalID reports whether a line is sent or was found under its bank-wide id.
func (r *Run) hasGlobalID(p *line) bool {
	if !r.o.GlobalIDs {
		return false
	}
	id, err := client.TransferID(p.ID)
	return err == nil && id == p.transfer.ID
}

// refusedElsewhere reports whether a line's bank-wide id was refused before this batch began.
func (r *Run) refusedElsewhere(p *line) bool {
	refusedEarlier := p.refused != nil && !p.finishedAt.IsZero()
	return refusedEarlier && r.hasGlobalID(p) && (r.marked.IsZero() || p.finishedAt.Before(r.marked))
}

// retryClaims decides which refused lines a run offers for a retry.
type retryClaims struct {
	run    *Run
	lost   payfile.Problems // those that Warn could not know of
	failed error            // of a cluster that did not answer, and would delay every further line
}

// claim reports whether only this batch offers a refused line.
func (c *retryClaims) claim(ctx context.Context, p *line) (own bool) {
	r := c.run
	switch {
	case !r.hasGlobalID(p):
		return true
	case r.refusedElsewhere(p):
		return false
	case c.failed == nil:
		own, c.failed = r.bank.files.ClaimRetry(context.WithoutCancel(ctx), r.batch, p.transfer.ID)
	}
	if !own {
		c.lost.Add(p.Line, p.ID)
	}
	return own
}

func (r *Run) warnOfRefusedElsewhere(lines *payfile.Problems) {
	if lines.Count > 0 {
		r.host.Warnf(report.WarnRefusedElsewhere, "%s may still be unpaid: each id was refused, and another batch may have retried it under a new one, "+
			"so --rejected writes it only as a comment. The first is %v", human.Plural(lines.Count, "line"), &lines.First[0])
	}
}
