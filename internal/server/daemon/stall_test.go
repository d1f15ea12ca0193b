package daemon

import (
	"log/slog"
	"strings"
	"testing"
	"testing/synctest"
	"time"
)

func TestStallIsLoggedWhileItLasts(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var log safeBuffer
		var w stallWatch
		defer w.stop()
		for _, seconds := range []time.Duration{1, 1, 1, 1, 12} {
			w.tick(slog.New(slog.NewTextHandler(&log, nil)))
			<-time.After(seconds * time.Second)
			if got := strings.Count(log.String(), "stalled"); got != int(seconds/12) {
				t.Fatalf("after %d s:\n%s", seconds, log.String())
			}
		}
	})
}
