package payrun

// The file that --rejected writes pays refused lines under new ids. If payment files overlap, the
// same bank-wide id appears in several batches. Only one batch may offer that line for a retry, or
// it could be paid twice.

import (
	"context"
	"time"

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

// findRefusedElsewhere sets line.refusedElsewhere. It asks by the id alone, because the look-up of a
// line whose account is still missing finds nothing.
func (r *Run) findRefusedElsewhere(ctx context.Context, lines []*line) error {
	beforeBatch := func(at time.Time) bool { return !at.IsZero() && (r.marked.IsZero() || at.Before(r.marked)) }
	var missing []*line
	var ids []client.ID
	for _, p := range lines {
		switch {
		case p.refused != nil:
			p.refusedElsewhere = beforeBatch(p.finishedAt) && r.hasGlobalID(p)
		case p.missing() && r.hasGlobalID(p):
			missing = append(missing, p)
			ids = append(ids, p.transfer.ID)
		}
	}
	if len(ids) == 0 {
		return nil
	}
	known, err := r.bank.transfers.Probe(ctx, ids...)
	for i := range known {
		missing[i].refusedElsewhere = beforeBatch(known[i].Result.Already)
	}
	return err
}

// retryClaims decides which refused lines a run offers for a retry.
type retryClaims struct {
	run    *Run
	lost   payfile.Problems // lines that could not be claimed, which Warn could not foresee
	failed error            // the first failed claim; further claims are skipped to avoid delays
}

// claim tries to reserve the retry of a refused line for this batch, and reports whether the batch
// may offer it.
func (c *retryClaims) claim(ctx context.Context, p *line) (own bool) {
	r := c.run
	switch {
	case !r.hasGlobalID(p):
		return true
	case p.refusedElsewhere:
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
