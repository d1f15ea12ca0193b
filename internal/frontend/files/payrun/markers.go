package payrun

import (
	"cmp"
	"context"
	"fmt"

	"golang.org/x/sync/errgroup"

	"raftbank/internal/text/human"
)

// markEach writes a marker for each of some ids. A marker is a cancellation, so the client paces them.
func (r *Run) markEach[ID any](ctx context.Context, ids []ID, mark func(context.Context, ID) error) error {
	defer r.host.Progress("")
	group, running := errgroup.WithContext(ctx)
	group.SetLimit(r.o.Concurrency)
	for i, id := range ids {
		if running.Err() != nil {
			return cmp.Or(group.Wait(), ctx.Err())
		}
		group.Go(func() error { return mark(running, id) })
		if i%100 == 99 {
			r.host.Progress(fmt.Sprintf("recorded %s of %s", human.Count(i+1), human.Plural(len(ids), "id")))
		}
	}
	return group.Wait()
}
