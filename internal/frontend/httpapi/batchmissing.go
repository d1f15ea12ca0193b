package httpapi

import (
	"context"
	"errors"
	"sync"
	"sync/atomic"
	"time"

	"raftbank/client"
)

// Bounds of the work on the lines of a batch that has unknown accounts.
const (
	linesAtOnce    = 32
	missingTimeout = 30 * time.Second // to look them up, and again to refuse them
)

// resolveLines finds the accounts of a batch. It returns, for each line, the error that says which
// of its accounts does not exist, or nil. Any other failure stops the batch.
func (a *API) resolveLines(ctx context.Context, lines []line, ts []client.Transfer) (missing []error, err error) {
	parts := make([][]part, len(lines))
	for i := range lines {
		parts[i] = lines[i].Parts
	}
	missing = make([]error, len(lines))
	if err := a.resolve(ctx, ts, parts); err == nil || !isNoAccount(err) && problemOf(err).Code != codeInvalid {
		return missing, err
	}
	// The client remembers the names that it has found, so most lines need no further request.
	ctx, cancel := context.WithTimeout(ctx, missingTimeout)
	defer cancel()
	inParallel(len(lines), func(i int) { missing[i] = a.resolveLine(ctx, &lines[i], &ts[i]) })
	var wrong []string
	for i, err := range missing {
		if err == nil || isNoAccount(err) {
			continue
		}
		if p := problemOf(err); p.Code != codeInvalid {
			return nil, p
		} else if len(wrong) < maxLinesNamed {
			wrong = append(wrong, lines[i].mistake(p.Detail))
		}
	}
	if wrong != nil {
		return nil, malformedBatch(wrong)
	}
	return missing, nil
}

func (a *API) resolveLine(ctx context.Context, l *line, t *client.Transfer) error {
	one := []client.Transfer{{ID: t.ID, Note: t.Note}}
	err := a.resolve(ctx, one, [][]part{l.Parts})
	*t = one[0]
	return err
}

// refuseMissing uses up the ids of the lines whose accounts do not exist, as for a single transfer:
// the caller may pay them under new ids, and a copy of the batch must then not pay them too. It
// returns a problem for each line that must not be sent, and nil for the others.
func (a *API) refuseMissing(ctx context.Context, lines []line, ts []client.Transfer, missing []error) []*Problem {
	problems := make([]*Problem, len(lines))
	if errors.Join(missing...) == nil {
		return problems
	}
	ctx, cancel := context.WithTimeout(ctx, missingTimeout)
	defer cancel()
	inParallel(len(lines), func(i int) {
		if missing[i] == nil {
			return
		}
		p := *a.refuseUnsent(ctx, ts[i].ID, missing[i])
		// If the account has just been opened, a copy of this line may be what used the id. Sending
		// the line finds that out.
		if p.Code != codeIDConflict || a.resolveLine(ctx, &lines[i], &ts[i]) != nil {
			problems[i] = &p
		}
	})
	return problems
}

// resultOf is the result of a transfer that was not sent because of a problem.
func resultOf(t *client.Transfer, p *Problem) *client.Result {
	if p.Retry == retryNew || p.Code == codeIDConflict {
		return &client.Result{Transfer: *t, Outcome: client.Aborted, Reason: client.Reason(p.Code)}
	}
	return &client.Result{Transfer: *t, Outcome: client.Unknown}
}

// inParallel calls do for 0 to n-1, at most linesAtOnce at a time.
func inParallel(n int, do func(i int)) {
	var next atomic.Int64
	var wg sync.WaitGroup
	for range min(n, linesAtOnce) {
		wg.Go(func() {
			for i := int(next.Add(1)) - 1; i < n; i = int(next.Add(1)) - 1 {
				do(i)
			}
		})
	}
	wg.Wait()
}
