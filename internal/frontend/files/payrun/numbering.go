package payrun

import (
	"context"
	"iter"
	"slices"

	"raftbank/client"
	"raftbank/internal/bank"
	"raftbank/internal/frontend/cli/exit"
	"raftbank/internal/frontend/files/payfile"
	"raftbank/internal/frontend/report"
	"raftbank/internal/storage/legacy"
	"raftbank/internal/text/human"
)

// numbering says what the ids of a batch's transfers are derived from. A batch keeps the numbering
// with which it was started; with another, its lines would be paid again.
//
// A batch that uses an id column records this in the bank before it pays: it cancels a marker id.
// The other two numberings are not recorded. They need not be: either is safe to continue with if it
// explains every transfer that the batch has sent, because each remaining line is then paid once.
type numbering uint8

const (
	byPlace      numbering = iota // the position among the file's transfers
	byLineNumber                  // counts comments and blank lines too; raftbank 0.1 used it
	byBatchID                     // the id column and the batch's name
	byFileID                      // the id column alone, among all files
	byGlobalID                    // the id column alone, like transfer --id
)

func (n numbering) usesColumn() bool { return n == byBatchID || n.isShared() }

// isShared reports whether another batch gives the same line the same id.
func (n numbering) isShared() bool { return n == byFileID || n == byGlobalID }

// column returns what the id column means, or "" if it is not used.
func (n numbering) column() bank.IDColumn {
	return map[numbering]bank.IDColumn{byBatchID: bank.BatchIDs, byFileID: bank.FileIDs, byGlobalID: bank.GlobalIDs}[n]
}

func (n numbering) of(p *line) int {
	if n == byLineNumber {
		return p.Line
	}
	return p.Place
}

// identify gives a line its id. Error: its id column has no valid bank-wide id.
func (r *Run) identify(p *line) (err error) {
	if p.isRetry() {
		p.retryUnder(bank.Attempt{First: p.Retry.First, Number: p.Retry.Attempt})
		return nil
	}
	t := &p.transfer
	if r.o.GlobalIDs {
		if t.ID, err = client.TransferID(p.ID); err != nil {
			return err
		}
	}
	switch r.numbering {
	case byGlobalID:
		if _, notID := client.ParseID(p.ID); notID != nil {
			t.Note.ID = p.ID
		}
	case byBatchID, byFileID:
		t.ID = r.columnID(p.ID)
	default:
		t.ID = r.batch.ID(r.numbering.of(p))
	}
	return nil
}

// columnID returns the id that a text in the id column stands for.
func (r *Run) columnID(text string) client.ID {
	switch {
	case r.o.GlobalIDs:
		id, _ := client.TransferID(text) // identify has validated the line's current id
		return id
	case r.numbering == byFileID:
		return bank.FileID(payfile.Key(text))
	}
	return r.batch.KeyID(payfile.Key(text))
}

// wantedNumbering is the numbering of a new batch, or of one that has recorded an id column.
func (r *Run) wantedNumbering(started bank.IDColumn) numbering {
	switch {
	case r.o.GlobalIDs:
		return byGlobalID
	case !r.file.HasIDs:
		return byPlace
	case started == bank.BatchIDs, started == "" && r.isRejectedFile(): // its ids have been refused
		return byBatchID
	}
	return byFileID
}

