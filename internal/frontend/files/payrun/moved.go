package payrun

import (
	"cmp"
	"context"
	"fmt"

	"raftbank/client"
	"raftbank/internal/bank"
	"raftbank/internal/frontend/cli/exit"
	"raftbank/internal/frontend/report"
)

// movedLines looks for a refused line that has moved, and so has got a second identity. That can
// happen in a file without ids, or whose ids only number the rows. The bank notices it by itself only if
// it has stored the line's content; see line.blank. The integers are line numbers, or 0.
type movedLines struct {
	firstBlank int
	// follower is the first new line directly below a blank refusal. If a line was inserted above,
	// it may be the refused line itself.
	follower int
	// above has the payments above the follower. If the batch has run a file with just those, the
	// follower was appended.
	above    bank.PaymentsDigest
	appended bool
	// followsValid says that a line above a follower could be paid now. If none could, and the file has
	// the same payments as before, the last run has simply stopped there.
	followsValid bool
	// twin is an unpaid line with the content that the retry of another line has paid.
	twin int

	// replaced says that the retry of a blank refusal has paid other content than its line now has.
	// unproven is the first such line that is valid, so it may not be the one that was refused.
	replaced bool
	unproven int
	// edited says that the batch has not run a file with the same payments. It is set only with replaced.
	edited bool
	// revived says that a line with a blank refusal is valid, and that no retry has paid it as it is.
	// Such a file may have been edited, so a run does not record that the batch has run its payments.
	revived bool

	refusedGap             bool // the batch has a refusal at a position that no line has
	afterBlank, afterValid bool // of the last line so far
}

// addUnproven notes a line that counts as paid by a retry, although nothing shows that it is the same.
func (m *movedLines) addUnproven(p *line) {
	m.replaced = true
	if !p.isInvalid() {
		m.unproven = cmp.Or(m.unproven, p.Line)
		m.revived = true
	}
}

// lookUpEdited sets movedLines.edited and appended, if a refusal depends on them.
func (r *Run) lookUpEdited(ctx context.Context) error {
	m := &r.plan.doubts.moved
	if m.follower != 0 {
		place, err := r.bank.files.BatchesOfPayments(m.above).Find(ctx, r.batch, r.numbering.column())
		if err != nil {
			return err
		}
		m.appended = place.Listed
	}
	if !m.replaced {
		return nil
	}
	place, err := r.bank.files.BatchesOfPayments(r.plan.digest).Find(ctx, r.batch, r.numbering.column())
	m.edited = !place.Listed
	return err
}

// add examines the next window of lines.
func (m *movedLines) add(lines []*line, n numbering) {
	for _, p := range lines {
		m.revived = m.revived || p.blank && !p.isPaid() && !p.isInvalid()
	}
	if n != byGlobalID { // bank-wide ids cannot number the rows of several files
		m.findTwin(lines)
	}
	if !n.usesColumn() {
		m.findFollower(lines)
	}
}

func (m *movedLines) findTwin(lines []*line) {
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
	}
}

func (m *movedLines) findFollower(lines []*line) {
	for _, p := range lines {
		if p.blank {
			m.firstBlank = cmp.Or(m.firstBlank, p.Line)
		} else if m.afterBlank && p.finishedAt.IsZero() && !p.isRetry() {
			if m.follower == 0 {
				m.follower, m.above = p.Line, p.above
			}
			m.followsValid = m.followsValid || m.afterValid
		}
		m.afterBlank, m.afterValid = p.blank, !p.isInvalid()
	}
}

// unprovenText describes a line that may have been mistaken for another, or returns "".
func (r *Run) unprovenText() string {
	m := &r.plan.doubts.moved
	if m.unproven == 0 || !m.edited {
		return ""
	}
	return fmt.Sprintf("line %d counts as paid, because its id or position was refused and then retried. "+
		"But the retry paid something else, so this may be another payment, which is unpaid", m.unproven)
}

// checkMoved refuses a file in which a refused line may have moved. If the batch has run these same
// payments before, the last run has most likely just stopped there, so that gets only a warning.
func (r *Run) checkMoved() error {
	m, edited := &r.plan.doubts.moved, !r.repeats.sameAsBefore
	text := r.unprovenText()
	switch {
	case text != "":
		edited = true
	case m.twin != 0 && (m.edited || !r.numbering.usesColumn()):
		edited = m.edited
		text = fmt.Sprintf("line %d has the accounts and the amount that the retry of another line has paid, "+
			"and may be that same payment if lines were moved", m.twin)
	case m.follower != 0 && !m.appended && (m.followsValid || edited):
		text = fmt.Sprintf("line %d is new, and follows a line that batch %s refused without storing it. "+
			"If lines were inserted above it, it may be that line, which a rejected file can pay too", m.follower, r.batch.Name)
	case m.firstBlank != 0 && m.refusedGap:
		edited = true
		text = fmt.Sprintf("batch %s refused a line beyond the end of the file, so line %d or a later one may have moved up, "+
			"and could be retried twice", r.batch.Name, m.firstBlank)
	default:
		return nil
	}
	if !edited {
		r.host.Warnf(report.WarnMovedLines, "%s", text)
		return nil
	}
	return r.refuseRisk(exit.Usagef("%s", text).
		Hint("restore the lines that batch %s has sent, as they were. Move all other lines to a file of their own", r.batch.Name))
}
