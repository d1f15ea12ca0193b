package service

import (
	"bytes"
	"context"
	"io"
	"sync/atomic"
)

const (
	maxQueuedLines = 8192 // lines that are queued while the reader is stalled
	exitLines      = 64   // extra capacity for the process's final messages
)

// NonblockingWriter writes to a stream from its own goroutine, so that a reader that has stalled
// (Ctrl-S, a full pipe, a slow disk) or exited never blocks the process. It drops lines while its
// queue is full, and reports their number once the stream accepts writes again.
type NonblockingWriter struct {
	to     io.Writer
	tell   func(w io.Writer, lost int) // writes how many lines were lost
	lines  chan queuedLine
	lost   atomic.Int64
	ending atomic.Bool
}

// queuedLine is a line of text or a flush marker. A marker's channel reached is closed once all
// earlier lines have been written.
type queuedLine struct {
	text    []byte
	reached chan struct{}
}

// NewNonblockingWriter starts the goroutine that writes to a stream. tell reports dropped lines there.
func NewNonblockingWriter(to io.Writer, tell func(io.Writer, int)) *NonblockingWriter {
	w := &NonblockingWriter{to: to, tell: tell, lines: make(chan queuedLine, maxQueuedLines+exitLines)}
	go w.run()
	return w
}

// Unwrap returns the stream.
func (w *NonblockingWriter) Unwrap() io.Writer { return w.to }

// BeginExit makes room for the process's final messages.
func (w *NonblockingWriter) BeginExit() { w.ending.Store(true) }

// Write implements io.Writer. It does not wait, and never fails.
func (w *NonblockingWriter) Write(line []byte) (int, error) {
	if !w.add(queuedLine{text: bytes.Clone(line)}) {
		w.lost.Add(1)
	}
	return len(line), nil
}

func (w *NonblockingWriter) add(l queuedLine) bool {
	if !w.ending.Load() && len(w.lines) >= maxQueuedLines {
		return false
	}
	select {
	case w.lines <- l:
		return true
	default:
		return false
	}
}

// run writes the queued lines until the process exits. Each line is a separate write, because other
// processes may share the stream.
func (w *NonblockingWriter) run() {
	for l := range w.lines {
		if l.reached != nil {
			close(l.reached)
		} else if _, err := w.to.Write(l.text); err != nil {
			w.lost.Add(1)
		}
		if lost := w.lost.Swap(0); lost > 0 {
			var b bytes.Buffer
			w.tell(&b, int(lost))
			if _, err := w.to.Write(b.Bytes()); err != nil {
				w.lost.Add(lost)
			}
		}
	}
}

// Flush waits until everything is written, or ctx ends.
func (w *NonblockingWriter) Flush(ctx context.Context) {
	mark := queuedLine{reached: make(chan struct{})}
	if !w.add(mark) {
		return
	}
	select {
	case <-mark.reached:
	case <-ctx.Done():
	}
}
