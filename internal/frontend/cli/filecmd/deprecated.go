package filecmd

import (
	"context"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"raftbank/internal/frontend/cli/app"
	"raftbank/internal/frontend/cli/exit"
	"raftbank/internal/frontend/cli/payrun"
	"raftbank/internal/text/human"
)

// skipKey is the context key that is set by file-transfer --on-error=skip.
type skipKey struct{}

// skipsBadLines reports whether file-transfer was given --on-error=skip.
func skipsBadLines(ctx context.Context) bool { return ctx.Value(skipKey{}) != nil }

// AddOnError adds --on-error to file-transfer.
func AddOnError(cmd *cobra.Command) {
	var onError string
	app.AddHidden(cmd, func(f *pflag.FlagSet) {
		f.StringVar(&onError, "on-error", "stop", "Deprecated: what to do with lines that cannot be read: stop (send nothing) or skip")
	})
	app.Around(cmd, func(ctx context.Context, _ []string, run func(context.Context) error) error {
		switch onError {
		case "stop":
			return run(ctx)
		case "skip":
			return run(context.WithValue(ctx, skipKey{}, true))
		}
		return exit.Usagef("invalid --on-error %q: must be stop or skip", onError)
	})
}

// skipLines reports the lines that --on-error=skip leaves out. As in version 0.1.0, these are all
// lines that are not three integers, so a line that was skipped then is not paid now. Skipped lines
// keep their places: fixing one changes no other line's id.
func (r *fileRun) skipLines() {
	skipped := &r.file.Problems
	r.v.Skipped = skipped.Count
	for _, text := range payrun.ProblemLines(r.args.File, skipped.First) {
		r.app.Notef("%s (skipped)", text)
	}
	if more := skipped.Count - len(skipped.First); more > 0 {
		r.app.Notef("%s skipped", human.Plural(more, "more line"))
	}
}
