package cli

import (
	"cmp"
	"context"
	"fmt"
	"iter"
	"maps"
	"slices"
	"strconv"
	"sync"
	"time"

	"github.com/oklog/ulid/v2"

	"raftbank/client"
	"raftbank/internal/frontend/report"
)

// linesBehind is how many places behind the last line are looked up too. What was sent there says that lines were taken out, and that others have moved.
const linesBehind = 1000

// batch names a file of transfers. It gives every transfer its id, so that running the file again under the same name
// applies nothing twice.
//
// An id is made of the name and the transfer's place among the transfers. Comments, blank lines and headings move no place,
// and lines at the end are new. Two equal lines have two places: both are paid, as meant. If a line was edited, inserted,
// removed or moved, its place, or those behind it, belong to other transfers than before. check finds that before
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
	return b.hash("raftbank file-transfer 1\x00", strconv.Itoa(place))
}

// check checks every line against the bank and finds out what earlier runs of the batch did, before
// anything is sent. A line that has an outcome is not sent again. If a line's id belongs to a different
// transfer, the file was changed in a part that is already paid, and nothing may be sent: all later
// lines may have moved.
func (r *fileRun) check(ctx context.Context) error {
	var number numbering
	var unasked, err error
	if r.v.Total > 0 {
		if number, unasked, err = r.chooseNumbering(ctx); err != nil {
			return err
		}
	}
	err = r.makePlan(ctx, number, unasked)
	if err == nil && r.plan.unasked == nil && r.plan.bad.Count == 0 && !r.plan.matches() && r.numberingsDiffer() {
		err = r.tryLineNumbers(ctx)
	}
	switch {
	case ctx.Err() != nil:
		return failure(codeInterrupted, "interrupted while looking up batch %s; nothing was sent", r.batch.name)
	case err != nil:
		e := asExit(err)
		e.err.Message += "; nothing was sent"
		return e
	case r.plan.bad.Count > 0:
		return r.badLines(&r.plan.bad)
	case r.plan.unasked != nil:
		e := asExit(r.plan.unasked)
		if !r.args.Unchanged || e.code != exitUnavailable || r.file.HasIDs {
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
	n := r.plan.changed.Count
	if n == 0 {
		return nil
	}
	r.v.BadLines = problemLines(r.args.File, r.plan.changed.First)
	if r.numbering == byGlobalID {
		return usageError("%s of %s: the bank already has another transfer with that id; nothing was sent", plural(n, "line"), r.args.File).
			hint("give new payments new ids, or omit --global-ids if the ids only number the rows")
	}
	restore := "restore the original lines in their original order, and add new lines at the end"
	if r.numbering == byBatchID {
		restore = "restore the original lines, and give new lines new ids"
	}
	if r.file.Columns != nil && r.file.Sheet == "" && r.args.From == "" && r.numbering == byPlace {
		restore += ". If the file is unchanged, raftbank 0.2.0 may have paid it without regard to its header: check those payments"
	}
	return usageError("%s differs from what batch %s sent in %s; nothing was sent", r.args.File, r.batch.name, plural(n, "line")).
		hint("%s. To pay the whole file as new payments, run: %s", restore, r.anew())
}

// lookUp notes the outcomes that the bank has for lines.
func (r *fileRun) lookUp(ctx context.Context, lines []*payment) error {
	known, err := r.bank.LookUp(ctx, transfersOf(lines))
	if err != nil {
		return err
	}
	// A transfer with a reference or date is recorded differently from the same one without, and
	// raftbank 0.2.0 sent neither. Such a line goes on as it was first sent.
	err = r.lookUpInstead(ctx, lines, known, func(p *payment, k *client.Known) (client.Transfer, bool) {
		t := p.transfer
		t.Note = client.Note{}
		if p.Reference+p.Date+p.transfer.Note.ID == "" {
			t.Note.Reference = " " // any text is the same record
			return t, k.Other != nil && k.Other.Outcome != ""
		}
		return t, k.Other != nil
	}, func(k *client.Known) bool { return k.Other == nil })
	if err == nil && r.args.GlobalIDs && r.numbering != byGlobalID {
		// The batch goes on by position, but a line may have been paid under its bank-wide id.
		err = r.lookUpInstead(ctx, lines, known, func(p *payment, k *client.Known) (client.Transfer, bool) {
			t := p.transfer
			t.ID, _ = client.TransferID(p.ID) // identify has checked it
			t.Note.ID = p.ID
			return t, k.Other == nil && k.Result.Outcome == ""
		}, func(k *client.Known) bool { return k.Other != nil || k.Result.Outcome != "" })
	}
	if err != nil {
		return err
	}
	for i, p := range lines {
		if was := r.takeKnown(p, &known[i]); was != "" {
			r.plan.changed.Add(p.Line, was)
		}
	}
	return nil
}

// lookUpInstead looks up another form of some lines. A line takes that form if the answer is accepted.
func (r *fileRun) lookUpInstead(ctx context.Context, lines []*payment, known []client.Known,
	form func(*payment, *client.Known) (client.Transfer, bool), accept func(*client.Known) bool) error {
	var transfers []client.Transfer
	var index []int
	for i, p := range lines {
		if t, ok := form(p, &known[i]); ok {
			transfers, index = append(transfers, t), append(index, i)
		}
	}
	if len(transfers) == 0 {
		return nil
	}
	again, err := r.bank.LookUp(ctx, transfers)
	for n := range again {
		if i := index[n]; accept(&again[n]) {
			lines[i].transfer, known[i] = transfers[n], again[n]
		}
	}
	return err
}

func transfersOf(lines []*payment) []client.Transfer {
	transfers := make([]client.Transfer, len(lines))
	for i, p := range lines {
		transfers[i] = p.transfer
	}
	return transfers
}

// lookUpGaps counts the transfers that the batch has sent under numbers that no line has.
func (r *fileRun) lookUpGaps(ctx context.Context, numbers iter.Seq[int]) error {
	var transfers []client.Transfer
	ask := func() error {
		known, err := r.bank.LookUp(ctx, transfers)
		for i := range known {
			if other := known[i].Other; other != nil {
				if r.plan.strays++; other.Outcome != client.Aborted {
					r.plan.gone++
				}
			}
		}
		transfers = transfers[:0]
		return err
	}
	for n := range numbers {
		if transfers = append(transfers, client.Transfer{ID: r.batch.id(n)}); len(transfers) == windowLines {
			if err := ask(); err != nil {
				return err
			}
		}
	}
	return ask()
}

// cannotAsk says that a cluster did not tell what it knows of the batch.
func (r *fileRun) cannotAsk(e *exitError) error {
	r.v.AlreadyCommitted, r.v.AlreadyAborted = 0, 0 // they were not all counted
	e.err.Message = fmt.Sprintf("nothing was sent, because part of batch %s may already have been paid and this cannot be checked: %s", r.batch.name, e.err.Message)
	if e.code != exitUnavailable || r.file.HasIDs { // without the bank's answer the ids are not known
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
func (r *fileRun) ranBefore() error {
	open, gone, last := r.plan.open, r.plan.gone, r.plan.last
	if last.IsZero() {
		last = r.marked
	}
	if gone > 0 && open+r.v.AlreadyAborted > 0 { // a line that stands where a refused one stood would count as refused
		return usageError("batch %s sent %s beyond the end of %s: lines have been removed, so others would be paid again; nothing was sent",
			r.batch.name, plural(gone, "line"), r.args.File).
			hint("restore the original lines, including refused ones, and add new lines at the end. To pay the whole file as new payments, run: %s", r.anew())
	}
	if r.args.Batch != "" || r.numbering == byGlobalID || r.args.Unchanged || last.IsZero() || r.args.Rejected != "" && open == 0 {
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
		is := p.Amount.String()
		if p.named && !p.missing() {
			is = r.app.money(p.transfer.Amount.String(), p.transfer.Currency)
		}
		return fmt.Sprintf("was %s, %s; now it is %s", was, how, transferText(p.From, p.To, is))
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
	if r.plan.done++; p.before.After(r.plan.last) {
		r.plan.last = p.before
	}
	return ""
}

// tellBefore says how many lines are new.
func (r *fileRun) tellBefore() {
	done, refused := r.v.AlreadyCommitted, r.v.AlreadyAborted
	if done+refused == 0 {
		return
	}
	text := fmt.Sprintf("%s new, %s already done", count(r.v.Total-done-refused), count(done))
	if refused > 0 {
		text += fmt.Sprintf(", %s previously refused", count(refused))
	}
	r.app.notef("%s", text)
}

// printBefore prints a line that an earlier run has finished.
func (r *fileRun) printBefore(p *payment) {
	if r.app.Format != FormatJSONL {
		return
	}
	t := report.Transfer{ID: p.transfer.ID.String(), From: p.From, To: p.To, Amount: p.Amount.String(), Outcome: client.Committed, AlreadyNs: p.before.UnixNano()}
	if p.named { // in the smallest unit, as when it was sent
		t.Amount, t.Currency = p.transfer.Amount.String(), string(p.transfer.Currency)
	}
	if p.refused != nil {
		t.Outcome, t.Reason, t.Detail = client.Aborted, p.refused.Reason, p.refused.Detail
	}
	r.printLine(p, t)
}

// Bounds of the search for payers that can pay all their lines.
const (
	solventLines  = 8  // of a payer, at least: else its lines do not wait for long
	solventPayers = 64 // that are asked for
	solventWait   = 500 * time.Millisecond
)

// findSolvent looks for accounts that pay many lines, as an employer does, and hold enough for all of them. Whichever of these lines
// comes first, none is refused: they need not wait for each other.
func (r *fileRun) findSolvent(ctx context.Context, lines []*payment) {
	type spending struct {
		lines int
		sum   client.Amount
		huge  bool // the sum is no amount
	}
	all := map[client.Account]spending{}
	for _, p := range lines {
		if p.refusal == nil {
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
	// The bank's own accounts have no floor, so no line depends on what they hold.
	if !r.solvent[p.transfer.From] && !p.transfer.From.OfBank() {
		j.from = p.transfer.From
	}
	if !r.solvent[p.transfer.To] && !p.transfer.To.OfBank() {
		j.to = p.transfer.To
	}
	return j
}
