package cli

import (
	"context"
	"errors"
	"fmt"
	"strings"

	"raftbank/client"
	"raftbank/internal/text/excerpt"
	"raftbank/internal/text/safetext"
)

// Exit codes of every command.
const (
	exitOK           = 0
	exitInternal     = 1   // a bug or a fault of this machine
	exitUsage        = 2   // cannot be parsed; wrong configuration
	exitRefused      = 3   // parsed, and refused by the rules of the ledger
	exitUnavailable  = 4   // surely not applied
	exitUnknown      = 5   // outcome unknown; nothing is lost
	exitUnauthorised = 6   // not allowed
	exitViolation    = 7   // a check proved a violation
	exitInterrupted  = 130 // by the user
)

// codeInterrupted is a code of a client.Error that no client gives.
const codeInterrupted = "interrupted"

// exitCodes has the exit code of each code of an client.Error. A code that it lacks is internal.
var exitCodes = map[string]int{
	client.CodeInternal: exitInternal, client.CodeUsage: exitUsage, client.CodeRefused: exitRefused,
	client.CodeUnavailable: exitUnavailable, client.CodeUnknown: exitUnknown, client.CodeViolation: exitViolation,
	client.CodeUnauthorised: exitUnauthorised, codeInterrupted: exitInterrupted,
}

// exitError is a failure with its exit code.
type exitError struct {
	code int
	err  *client.Error
	// printed says that the output already tells the failure; report then only returns the code.
	printed bool
}

// Error returns the message.
func (e *exitError) Error() string { return e.err.Message }

// Unwrap gives the client.Error to errors.As.
func (e *exitError) Unwrap() error { return e.err }

// failure builds the error of a code and a message.
func failure(code, format string, args ...any) *exitError {
	return withError(&client.Error{Code: code, Message: fmt.Sprintf(format, args...)})
}

// usageError says that the input cannot be parsed.
func usageError(format string, args ...any) *exitError {
	return failure(client.CodeUsage, format, args...)
}

// withError wraps an client.Error with its exit code.
func withError(e *client.Error) *exitError {
	code, ok := exitCodes[e.Code]
	if !ok {
		code = exitInternal
	}
	return &exitError{code: code, err: e}
}

// hint adds the next step to the error. Commands in it are written as for the system's command line; a shell shows its own.
func (e *exitError) hint(format string, args ...any) *exitError {
	e.err.Hint = fmt.Sprintf(format, args...)
	return e
}

// asExit gives every error an exit code: one that has none is internal, the end of the context is
// an interruption.
func asExit(err error) *exitError {
	var e *exitError
	var a *client.Error
	switch {
	case err == nil:
		return nil
	case errors.As(err, &e):
		return e
	case errors.As(err, &a):
		return withError(a)
	case errors.Is(err, context.Canceled):
		return failure(codeInterrupted, "interrupted")
	}
	return failure(client.CodeInternal, "%v", err)
}

// report tells a failure in the App's format, unless the command did, and returns the exit code.
// nil is success.
func (a *App) report(err error) int {
	e := asExit(err)
	if e == nil {
		return exitOK
	}
	if e.printed {
		return e.code
	}
	a.advise(e.err)
	failed := struct {
		Error *client.Error `json:"error"`
	}{e.err}
	if a.Format.json() && a.print(failed) == nil { // else people read why
		return e.code
	}
	line := e.err.Message
	if hint := e.err.Hint; strings.HasPrefix(hint, "raftbank ") {
		line += ". Try: " + hint
	} else if hint != "" && !strings.Contains(line, hint) {
		line += ". " + strings.ToUpper(hint[:1]) + hint[1:]
	}
	if !a.InShell {
		line = "raftbank: " + line
	}
	_, _ = fmt.Fprintln(a.Err, escapeLines(line))
	return e.code
}

// escapeLines escapes the control characters of a message, except for its newlines and tabs.
func escapeLines(text string) string {
	var out strings.Builder
	for {
		i := strings.IndexAny(text, "\n\t")
		if i < 0 {
			return out.String() + safetext.Escape(text)
		}
		out.WriteString(safetext.Escape(text[:i]) + text[i:i+1])
		text = text[i+1:]
	}
}

// advise makes an error's next step one that works here, and shortens the input that it repeats.
func (a *App) advise(e *client.Error) {
	e.Message, e.Hint = excerpt.Message(e.Message), excerpt.Message(e.Hint)
	if a.Faults != nil && e.Shard != 0 && strings.Contains(e.Hint, "raftbank server ") {
		e.Hint = fmt.Sprintf("restart its servers: Restart C%d", e.Shard)
	}
	e.Hint = a.localCommands(e.Hint)
	if a.InShell {
		e.Message = a.localCommands(e.Message)
	}
}

// localCommands gives the commands in a text the form in which they work here: "raftbank resolve ID" is "Resolve ID" in a shell, and
// elsewhere it needs the configuration that this command was given.
func (a *App) localCommands(text string) string {
	const program = "raftbank "
	flag := ""
	if a.ConfigPath != "" && a.ConfigPath != a.Getenv(envName("config")) && !strings.Contains(text, "--config") {
		flag = "--config " + shellWord(a.ConfigPath) + " "
	}
	if !strings.Contains(text, program) || !a.InShell && flag == "" {
		return text
	}
	for _, c := range shellCommands() {
		if name := strings.Join(c.argv, " "); name != "" && a.InShell {
			text = strings.ReplaceAll(text, program+name, c.name)
		} else if name != "" {
			text = strings.ReplaceAll(text, program+name, program+flag+name)
		}
	}
	return strings.ReplaceAll(text, program+"server", program+flag+"server")
}

// command returns how a user types a command here.
func (a *App) command(format string, args ...any) string {
	return a.localCommands("raftbank " + fmt.Sprintf(format, args...))
}

// noServerAtAll says that the whole bank is down; or why it cannot be asked, if that is what the client found.
func (a *App) noServerAtAll(found *client.Error) *exitError {
	if found != nil && (found.Code == client.CodeUsage || found.Code == client.CodeUnauthorised) {
		return withError(found)
	}
	e := failure(client.CodeUnavailable, "no server of this bank answers (servers %s)", serverList(a.Topology))
	e.err.Retryable = true
	if a.Faults != nil {
		return e.hint("restart them: Restart C1, Restart C2, Restart C3")
	}
	if a.ConfigPath == "" {
		return e.hint("to start a local bank, run: raftbank start. To reach another bank, pass its configuration with --config FILE or RAFTBANK_CONFIG")
	}
	return e.hint("start each server with: raftbank server ID, or systemctl start raftbank@ID")
}
