package conn

import (
	"context"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"
)

func TestGatherUntil(t *testing.T) {
	const ms = time.Millisecond
	// Each target is a delay, and returns that value after waiting for it. The 20 ms target fails
	// instead.
	targets := []time.Duration{50 * ms, 10 * ms, 20 * ms, 30 * ms}
	ask := func(ctx context.Context, delay time.Duration) (time.Duration, error) {
		if !Pause(ctx, delay) || delay == 20*ms {
			return 0, ErrUnavailable
		}
		return delay, nil
	}
	for _, c := range []struct {
		name string
		// waits maps a target whose answer is sufficient to how much longer to wait for the others.
		waits   map[int]time.Duration
		took    time.Duration
		arrived []int
		errs    []error
	}{
		{"no answer is enough", nil, 50 * ms, []int{1, 2, 3, 0}, []error{nil, nil, ErrUnavailable, nil}},
		{"the first is enough", map[int]time.Duration{1: 0}, 10 * ms, []int{1}, []error{ErrNotAwaited, nil, ErrNotAwaited, ErrNotAwaited}},
		{"all answer within the wait", map[int]time.Duration{1: time.Hour}, 50 * ms, []int{1, 2, 3, 0}, []error{nil, nil, ErrUnavailable, nil}},
		{"a later answer does not extend the wait", map[int]time.Duration{1: 25 * ms, 3: 25 * ms}, 35 * ms, []int{1, 2, 3}, []error{ErrNotAwaited, nil, ErrUnavailable, nil}},
		{"a later answer shortens the wait", map[int]time.Duration{1: time.Hour, 2: 0}, 20 * ms, []int{1, 2}, []error{ErrNotAwaited, nil, ErrUnavailable, ErrNotAwaited}},
	} {
		synctest.Test(t, func(t *testing.T) {
			var arrived []int
			began := time.Now()
			values, errs := GatherUntil(t.Context(), targets, ask, func(i int, _ *time.Duration, _ error) (time.Duration, bool) {
				arrived = append(arrived, i)
				wait, enough := c.waits[i]
				return wait, enough
			})
			require.Equal(t, c.took, time.Since(began), c.name)
			require.Equal(t, c.arrived, arrived, c.name)
			require.Equal(t, c.errs, errs, c.name)
			for i, v := range values {
				if errs[i] == nil {
					require.Equal(t, targets[i], v, c.name)
				}
			}
		})
	}
}
