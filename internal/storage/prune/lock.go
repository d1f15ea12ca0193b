package prune

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"io/fs"
	mrand "math/rand/v2"
	"slices"
	"strings"
	"sync"
	"time"

	"raftbank/internal/storage/backup"
)

const (
	lockPrefix = "PRUNE-"
	lockSuffix = ".lock"
	// renewEvery is how often a prune changes the content of its lock.
	renewEvery = 5 * time.Second
	// lockLasts is how long a prune continues if it cannot renew its lock. It is longer than a
	// store's retries take.
	lockLasts = 90 * time.Second
	// staleAfter is how long another prune watches an unchanged lock before it removes it.
	staleAfter = 2 * time.Minute
	// unlockTimeout bounds the removal of the lock, which also follows an interruption.
	unlockTimeout = 5 * time.Second
	// lockAttempts is how often prunes that start together step back and try again.
	lockAttempts = 5
)

// ErrBusy says that a store was left unchanged because it is being pruned.
var ErrBusy = errors.New("another prune is running")

var errLockLost = errors.New("the prune stopped because it could not renew its lock")

// lock is a file with a unique name. A prune writes its own lock, and proceeds only if a listing
// then shows no other lock. That needs neither conditional writes nor synchronized clocks.
type lock struct {
	store backup.Store
	name  string
}

// Exclusively calls work while no other prune runs on a store. If it finds another prune's lock, it
// calls waiting with the lock's name, and watches the lock to find out whether that prune is alive.
// Errors: ErrBusy; any error of work, of the store or of ctx.
func Exclusively(ctx context.Context, store backup.Store, waiting func(name string), work func(context.Context) error) error {
	l := lock{backup.Unencrypted(store), lockPrefix + rand.Text() + lockSuffix}
	defer l.release(ctx)
	if err := l.acquire(ctx, waiting); err != nil {
		return err
	}
	held, stop := context.WithCancelCause(ctx)
	var wg sync.WaitGroup
	wg.Go(func() { l.keep(held, stop) })
	err := work(held)
	stop(nil)
	wg.Wait()
	if cause := context.Cause(held); err != nil && errors.Is(cause, errLockLost) {
		return cause
	}
	return err
}

func (l lock) acquire(ctx context.Context, waiting func(name string)) error {
	for range lockAttempts {
		others, err := l.others(ctx)
		if err != nil {
			return err
		}
		for _, other := range others {
			waiting(other.name)
			if err := other.awaitRelease(ctx); err != nil {
				return err
			}
		}
		if err := l.write(ctx); err != nil {
			return err
		}
		if others, err = l.others(ctx); err != nil || len(others) == 0 {
			return err
		}
		if err := errors.Join(l.remove(ctx), pause(ctx, mrand.N(time.Second))); err != nil {
			return err
		}
	}
	return ErrBusy
}

func (l lock) others(ctx context.Context) (others []lock, err error) {
	names, err := l.store.List(ctx)
	for _, name := range names {
		if name != l.name && strings.HasPrefix(name, lockPrefix) && strings.HasSuffix(name, lockSuffix) {
			others = append(others, lock{l.store, name})
		}
	}
	return others, err
}

// awaitRelease watches another prune's lock until it is gone or stale. It returns ErrBusy if the
// lock is renewed.
func (l lock) awaitRelease(ctx context.Context) error {
	first, err := l.read(ctx)
	for began := time.Now(); err == nil; {
		if err := pause(ctx, time.Second); err != nil {
			return err
		}
		stale := time.Since(began) >= staleAfter
		var now []byte
		now, err = l.read(ctx)
		switch {
		case err != nil:
		case !slices.Equal(now, first):
			return ErrBusy
		case stale:
			return l.remove(ctx)
		}
	}
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	return err
}

// keep renews the lock until ctx ends. If renewals fail, it calls stop before another prune can
// consider the lock stale.
func (l lock) keep(ctx context.Context, stop context.CancelCauseFunc) {
	expiry := time.AfterFunc(lockLasts, func() { stop(errLockLost) })
	defer expiry.Stop()
	for pause(ctx, renewEvery) == nil {
		began := time.Now()
		_, err := l.read(ctx) // it may have been removed by hand, or while this machine was suspended
		if err == nil {
			err = backup.MustReplace(l.write(ctx), l.name)
		}
		if err != nil {
			stop(fmt.Errorf("%w: %w", errLockLost, err))
			return
		}
		expiry.Reset(lockLasts - time.Since(began))
	}
}

func (l lock) release(ctx context.Context) {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), unlockTimeout)
	defer cancel()
	_ = l.remove(ctx) // the next prune removes a stale lock
}

func (l lock) read(ctx context.Context) ([]byte, error) {
	return backup.ReadFile(ctx, l.store, l.name)
}

func (l lock) write(ctx context.Context) error {
	return backup.WriteFile(ctx, l.store, l.name, []byte(rand.Text()+"\n"))
}

func (l lock) remove(ctx context.Context) error { return l.store.Remove(ctx, l.name) }

func pause(ctx context.Context, d time.Duration) error {
	select {
	case <-ctx.Done():
	case <-time.After(d):
	}
	return ctx.Err()
}
