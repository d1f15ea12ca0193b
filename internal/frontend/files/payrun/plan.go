package payrun

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"iter"
	"strings"
	"time"

	"raftbank/client"
	"raftbank/internal/bank"
	"raftbank/internal/frontend/cli/exit"
	"raftbank/internal/frontend/cli/precheck"
	"raftbank/internal/frontend/files/payfile"
	"raftbank/internal/frontend/report"
	"raftbank/internal/text/human"
	"raftbank/internal/text/spool"
)

// WindowLines and windowBytes limit a window, which is the part of a file that is in memory.
const (
	WindowLines = 16384
	windowBytes = 8 << 20 // total size of the lines' free text
)

// line is one line of a file, with its state in a run.
type line struct {
	payfile.Payment
	named            bool // its accounts and their currency were looked up in the bank
	transfer         client.Transfer
	refusal          *precheck.Refusal // set if the line is refused without contacting a server
	finishedAt       time.Time         // when an earlier run got its outcome; zero if none did
	refused          *report.Transfer
	unanswered       *unanswered // set if this run has sent the line without getting an outcome
	changed          bool        // an earlier run finished another transfer under this line's id
	refusedElsewhere bool        // its bank-wide id was refused before this batch began

	// attempt is as in bank.Chain if the line has a retry id or was refused before. Otherwise it is zero.
	attempt bank.Attempt
	bar     string // why a refused line must never be retried, or ""

	// These are set only while the plan is made.
	paidByOldFile bool                // a rejected file may have paid it, and no --retry has a say in its chain
	replaced      bool                // a rejected file has paid it with other content, which the line now has
	through       bank.PaymentsDigest // of the lines up to this one
	hash          bank.LineHash       // of its payment, in a file without ids

	invalidTerms error  // why the bank would refuse the line's terms in a new transfer
	writtenDate  string // the effective date before it was converted to the bank's time zone
}

// request returns the transfer as the file states it.
func (p *line) request() precheck.Request {
	return precheck.Request{From: p.From, To: p.To, Amount: p.Amount.String()}
}

// isPaid reports whether an earlier run has paid the line.
func (p *line) isPaid() bool { return !p.finishedAt.IsZero() && p.refused == nil }

// isInvalid reports whether the line would be refused without a record of its content.
func (p *line) isInvalid() bool {
	t := &p.transfer
	return p.refusal != nil || t.From == t.To || t.Amount.IsZero() || t.Amount.Big().BitLen() > maxAmountBits
}

// plan is a file after every line has been checked against the bank.
type plan struct {
	lines      spool.Spool // all lines, as written by line.append
	bad        payfile.Problems
	changed    payfile.Problems // lines whose id belongs to a different transfer
	doubtful   payfile.Problems // lines that may have been sent under their earlier ids
	garbled    payfile.Problems // see findGarbledIDs
	used       payfile.Problems // see findUsedIDs
	cancelled  payfile.Problems // see findUsedOtherwise
	zeros      payfile.Problems // see withoutZeros
	unmatched  int              // transfers of the batch whose ids no line has
	removed    int              // the unmatched transfers that were not refused
	done       int              // lines that have an outcome from an earlier run
	open       int              // lines that the bank has yet to decide
	invalid    int              // lines without an outcome that will be refused without a record
	unfinished int              // open lines that are not changed: no run has finished them in any form
	numbered   bool             // every line is between founding accounts, given by their numbers
	last       time.Time        // when an earlier run last got an outcome for a line without a retry id
	swapped    int              // changed lines that were sent in the opposite direction
	otherDay   int              // lines that were paid under an earlier reading of their dates
	needs9000  bool             // see noteCourseAccounts
	lookUpErr  error            // why the earlier runs could not be looked up; nil if they were

	doubts    doubts
	history   history
	retries   retryFindings
	digest    bank.PaymentsDigest // identifies the file's payments; see addToDigest
	batchPaid Totals              // what all runs of the batch have paid; Send adds to it

	fingerprint fingerprint
	exposure    exposure

	// These fields cover only the lines that have no outcome yet.
	badTerms  payfile.Problems
	denied    payfile.Problems // lines that the token does not permit
	dating    Dating
	ownDates  dateRange
	breakdown Breakdown

	// For --dry-run.
	first      []report.PlannedTransfer
	totals     Totals
	willRefuse []string
	locked     int // valid lines whose dates are in a closed period, or whose accounts are closed
}

