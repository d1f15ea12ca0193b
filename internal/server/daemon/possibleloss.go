package daemon

import (
	"log/slog"
	"time"

	"raftbank/internal/serverapi"
)

// lossNoticeFor is how long a server reports a possible loss, unless it is restarted.
const lossNoticeFor = 24 * time.Hour

// lossNotice remembers that the cluster may have lost acknowledged payments. A shared power failure
// raises it too, so it does not affect readiness.
type lossNotice struct {
	sinceNs int64
	until   time.Time
}

// raise logs that payments after sinceNs may be lost, and begins to report it.
func (n *lossNotice) raise(log *slog.Logger, sinceNs int64) {
	n.sinceNs = sinceNs
	n.until = time.Now().Add(lossNoticeFor)
	log.Warn("acknowledged payments may be lost. "+serverapi.PossibleLossAdvice, "since", time.Unix(0, sinceNs).UTC(), EventKey, EventPossibleLoss)
}

// since returns the time after which payments may be lost, in Unix nanoseconds, or 0.
func (n *lossNotice) since() int64 {
	if time.Now().Before(n.until) {
		return n.sinceNs
	}
	return 0
}
