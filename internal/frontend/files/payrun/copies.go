package payrun

// This file recognizes a file that was run before, and then edited: one without ids by a sample of
// its lines, and one with ids by its payments and references.

import (
	"context"
	"maps"
	"slices"

	"raftbank/internal/bank"
	"raftbank/internal/frontend/cli/exit"
	"raftbank/internal/frontend/files/payfile"
)

// fingerprint is what identifies the edited copies of a file.
type fingerprint struct {
	sample  bank.LineSample
	sampled map[bank.LineHash]int // the line numbers of those that some batch has had in its sample

	ids           bank.IDDigests
	hasReferences bool
}

// guardsCopies reports whether the run marks its file and looks for copies of others.
func (r *Run) guardsCopies() bool { return !r.isTrial() && !r.o.GlobalIDs && !r.isRejectedFile() }

// addToFingerprint adds a line whose payment has some fields.
func (r *Run) addToFingerprint(p *line, payment []string) {
	f := &r.plan.fingerprint
	if r.skips(p) {
		return
	}
	if !r.numbering.usesColumn() {
		p.hash = bank.HashLine(payment...)
		f.sample.Add(p.hash)
		return
	}
	f.hasReferences = f.hasReferences || p.Reference != ""
	payment = append(payment, p.Reference)
	f.ids.Lines.Add(payment...)
	f.ids.WithIDs.Add(append(payment, payfile.Key(p.ID))...)
}

// findSampled looks up a window's lines in the samples of other batches.
func (r *Run) findSampled(ctx context.Context, lines []*line) error {
	if !r.guardsCopies() || r.numbering.usesColumn() || r.o.Again || r.continues() {
		return nil
	}
	hashes := make([]bank.LineHash, len(lines))
	for i, p := range lines {
		hashes[i] = p.hash
	}
	sampled, err := r.bank.files.Sampled(ctx, hashes, r.o.Now())
	f := &r.plan.fingerprint
	for _, i := range sampled {
		if f.sampled == nil {
			f.sampled = map[bank.LineHash]int{}
		}
		f.sampled[hashes[i]] = lines[i].Line
	}
	return err
}

// findCopies sets the guard's copied and otherIDs, once the whole file has been looked up.
func (r *Run) findCopies(ctx context.Context) (err error) {
	g, f := &r.repeats, &r.plan.fingerprint
	switch {
	case !r.guardsCopies() || r.o.Again || r.plan.open == 0:
	case f.hasReferences:
		g.otherIDs, err = r.bank.files.FindOtherIDs(ctx, f.ids, g.began)
	case !r.continues() && !g.listed:
		g.copied, err = r.bank.files.FindCopy(ctx, slices.Collect(maps.Keys(f.sampled)), g.began)
	}
	return err
}

// markFingerprint writes the markers that findCopies finds.
func (r *Run) markFingerprint(ctx context.Context) error {
	f := &r.plan.fingerprint
	if !r.guardsCopies() || r.plan.open == 0 {
		return nil
	}
	if !f.hasReferences {
		return r.markEach(ctx, f.sample.Markers(r.batch, r.repeats.began), r.cancel)
	}
	for _, id := range f.ids.Markers(r.repeats.began) {
		if err := r.cancel(ctx, id); err != nil {
			return err
		}
	}
	return nil
}

// checkChangedIDs refuses a file whose ids seem to have changed since it was run. It precedes any
// advice to send the lines with unused ids.
func (r *Run) checkChangedIDs() error {
	if r.repeats.otherIDs.IsZero() {
		return nil
	}
	return r.refuseRisk(exit.Usagef("a file with the same payments and references, but other ids, ran on %s", timeText(r.repeats.otherIDs)).Steps(
		"if this is that file, restore its ids and run it again. A spreadsheet changes ids that look like dates or numbers",
		"if every line is a new payment, give the lines new references. Or, to "+r.payAgain()))
}
