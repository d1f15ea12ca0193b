package cli

import (
	"context"
	"log/slog"
	"strings"
)

// logWriter turns lines for people into records of a service's log. The same code writes those lines
// to the terminal of a shell, so a line states its level as a prefix, such as "warning: ".
type logWriter struct{ log *slog.Logger }

// Write implements io.Writer. It takes whole lines, and never fails.
func (w logWriter) Write(lines []byte) (int, error) {
	for line := range strings.Lines(string(lines)) {
		level, message := levelOf(strings.TrimSpace(line))
		if message != "" {
			w.log.Log(context.Background(), level, message)
		}
	}
	return len(lines), nil
}

// levelOf splits a line into its level and its message.
func levelOf(line string) (slog.Level, string) {
	prefix, message, _ := strings.Cut(line, ": ")
	switch strings.ToLower(prefix) {
	case "warning":
		return slog.LevelWarn, message
	case "error":
		return slog.LevelError, message
	}
	return slog.LevelInfo, line
}

// startLog returns a service's log, and sends all that is written to a.Err there until stop is
// called. The error that ends a service is therefore reported like that of any command.
func (a *App) startLog(level, format string) (log *slog.Logger, stop func(), err error) {
	stderr := a.Err
	log, err = newLogger(stderr, level, format)
	if err != nil {
		return nil, nil, err
	}
	a.Err = logWriter{log}
	return log, func() { a.Err = stderr }, nil
}
