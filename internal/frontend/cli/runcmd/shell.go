package runcmd

import (
	"context"
	"fmt"
	"io"
	"strings"

	"raftbank/client"
	"raftbank/internal/frontend/cli/app"
	"raftbank/internal/frontend/cli/exit"
	"raftbank/internal/frontend/cli/sandbox"
	"raftbank/internal/frontend/cli/shell"
)

// runShell runs commands from In, and returns the shell's exit code.
func runShell(ctx context.Context, a *app.App, stopOnError bool) int {
	s := newShell(a)
	s.StopOnError = stopOnError
	if a.Faults != nil { // the demo's scripts provoke failures
		return s.Run(ctx)
	}
	// A refused transfer between numbered accounts is an expected outcome in the nine-server bank.
	var expected bool
	a.ExpectRefusal = func() { expected = true }
	exec := s.Exec
	s.Exec = func(ctx context.Context, line shell.Line) int {
		expected = false
		return exec(ctx, line)
	}
	s.IsFailure = func(code int) bool { return code != exit.Refused || !expected }
	return s.Run(ctx)
}

// newShell returns a shell that runs the App's commands.
func newShell(a *app.App) *shell.Shell {
	a.InShell = true
	s := &shell.Shell{
		In: a.In, Out: a.Out, Echo: a.Out, Report: a.Report,
		Exec:        func(ctx context.Context, line shell.Line) int { return runShellLine(ctx, a, line) },
		Interactive: app.IsTerminal(a.In) && app.IsTerminal(a.Out),
		Faults:      a.Faults != nil, Files: a.Files, HistoryFile: app.CacheFile("history"),
	}
	if a.Format.IsJSON() {
		s.Echo = a.Err
	}
	return s
}

// runShellLine runs a line on a copy of the App, so that its flags apply to that line only.
func runShellLine(ctx context.Context, a *app.App, line shell.Line) (code int) {
	own := *a
	if a.Faults != nil {
		var result string
		own.NoteResult = func(text string) { result = text }
		end := a.Faults.BeginScene(line)
		defer func() { end(code, result) }()
	}
	if line.Fault || line.Name == shell.Grow && a.Faults != nil {
		return runFault(ctx, &own, line)
	}
	return a.RunCommand(ctx, &own, line.Argv(string(a.Format)))
}

// runFault runs a fault command, or the demo's Grow, and returns its exit code.
func runFault(ctx context.Context, a *app.App, l shell.Line) int {
	if a.Faults == nil {
		return a.Report(exit.Usagef("%s is only available in the demo, on the servers that the demo started", l.Name).
			Hint("start it with: raftbank demo"))
	}
	a.Interrupted = func() bool { return ctx.Err() != nil }
	v := struct {
		Fault string        `json:"fault"`
		Args  []string      `json:"args,omitempty"`
		Text  string        `json:"text"`
		Error *client.Error `json:"error,omitempty"`
	}{Fault: strings.ToLower(l.Name), Args: l.Args}
	var err error
	if l.Name == shell.Grow {
		v.Text, err = a.Faults.Grow(ctx, l.Args)
	} else {
		v.Text, err = sandbox.RunFault(ctx, a.Faults, l.Name, l.Args)
	}
	a.NoteResult(v.Text)
	if err != nil {
		a.NoteResult(err.Error())
	}
	return a.Report(a.Answer(&v, &v.Error, err, func(w io.Writer) {
		if v.Text != "" {
			_, _ = fmt.Fprintln(w, v.Text)
		}
	}))
}
