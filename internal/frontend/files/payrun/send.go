package payrun

import (
	"context"
	"fmt"
	"time"

	"raftbank/client"
	"raftbank/internal/bank"
	"raftbank/internal/client/clienthook"
	"raftbank/internal/frontend/report"
	"raftbank/internal/text/human"
)

// Send sends every line that has no outcome yet, one window at a time. The progress line measures
// its rate from began. A step of a course file runs after the lines above it are answered, and
// before the lines below it are sent. Send stops early if ctx ends, and returns an error only if it
// cannot use a temporary file.
func (r *Run) Send(ctx context.Context, began time.Time) error {
	defer r.host.Progress("")
	r.began = began
	if r.mayGoUnchecked() {
		ctx = clienthook.SkippingIDCheck(ctx)
	}
	unreported := r.summary.AlreadyAborted
	for window, err := range windows(spooled(&r.plan.lines), max(WindowLines, r.o.Concurrency)) {
		if err != nil {
			return err
		}
		if ctx.Err() != nil && unreported == 0 {
			break // otherwise the summary still needs the lines that earlier runs refused
		}
		var open []*line
		for i := range window {
			p := &window[i]
			if p.Step != nil && r.o.OnStep != nil {
				r.sendLines(ctx, open)
				open = nil
				if ctx.Err() == nil {
					r.o.OnStep(ctx, p.Line, p.Step)
				}
			}
			switch {
			case p.Place == 0:
			case r.holdsBack(p):
			case p.finishedAt.IsZero():
				open = append(open, p)
			default:
				r.reportEarlier(p)
				if p.refused != nil {
					unreported--
				}
			}
		}
		r.sendLines(ctx, open)
		r.noteUnfinished(window)
		r.noteRefused(window)
	}
	return nil
}

// sendLines sends lines and waits for their answers.
func (r *Run) sendLines(ctx context.Context, lines []*line) {
	if ctx.Err() != nil {
		return
	}
	history, jobOf := &r.plan.history, r.job
	if r.isHistory() {
		jobOf = history.job
	} else if !r.o.Unordered {
		r.findSolvent(ctx, lines)
	}
	jobs := make([]job, len(lines))
	var accounts []client.Account
	for i, p := range lines {
		jobs[i] = jobOf(p)
		if p.named && p.refusal == nil {
			accounts = append(accounts, p.transfer.From, p.transfer.To)
		}
	}
	r.bank.client.Names(ctx, accounts...) // fills the client's cache, so that no answer has to ask for a name
	// An interruption stops the sending, but transfers in flight keep their own deadlines.
	uninterrupted := context.WithoutCancel(ctx)
	order := newSchedule(jobs, r.o.Unordered)
	order.skip = func(i int) bool { return history.withhold(jobs[i]) }
	runSchedule(ctx, order, r.o.Concurrency,
		func(i int) client.Result { return r.send(uninterrupted, lines[i]) },
		func(i int, result client.Result) {
			if r.isHistory() {
				history.observe(jobs[i], result.Outcome)
				r.noteTimeout(jobs[i], result)
			}
			r.markPaid(uninterrupted, result.Outcome)
			r.record(lines[i], result)
		})
}

// send sends one line. It runs on many goroutines, and changes no shared state.
func (r *Run) send(ctx context.Context, p *line) client.Result {
	if p.isAttempt() && (p.refusal == nil || p.missing()) {
		if result, ok := r.useUpEarlier(ctx, p); !ok {
			return result
		}
	}
	if result, ok := r.useUpInvalid(ctx, p); !ok {
		return result
	}
	switch {
	case p.missing():
		return r.refuseMissing(ctx, p)
	case p.refusal != nil:
		return p.refusal.Result()
	}
	if result, ok := r.awaitTurn(ctx, p); !ok {
		return result
	}
	result, err := r.bank.transfers.Send(ctx, p.transfer)
	if result.Outcome == "" { // the client was closed, so the outcome is unknown
		return client.Result{Transfer: p.transfer, Outcome: client.Unknown, Detail: err.Error()}
	}
	return result
}

