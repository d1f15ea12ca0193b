package bank

import (
	"context"
	"sync"
	"testing"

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
	for i, x := range []struct {
		token       string
		limit, want int
	}{{"greedy", 0, 1000}, {"greedy", 0, 500}, {"greedy", 5000, 333}, {"greedy", 1, 1}, {"shop", 0, 1000}, {"console", 20, 20}} {
		who := Unrestricted()
		who.Name = x.token
		readers.Go(func() { _, _ = b.AwaitEvents(ctx, who, EventQuery{Limit: x.limit}) })
		if got := <-feed.queries; got.PageSize != x.want || !got.Named {
			t.Errorf("reader %d asks for %+v, want %d events with names", i, got, x.want)
		}
	}
	stop()
	readers.Wait()
	if len(b.reads.counts) != 0 {
		t.Errorf("reads that have ended are still counted: %v", b.reads.counts)
	}
}
