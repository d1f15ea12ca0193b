package daemon

import (
	"log/slog"
	"time"

	"raftbank/internal/server/raftgroup"
)

// stallWatch logs a warning from a timer when the event loop stalls. The loop cannot report that
// itself, because a hung disk may block it indefinitely. The first call of tick starts the timer.
type stallWatch struct{ timer *time.Timer }

// tick notes that the loop is running.
func (w *stallWatch) tick(log *slog.Logger) {
	const limit = time.Duration(raftgroup.StallNs)
	if w.timer != nil {
		w.timer.Reset(limit)
		return
	}
	w.timer = time.AfterFunc(limit, func() {
		log.Warn("the server is stalled and answers no requests: check its disk and its CPU", "for", limit)
	})
}

func (w *stallWatch) stop() {
	if w.timer != nil {
		w.timer.Stop()
	}
}
