package backuploop

import (
	"context"
	"errors"
	"log/slog"
	"sync"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"raftbank/client"
	"raftbank/internal/serverapi/opsapi"
)

const (
	// MinInterval is the shortest interval. Each backup pauses payments for about one round trip.
	MinInterval = time.Second
	// firstRetry is the pause after the first failure. The pause then doubles, up to the interval.
	firstRetry = 2 * time.Second
	// listEvery is how often a backup lists the store, to replace files that have been deleted.
	listEvery = 10 * time.Minute
	// stopTimeout is how long a stopped loop waits for its backup. A limit is needed because
	// cancelling a context does not interrupt a write to a stalled network mount.
	stopTimeout = 7 * time.Second
	// StorePatience is how long the store should retry a request. The loop reports longer outages,
	// and retries through them.
	StorePatience = 3 * time.Second
)

// Options configure a Loop.
type Options struct {
	// Every is the time from the start of one backup to that of the next, at least MinInterval.
	Every time.Duration
	// Take takes one backup; see opsapi.BackupOptions for skipListing.
	Take func(ctx context.Context, skipListing bool) (opsapi.Backup, error)
	Log  *slog.Logger
}

// Loop takes backups until it is stopped.
type Loop struct {
	o        Options
	failures prometheus.Counter
	location *location

	mu      sync.Mutex // guards the two fields below, which only Run changes
	last    time.Time  // the moment of the newest backup; zero before the first
	failure error      // the error of the latest attempt

	failed   int             // attempts since the last success
	reported map[string]bool // the kinds of errors that were logged since then
}

// New returns a loop that has not started yet.
func New(o Options) *Loop {
	return &Loop{o: o, location: newLocation(o.Log), reported: map[string]bool{}, failures: prometheus.NewCounter(prometheus.CounterOpts{
		Name: "raftbank_backup_failures_total", Help: "Attempts to take a backup that failed."})}
}

// Run takes a backup at once and then one in every interval, until ctx ends. It retries failures,
// except that it returns an error that is due to its settings if no backup has succeeded yet.
func (l *Loop) Run(ctx context.Context) error {
	var listed time.Time
	for retry := firstRetry; ; {
		began := time.Now()
		// Only a listing finds the rows that a failed attempt has stored.
		skipListing := l.failed == 0 && !listed.IsZero() && began.Sub(listed)+l.o.Every <= listEvery
		taken, err := l.take(ctx, skipListing)
		l.location.observe(taken, err == nil)
		pause := l.o.Every - time.Since(began)
		switch {
		case ctx.Err() != nil:
			return nil
		case err == nil:
			l.succeeded(taken, time.Since(began))
			retry = firstRetry
			if !skipListing {
				listed = began
			}
		case listed.IsZero() && needsOperator(err):
			return err
		default:
			l.fail(err)
			pause = min(retry, l.o.Every)
			retry = 2 * pause
		}
		select {
		case <-ctx.Done():
			return nil
		case <-time.After(pause):
		}
	}
}

// take takes one backup, and abandons it if it is still running stopTimeout after the end of ctx.
func (l *Loop) take(ctx context.Context, skipListing bool) (opsapi.Backup, error) {
	var taken opsapi.Backup
	var err error
	ended := make(chan struct{})
	go func() {
		defer close(ended)
		taken, err = l.o.Take(ctx, skipListing)
	}()
	select {
	case <-ended:
	case <-ctx.Done():
	}
	select {
	case <-ended:
		return taken, err
	case <-time.After(stopTimeout):
		return opsapi.Backup{}, ctx.Err()
	}
}

// needsOperator reports whether an error is due to the settings or the location, not to an outage.
func needsOperator(err error) bool {
	e, ok := errors.AsType[*client.Error](err)
	return ok && (e.Code == client.CodeUsage || e.Code == client.CodeUnauthorised || e.Phase == "backup" && !e.Retryable)
}

func codeOf(err error) string {
	if e, ok := errors.AsType[*client.Error](err); ok {
		return e.Code
	}
	return client.CodeInternal
}

func (l *Loop) succeeded(b opsapi.Backup, took time.Duration) {
	log := l.o.Log.With("point", b.Point, "new_rows", b.New, "bytes", b.Bytes, "took", took.Round(time.Millisecond))
	switch {
	case l.failed > 0:
		log.Info("backups work again", "failed_attempts", l.failed)
	case l.last.IsZero():
		log.Info("took the first backup since this service started")
	default:
		log.Debug("took a backup")
	}
	l.failed = 0
	clear(l.reported)
	l.mu.Lock()
	defer l.mu.Unlock()
	l.last, l.failure = b.Time, nil
}

// fail logs each kind of error once per outage. The text of an error varies between attempts.
func (l *Loop) fail(err error) {
	if code := codeOf(err); l.reported[code] {
		l.o.Log.Debug("backup failed again", "err", err)
	} else {
		l.reported[code] = true
		l.o.Log.Error("backup failed; retrying until it succeeds", "err", err)
	}
	l.failed++
	l.failures.Inc()
	l.mu.Lock()
	defer l.mu.Unlock()
	l.failure = err
}

// Ready returns nil if the latest attempt has succeeded.
func (l *Loop) Ready() error {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.failure == nil && l.last.IsZero() {
		return errors.New("the first backup has not finished yet")
	}
	return l.failure
}

// RegisterMetrics adds the loop's metrics to a registry.
func (l *Loop) RegisterMetrics(r prometheus.Registerer) {
	r.MustRegister(l.failures, l.location.recopied, l.location.recipientSets,
		prometheus.NewGaugeFunc(prometheus.GaugeOpts{Name: "raftbank_backup_interval_seconds", Help: "The interval between backups."}, l.o.Every.Seconds),
		prometheus.NewGaugeFunc(prometheus.GaugeOpts{Name: "raftbank_backup_last_success_timestamp_seconds",
			Help: "Unix time up to which this process has backed up the bank, or 0 before its first backup."}, func() float64 {
			l.mu.Lock()
			defer l.mu.Unlock()
			if l.last.IsZero() {
				return 0
			}
			return float64(l.last.UnixMilli()) / 1000
		}))
}
