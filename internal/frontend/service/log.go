package service

import (
	"context"
	"io"
	"log/slog"
	"strings"
)

// LogWriter turns lines for people into records of a service's log. The same code writes those lines
// to the terminal of a shell, so a line states its level as a prefix, such as "warning: ".
type LogWriter struct{ Log *slog.Logger }

// Write implements io.Writer. It takes whole lines, and never fails.
func (w LogWriter) Write(lines []byte) (int, error) {
	for line := range strings.Lines(string(lines)) {
		level, message := levelOf(strings.TrimSpace(line))
		if message != "" {
			w.Log.Log(context.Background(), level, message)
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

// NewLogger returns a structured logger for the values of --log-level and --log-format.
func NewLogger(w io.Writer, level, format string) (*slog.Logger, error) {
	var l slog.Level
	if err := l.UnmarshalText([]byte(level)); err != nil {
		return nil, usageErrorf("--log-level must be debug, info, warn or error, got %q", level)
	}
	o := &slog.HandlerOptions{Level: l}
	switch format {
	case "text", "":
		return slog.New(slog.NewTextHandler(w, o)), nil
	case "json":
		return slog.New(slog.NewJSONHandler(w, o)), nil
	}
	return nil, usageErrorf("--log-format must be text or json, got %q", format)
}
