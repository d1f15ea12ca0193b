package payrun

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"iter"
	"slices"

	"raftbank/client"
	"raftbank/internal/bank"
	"raftbank/internal/frontend/cli/exit"
	"raftbank/internal/frontend/files/payfile"
	"raftbank/internal/frontend/report"
	"raftbank/internal/text/human"
	"raftbank/internal/text/spool"
)

// ReversalOptions are the settings of a reversal. The fields of Options that concern sending the
// file's own lines have no effect.
type ReversalOptions struct {
	Options
	Note  client.Note // attached to every refund
	Terms bank.Terms  // apply to every refund; without a date, a refund gets its payment's date
	// CompanyRefunds reports whether the bank can refund a payment between two company accounts.
	CompanyRefunds func() bool
	// Observe receives the result of every refund, concurrently.
	Observe bank.Observer
}

// Reversal pays back what one run of a file paid. Call Check, then Send unless it is a dry run, and
// then Finish. Host.Command must return the command that reverses the file.
//
// It sends nothing under the id of a line, so it can neither pay a line nor use up its id. Every
// refund asks for all that is left of its payment, and the bank never refunds more than was paid, so
// a repeat is safe.
type Reversal struct {
	run     *Run // derives the ids and looks them up; it is never sent
	bank    access
	o       ReversalOptions
	summary *report.FileReversal

	// open has the payments that are not reversed. They are in the file's order until Send has made
	// a pass, and in the opposite order afterwards.
	open     spool.Spool
	backward bool
	refused  spool.Spool // the first ids of the lines that the batch has refused
	paid     int         // lines that are paid as the file has them, or in doubt
	pending  int         // lines that Check found reversible
	unsent   int         // lines that a continuation of the run would send
	reversed Totals

	failedBefore []bank.FailedUndo // the open records of the batch's payments

	closedFrom string           // the earliest date of a reversal that is in a closed period
	denied     payfile.Problems // lines that the token may not reverse
	early      int              // refunds that are dated before their payments
}

// NewReversal prepares a reversal, which records its outcome in summary.
func NewReversal(file *payfile.Payments, c bank.Client, host Host, summary *report.FileReversal, o ReversalOptions) *Reversal {
	lookUp := o.Options
	lookUp.DryRun = false // the run would not keep its lines
	summary.Batch, summary.Total, summary.DryRun = o.Batch, file.Entries, o.DryRun
	run := New(file, c, host, &report.FileTransfer{Total: file.Entries}, lookUp)
	run.reversing = true
	return &Reversal{run: run, bank: newAccess(c, o.Observe), o: o, summary: summary, reversed: Totals{}}
}

// Close removes the reversal's temporary files.
func (v *Reversal) Close() {
	v.run.Close()
	v.open.Close()
	v.refused.Close()
}

// payment is what the bank has recorded under the id of a line.
type payment struct {
	bank.PaidLine
	line           int
	lineID         string
	reference      string
	payer, payee   string // the names of its accounts
	currency       client.Currency
	committedNs    int64
	date           string // the payment's effective date, until chooseTerms sets the reversal's
	reason, detail string // why it is not reversed; empty until it has been tried
}

// Reasons for not reversing a line, besides the bank's refusals and the codes of errors.
const (
	reasonDiffers  = "differs"
	reasonOtherRun = "other_run"
	reasonInDoubt  = "in_doubt"
)

// reversible reports whether the payment is untried, or failed in a way that the reversal of
// another line can cure.
func (p *payment) reversible() bool {
	return p.reason == "" || p.reason == string(client.ReasonInsufficientFunds)
}

// fail records an error as the reason why the payment is not reversed.
func (p *payment) fail(err error) {
	p.reason, p.detail = client.CodeInternal, err.Error()
	if e, ok := errors.AsType[*client.Error](err); ok {
		p.reason = cmp.Or(string(e.Reason), e.Code)
	}
}

func (p *payment) append(r spool.Record) spool.Record {
	return r.Uint(uint64(p.line), uint64(p.From), uint64(p.To), p.Left.Hi, p.Left.Lo, uint64(p.committedNs), p.Refusals).
		Text(string(p.Key[:]), p.lineID, p.payer, p.payee, string(p.currency), p.reason, p.detail, p.date, p.reference)
}

func parsePayment(f *spool.Fields) payment {
	p := payment{line: int(f.Uint())}
	p.From, p.To = client.Account(f.Uint()), client.Account(f.Uint())
	p.Left.Hi, p.Left.Lo, p.committedNs, p.Refusals = f.Uint(), f.Uint(), int64(f.Uint()), f.Uint()
	p.Key, p.lineID, p.payer, p.payee = client.ID(f.Bytes()), f.Text(), f.Text(), f.Text()
	p.currency, p.reason, p.detail = client.Currency(f.Text()), f.Text(), f.Text()
	p.date, p.reference = f.Text(), f.Text()
	return p
}