// matches reports whether everything that the batch has sent is in the file.
func (p *plan) matches() bool { return p.unexplained() == 0 }

// unexplained counts the transfers of the batch that the file does not have in their places.
func (p *plan) unexplained() int { return p.changed.Count + p.retries.edits.lines.Count + p.unmatched }

// windows groups lines into slices of at most size lines. A slice is valid until the next is yielded.
func windows(lines iter.Seq2[line, error], size int) iter.Seq2[[]line, error] {
	return func(yield func([]line, error) bool) {
		var window []line
		bytes := 0
		for p, err := range lines {
			if err != nil {
				yield(nil, exit.Errorf(client.CodeInternal, "%v", err))
				return
			}
			window = append(window, p)
			if bytes += len(p.Reference) + len(p.ID) + len(p.From) + len(p.To) + len(p.Amount.Number); len(window) == size || bytes > windowBytes {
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

// makePlan checks every line, gives it an id by a numbering, and looks up what earlier runs did. If
// lookUpErr says that an earlier look-up failed, it only checks the lines.
func (r *Run) makePlan(ctx context.Context, number numbering, lookUpErr error) error {
	r.plan.lines.Close()
	r.plan, r.numbering = plan{numbered: true, batchPaid: Totals{}, totals: Totals{}, breakdown: NewBreakdown(&r.file.Summary), lookUpErr: lookUpErr}, number
	r.summary.AlreadyCommitted, r.summary.AlreadyAborted = 0, 0
	r.summary.Total = r.file.Entries
	defer r.host.Progress("")
	var record spool.Record
	checked, gaps := 0, gapFinder{places: max(r.file.LastPlace+placesAfterEnd, r.length)}
	for window, err := range windows(r.fileLines, WindowLines) {
		if err = cmp.Or(err, ctx.Err()); err != nil {
			return err
		}
		var transfers []*line
		for i := range window {
			if window[i].Place > 0 {
				transfers = append(transfers, &window[i])
			}
		}
		if err := r.resolve(ctx, transfers); err != nil {
			return err
		}
		for _, p := range transfers {
			// These precede the look-up, which may replace the line with its retry.
			r.plan.numbered = r.plan.numbered && p.Founding()
			r.addToDigest(p)
			p.through = r.plan.digest
			r.plan.history.addDate(p.EffectiveDate)
		}
		if r.plan.lookUpErr == nil && r.plan.bad.Count == 0 {
			r.plan.lookUpErr = cmp.Or(r.lookUp(ctx, transfers), r.lookUpGaps(ctx, gaps.before(number, transfers)))
		}
		checked += len(transfers)
		transfers = r.withoutZeros(transfers)
		for _, p := range transfers {
			r.count(ctx, p)
			r.noteDoubts(p)
		}
		if err := r.previewAll(ctx, transfers); err != nil {
			return err
		}
		for i := range window {
			if !r.o.DryRun {
				record = window[i].append(record[:0])
				if err := r.plan.lines.Add(record); err != nil {
					return exit.Errorf(client.CodeInternal, "%v", err)
				}
			}
		}
		if checked < r.file.Entries {
			r.host.Progress(fmt.Sprintf("checked %s of %s", human.Count(checked), human.Plural(r.file.Entries, "line")))
		}
	}
	if r.plan.lookUpErr == nil && r.plan.bad.Count == 0 && checked > 0 {
		r.plan.lookUpErr = r.lookUpGaps(ctx, gaps.rest(number))
	}
	return nil
}

// count adds a line that has been looked up to the plan. A recorded outcome comes before any check
// of the line's terms or of the token.
func (r *Run) count(ctx context.Context, p *line) {
	r.plan.retries.local = r.plan.retries.local || !p.hasSharedID()
	r.noteCourseAccounts(p)
	if !p.finishedAt.IsZero() {
		if p.refused == nil && p.transfer.EffectiveDate != p.EffectiveDate {
			r.plan.otherDay++
		}
		if p.EffectiveDate != "" {
			r.plan.dating.dated++
		}
		return
	}
	if p.invalidTerms != nil {
		r.plan.badTerms.Add(p.Line, p.invalidTerms.Error())
	}
	if p.isInvalid() {
		r.plan.invalid++
	}
	if p.refusal != nil {
		return
	}
	r.plan.open++
	if !p.changed {
		r.plan.unfinished++
	}
	r.plan.breakdown.Add(p.Labels, r.currency(p), p.transfer.Amount.Big())
	r.plan.dating.Add(p.Line, p.writtenDate, p.EffectiveDate)
	r.plan.ownDates.add(p)
	if err := r.rights.MaySend(ctx, p.transfer.From, p.terms()); err != nil {
		r.plan.denied.Add(p.Line, err.Error())
	}
}

// fileLines yields the lines as they were read.
func (r *Run) fileLines(yield func(line, error) bool) {
	for p, err := range r.file.All() {
		if !yield(line{Payment: p}, err) {
			return
		}
	}
}

// resolve turns lines into transfers: it finds their accounts, and parses their amounts in the
// accounts' currency. It adds lines that cannot be paid as written to plan.bad, and returns an
// error only if a request to the bank fails.
func (r *Run) resolve(ctx context.Context, lines []*line) error {
	var texts []string
	whole := r.wholeUnits()
	for _, p := range lines {
		if p.named = !whole || !p.Integer || p.Amount.Scale != payfile.Major || !p.Founding(); p.named {
			texts = append(texts, p.From, p.To)
		}
	}
	found, notFound, err := r.bank.files.FindEach(ctx, texts)
	if err != nil {
		return err
	}
	for _, p := range lines {
		var invalid error
		if p.named {
			p.transfer.From, p.transfer.To, found = found[0], found[1], found[2:]
			if invalid, err = r.resolveNamed(ctx, p, cmp.Or(notFound[p.From], notFound[p.To])); err != nil {
				return err
			}
		} else {
			p.transfer, p.refusal = p.request().Check(r.o.Topology)
			invalid = r.checkFounding(p)
		}
		p.transfer.Note = client.Note{Reference: p.Reference, Date: p.Date}
		if err := r.resolveTerms(ctx, p); err != nil {
			return err
		}
		if invalid = cmp.Or(invalid, r.identify(p)); invalid != nil {
			r.plan.bad.Add(p.Line, invalid.Error())
		}
		p.noteLineID()
	}
	return nil
}

// resolveNamed sets a line's currency and amount. invalid is an error in the line, and err is a
// failed request to the bank.
func (r *Run) resolveNamed(ctx context.Context, p *line, notFound error) (invalid, err error) {
	t := &p.transfer
	if errors.Is(notFound, client.ErrNoAccount) {
		return nil, r.markMissing(ctx, p, notFound)
	}
	if t.Currency, err = r.bank.client.CurrencyOf(ctx, t.From, t.To); err != nil || notFound != nil {
		return notFound, err
	}
	if t.From.OfBank() && t.To.OfBank() {
		if t.Currency, invalid = r.companyCurrency(p.Amount, t.Currency); invalid != nil {
			return invalid, nil
		}
	}
	places, err := r.host.Places(t.Currency)
	if err != nil {
		return nil, err
	}
	if p.Amount.Negative() {
		return fmt.Errorf("invalid amount %q: must be positive; to pay in the other direction, swap the payer and the payee", p.Amount.Number), nil
	}
	t.Amount, invalid = p.Amount.MinorUnits(t.Currency, places)
	return r.file.BlameAmount(cmp.Or(p.Amount.CheckCurrency(t.Currency), invalid)), nil
}

// companyCurrency returns the currency of a line between two company accounts, which accept any
// currency. It is the currency of the founding accounts, unless the line names another.
func (r *Run) companyCurrency(amount payfile.Amount, founding client.Currency) (client.Currency, error) {
	if amount.CheckCurrency(founding) != nil {
		return amount.Currency()
	}
	if _, fraction, _ := strings.Cut(amount.Number, "."); founding == "" && (r.o.Topology.Empty() || strings.Trim(fraction, "0") != "") {
		return "", fmt.Errorf("a transfer between two company accounts needs a currency: add a column named currency, or write it after the amount, as in %s EUR", amount)
	}
	return founding, nil
}

// checkFounding checks the currency of a line between founding accounts. If the bank has not named
// their currency, the file may call it anything, as long as it uses one name.
func (r *Run) checkFounding(p *line) error {
	if code := r.currency(p); code != "" || p.Amount.Currencies == "" {
		return p.Amount.CheckCurrency(code)
	}
	if r.alias == "" {
		r.alias = p.Amount.Currencies
		r.host.Warnf(report.WarnCurrency, "line %d: these accounts use the bank's unnamed currency, which is taken to be %s", p.Line, r.alias)
	}
	if p.Amount.Currencies != r.alias {
		return fmt.Errorf("%s %s: these accounts have one currency, which an earlier line calls %s", p.Amount, p.Amount.Currencies, r.alias)
	}
	return nil
}

// currency returns the currency in which a line is paid.
func (r *Run) currency(p *line) client.Currency {
	if p.named {
		return p.transfer.Currency
	}
	return client.Currency(r.o.Topology.Currency.String())
}

// append appends the line to a spool record.
func (p *line) append(r spool.Record) spool.Record {
	t := &p.transfer
	r = p.Append(r).Text(t.EffectiveDate).Bool(t.Overdraw).Text(string(t.ID[:]), string(t.Currency), t.Note.ID, t.Note.Reference, t.Note.Date).
		Uint(uint64(t.From), uint64(t.To), uint64(t.Amount.Hi), t.Amount.Lo).Bool(p.named).Bool(p.refusedElsewhere)
	r = r.Bool(!p.attempt.First.IsZero())
	if !p.attempt.First.IsZero() {
		r = r.Text(string(p.attempt.First[:])).Uint(uint64(p.attempt.Number)).Text(p.bar)
	}
	r = r.Bool(t.Note.Metadata[bank.LineIDKey] != "") // an unfinished line of an earlier release goes on without
	r = r.Bool(!p.finishedAt.IsZero())
	if !p.finishedAt.IsZero() {
		r = r.Uint(uint64(p.finishedAt.UnixNano()))
	}
	r = r.Bool(p.refusal != nil)
	if p.refusal != nil {
		r = r.Text(string(p.refusal.Reason), p.refusal.Message)
	}
	r = r.Bool(p.refused != nil)
	if p.refused != nil {
		text, _ := json.Marshal(p.refused) // it has only strings and numbers
		r = r.Text(string(text), p.why())
	}
	return r
}

// spooled yields the lines that append wrote to a spool.
func spooled(s *spool.Spool) iter.Seq2[line, error] {
	return func(yield func(line, error) bool) {
		for f, err := range s.All() {
			if err != nil {
				yield(line{}, err)
				return
			}
			p := line{Payment: payfile.ParsePayment(f)}
			t := &p.transfer
			t.EffectiveDate, t.Overdraw = f.Text(), f.Bool()
			t.ID, t.Currency, t.Note = client.ID(f.Bytes()), client.Currency(f.Text()), client.Note{ID: f.Text(), Reference: f.Text(), Date: f.Text()}
			t.From, t.To, t.Amount.Hi, t.Amount.Lo, p.named = client.Account(f.Uint()), client.Account(f.Uint()), f.Uint(), f.Uint(), f.Bool()
			p.refusedElsewhere = f.Bool()
			if f.Bool() {
				p.attempt = bank.Attempt{First: client.ID(f.Bytes()), Number: int(f.Uint())}
				p.bar = f.Text()
			}
			if p.isAttempt() {
				p.retryUnder(p.attempt)
			}
			if f.Bool() {
				p.noteLineID()
			}
			if f.Bool() {
				p.finishedAt = time.Unix(0, int64(f.Uint()))
			}
			if f.Bool() {
				p.refusal = &precheck.Refusal{Reason: client.Reason(f.Text()), Message: f.Text()}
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

// wholeUnits reports whether the founding accounts' currency has no decimal places.
func (r *Run) wholeUnits() bool {
	places, err := r.host.Places(client.Currency(r.o.Topology.Currency.String()))
	return places == 0 && err == nil
}
