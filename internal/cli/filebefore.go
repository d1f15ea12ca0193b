package cli

import (
	"cmp"
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/oklog/ulid/v2"

	"raftbank/client"
	"raftbank/internal/report"
)

// lookUpLines is how many lines are looked up at once.
const lookUpLines = 8192

// linesBehind is how many places behind the last line are looked up too. What was sent there says that lines were taken out, and that others have moved.
const linesBehind = 1000

// batch names a file of transfers. It gives every transfer its id, so that running the file again under the same name
// applies nothing twice.
//
// An id is made of the name and the transfer's place among the transfers. Comments, blank lines and headings move no place,
// and lines at the end are new. Two equal lines have two places: both are paid, as meant. If a line was edited, inserted,
// removed or moved, its place, or those behind it, belong to other transfers than before. lookBefore finds that before
// anything is sent. Ids that are made of the content could not tell an edited line from a new one: who
// corrects 100 to 150 after the payment would pay 250.
type batch struct {
	name string
	time []byte // the six bytes of a ULID's time; nil if the name is no ULID
}

// newBatch returns the batch of a name.
func newBatch(name string) batch {
	if u, err := ulid.ParseStrict(name); err == nil {
		return batch{name: u.String(), time: u[:6]}
	}
	return batch{name: name}
}

// id returns the id of the transfer at a place, from 1: SHA-256 of the batch name and the place, cut to 128 bits. In
// a batch that is named by a ULID the first 48 bits are the ULID's time, so that the ids of batches
// are ordered by time as the ledger likes them.
func (b batch) id(place int) client.ID {
	sum := sha256.Sum256([]byte("raftbank file-transfer 1\x00" + b.name + "\x00" + strconv.Itoa(place)))
	id := client.ID(sum[:16])
	copy(id[:6], b.time)
	return id
}

// findNamed finds the accounts of lines that name them, and reads their amounts in the currencies of the accounts. A line that names another currency is
// not sent: 1.50 USD are not 1.50 EUR.
func (r *fileRun) findNamed(ctx context.Context) error {
	var texts []string
	for i := range r.payments {
		if p := &r.payments[i]; p.named {
			texts = append(texts, p.from, p.to)
		}
	}
	found, unfound, err := findEach(ctx, r.bank, texts)
	var bad []badLine
	for i := range r.payments {
		if err != nil {
			break
		}
		p := &r.payments[i]
		t, code := &p.transfer, client.Currency(r.app.Topology.Currency.String())
		var wrong error
		if p.named {
			t.From, t.To, found = found[0], found[1], found[2:]
			if wrong = cmp.Or(unfound[p.from], unfound[p.to]); errors.Is(wrong, client.ErrNoAccount) {
				err = r.markMissing(ctx, p, wrong)
				continue
			}
			if t.Currency, err = r.bank.CurrencyOf(ctx, t.From, t.To); err == nil && wrong == nil {
				t.Amount, wrong = r.app.parseMoney(p.amount, t.Currency)
			}
			code = t.Currency
		}
		for other := range strings.FieldsSeq(p.currencies) {
			if (p.named || code != "") && other != string(code) && r.app.isCurrency(other) {
				wrong = fmt.Errorf("%s %s: these accounts use %s", p.amount, other, orBank(code))
			}
		}
		if wrong != nil {
			bad = append(bad, badLine{p.number, wrong.Error()})
		}
	}
	if err == nil && len(bad) > 0 {
		err = r.app.placesError()
	}
	switch {
	case err != nil:
		e := asExit(err)
		e.err.Message += "; nothing was sent"
		return e
	case bad != nil:
		r.nameLines(bad)
		return usageError("%s in %s; nothing was sent", plural(len(bad), "bad line"), r.args.File)
	}
	return nil
}

// lookBefore finds out what earlier runs of the batch did, before anything is sent. A line that has an
// outcome is not sent again. If a line's id belongs to a different transfer, the file was changed in a
// part that is already paid, and nothing may be sent: all later lines may have moved.
func (r *fileRun) lookBefore(ctx context.Context) error {
	found, err := r.lookUp(ctx, byPlace)
	if err == nil && !found.matches() && r.numberingsDiffer() {
		found, err = r.tryLineNumbers(ctx, found)
	}
	if ctx.Err() != nil {
		return failure(codeInterrupted, "interrupted while looking up batch %s; nothing was sent", r.batch.name)
	}
	if err != nil {
		e := asExit(err)
		if !r.args.Unchanged || e.code != exitUnavailable {
			return r.cannotAsk(e)
		}
		if r.numberingsDiffer() && r.maybeMigrated(ctx) {
			r.v.AlreadyCommitted, r.v.AlreadyAborted = 0, 0
			e.err.Message = fmt.Sprintf("nothing was sent: raftbank 0.1 may have sent batch %s with other ids, and that cannot be checked: %s",
				r.batch.name, e.err.Message)
			return e
		}
		// With the same ids as before, nothing is applied twice.
	}
	if len(found.changed) > 0 {
		r.nameLines(found.changed)
		return usageError("%s differs from what batch %s sent in %s; nothing was sent", r.args.File, r.batch.name, plural(len(found.changed), "line")).
			hint("restore the original lines in their original order, and add new lines at the end. To pay the whole file as new payments, run: %s", r.anew())
	}
	return r.ranBefore(found.gone)
}