// keep adds the payments that are not fully refunded to a spool.
func keep(s *spool.Spool, payments []*payment) error {
	var record spool.Record
	for _, p := range payments {
		if p.Left.IsZero() {
			continue
		}
		record = p.append(record[:0])
		if err := s.Add(record); err != nil {
			return err
		}
	}
	return nil
}

// records yields the open payments in the file's order, or in the opposite one.
func (v *Reversal) records(backward bool) iter.Seq2[*spool.Fields, error] {
	if backward == v.backward {
		return v.open.All()
	}
	return v.open.Backward()
}

// Send reverses the payments that Check has found, last line first. That undoes a chain of payments
// if the lines were paid in the file's order. They may not have been, so lines that lack funds are
// tried again for as long as other lines succeed. Send stops early if ctx ends, and returns an
// error if it cannot use a temporary file or write a marker. It sends nothing unless the token
// permits every line.
func (v *Reversal) Send(ctx context.Context) error {
	defer v.run.host.Progress("")
	if v.denied.Count > 0 {
		return nil
	}
	if err := v.markUndone(ctx); err != nil && ctx.Err() == nil {
		return exit.Temporaryf("cannot record that batch %s is undone: %v; nothing was reversed", v.o.Batch, err)
	}
	for ctx.Err() == nil {
		before := v.summary.Reversed.Lines + v.summary.AlreadyReversed
		if err := v.pass(ctx); err != nil {
			return err
		}
		if v.summary.Reversed.Lines+v.summary.AlreadyReversed == before {
			break
		}
	}
	if ctx.Err() != nil {
		return nil
	}
	if err := v.recordFailedUndos(ctx); err != nil {
		v.run.host.Warnf(report.WarnUnchecked, "cannot record which lines are still paid, so repeat this command before you pay a corrected file: %v", err)
	}
	return nil
}

// pass tries every reversible payment once.
func (v *Reversal) pass(ctx context.Context) error {
	var rest spool.Spool
	defer func() { rest.Close() }()
	var window []*payment
	flush := func() error {
		v.sendWindow(ctx, window)
		err := keep(&rest, window)
		window = window[:0]
		return err
	}
	for f, err := range v.records(true) {
		if err != nil {
			return err
		}
		p := parsePayment(f)
		if window = append(window, &p); len(window) == max(WindowLines, v.o.Concurrency) {
			if err := flush(); err != nil {
				return err
			}
		}
	}
	if err := flush(); err != nil {
		return err
	}
	v.open, rest, v.backward = rest, v.open, true
	return nil
}

// sendWindow reverses some payments, newest first, and waits for the answers.
func (v *Reversal) sendWindow(ctx context.Context, window []*payment) {
	if ctx.Err() != nil {
		return
	}
	payments := slices.DeleteFunc(slices.Clone(window), func(p *payment) bool { return !p.reversible() })
	slices.SortStableFunc(payments, func(a, b *payment) int { return cmp.Compare(b.committedNs, a.committedNs) })
	refunds, jobs := make([]*line, len(payments)), make([]job, len(payments))
	var accounts []client.Account
	for i, p := range payments {
		refunds[i] = &line{transfer: client.Transfer{From: p.To, To: p.From, Amount: p.Left}}
		accounts = append(accounts, p.From, p.To)
	}
	v.run.findSolvent(ctx, refunds)
	for i := range refunds {
		jobs[i] = v.run.job(refunds[i])
	}
	v.bank.client.Names(ctx, accounts...) // fills the client's cache, so that no answer has to ask for a name
	uninterrupted := context.WithoutCancel(ctx)
	runSchedule(ctx, newSchedule(jobs, false), v.o.Concurrency,
		func(i int) client.Result { return v.reverse(uninterrupted, payments[i]) },
		func(i int, result client.Result) { v.count(payments[i], &result) })
}

// reverse reverses one payment, and records in it what is left and why. It runs on many goroutines,
// and changes no shared state.
func (v *Reversal) reverse(ctx context.Context, p *payment) client.Result {
	result, err := v.bank.files.Reverse(ctx, &p.PaidLine, v.o.Note, bank.Terms{EffectiveDate: p.date, Overdraw: v.o.Terms.Overdraw, Forced: v.o.Terms.Forced})
	if err != nil {
		p.fail(err)
	}
	return result
}

// count adds the outcome of reverse to the summary.
func (v *Reversal) count(p *payment, result *client.Result) {
	switch s := v.summary; {
	case result.Outcome == client.Committed && result.Already.IsZero():
		v.reversed.Add(p.currency, result.Transfer.Amount.Big())
		if s.Reversed.Lines++; s.Reversed.Lines%100 == 0 {
			v.run.host.Progress(fmt.Sprintf("reversed %s of %s", human.Count(s.Reversed.Lines), human.Plural(v.pending, "line")))
		}
	case p.Left.IsZero():
		s.AlreadyReversed++
	case result.Outcome == client.Aborted:
		names := map[client.Account]string{p.From: p.payer, p.To: p.payee}
		p.detail = result.ReasonIn(
			func(a client.Account) string { return cmp.Or(names[a], a.String()) },
			func(n client.Amount) string { return v.run.host.Money(n.String(), p.currency) })
	}
}
