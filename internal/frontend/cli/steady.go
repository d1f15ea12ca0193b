package cli

import (
	"context"
	"io"
	"log/slog"
	"os/signal"
	"syscall"
	"time"

	"raftbank/internal/frontend/service"
)

// steady makes this process a service: from now on, neither a reader of its output nor a SIGHUP
// without a terminal stops it. format is that of the log.
func (a *App) steady(format string) {
	if !isTerminal(a.In) && !isTerminal(a.Out) && !isTerminal(a.Err) {
		a.hangups.BecomeService()
	}
	steadyStreams(a, format)
}

// steadyStreams keeps a reader of the App's output from stopping this process.
func steadyStreams(a *App, format string) {
	signal.Ignore(syscall.SIGPIPE) // otherwise a closed pipe would kill the process
	tell := func(w io.Writer, lost int) {
		if l, err := service.NewLogger(w, "info", format); err == nil {
			l.Warn("log lines were dropped because the output was not being read", "lines", lost)
		}
	}
	out, errs := service.NewNonblockingWriter(a.Out, tell), service.NewNonblockingWriter(a.Err, tell)
	a.Out, a.Err, a.streams = out, errs, []*service.NonblockingWriter{out, errs}
}

// exitFlushTimeout is how long an exiting process waits for a stalled reader.
const exitFlushTimeout = 2 * time.Second

// lastReport reports a command's error, flushes the output for at most exitFlushTimeout, and
// returns the exit code.
func (a *App) lastReport(err error) int {
	for _, s := range a.streams {
		s.BeginExit()
	}
	a.interrupted() // starts a new line after ^C
	code := a.report(err)
	ctx, cancel := context.WithTimeout(context.Background(), exitFlushTimeout)
	defer cancel()
	for _, s := range a.streams {
		s.Flush(ctx)
	}
	return code
}

// startLog returns a service's log, and sends all that is written to a.Err there until stop is
// called. The error that ends a service is therefore reported like that of any command.
func (a *App) startLog(level, format string) (log *slog.Logger, stop func(), err error) {
	stderr := a.Err
	log, err = service.NewLogger(stderr, level, format)
	if err != nil {
		return nil, nil, err
	}
	a.Err = service.LogWriter{Log: log}
	return log, func() { a.Err = stderr }, nil
}
