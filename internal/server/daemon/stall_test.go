package daemon

import (
	"log/slog"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"
)

func TestStallIsLoggedWhileItLasts(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var log safeBuffer
		var w stallWatch
		defer w.stop()

		// Only the long gap between two ticks is logged, and before the next tick comes.
		for _, seconds := range []time.Duration{1, 1, 1, 1, 12} {
			w.tick(slog.New(slog.NewTextHandler(&log, nil)))
			<-time.After(seconds * time.Second)
			require.Equal(t, int(seconds/12), strings.Count(log.String(), "stalled"), "after %d s:\n%s", seconds, log.String())
		}
	})
}
