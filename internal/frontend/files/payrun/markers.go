package payrun

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"time"

	"golang.org/x/sync/errgroup"

	"raftbank/client"
	"raftbank/internal/text/human"
)

// A marker is a cancellation, of which a cluster admits 1,000 per second from all callers. Requests above
// that quota wait, and some of them time out.
const (
	markerInterval = time.Second / 800
	markerTries    = 3
)

// markEach writes a marker for each of some ids, within the bank's quota.
func (r *Run) markEach(ctx context.Context, ids []client.ID, mark func(context.Context, client.ID) error) error {
	defer r.host.Progress("")
	group, ctx := errgroup.WithContext(ctx)
	group.SetLimit(r.o.Concurrency)
	pace := time.NewTicker(markerInterval)
	defer pace.Stop()
	for i, id := range ids {
		group.Go(func() (err error) {
			for range markerTries {
				if err = mark(ctx, id); !errors.Is(err, client.ErrUnknownOutcome) {
					break
				}
			}
			return err
		})
		select {
		case <-pace.C:
		case <-ctx.Done():
			return cmp.Or(group.Wait(), ctx.Err())
		}
		if i%100 == 99 {
			r.host.Progress(fmt.Sprintf("recorded %s of %s", human.Count(i+1), human.Plural(len(ids), "id")))
		}
	}
	return group.Wait()
}
