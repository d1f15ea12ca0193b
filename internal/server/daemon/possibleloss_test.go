package daemon

import (
	"log/slog"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"
)

func TestLossNoticeEndsAfterADay(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var notice lossNotice
		var log strings.Builder
		sinceNs := time.Date(2026, 3, 1, 12, 0, 0, 0, time.UTC).UnixNano()
		notice.raise(slog.New(slog.NewTextHandler(&log, nil)), sinceNs)
		require.Contains(t, log.String(), "since=2026-03-01T12:00:00.000Z event=possible_loss")
		<-time.After(24*time.Hour - time.Second)
		require.Equal(t, sinceNs, notice.since(), "just before the end")
		<-time.After(time.Second)
		require.Zero(t, notice.since(), "after a day")
	})
}
