package bank

import (
	"context"
	"sync"
	"testing"

	"github.com/stretchr/testify/require"

	"raftbank/client"
)

// stalledFeed reports each read, and answers none before its context ends.
type stalledFeed struct {
	Client
	queries chan client.EventQuery
}

func (f stalledFeed) EventsOf(ctx context.Context, q client.EventQuery) (client.Events, error) {
	f.queries <- q
	<-ctx.Done()
	return client.Events{}, ctx.Err()
}

func TestConcurrentReadersOfATokenGetSmallerPages(t *testing.T) {
	feed := stalledFeed{queries: make(chan client.EventQuery)}
	b := New(feed, nil)
	ctx, stop := context.WithCancel(t.Context())
	var readers sync.WaitGroup

	// Each reader stays blocked, so the next one of its token gets a smaller share.
	for i, x := range []struct {
		token       string
		limit, want int
	}{{"greedy", 0, 1000}, {"greedy", 0, 500}, {"greedy", 5000, 333}, {"greedy", 1, 1}, {"shop", 0, 1000}, {"console", 20, 20}} {
		who := Unrestricted()
		who.Name = x.token
		readers.Go(func() { _, _ = b.AwaitEvents(ctx, who, EventQuery{Limit: x.limit}) })
		got := <-feed.queries
		require.Equal(t, x.want, got.PageSize, "reader %d", i)
		require.True(t, got.Named, "reader %d", i)
	}
	stop()
	readers.Wait()
	require.Empty(t, b.reads.counts, "reads that have ended are still counted")
}
