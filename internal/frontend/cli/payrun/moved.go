package payrun

import (
	"cmp"
	"fmt"

	"raftbank/client"
)

// movedLines looks for a refused line that has moved in a file without ids, and so has got a second
// identity. The bank notices that by itself only if it has stored the line's content; see line.blank.
// The integers are line numbers, or 0.
type movedLines struct {
	firstBlank int
	// follower is the first new line directly below a blank refusal. If a line was inserted above,
	// it may be the refused line itself.
	follower int
	// followsValid says that a line above a follower could be paid now. If none could, and the file has
	// the same payments as before, the last run has simply stopped there.
	followsValid bool
	// twin is an unpaid line with the content that the retry of another line has paid.
	twin int

	refusedGap             bool // the batch has a refusal at a position that no line has
	afterBlank, afterValid bool // of the last line so far
}

// add examines the next window of lines.
func (m *movedLines) add(lines []*line) {
	content := func(p *line) client.Part {
		return client.Part{From: p.transfer.From, To: p.transfer.To, Amount: p.transfer.Amount}
	}
	paidAs := map[client.Part]bool{}
	for _, p := range lines {
		if p.replaced {
			paidAs[content(p)] = true
		}
	}
	for _, p := range lines {
		if !p.isPaid() && paidAs[content(p)] {
			m.twin = cmp.Or(m.twin, p.Line)
		}
		if p.blank {
			m.firstBlank = cmp.Or(m.firstBlank, p.Line)
		} else if m.afterBlank && p.finishedAt.IsZero() && !p.isRetry() {
			m.follower = cmp.Or(m.follower, p.Line)
			m.followsValid = m.followsValid || m.afterValid
		}
		m.afterBlank, m.afterValid = p.blank, !p.isInvalid()
	}
}

// movedWarning returns the warning moved_lines, or "".
func (r *Run) movedWarning() string {
	switch m := &r.plan.doubts.moved; {
	case m.twin != 0:
		return fmt.Sprintf("line %d has the accounts and the amount that the retry of another line has paid. "+
			"If lines of the original file were moved, it may be that same payment", m.twin)
	case m.follower != 0 && (m.followsValid || !r.repeats.sameAsBefore):
		return fmt.Sprintf("line %d is new, and follows a line that batch %s refused without storing it. "+
			"If lines were inserted above it, check that it was not retried separately", m.follower, r.batch.Name)
	case m.firstBlank != 0 && m.refusedGap:
		return fmt.Sprintf("batch %s refused a line beyond the end of the file, so line %d or a later one may have moved up, "+
			"and could be retried twice. Restore the deleted lines", r.batch.Name, m.firstBlank)
	}
	return ""
}
