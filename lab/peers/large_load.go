package main

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"time"

	"raftbank/client"
	"raftbank/internal/frontend/loadtest"
)

// payDuring sends payments, and runs a task from their first commit on. The payments end with the
// load's duration or with the task, whichever comes first.
func (b *protectedBank) payDuring(ctx context.Context, load loadtest.Options, task func(context.Context, *busyRun) error) (*result, error) {
	loadCtx, stop := context.WithCancel(ctx)
	defer stop()
	target := &watchedTarget{Target: b.target.With(load), paying: make(chan struct{})}
	run := &busyRun{}
	var measured *loadtest.Measured
	var err error
	run.Elections, err = b.electionsDuring(func() error {
		var errLoad, errTask error
		var paying sync.WaitGroup
		paying.Go(func() {
			measured, errLoad = loadtest.Run(loadCtx, target, b.servers.Topology, load, nil)
			stop()
		})
		select {
		case <-target.paying:
			errTask = task(loadCtx, run)
		case <-loadCtx.Done():
			errTask = errors.New("no payment committed")
		}
		stop()
		paying.Wait()
		return errors.Join(errLoad, errTask, ctx.Err())
	})
	if err != nil {
		return nil, fmt.Errorf("payments beside readers: %w", err)
	}
	run.PauseSeconds = target.longestPause.Seconds()
	figures := measured.Result()
	figures.Config = loadtest.ConfigOf(b.servers.Topology, load, 0)
	return &result{Bench: &figures, Busy: run}, nil
}

// watchedTarget is a bank under the shop workload that notes when payments commit.
type watchedTarget struct {
	loadtest.Target
	paying chan struct{} // closed at the first commit

	mu           sync.Mutex // guards the fields below
	last         time.Time
	longestPause time.Duration
}

func (w *watchedTarget) Connect(ctx context.Context, n int) (loadtest.Session, error) {
	s, err := w.Target.Connect(ctx, n)
	return watchedSession{s, w}, err
}

func (w *watchedTarget) committed() {
	w.mu.Lock()
	defer w.mu.Unlock()
	now := time.Now()
	if w.last.IsZero() {
		close(w.paying)
	} else {
		w.longestPause = max(w.longestPause, now.Sub(w.last))
	}
	w.last = now
}

type watchedSession struct {
	loadtest.Session
	w *watchedTarget
}

func (s watchedSession) Pay(ctx context.Context, ps []loadtest.Payment) (client.Tally, error) {
	tally, err := s.Session.(loadtest.Payer).Pay(ctx, ps)
	if len(tally.Committed) > 0 {
		s.w.committed()
	}
	return tally, err
}
