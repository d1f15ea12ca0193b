package filecmd

import (
	"raftbank/internal/frontend/cli/app"
	"raftbank/internal/frontend/cli/exit"
	"raftbank/internal/frontend/report"
	"raftbank/internal/text/human"
)

// fileWarnings prints the warnings about a file, also with --quiet, and lists them in its summary.
type fileWarnings struct {
	app     *app.App
	args    *tableArgs
	summary *report.Reading
}

// add prints and records a warning, unless its message is empty.
func (w fileWarnings) add(code report.WarningCode, message string) {
	if message != "" {
		w.app.Tellf("warning: %s: %s", w.args.File, message)
		w.summary.Warnings = append(w.summary.Warnings, report.FileWarning{Code: code, Message: message})
	}
}

// verdict returns the refusal of --fail-on-warning, or nil.
func (w fileWarnings) verdict() error {
	n := len(w.summary.Warnings)
	if n == 0 || !w.args.FailOnWarning {
		return nil
	}
	return exit.Usagef("%s has %s; nothing was sent", w.args.File, human.Plural(n, "warning")).
		Hint("if you have checked that the file is right, repeat the command without --fail-on-warning")
}
