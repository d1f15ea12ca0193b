package app

import (
	"context"
	"fmt"
	"io"
	"log/slog"
	"net"
	"os/signal"
	"syscall"
	"time"

	"raftbank/client"
	"raftbank/internal/client/clienthook"
	"raftbank/internal/frontend/service"
)

// BecomeService makes this process a service: from now on, neither a reader of its output nor a SIGHUP
// without a terminal stops it. format is that of the log.
func (a *App) BecomeService(format string) {
	if !IsTerminal(a.In) && !IsTerminal(a.Out) && !IsTerminal(a.Err) {
		a.Hangups.BecomeService()
	}
	UnblockStreams(a, format)
}

// UnblockStreams keeps a reader of the App's output from stopping this process.
func UnblockStreams(a *App, format string) {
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

// LastReport reports a command's error, flushes the output for at most exitFlushTimeout, and
// returns the exit code.
func (a *App) LastReport(err error) int {
	for _, s := range a.streams {
		s.BeginExit()
	}
	a.Interrupted() // starts a new line after ^C
	code := a.Report(err)
	ctx, cancel := context.WithTimeout(context.Background(), exitFlushTimeout)
	defer cancel()
	for _, s := range a.streams {
		s.Flush(ctx)
	}
	return code
}

// StartLog returns a service's log, and sends all that is written to a.Err there until stop is
// called. The error that ends a service is therefore reported like that of any command.
func (a *App) StartLog(level, format string) (log *slog.Logger, stop func(), err error) {
	stderr := a.Err
	log, err = service.NewLogger(stderr, level, format)
	if err != nil {
		return nil, nil, err
	}
	a.Err = service.LogWriter{Log: log}
	return log, func() { a.Err = stderr }, nil
}

// TellSystemd notifies systemd that this process is ready, if its unit has Type=notify. Errors are
// ignored, because systemd reports a missing notification itself.
func (a *App) TellSystemd() {
	if socket := a.Getenv("NOTIFY_SOCKET"); socket != "" {
		if c, err := net.Dial("unixgram", socket); err == nil {
			_, _ = io.WriteString(c, "READY=1")
			_ = c.Close()
		}
	}
}

// ConnectService opens a client whose token can be renewed while it runs. In an open bank, token is nil.
func (a *App) ConnectService(hook clienthook.Hook) (c Backend, token *service.OwnToken, err error) {
	text, err := a.Token()
	if err != nil {
		return nil, nil, err
	}
	options := client.Options{FailFast: true}
	if text != "" {
		token = &service.OwnToken{Log: a.Err}
		if file := a.TokenFile; file != "" {
			token.Latest = func() (string, error) { return ReadTokenFile(file) }
		}
		if token.Credential, err = client.NewCredential(text); err != nil {
			return nil, nil, fmt.Errorf("cannot connect to the bank: %w", err)
		}
		options = options.WithCredential(token.Credential)
	}
	if c, err = a.Connect(hook, options); err != nil {
		return nil, nil, fmt.Errorf("cannot connect to the bank: %w", err)
	}
	if token != nil {
		token.Verify = c.Verify
	}
	return c, token, nil
}
