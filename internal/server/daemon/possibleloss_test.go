package daemon

import (
	"log/slog"
	"strings"
	"testing"
	"testing/synctest"
	"time"
)

func TestLossNoticeEndsAfterADay(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var notice lossNotice
		var log strings.Builder
		sinceNs := time.Date(2026, 3, 1, 12, 0, 0, 0, time.UTC).UnixNano()
		notice.raise(slog.New(slog.NewTextHandler(&log, nil)), sinceNs)
		if !strings.Contains(log.String(), "since=2026-03-01T12:00:00.000Z event=possible_loss") {
			t.Errorf("the log has %s", &log)
		}
		<-time.After(24*time.Hour - time.Second)
		if got := notice.since(); got != sinceNs {
			t.Errorf("just before the end: %d, want %d", got, sinceNs)
		}
		<-time.After(time.Second)
		if got := notice.since(); got != 0 {
			t.Errorf("after a day: %d", got)
		}
	})
}
