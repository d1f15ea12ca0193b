package runcmd

import (
	"cmp"
	"fmt"
	"io"
	"log/slog"

	"github.com/spf13/pflag"

	"raftbank/internal/frontend/cli/app"
	"raftbank/internal/frontend/cli/exit"
	"raftbank/internal/support/requestlog"
)

// Values of --request-log that are not files.
const (
	requestLogStderr = "-"
	requestLogOff    = "off"
)

const (
	defaultRequestLogMiB = 128
	maxRequestLogMiB     = 1 << 20
)

// requestLogArgs say where a process logs the requests that change the bank.
type requestLogArgs struct {
	To  string // "": the command's default
	MiB int64  // 0: the default
}

// addFlags defines the flags. byDefault describes the command's default.
func (r *requestLogArgs) addFlags(f *pflag.FlagSet, byDefault string) {
	f.StringVar(&r.To, "request-log", "", "log changing requests as JSON lines to `FILE`; - is stderr, off is nowhere (default: "+byDefault+")")
	f.Int64Var(&r.MiB, "request-log-size", defaultRequestLogMiB, "keep about `MIB` of the request log, in 4 files, and as much again of its lines other than successful payments")
}

// open starts the log, or returns nil if it is off. A file that the user has named must be writable
// now; the default one is created with its first line. stderr must be the stream itself: the log has its
// own queue. Errors are usage errors.
func (r requestLogArgs) open(byDefault string, stderr io.Writer, warn func(lost int, cause error)) (*requestlog.Log, error) {
	if r.MiB < 0 || r.MiB > maxRequestLogMiB {
		return nil, exit.Usagef("--request-log-size must be between 1 and %d, got %d", maxRequestLogMiB, r.MiB)
	}
	to := cmp.Or(r.To, byDefault)
	switch to {
	case requestLogOff:
		return nil, nil
	case requestLogStderr:
		return requestlog.New(stderr, warn), nil
	}
	file := requestlog.NewFile(to, cmp.Or(r.MiB, defaultRequestLogMiB)<<20)
	if r.To != "" {
		if err := file.Open(); err != nil {
			return nil, exit.Usagef("cannot write the request log: %v", err).Hint("choose another file with --request-log FILE")
		}
	}
	return requestlog.New(file, warn), nil
}

// serverEnv returns the environment variables with which start passes these flags to its servers:
// the log's size, and whether it is off. A file name is not passed on, because processes cannot
// share a log file.
func (r requestLogArgs) serverEnv() []string {
	env := []string{fmt.Sprintf("%s=%d", app.EnvName("request-log-size"), r.MiB)}
	if r.To == requestLogOff {
		env = append(env, app.EnvName("request-log")+"="+requestLogOff)
	}
	return env
}

// warnOfLostRequests returns a callback that warns on w when a client server's request log has lost
// lines.
func warnOfLostRequests(w io.Writer) func(int, error) {
	return func(lost int, cause error) {
		_, _ = fmt.Fprintf(w, "Warning: lines of the request log were lost (%d): %v\n", lost, cause)
	}
}

// logLostRequests is warnOfLostRequests for a server.
func logLostRequests(log *slog.Logger) func(int, error) {
	return func(lost int, cause error) {
		log.Warn("lines of the request log were lost", "lines", lost, "err", cause)
	}
}
