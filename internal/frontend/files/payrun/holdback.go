package payrun

import "raftbank/client"

// holdBack keeps the order of a history. A line that has timed out is refused, but only because of an
// outage, so its retry will pay it. Until then, the later lines of its customers must stay unsent, and
// so must the lines that depend on those.
//
// Nothing is stored between runs. Each finds the refusal in the bank again, unless a retry has paid
// the line; see applyOwn.
type holdBack struct {
	timedOut int // lines that have timed out, in this run or an earlier one

	// earlier has the stalls from refusals of earlier runs. It is separate from the history's, because
	// it passes over a whole window before any line of that is sent, and must stop only later lines.
	earlier stalls
}

// waitsForRetries reports whether a line that has timed out withholds later ones.
func (r *Run) waitsForRetries() bool { return r.isHistory() && !r.o.PassTimeouts }

// holdsBack reports whether a line must wait for one that timed out in an earlier run. Call it once
// for each line, in the order of the file.
func (r *Run) holdsBack(p *line) bool {
	if !r.waitsForRetries() {
		return false
	}
	h := &r.plan.history.holdBack
	j := r.plan.history.job(p)
	if p.finishedAt.IsZero() {
		return h.earlier.withhold(j)
	}
	if p.refused != nil && p.refused.Reason == client.ReasonTimedOut {
		h.timedOut++
		h.earlier.stall(j)
	}
	return false
}

// noteTimeout stalls the accounts of a line that this run has sent, if it has timed out.
func (r *Run) noteTimeout(j job, result client.Result) {
	if r.waitsForRetries() && result.Outcome == client.Aborted && result.Reason == client.ReasonTimedOut {
		r.plan.history.holdBack.timedOut++
		r.plan.history.stall(j)
	}
}

// OutOfOrderNotice accompanies the advice to retry the refused lines of a history.
const OutOfOrderNotice = "In a history, paying refused lines later puts them out of order in the statements. " +
	"Retry them only if that does not matter. Otherwise, correct the history and import it into a new bank."

// retriesOutOfOrder reports whether a history has refused lines that its later lines do not wait for.
func (r *Run) retriesOutOfOrder() bool {
	return r.isHistory() && r.refused.count > r.plan.history.holdBack.timedOut
}
