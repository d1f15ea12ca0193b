package app

import (
	"fmt"
	"strings"

	"raftbank/client"
	"raftbank/internal/frontend/cli/exit"
	"raftbank/internal/frontend/cli/shell"
	"raftbank/internal/network/keys"
	"raftbank/internal/text/cmdline"
	"raftbank/internal/text/excerpt"
	"raftbank/internal/text/safetext"
)

// Report prints err in the App's format, unless the command has already printed it, and returns the
// exit code. A nil err is success.
func (a *App) Report(err error) int {
	e := exit.From(err)
	if e == nil {
		return exit.OK
	}
	if e.Printed {
		return e.Code
	}
	a.Advise(e.Err)
	failed := struct {
		Error *client.Error `json:"error"`
	}{e.Err}
	if a.Format.IsJSON() && a.Print(failed) == nil { // if the write fails, fall back to text on Err
		return e.Code
	}
	line := e.Err.Message
	if hint := e.Err.Hint; strings.HasPrefix(hint, "raftbank ") {
		line += ". Try: " + hint
	} else if hint != "" && !strings.Contains(line, hint) {
		separator := ". "
		if e.HintBelow {
			separator = ".\n"
		}
		line += separator + strings.ToUpper(hint[:1]) + hint[1:]
	}
	if !a.InShell {
		line = "raftbank: " + line
	}
	_, _ = fmt.Fprintln(a.Err, safetext.EscapeLines(cmdline.Local.Explain(line)))
	return e.Code
}

// Advise rewrites the commands in an error so that they work where the user is: on the command
// line, in the shell or in the demo. It also shortens long input that the error quotes.
func (a *App) Advise(e *client.Error) {
	e.Message, e.Hint = excerpt.Message(e.Message), excerpt.Message(e.Hint)
	if a.Faults != nil && e.Shard != 0 && strings.Contains(e.Hint, "raftbank server ") {
		e.Hint = fmt.Sprintf("restart its servers: Restart C%d", e.Shard)
	}
	e.Hint = a.localCommands(e.Hint)
	if a.InShell {
		e.Message = a.localCommands(e.Message)
	}
}

// localCommands rewrites the commands in a text so that the user can paste them. In a shell,
// "raftbank resolve ID" becomes "Resolve ID". Elsewhere, commands get --config and --token-file if
// they need them.
func (a *App) localCommands(text string) string {
	const program = "raftbank "
	config := a.configFlag(text)
	flags := config + a.tokenFlag(text)
	if !strings.Contains(text, program) || !a.InShell && flags == "" {
		return text
	}
	for name, inShell := range shell.Names {
		if a.InShell {
			text = strings.ReplaceAll(text, program+name, inShell)
		} else {
			text = strings.ReplaceAll(text, program+name, program+flags+name)
		}
	}
	return strings.ReplaceAll(text, program+"server", program+config+"server")
}

// configFlag returns the flag that the commands in a text need to reach this bank, followed by a
// space, or "" if they need none.
func (a *App) configFlag(text string) string {
	if a.ConfigPath == "" || a.ConfigPath == a.Getenv(EnvName("config")) || strings.Contains(text, "--config") {
		return ""
	}
	return "--config " + cmdline.Word(a.ConfigPath) + " "
}

// tokenFlag is like configFlag for --token-file. It never returns a token that was given in place
// of its file.
func (a *App) tokenFlag(text string) string {
	file := a.TokenFile
	if file == "" || file == a.Getenv(EnvName("token-file")) || strings.Contains(text, "--token-file") || keys.LooksLikeToken(file) {
		return ""
	}
	return "--token-file " + cmdline.Word(file) + " "
}

// Command formats a suggested command, with the same adjustments as localCommands.
func (a *App) Command(format string, args ...any) string {
	line := fmt.Sprintf(format, args...)
	if a.InShell {
		return a.localCommands("raftbank " + line)
	}
	return "raftbank " + a.configFlag(line) + a.tokenFlag(line) + line
}

// IsRejected reports whether the servers refuse this client's token or configuration. They then
// look as if they were down, so a command must not print their state.
func IsRejected(e *client.Error) bool {
	return e != nil && (e.Code == client.CodeUnauthorised || e.OtherConfiguration())
}

// NoServerAtAll returns the error for a bank of which no server answers. If found, the client's
// error, is about usage or authorisation, it returns that instead.
func (a *App) NoServerAtAll(found *client.Error) *exit.Error {
	if found != nil && (found.Code == client.CodeUsage || found.Code == client.CodeUnauthorised) {
		return exit.Wrap(found)
	}
	t := a.Topology
	if a.Client != nil {
		t = a.WithSplits(a.Client.Topology())
	}
	e := exit.Errorf(client.CodeUnavailable, "no server of this bank answers (servers %s)", serverList(t))
	e.Err.Retryable = true
	if a.Faults != nil {
		var restarts []string
		for _, c := range t.Clusters {
			restarts = append(restarts, "Restart "+c.Shard.String())
		}
		return e.Hint("restart them: %s", strings.Join(restarts, ", "))
	}
	if a.ConfigPath == "" {
		return e.Hint("to start a local bank, run: raftbank start. To reach another bank, pass its configuration with --config FILE or RAFTBANK_CONFIG")
	}
	return e.Hint("start each server with: raftbank server ID, or systemctl start raftbank@ID")
}

// CoverageError returns the error of an answer that may lack some cluster's payments, or nil.
func CoverageError(v client.Coverage) error {
	err := v.Incomplete()
	if err == nil {
		return nil
	}
	if v.Obstacles.NeedRepair() { // the message says what to do
		return exit.Temporaryf("%v", err)
	}
	return exit.Temporaryf("%v", err).Hint("try again, or check the clusters: raftbank status")
}

// FlagValueError explains why a flag's value is invalid. The user sees no other error of a
// pflag.Value, because those of the library's own types are written for programmers.
type FlagValueError string

// Error implements error.
func (e FlagValueError) Error() string { return string(e) }
