package sandbox

import (
	"context"
	"errors"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"
)

var errNotYet = errors.New("not yet")

func TestAwaitOutlastsTheTimeoutWhileThereIsProgress(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		began := time.Now()
		err := new(Bank).AwaitProgress(t.Context(), time.Second, func(context.Context) (uint64, error) {
			if steps := time.Since(began) / (Timeout / 2); steps < 10 {
				return uint64(steps), errNotYet
			}
			return 0, nil
		})
		require.NoError(t, err)
	})
}

func TestAwaitFailsWhenProgressStops(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		// The count goes up and down, which is no progress.
		began := time.Now()
		var attempts uint64
		err := new(Bank).AwaitProgress(t.Context(), time.Second, func(context.Context) (uint64, error) {
			attempts++
			return attempts % 2, errNotYet
		})
		require.ErrorIs(t, err, errNotYet)
		require.Equal(t, Timeout, time.Since(began))
	})
}

func TestAwaitGivesSlowServersTimeToAnswer(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		err := new(Bank).AwaitProgress(t.Context(), statusTimeout, func(ctx context.Context) (uint64, error) {
			select {
			case <-time.After(4 * statusTimeout):
				return 0, nil
			case <-ctx.Done():
				return 0, ctx.Err()
			}
		})
		require.NoError(t, err)
	})
}