// earlierRuns is what the bank knows of a batch that the file does not explain.
type earlierRuns struct {
	changed []badLine // lines whose id belongs to a different transfer
	strays  int       // transfers of the batch that no line has the id of
	gone    int       // those of the strays that were not refused
}

// matches reports whether everything that the batch has sent is in the file.
func (e earlierRuns) matches() bool { return len(e.changed) == 0 && e.strays == 0 }

// lookUp gives the lines their ids by a numbering, and notes the outcomes that the bank has for them.
func (r *fileRun) lookUp(ctx context.Context, number numbering) (found earlierRuns, err error) {
	r.v.AlreadyCommitted, r.v.AlreadyAborted = 0, 0
	for i := range r.payments {
		p := &r.payments[i]
		p.transfer.ID, p.before, p.refused = r.batch.id(number(&p.txLine)), time.Time{}, nil
	}
	for part := range slices.Chunk(r.payments, lookUpLines) {
		transfers := make([]client.Transfer, len(part))
		for i := range part {
			transfers[i] = part[i].transfer
		}
		known, err := r.bank.LookUp(ctx, transfers)
		if err != nil {
			return found, err
		}
		for i := range part {
			if was := r.takeKnown(&part[i], &known[i]); was != "" {
				found.changed = append(found.changed, badLine{part[i].number, was})
			}
		}
	}
	for part := range slices.Chunk(r.unusedNumbers(number), lookUpLines) {
		transfers := make([]client.Transfer, len(part))
		for i, n := range part {
			transfers[i].ID = r.batch.id(n)
		}
		known, err := r.bank.LookUp(ctx, transfers)
		if err != nil {
			return found, err
		}
		for i := range known {
			if other := known[i].Other; other != nil {
				if found.strays++; other.Outcome != client.Aborted {
					found.gone++
				}
			}
		}
	}
	return found, nil
}

// cannotAsk says that a cluster did not tell what it knows of the batch.
func (r *fileRun) cannotAsk(e *exitError) error {
	r.v.AlreadyCommitted, r.v.AlreadyAborted = 0, 0 // they were not all counted
	e.err.Message = fmt.Sprintf("nothing was sent, because part of batch %s may already have been paid and this cannot be checked: %s", r.batch.name, e.err.Message)
	if e.code != exitUnavailable {
		return e
	}
	next := fmt.Sprintf("if %s is new or unchanged since its last run, you can send it anyway: %s --unchanged", r.args.File, r.again())
	if e.err.Hint != "" {
		next = e.err.Hint + ". Alternatively, " + next
	}
	return e.hint("%s", next)
}

// ranBefore stops a file that was run before, if no --batch says what is meant: to go on, or to pay once more. The two cannot be
// told apart. Next month's payroll may be this month's with one line more at the end, and then the new line alone would be paid.
// With --rejected a file whose lines are all done is asked what was refused: nothing is paid by that.
//
// gone is how many lines the batch has sent behind the end of the file.
func (r *fileRun) ranBefore(gone int) error {
	open, last := 0, time.Time{}
	for i := range r.payments {
		p := &r.payments[i]
		if p.before.After(last) {
			last = p.before
		}
		if p.before.IsZero() && p.refusal == nil {
			open++
		}
	}
	if gone > 0 && open+r.v.AlreadyAborted > 0 { // a line that stands where a refused one stood would count as refused
		return usageError("batch %s sent %s beyond the end of %s: lines have been removed, so others would be paid again; nothing was sent",
			r.batch.name, plural(gone, "line"), r.args.File).
			hint("restore the original lines, including refused ones, and add new lines at the end. To pay the whole file as new payments, run: %s", r.anew())
	}
	if r.args.Batch != "" || r.args.Unchanged || last.IsZero() || r.args.Rejected != "" && open == 0 {
		return nil
	}
	when := client.Result{Already: last}
	text := fmt.Sprintf("%s was run before, on %s: %s committed", r.batch.name, when.When(), count(r.v.AlreadyCommitted))
	if r.v.AlreadyAborted > 0 {
		text += fmt.Sprintf(", %s refused", count(r.v.AlreadyAborted))
	}
	if open == 0 {
		return usageError("%s; nothing was sent", text).hint("to pay it again, run: %s", r.anew())
	}
	return usageError("%s, %s left; nothing was sent now", text, count(open)).
		hint("to send the remaining lines, run: %s. To pay the whole file again, run: %s", r.again(), r.anew())
}

