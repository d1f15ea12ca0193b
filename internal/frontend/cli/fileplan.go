package cli

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"iter"
	"time"

	"raftbank/client"
	"raftbank/internal/frontend/report"
	"raftbank/internal/text/payfile"
	"raftbank/internal/text/spool"
)

// A window is the part of a file that is in memory at one time. It ends at the first of these limits.
const (
	windowLines = 16384
	windowBytes = 8 << 20 // of the lines' free text
)

// payment is one line of a file in a run.
type payment struct {
	payfile.Payment
	named    bool // the bank was asked for its accounts and their currency
	transfer client.Transfer
	refusal  *refusal  // by the rules, before any server is asked; nil: ask the bank
	before   time.Time // when an earlier run had its outcome; zero: it has none
	refused  *report.Transfer
}

// request returns the transfer as the file states it.
func (p *payment) request() request {
	return request{from: p.From, to: p.To, amount: p.Amount.String()}
}

// plan is a file after every line has been checked against the bank.
type plan struct {
	lines   spool.Spool // of payments
	bad     payfile.Problems
	changed payfile.Problems // lines whose id belongs to a different transfer
	strays  int              // transfers of the batch that no line has the id of
	gone    int              // those of the strays that were not refused
	done    int              // lines that have an outcome from an earlier run
	open    int              // lines that the bank has yet to decide
	last    time.Time        // of the newest outcome of an earlier run
	unasked error            // why the earlier runs could not be looked up; nil: they were

	// For --dry-run.
	first      []report.PlannedTransfer
	totals     currencyTotals
	willRefuse []string
	invalid    int // open lines that the bank is certain to refuse
}

// matches reports whether everything that the batch has sent is in the file.
func (p *plan) matches() bool { return p.changed.Count == 0 && p.strays == 0 }

// windows groups lines into slices of at most size lines. A slice is valid until the next is yielded.
func windows(lines iter.Seq2[payment, error], size int) iter.Seq2[[]payment, error] {
	return func(yield func([]payment, error) bool) {
		var window []payment
		bytes := 0
		for p, err := range lines {
			if err != nil {
				yield(nil, failure(client.CodeInternal, "%v", err))
				return
			}
			window = append(window, p)
			if bytes += len(p.Text) + len(p.ID) + len(p.From) + len(p.To) + len(p.Amount.Number); len(window) == size || bytes > windowBytes {
				if !yield(window, nil) {
					return
				}
				window, bytes = window[:0], 0
			}
		}
		if len(window) > 0 {
			yield(window, nil)
		}
	}
}

// makePlan checks every line, gives it its id by a numbering, and looks up what earlier runs did.
// unasked is an error of an earlier look-up, after which the lines are only checked.
func (r *fileRun) makePlan(ctx context.Context, number numbering, unasked error) error {
	r.plan.lines.Close()
	r.plan, r.numbering = plan{totals: currencyTotals{}, unasked: unasked}, number
	r.v.AlreadyCommitted, r.v.AlreadyAborted = 0, 0
	defer r.app.progress("")
	var record spool.Record
	checked, gaps := 0, gapFinder{places: r.file.LastPlace + linesBehind}
	for window, err := range windows(r.fileLines, windowLines) {
		if err = cmp.Or(err, ctx.Err()); err != nil {
			return err
		}
		var transfers []*payment
		for i := range window {
			if window[i].Place > 0 {
				transfers = append(transfers, &window[i])
			}
		}
		if err := r.resolve(ctx, transfers); err != nil {
			return err
		}
		if r.plan.unasked == nil && r.plan.bad.Count == 0 {
			r.plan.unasked = cmp.Or(r.lookUp(ctx, transfers), r.lookUpGaps(ctx, gaps.before(number, transfers)))
		}
		for _, p := range transfers {
			if p.before.IsZero() && p.refusal == nil {
				r.plan.open++
			}
			if r.args.DryRun {
				r.preview(p)
			}
		}
		for i := range window {
			if !r.args.DryRun {
				record = window[i].append(record[:0])
				if err := r.plan.lines.Add(record); err != nil {
					return failure(client.CodeInternal, "%v", err)
				}
			}
		}
		if checked += len(transfers); checked < r.v.Total {
			r.app.progress(fmt.Sprintf("checked %s of %s", count(checked), plural(r.v.Total, "line")))
		}
	}
	if r.plan.unasked == nil && r.plan.bad.Count == 0 && checked > 0 {
		r.plan.unasked = r.lookUpGaps(ctx, gaps.rest(number))
	}
	return nil
}

// fileLines yields the lines as they were read.
func (r *fileRun) fileLines(yield func(payment, error) bool) {
	for line, err := range r.file.All() {
		if !yield(payment{Payment: line}, err) {
			return
		}
	}
}