// record records the outcome of one line.
func (r *Run) record(p *line, result client.Result) {
	var t report.Transfer
	switch {
	case p.missing():
		t = r.describeMissing(p, result)
	case p.refusal != nil && result.Outcome == client.Aborted:
		t = p.request().Refused(p.transfer.ID, p.refusal)
	case result.Outcome != client.Committed || r.o.OnLine != nil:
		t = r.host.Describe(result, p.named)
	}
	r.tally(p, result)
	if t.Error != nil && t.Error.Code == client.CodeUnauthorised {
		r.denied = t.Error
	}
	t.Steps = nil // too much detail for a whole file
	switch t.Outcome {
	case client.Unavailable:
		p.unanswered = unansweredOf(result)
	case client.Unknown:
		p.unanswered = unansweredOf(result)
		if len(r.summary.Unknowns) < maxListed {
			r.summary.Unknowns = append(r.summary.Unknowns, t.ID)
		}
	case client.Aborted:
		p.refused = &t
	}
	if r.o.OnLine != nil {
		r.o.OnLine(&p.Payment, t)
	}
	if r.sent++; r.sent%100 == 0 {
		r.showProgress()
	}
}

// tally counts a line's outcome for this run, or for a concurrent run of the batch that came first.
func (r *Run) tally(p *line, result client.Result) {
	committed := result.Outcome == client.Committed
	if committed {
		r.plan.batchPaid.Add(r.currency(p), p.transfer.Amount.Big())
	}
	// After a conflict, the id's earlier outcome is that of a different transfer.
	byOther := !result.Already.IsZero() && result.Reason != client.ReasonIDConflict
	if byOther && r.plan.lookUpErr == nil { // otherwise the other run has probably ended long ago
		r.meanwhile++
	}
	switch {
	case byOther && committed:
		r.summary.AlreadyCommitted++
	case byOther && result.Outcome == client.Aborted:
		r.summary.AlreadyAborted++
	case committed:
		r.paid.Add(r.currency(p), p.transfer.Amount.Big())
		r.host.Observe(result, bank.Part{})
	default:
		r.host.Observe(result, bank.Part{From: p.From, To: p.To})
	}
}

// showProgress updates the progress line once the run has taken a second.
func (r *Run) showProgress() {
	if took := r.o.Now().Sub(r.began); took > time.Second {
		r.host.Progress(fmt.Sprintf("%s of %s, %s/s", human.Count(r.sent+r.plan.done), human.Plural(r.summary.Total, "line"), human.Count(int(float64(r.sent)/took.Seconds()))))
	}
}

// reportEarlier passes a line that an earlier run finished to OnLine.
func (r *Run) reportEarlier(p *line) {
	if r.o.OnLine == nil {
		return
	}
	t := report.Transfer{ID: p.transfer.ID.String(), From: p.From, To: p.To, Amount: p.Amount.String(), Outcome: client.Committed, AlreadyNs: p.finishedAt.UnixNano()}
	if p.named { // in minor units, as when it was sent
		t.Amount, t.Currency = p.transfer.Amount.String(), string(p.transfer.Currency)
	}
	if p.refused != nil {
		t.Outcome, t.Reason, t.Detail = client.Aborted, p.refused.Reason, p.refused.Detail
	}
	r.o.OnLine(&p.Payment, t)
}

// findSolvent finds the payers that can afford all their lines, which need not wait for each other.
// It also finds the payees with a maximum balance, whose lines must keep their order.
func (r *Run) findSolvent(ctx context.Context, lines []*line) {
	parts := make([]client.Part, 0, len(lines))
	for _, p := range lines {
		if p.refusal == nil {
			parts = append(parts, client.Part{From: p.transfer.From, To: p.transfer.To, Amount: p.transfer.Amount})
		}
	}
	r.solvent, _ = r.bank.files.Solvent(ctx, parts) // without an answer, every line keeps its order
	r.capped, _ = r.bank.files.Capped(ctx, parts)   // a caller that may not read cannot pay either
}

// job returns the accounts on which a line's order depends.
func (r *Run) job(p *line) (j job) {
	if p.refusal != nil { // it changes no account
		return j
	}
	// Company accounts can go negative, so no line depends on their balances.
	if !r.solvent[p.transfer.From] && !p.transfer.From.OfBank() {
		j.from = p.transfer.From
	}
	if !r.solvent[p.transfer.To] && !p.transfer.To.OfBank() {
		j.to = p.transfer.To
		j.inTurn = r.capped[j.to]
	}
	return j
}
