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
	steadyLines = 8192 // lines that are queued while the reader is stalled
	steadyLast  = 64   // extra capacity for the process's final messages
)

// steadyWriter writes to a stream from its own goroutine, so that a reader that has stalled
// (Ctrl-S, a full pipe, a slow disk) or exited never blocks the process. It drops lines while its
// queue is full, and reports their number once the stream accepts writes again.
type steadyWriter struct {
	to     io.Writer
	tell   func(w io.Writer, lost int) // writes how many lines were lost
	lines  chan steadyLine
	lost   atomic.Int64
	ending atomic.Bool
}

// steadyLine is a line of text or a flush marker. A marker's channel reached is closed once all
// earlier lines have been written.
type steadyLine struct {
	text    []byte
	reached chan struct{}
}

// newSteadyWriter starts the goroutine that writes to a stream. tell reports dropped lines there.
func newSteadyWriter(to io.Writer, tell func(io.Writer, int)) *steadyWriter {
	w := &steadyWriter{to: to, tell: tell, lines: make(chan steadyLine, steadyLines+steadyLast)}
	go w.run()
	return w
}

// Unwrap returns the stream.
func (w *steadyWriter) Unwrap() io.Writer { return w.to }

// beginExit makes room for the process's final messages.
func (w *steadyWriter) beginExit() { w.ending.Store(true) }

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

// run writes the queued lines until the process exits. Each line is a separate write, because other
// processes may share the stream.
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
	if !isTerminal(a.In) && !isTerminal(a.Out) && !isTerminal(a.Err) {
		a.hangups.becomeService()
	}
	steadyStreams(a, format)
}

// steadyStreams keeps a reader of the App's output from stopping this process.
func steadyStreams(a *App, format string) {
	signal.Ignore(syscall.SIGPIPE) // otherwise a closed pipe would kill the process
	tell := func(w io.Writer, lost int) {
		if l, err := newLogger(w, "info", format); err == nil {
			l.Warn("log lines were dropped because the output was not being read", "lines", lost)
		}
	}
	out, errs := newSteadyWriter(a.Out, tell), newSteadyWriter(a.Err, tell)
	a.Out, a.Err, a.streams = out, errs, []*steadyWriter{out, errs}
}

// exitFlushTimeout is how long an exiting process waits for a stalled reader.
const exitFlushTimeout = 2 * time.Second

// lastReport reports a command's error, flushes the output for at most exitFlushTimeout, and
// returns the exit code.
func (a *App) lastReport(err error) int {
	for _, s := range a.streams {
		s.beginExit()
	}
	a.interrupted() // starts a new line after ^C
	code := a.report(err)
	ctx, cancel := context.WithTimeout(context.Background(), exitFlushTimeout)
	defer cancel()
	for _, s := range a.streams {
		s.flush(ctx)
	}
	return code
}
