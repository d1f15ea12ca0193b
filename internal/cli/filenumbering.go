package cli

import (
	"context"
	"slices"

	"raftbank/client"
	"raftbank/internal/legacy"
)

// numbering returns the number from which a line's id is derived (see batch.id).
//
// New batches are numbered by place. raftbank 0.1 used line numbers, which also count comments and
// blank lines, and a migrated bank still has those batches. The bank does not record which numbering
// a batch has. It need not: a numbering is safe to continue with if it explains every transfer that
// the batch has sent, because each remaining line is then paid exactly once.
type numbering func(*txLine) int

func byPlace(l *txLine) int      { return l.place }
func byLineNumber(l *txLine) int { return l.number }

// numberingsDiffer reports whether the file's ids depend on the numbering.
func (r *fileRun) numberingsDiffer() bool {
	return slices.ContainsFunc(r.payments, func(p payment) bool { return p.number != p.place })
}

// unusedNumbers returns the numbers that an earlier run may have used, with either numbering, and
// that no line has under this one.
func (r *fileRun) unusedNumbers(number numbering) (unused []int) {
	if len(r.payments) == 0 {
		return nil
	}
	next := 0 // the first line whose number has not been passed
	add := func(n int) {
		for next < len(r.payments) && number(&r.payments[next].txLine) < n {
			next++
		}
		if next == len(r.payments) || number(&r.payments[next].txLine) != n {
			unused = append(unused, n)
		}
	}
	places := r.payments[len(r.payments)-1].place + linesBehind
	for n := range places {
		add(n + 1)
	}
	for i := range r.payments {
		if n := r.payments[i].number; n > places {
			add(n)
		}
	}
	return unused
}

// tryLineNumbers is called when numbering by place does not explain what a batch has sent. It
// switches to line numbers if the batch is one of raftbank 0.1.
func (r *fileRun) tryLineNumbers(ctx context.Context, byPlaceFound earlierRuns) (earlierRuns, error) {
	if !r.maybeMigrated(ctx) {
		return byPlaceFound, nil
	}
	found, err := r.lookUp(ctx, byLineNumber)
	if err != nil || found.matches() {
		return found, err
	}
	// Neither explains everything: the file was edited. Report the numbering that explains more.
	r.app.tellf("If raftbank 0.1 sent batch %s, its ids depend on line numbers: undo any comments or blank lines that were added or removed since", r.batch.name)
	if len(found.changed)+found.strays < len(byPlaceFound.changed)+byPlaceFound.strays {
		return found, nil
	}
	return r.lookUp(ctx, byPlace)
}

// maybeMigrated reports whether the bank was migrated from raftbank 0.1, or no cluster can say.
func (r *fileRun) maybeMigrated(ctx context.Context) bool {
	marker, _ := r.bank.GetTransfer(ctx, client.ID(legacy.Marker)) // after an error no cluster is up
	return !slices.ContainsFunc(marker.Shards, func(s client.ShardTransfer) bool { return s.Up && s.State == "none" })
}
