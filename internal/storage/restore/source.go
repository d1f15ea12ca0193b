package restore

import (
	"context"
	"errors"
)

// A source reads rows of a cluster, like backup.Rows.Read.
type source func(shard int, from, to uint64, each func(raw []byte) error) error

// withContext returns a source that stops with an error when ctx ends.
func withContext(ctx context.Context, rows source) source {
	return func(shard int, from, to uint64, each func(raw []byte) error) error {
		return rows(shard, from, to, func(raw []byte) error {
			if err := ctx.Err(); err != nil {
				return err
			}
			return each(raw)
		})
	}
}

// aheadBatches is how many batches of rows readAhead keeps. Each has up to 1 MiB.
const aheadBatches = 6

var errNotWanted = errors.New("no more rows are wanted")

// readAhead returns a source that reads on another goroutine while the callback works. It returns
// the same error as rows would, and only after that goroutine has stopped reading.
func readAhead(rows source) source {
	return func(shard int, from, to uint64, each func(raw []byte) error) error {
		filled := make(chan []byte, aheadBatches)
		free := make(chan []byte, aheadBatches)
		for range aheadBatches {
			free <- nil
		}
		var readErr error // set before filled is closed
		go func() {
			defer close(filled)
			readErr = rows(shard, from, to, func(raw []byte) error {
				buffer, wanted := <-free
				if !wanted {
					return errNotWanted
				}
				filled <- append(buffer[:0], raw...)
				return nil
			})
		}()
		for raw := range filled {
			if err := each(raw); err != nil {
				close(free)
				for range filled { // wait for the goroutine
				}
				return err
			}
			free <- raw
		}
		return readErr
	}
}
