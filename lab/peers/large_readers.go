package main

import (
	"context"
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"strings"
	"time"

	"raftbank/client"
)

const (
	// feedPoll is how long a feed reader waits once it has caught up.
	feedPoll = 20 * time.Millisecond
	// searchInterval is the time between the searches of the support staff.
	searchInterval = 200 * time.Millisecond
)

// timings are the results of one reader.
type timings struct {
	Seconds []float64 `json:"seconds"`
	// Unfinished is how long the last request had taken when the run ended.
	Unfinished float64  `json:"unfinished"`
	Failures   []string `json:"failures"`
}

// busyRun has the figures of payments beside readers. Each field has one writer.
type busyRun struct {
	FeedLag      timings `json:"feed_lag"` // of the oldest event of each page
	Events       int     `json:"events"`
	Backups      timings `json:"backups"`
	Searches     timings `json:"searches"`
	Reports      timings `json:"reports"`
	Elections    int     `json:"elections"`
	PauseSeconds float64 `json:"pause_seconds"` // the longest time without a committed payment
}

// readers are the applications that use a bank beside its payments.
type readers struct {
	bank     *protectedBank
	interval time.Duration
	run      *busyRun
}

// reader is a method of readers. It runs until its context ends, and records failed requests in the
// run. An error means that it could not measure.
type reader func(*readers, context.Context) error

// wait reports whether the time has passed before the context ended.
func wait(ctx context.Context, d time.Duration) bool {
	select {
	case <-ctx.Done():
		return false
	case <-time.After(d):
		return ctx.Err() == nil
	}
}

// time makes a request, and records and returns how long it took.
func (t *timings) time(ctx context.Context, request func() error) time.Duration {
	began := time.Now()
	err := request()
	took := time.Since(began)
	switch {
	case ctx.Err() != nil:
		t.Unfinished = took.Seconds()
	case err != nil:
		t.Failures = append(t.Failures, err.Error())
	default:
		t.Seconds = append(t.Seconds, took.Seconds())
	}
	return took
}

// repeat times a request at once and then in every interval.
func (t *timings) repeat(ctx context.Context, interval time.Duration, request func() error) {
	for ctx.Err() == nil {
		took := t.time(ctx, request)
		wait(ctx, interval-took)
	}
}

func (r *readers) search(ctx context.Context) error {
	rng := rand.New(rand.NewPCG(1, 1))
	r.run.Searches.repeat(ctx, searchInterval, func() error {
		query := client.SearchQuery{Text: fmt.Sprint("Invoice ", 100_000+rng.IntN(900_000))}
		_, err := r.bank.clients[supportHolder].Search(ctx, query)
		return err
	})
	return nil
}

func (r *readers) report(ctx context.Context) error {
	r.run.Reports.repeat(ctx, r.interval, func() error {
		return r.bank.trialBalance(ctx)
	})
	return nil
}

// follow reads the feed from its end.
func (r *readers) follow(ctx context.Context) error {
	lag := &r.run.FeedLag
	position := client.Now
	reached := time.Now() // the reader has all events up to this time
	for ctx.Err() == nil {
		page, err := r.bank.clients[feedHolder].EventsOf(ctx, client.EventQuery{After: position, Bulk: true})
		if err != nil {
			if wait(ctx, feedPoll) {
				lag.Failures = append(lag.Failures, err.Error())
			}
			continue
		}
		position = page.Next
		if n := len(page.Events); n > 0 {
			r.run.Events += n
			lag.Seconds = append(lag.Seconds, time.Since(page.Events[0].Time).Seconds())
			reached = page.Events[n-1].Time
		}
		if !page.More {
			reached = time.Now()
			wait(ctx, feedPoll)
		}
	}
	lag.Unfinished = time.Since(reached).Seconds()
	return nil
}

// backUp runs the backup service.
func (r *readers) backUp(ctx context.Context) error {
	began := time.Now()
	p, err := r.bank.start(operatorHolder, "backup", r.bank.backupDir(), "--every", r.interval.String(),
		"--log-format", "json", "--log-level", "debug")
	if err != nil {
		return err
	}
	defer p.Kill()
	select {
	case <-p.Ended():
		return fmt.Errorf("the backup service has ended: %s", p.Log())
	case <-ctx.Done():
	}
	r.run.Backups = backupTimings(p.Log(), r.interval, began, time.Now())
	return nil
}

// backupTimings reads the log of a backup service that ran between two times.
func backupTimings(log string, interval time.Duration, began, ended time.Time) timings {
	var t timings
	next := began // when the next backup starts
	for text := range strings.Lines(log) {
		var line struct {
			Time     time.Time
			Msg, Err string
			Took     *time.Duration
		}
		_ = json.Unmarshal([]byte(text), &line) // other lines match neither case below
		switch {
		case line.Took != nil:
			t.Seconds = append(t.Seconds, line.Took.Seconds())
			next = line.Time.Add(max(interval-*line.Took, 0))
		case strings.HasPrefix(line.Msg, "backup failed"):
			t.Failures = append(t.Failures, line.Err)
		}
	}
	t.Unfinished = max(ended.Sub(next).Seconds(), 0)
	return t
}
