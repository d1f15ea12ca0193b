package cli

import (
	"bytes"
	"context"
	"io"
	"os/signal"
	"sync/atomic"
	"syscall"
	"time"
)

const (
	steadyLines = 8192 // that wait for a reader that stands still
	steadyLast  = 64   // more find room at the end
	// lastWords is how long the end of a process waits for such a reader.
	lastWords = 2 * time.Second
)

// steadyWriter writes to a stream on a goroutine of its own, so that a reader that stands still (Ctrl-S, a full pipe, a slow
// disk) or is gone never stops the process. Lines that find no room are lost; their number is told once the stream takes
// something again.
type steadyWriter struct {
	to     io.Writer
	tell   func(w io.Writer, lost int) // writes how many lines were lost
	lines  chan steadyLine
	lost   atomic.Int64
	ending atomic.Bool
}

// steadyLine is a line, or a mark: reached is closed when all before it was written.
type steadyLine struct {
	text    []byte
	reached chan struct{}
}

func newSteadyWriter(to io.Writer, tell func(io.Writer, int)) *steadyWriter {
	w := &steadyWriter{to: to, tell: tell, lines: make(chan steadyLine, steadyLines+steadyLast)}
	go w.run()
	return w
}

// Write implements io.Writer. It does not wait, and never fails.
func (w *steadyWriter) Write(line []byte) (int, error) {
	if !w.add(steadyLine{text: bytes.Clone(line)}) {
		w.lost.Add(1)
	}
	return len(line), nil
}

func (w *steadyWriter) add(l steadyLine) bool {
	if !w.ending.Load() && len(w.lines) >= steadyLines {
		return false
	}
	select {
	case w.lines <- l:
		return true
	default:
		return false
	}
}

// run writes what waits, line by line, since other processes may write to the same stream. It ends with the process.
func (w *steadyWriter) run() {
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

// flush waits until everything is written, or ctx ends.
func (w *steadyWriter) flush(ctx context.Context) {
	mark := steadyLine{reached: make(chan struct{})}
	if !w.add(mark) {
		return
	}
	select {
	case <-mark.reached:
	case <-ctx.Done():
	}
}

// steady makes this process a service: from now on, neither a reader of its output nor a SIGHUP
// without a terminal stops it. format is that of the log.
func (a *App) steady(format string) {
	a.becomeService()
	steadyStreams(a, format)
}

// steadyStreams keeps a reader of the App's output from stopping this process.
func steadyStreams(a *App, format string) {
	signal.Ignore(syscall.SIGPIPE) // else a reader that is gone would end the process
	tell := func(w io.Writer, lost int) {
		if l, err := newLogger(w, "info", format); err == nil {
			l.Warn("log lines were dropped because the output was not being read", "lines", lost)
		}
	}
	out, errs := newSteadyWriter(a.Out, tell), newSteadyWriter(a.Err, tell)
	a.Out, a.Err, a.streams = out, errs, []*steadyWriter{out, errs}
}

// lastReport reports how a command has ended, and waits until that is read: not for ever, for perhaps nobody reads it.
func (a *App) lastReport(err error) int {
	for _, s := range a.streams {
		s.ending.Store(true)
	}
	a.interrupted() // leaves the line with ^C
	code := a.report(err)
	ctx, cancel := context.WithTimeout(context.Background(), lastWords)
	defer cancel()
	for _, s := range a.streams {
		s.flush(ctx)
	}
	return code
}