// anew returns the command that pays the file under a name that no run had before.
func (r *fileRun) anew() string {
	return r.runAs(r.batch.name + "@" + r.app.now().UTC().Format("2006-01-02T15:04:05"))
}

// takeKnown takes what the bank knows under the id of one transfer. If that is another one, it says so.
func (r *fileRun) takeKnown(p *payment, known *client.Known) string {
	if other := known.Other; other != nil {
		was, how := "another transfer", "not finished"
		if t := other.Transfer; t.From != 0 {
			was = transferText(t.From.String(), t.To.String(), t.Amount.String())
			if p.named || t.Currency != "" {
				names := r.bank.Names(context.Background(), t.From, t.To)
				was = transferText(names[t.From], names[t.To], r.app.money(t.Amount.String(), t.Currency))
			}
		}
		if other.Outcome != "" {
			how = string(other.Outcome)
		}
		if when := other.When(); when != "" {
			how += " on " + when
		}
		is := p.amount
		if p.named && !p.missing() {
			is = r.app.money(p.transfer.Amount.String(), p.transfer.Currency)
		}
		return fmt.Sprintf("was %s, %s; now it is %s", was, how, transferText(p.from, p.to, is))
	}
	switch known.Result.Outcome {
	case client.Committed:
		r.v.AlreadyCommitted++
	case client.Aborted:
		r.v.AlreadyAborted++
		t := r.told(p, known.Result)
		p.refused = &t
	default:
		return ""
	}
	p.before = known.Result.Already
	return ""
}

// tellBefore says what is new, and prints the lines that are not.
func (r *fileRun) tellBefore() {
	done, refused := r.v.AlreadyCommitted, r.v.AlreadyAborted
	if done+refused == 0 {
		return
	}
	text := fmt.Sprintf("%s new, %s already done", count(len(r.payments)-done-refused), count(done))
	if refused > 0 {
		text += fmt.Sprintf(", %s previously refused", count(refused))
	}
	r.app.notef("%s", text)
	for i := range r.payments {
		p := &r.payments[i]
		if p.before.IsZero() || r.app.Format != FormatJSONL {
			continue
		}
		t := report.Transfer{ID: p.transfer.ID.String(), From: p.from, To: p.to, Amount: p.amount, Outcome: client.Committed, AlreadyNs: p.before.UnixNano()}
		if p.named { // in the smallest unit, as when it was sent
			t.Amount, t.Currency = p.transfer.Amount.String(), string(p.transfer.Currency)
		}
		if p.refused != nil {
			t.Outcome, t.Reason, t.Detail = client.Aborted, p.refused.Reason, p.refused.Detail
		}
		r.printLine(p, t)
	}
}

// Bounds of the search for payers that can pay all their lines.
const (
	solventLines  = 8  // of a payer, at least: else its lines do not wait for long
	solventPayers = 64 // that are asked for
	solventWait   = 500 * time.Millisecond
)

// findSolvent looks for accounts that pay many lines, as an employer does, and hold enough for all of them. Whichever of these lines
// comes first, none is refused: they need not wait for each other.
func (r *fileRun) findSolvent(ctx context.Context) {
	type spending struct {
		lines int
		sum   client.Amount
		huge  bool // the sum is no amount
	}
	all := map[client.Account]spending{}
	for i := range r.payments {
		if p := &r.payments[i]; p.before.IsZero() && p.refusal == nil {
			s := all[p.transfer.From]
			sum, ok := s.sum.Add(p.transfer.Amount)
			all[p.transfer.From] = spending{s.lines + 1, sum, s.huge || !ok}
		}
	}
	maps.DeleteFunc(all, func(_ client.Account, s spending) bool { return s.lines < solventLines || s.huge })
	payers := slices.SortedFunc(maps.Keys(all), func(a, b client.Account) int {
		return cmp.Or(all[b].lines-all[a].lines, cmp.Compare(a, b))
	})
	ctx, cancel := context.WithTimeout(ctx, solventWait)
	defer cancel()
	r.solvent = map[client.Account]bool{}
	var mu sync.Mutex
	var wg sync.WaitGroup
	for _, a := range payers[:min(len(payers), solventPayers)] {
		wg.Go(func() {
			b, err := r.bank.Balance(ctx, a)
			mu.Lock()
			defer mu.Unlock()
			r.solvent[a] = err == nil && b.Available.Cmp(all[a].sum) >= 0 // the lines will say what is wrong
		})
	}
	wg.Wait()
}

// job returns the accounts for whose sake a line waits.
func (r *fileRun) job(p *payment) (j job) {
	if p.refusal != nil { // it touches none
		return j
	}
	if !r.solvent[p.transfer.From] {
		j.from = p.transfer.From
	}
	if !r.solvent[p.transfer.To] {
		j.to = p.transfer.To
	}
	return j
}
