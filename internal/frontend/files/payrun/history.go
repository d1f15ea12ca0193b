package payrun

import (
	"context"
	"errors"
	"fmt"

	"raftbank/client"
)

// history keeps the order of a file with several effective dates. A statement lists payments in the
// order in which they were made, and that can never be repaired. So each line waits for the one
// before it on each customer's account, even if the funds do not depend on that.
type history struct {
	firstDate    string
	hasLines     bool
	severalDates bool

	stalls   // from lines that this run sends
	holdBack holdBack
}

// stalls has the accounts whose last line may still be paid, or was withheld.
type stalls struct {
	stalled  map[client.Account]bool
	withheld int
}

// addDate notes the effective date of a line, whether or not that has been paid. "" is today.
func (h *history) addDate(date string) {
	if !h.hasLines {
		h.firstDate = date
		h.hasLines = true
	}
	h.severalDates = h.severalDates || date != h.firstDate
}

// isHistory reports whether the run keeps the order of the statements.
func (r *Run) isHistory() bool {
	return r.o.HoldBack || r.plan.history.severalDates && !r.o.Unordered
}

// awaitTurn waits until the earlier lines of a history's line are in the statements, including those
// of an earlier run. If ok is false, the result is that of the line.
func (r *Run) awaitTurn(ctx context.Context, p *line) (result client.Result, ok bool) {
	if !r.isHistory() || r.o.Clusters() == 1 { // a single cluster posts a payment before it answers
		return result, true
	}
	err := r.bank.files.AwaitPosted(ctx, &p.transfer)
	if err == nil || errors.Is(err, client.ErrNoAccount) { // the bank will refuse such a line
		return result, true
	}
	detail := fmt.Sprintf("not sent, because the earlier payments of its accounts could not be read: %v", err)
	return client.Result{Transfer: p.transfer, Outcome: client.Unavailable, Detail: detail}, false
}

// job returns the accounts on which a line's order depends.
func (h *history) job(p *line) (j job) {
	if p.refusal != nil {
		return j
	}
	if !p.transfer.From.OfBank() {
		j.from = p.transfer.From
	}
	if !p.transfer.To.OfBank() {
		j.to = p.transfer.To
		j.inTurn = true
	}
	return j
}

// observe stalls the accounts of a line that may still be paid, by the bank or by the next run.
func (h *history) observe(j job, outcome client.Outcome) {
	if outcome != client.Committed && outcome != client.Aborted {
		h.stall(j)
	}
}

// withhold reports whether a line must stay unsent, because it could overtake an earlier one.
func (s *stalls) withhold(j job) bool {
	if !s.stalled[j.from] && !s.stalled[j.to] {
		return false
	}
	s.stall(j)
	s.withheld++
	return true
}

func (s *stalls) stall(j job) {
	if s.stalled == nil {
		s.stalled = map[client.Account]bool{}
	}
	s.stalled[j.from] = true
	s.stalled[j.to] = true
	delete(s.stalled, 0)
}
