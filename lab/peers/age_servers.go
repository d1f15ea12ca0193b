package main

import (
	"context"
	"errors"
	"fmt"
	"time"

	"raftbank/client"
	"raftbank/internal/frontend/loadtest"
)

// The methods in this file wait for servers with a long history, for which the usual bounds are too
// short.

const (
	backgroundBound = 10 * time.Minute
	backgroundPoll  = 200 * time.Millisecond
)

// serve starts the servers, and waits until they serve.
func (b *bank) serve(ctx context.Context) error {
	if err := b.launch(); err != nil {
		return err
	}
	return b.retry(ctx, b.awaitServing)
}

// kill ends the servers that run, and keeps their data.
func (b *bank) kill() {
	for _, n := range b.servers.All() {
		if p := b.servers.Server(n); p != nil {
			p.Kill()
		}
	}
	b.pids = nil
}

// awaitIndexed waits until the history is packed, and a search covers all of it.
func (b *bank) awaitIndexed(ctx context.Context) error {
	return b.retry(ctx, func(ctx context.Context) error {
		if err := b.checkPacked(); err != nil {
			return err
		}
		_, err := b.servers.Client.Search(ctx, client.SearchQuery{Text: "Invoice", Limit: 1})
		return err
	})
}

// awaitIdle waits until the servers have finished all background work.
func (b *bank) awaitIdle(ctx context.Context) error {
	if err := b.awaitIndexed(ctx); err != nil {
		return err
	}
	return b.retry(ctx, func(ctx context.Context) error {
		work, err := loadtest.AwaitQuiet(ctx, b.pids...)
		if err == nil && work > time.Second { // AwaitQuiet may have given up
			return errors.New("the servers are still busy")
		}
		return err
	})
}

// retry repeats a check until it passes. It gives up after backgroundBound, or if a server exits.
func (b *bank) retry(ctx context.Context, check func(context.Context) error) error {
	ctx, cancel := context.WithTimeout(ctx, backgroundBound)
	defer cancel()
	for {
		err := check(ctx)
		if err == nil {
			return ctx.Err()
		}
		for _, n := range b.servers.All() {
			if !b.servers.Server(n).Running() {
				return fmt.Errorf("server %d is not running: %w", n, err)
			}
		}
		if !wait(ctx, backgroundPoll) {
			return fmt.Errorf("%w: %w", ctx.Err(), err)
		}
	}
}
