package backups

import (
	"context"
	"time"

	"raftbank/internal/client/conn"
	"raftbank/internal/core/ledger"
)

// A server sends one page at a time on a connection, and a busy or distant server takes tens of
// milliseconds for any reply. The page size therefore decides whether a backup keeps up with new
// payments.
const (
	minPageRows = 4096  // 512 KiB
	maxPageRows = 16384 // 2 MiB
	// pageTimeout is how long a request for a page waits.
	pageTimeout = conn.SurveyTicks * conn.Tick
)

// nextPageRows returns how many rows to request next, given the size and duration of the last full
// page. On a slow network, pages stay small enough to arrive within pageTimeout.
func nextPageRows(rows uint64, took time.Duration) uint64 {
	switch {
	case took < pageTimeout/4:
		return min(2*rows, maxPageRows)
	case took > pageTimeout/2:
		return max(rows/2, minPageRows)
	}
	return rows
}

// pageSource returns between 1 and n rows, beginning with row first.
type pageSource func(ctx context.Context, first, n uint64) ([]byte, error)

// read fetches the rows in [first, end) and passes them to the callback, page by page and in order.
// It fetches the next page while the callback runs. No fetch is in progress when read returns.
func (fetch pageSource) read(ctx context.Context, first, end uint64, onPage func(raw []byte) error) error {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	pages := make(chan []byte)
	var fetchErr error // valid once pages is closed
	go func() {
		defer close(pages)
		for next := first; next < end; {
			raw, err := fetch(ctx, next, end-next)
			if err != nil {
				fetchErr = err
				return
			}
			next += uint64(len(raw) / ledger.RowSize)
			pages <- raw
		}
	}()
	for raw := range pages {
		if err := onPage(raw); err != nil {
			cancel()
			for range pages { // until the goroutine has ended
			}
			return err
		}
	}
	return fetchErr
}
