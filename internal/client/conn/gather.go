package conn

import (
	"context"
	"errors"
	"time"
)

// StragglerWait is how long to wait for the other clusters once one has given a sufficient answer.
const StragglerWait = 300 * time.Millisecond

// ErrNotAwaited is the error of a target that GatherUntil stopped waiting for.
var ErrNotAwaited = errors.New("the answer was no longer awaited")

// Gather calls ask for all targets at once, such as every cluster or every server. It returns their
// values and errors in the order of the targets, when all calls have returned.
func Gather[K, T any](ctx context.Context, targets []K, ask func(context.Context, K) (T, error)) ([]T, []error) {
	if len(targets) == 1 {
		value, err := ask(ctx, targets[0])
		return []T{value}, []error{err}
	}
	return GatherUntil(ctx, targets, ask, func(int, *T, error) (time.Duration, bool) { return 0, false })
}

// GatherUntil is Gather for a caller that may not need every answer. It passes each answer to the
// callback arrived, one at a time, with the index of its target. Once the callback returns true,
// the remaining calls have the duration that it returned to finish, and then their context is
// cancelled. A call that fails after the cancellation gets the error ErrNotAwaited, and is not
// passed to the callback.
func GatherUntil[K, T any](ctx context.Context, targets []K, ask func(context.Context, K) (T, error),
	arrived func(i int, value *T, err error) (wait time.Duration, enough bool)) ([]T, []error) {
	ctx, stop := context.WithCancelCause(ctx)
	defer stop(nil)
	values := make([]T, len(targets))
	errs := make([]error, len(targets))
	returned := make(chan int, len(targets))
	call := func(i int) {
		values[i], errs[i] = ask(ctx, targets[i])
		returned <- i
	}
	if len(targets) == 1 {
		call(0) // a new goroutine would have to grow its stack, and then wake this one
	} else {
		for i := range targets {
			go call(i)
		}
	}
	for left := len(targets) - 1; left >= 0; left-- {
		i := <-returned
		if errs[i] != nil && context.Cause(ctx) == ErrNotAwaited {
			errs[i] = ErrNotAwaited
		} else if wait, enough := arrived(i, &values[i], errs[i]); enough && left > 0 {
			defer time.AfterFunc(wait, func() { stop(ErrNotAwaited) }).Stop()
		}
	}
	return values, errs
}