// resolve turns lines into transfers: it finds their accounts, and reads their amounts in the currency
// of those. Lines that cannot be paid as written go to plan.bad. Error: the bank cannot be asked.
func (r *fileRun) resolve(ctx context.Context, lines []*payment) error {
	var texts []string
	whole := r.app.wholeUnits()
	for _, p := range lines {
		if p.named = !whole || !p.Integer || p.Amount.Scale != payfile.Major || !p.Founding(); p.named {
			texts = append(texts, p.From, p.To)
		}
	}
	found, unfound, err := findEach(ctx, r.bank, texts)
	if err != nil {
		return err
	}
	for _, p := range lines {
		var wrong error
		if p.named {
			p.transfer.From, p.transfer.To, found = found[0], found[1], found[2:]
			if wrong, err = r.resolveNamed(ctx, p, cmp.Or(unfound[p.From], unfound[p.To])); err != nil {
				return err
			}
		} else {
			p.transfer, p.refusal = p.request().decide(r.app.Topology)
			wrong = r.checkFounding(p)
		}
		p.transfer.Note = client.Note{Reference: p.Reference, Date: p.Date}
		if wrong = cmp.Or(wrong, r.identify(p)); wrong != nil {
			r.plan.bad.Add(p.Line, wrong.Error())
		}
	}
	return nil
}

// resolveNamed sets a line's currency and amount. wrong is a fault of the line, and err one of the bank.
func (r *fileRun) resolveNamed(ctx context.Context, p *payment, unfound error) (wrong, err error) {
	t := &p.transfer
	if errors.Is(unfound, client.ErrNoAccount) {
		return nil, r.markMissing(ctx, p, unfound)
	}
	if t.Currency, err = r.bank.CurrencyOf(ctx, t.From, t.To); err != nil || unfound != nil {
		return unfound, err
	}
	places, err := r.app.places(t.Currency)
	if err != nil {
		return nil, err
	}
	if p.Amount.Negative() {
		return fmt.Errorf("invalid amount %q: must be positive; to pay in the other direction, swap the payer and the payee", p.Amount.Number), nil
	}
	t.Amount, wrong = p.Amount.MinorUnits(t.Currency, places)
	return r.file.BlameAmount(cmp.Or(p.Amount.CheckCurrency(t.Currency), wrong)), nil
}

// checkFounding checks the currency of a line between founding accounts. If the bank has not named
// their currency, the file may call it anything, as long as it uses one name.
func (r *fileRun) checkFounding(p *payment) error {
	if code := r.currency(p); code != "" || p.Amount.Currencies == "" {
		return p.Amount.CheckCurrency(code)
	}
	if r.alias == "" {
		r.alias = p.Amount.Currencies
		r.app.tellf("warning: %s:%d: these accounts use the bank's unnamed currency, which is taken to be %s", r.args.File, p.Line, r.alias)
	}
	if p.Amount.Currencies != r.alias {
		return fmt.Errorf("%s %s: these accounts have one currency, which an earlier line calls %s", p.Amount, p.Amount.Currencies, r.alias)
	}
	return nil
}

// currency returns the currency in which a line is paid.
func (r *fileRun) currency(p *payment) client.Currency {
	if p.named {
		return p.transfer.Currency
	}
	return client.Currency(r.app.Topology.Currency.String())
}

// append appends the payment to a record of a spool.
func (p *payment) append(r spool.Record) spool.Record {
	t := &p.transfer
	r = p.Append(r).Text(string(t.ID[:]), string(t.Currency), t.Note.ID, t.Note.Reference, t.Note.Date).
		Uint(uint64(t.From), uint64(t.To), uint64(t.Amount.Hi), t.Amount.Lo).Bool(p.named)
	if r = r.Bool(!p.before.IsZero()); !p.before.IsZero() {
		r = r.Uint(uint64(p.before.UnixNano()))
	}
	if r = r.Bool(p.refusal != nil); p.refusal != nil {
		r = r.Text(string(p.refusal.reason), p.refusal.sentence)
	}
	if r = r.Bool(p.refused != nil); p.refused != nil {
		text, _ := json.Marshal(p.refused) // it has only strings and numbers
		r = r.Text(string(text), p.why())
	}
	return r
}

// spooled yields the payments that append wrote to a spool.
func spooled(s *spool.Spool) iter.Seq2[payment, error] {
	return func(yield func(payment, error) bool) {
		for f, err := range s.All() {
			if err != nil {
				yield(payment{}, err)
				return
			}
			p := payment{Payment: payfile.ParsePayment(f)}
			t := &p.transfer
			t.ID, t.Currency, t.Note = client.ID(f.Bytes()), client.Currency(f.Text()), client.Note{ID: f.Text(), Reference: f.Text(), Date: f.Text()}
			t.From, t.To, t.Amount.Hi, t.Amount.Lo, p.named = client.Account(f.Uint()), client.Account(f.Uint()), f.Uint(), f.Uint(), f.Bool()
			if f.Bool() {
				p.before = time.Unix(0, int64(f.Uint()))
			}
			if f.Bool() {
				p.refusal = &refusal{client.Reason(f.Text()), f.Text()}
			}
			if f.Bool() {
				p.refused = &report.Transfer{}
				err = json.Unmarshal(f.Bytes(), p.refused)
				p.refused.Error = &client.Error{Detail: f.Text()}
			}
			if !yield(p, err) {
				return
			}
		}
	}
}