// chooseNumbering returns the numbering with which the batch was started, or that of a new batch.
// lookUpErr is a failed look-up. err means that the file or the flags do not match the batch.
func (r *Run) chooseNumbering(ctx context.Context) (n numbering, lookUpErr, err error) {
	started, at, lookUpErr := r.bank.files.Started(ctx, r.batch)
	n = r.wantedNumbering(started)
	if lookUpErr == nil && started == "" {
		r.length, lookUpErr = r.bank.files.Length(ctx, r.batch)
	}
	switch {
	case lookUpErr != nil:
		return n, lookUpErr, nil
	case started == n.column():
		r.started, r.marked = started, at
		return n, nil, nil
	case started != "":
		how := "without --global-ids"
		if started == bank.GlobalIDs {
			how = "--global-ids"
		}
		r.started = started
		return n, nil, exit.Usagef("batch %s was started with an id column and %s, so its lines would now get other ids and be paid again; nothing was sent", r.batch.Name, how).
			Hint("run it in the same way again. To %s", r.payAgain())
	}
	// raftbank 0.2.0 ignored id columns, and a user may have added one since the last run.
	last := max(r.file.LastLine+placesAfterEnd, r.length)
	for from := 1; from <= last; from += WindowLines {
		var ids []client.ID
		for place := from; place < from+WindowLines && place <= last; place++ {
			ids = append(ids, r.batch.ID(place))
		}
		known, lookUpErr := r.bank.transfers.Probe(ctx, ids...)
		if lookUpErr != nil {
			return n, lookUpErr, nil
		}
		if slices.ContainsFunc(known, bank.IsUsed) {
			r.host.Warnf(report.WarnIDs, "batch %s was started without the id column, so its lines are still identified by their position", r.batch.Name)
			return byPlace, nil, nil
		}
		r.host.Progress("looking for earlier runs, line " + human.Count(from))
	}
	return n, nil, nil
}

// markNumbering records what a later run needs to find the ids of this one.
func (r *Run) markNumbering(ctx context.Context) error {
	switch lines := r.file.LastPlace; {
	case r.numbering.usesColumn() && r.marked.IsZero():
		return r.bank.files.Start(ctx, r.batch, r.numbering.column())
	case r.numbering == byPlace && lines > max(placesAfterEnd, r.length) && r.plan.open > 0 && !r.isCasual():
		return r.bank.files.MarkLength(ctx, r.batch, lines)
	}
	return nil
}

// gapFinder lists the numbers that an earlier run may have used, by place or by line number, and that
// no line has under the current numbering.
type gapFinder struct {
	places int // up to here every number may have been used
	last   int // number of the last line so far
}

// before yields the unused numbers up to the end of lines, continuing from the previous call.
func (g *gapFinder) before(n numbering, lines []*line) iter.Seq[int] {
	return func(yield func(int) bool) {
		for _, p := range lines {
			if n.usesColumn() {
				return
			}
			if p.isRetry() { // it does not use its number
				continue
			}
			for g.last++; g.last < n.of(p); g.last++ {
				if g.last <= g.places && !yield(g.last) {
					return
				}
			}
			if n == byPlace && p.Line > g.places && !yield(p.Line) {
				return
			}
		}
	}
}

// rest yields the unused numbers after the last line.
func (g *gapFinder) rest(n numbering) iter.Seq[int] {
	return func(yield func(int) bool) {
		for g.last++; g.last <= g.places && !n.usesColumn() && yield(g.last); g.last++ {
		}
	}
}

// numberingsDiffer reports whether the file's ids differ between byPlace and byLineNumber.
func (r *Run) numberingsDiffer() bool {
	return !r.numbering.usesColumn() && r.file.LastLine != r.file.LastPlace
}

// tryLineNumbers is called when numbering by place does not explain what a batch has sent. It
// switches to line numbers if the batch is one of raftbank 0.1.
func (r *Run) tryLineNumbers(ctx context.Context) error {
	if !r.maybeMigrated(ctx) {
		return nil
	}
	unexplained := r.plan.unexplained()
	if err := r.makePlan(ctx, byLineNumber, nil); err != nil || r.plan.lookUpErr != nil || r.plan.matches() {
		return err
	}
	// Neither numbering explains all transfers of the batch: the file was edited. Report the
	// numbering that explains more.
	r.host.Tellf("If raftbank 0.1 sent batch %s, its ids depend on line numbers: undo any comments or blank lines that were added or removed since", r.batch.Name)
	if r.plan.unexplained() < unexplained {
		return nil
	}
	return r.makePlan(ctx, byPlace, nil)
}

// maybeMigrated reports whether the bank was migrated from raftbank 0.1, or no cluster answers.
func (r *Run) maybeMigrated(ctx context.Context) bool {
	absent, _ := r.bank.transfers.AbsentSomewhere(ctx, client.ID(legacy.Marker)) // after an error no cluster is up
	return !absent
}
