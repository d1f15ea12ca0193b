package cli

// The files deprecated*.go implement the commands that version 0.1.0 had in raftbank, with the
// flags, environment variables, output formats and exit codes of that release. raftbank forwards
// them here. docs/releases/deprecated-names.md lists them with their replacements.

import (
	"context"
	"encoding/csv"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"slices"
	"strings"

	"github.com/spf13/pflag"

	"raftbank/client"
	"raftbank/lab/bench"
)

// deprecatedCommand is the hidden command under which raftbank forwards its former commands.
const deprecatedCommand = "deprecated"

// oldApp is an App with the global flags of raftbank.
type oldApp struct {
	*App
	format, config, tokenFile string
	raftbank                  string // path of the program that forwarded the command
}

// oldCommand is one former command of raftbank.
type oldCommand struct {
	name, args, replacement string
	// define defines the command's flags and returns the function that runs it.
	define func(*oldApp, *pflag.FlagSet) func(context.Context) error
}

func oldCommands() []oldCommand {
	return []oldCommand{
		{"sim", "", "raftlab sim or raftlab planted", defineOldSim},
		{"check linearizability", "", "raftlab linearizability", defineOldLinear},
		{"bench suite", "", "raftlab bench suite", defineOldSuite},
		{"bench compare", "A.json B.json", "raftlab bench compare", defineOldCompare},
		{"bench peers", "", "go run . in lab/peers of the source", defineOldPeers},
	}
}

// runDeprecated runs a command line that raftbank forwarded, and reports a failure as raftbank does.
func (a *App) runDeprecated(ctx context.Context, args []string) error {
	old := &oldApp{App: a}
	for _, c := range oldCommands() {
		if rest, ok := after(args, strings.Fields(c.name)); ok {
			return old.fail(old.runCommand(ctx, c, rest))
		}
	}
	return usageError("unknown deprecated command %q", strings.Join(args, " ")).hint("Install raftbank and raftlab of the same version")
}

func (a *oldApp) runCommand(ctx context.Context, c oldCommand, args []string) error {
	f := pflag.NewFlagSet(c.name, pflag.ContinueOnError)
	f.SetOutput(io.Discard)
	exitWithStdin := a.globalFlags(f)
	run := c.define(a, f)
	err := f.Parse(args)
	if errors.Is(err, pflag.ErrHelp) {
		_, err = fmt.Fprintf(a.Out, "Usage: raftbank %s\n\nDeprecated: use %s.\n\nFlags:\n%s",
			strings.TrimSpace(c.name+" [flags] "+c.args), c.replacement, f.FlagUsagesWrapped(80))
		return err
	}
	if err == nil {
		err = applyEnvironment(f)
	}
	switch {
	case err != nil:
		return usageError("%v", err).hint("See: raftbank %s --help", c.name)
	case f.NArg() != len(strings.Fields(c.args)):
		return usageError("usage: raftbank %s [flags] %s", c.name, c.args)
	case !slices.Contains([]string{"table", "plain", "csv", "json", "jsonl"}, a.format):
		return usageError("invalid output format %q: must be table, plain, csv, json or jsonl", a.format)
	}
	ctx, interrupt := context.WithCancel(ctx)
	defer interrupt()
	if *exitWithStdin {
		go func() {
			_, _ = io.Copy(io.Discard, a.In) // an error ends the input too
			interrupt()
		}()
	}
	return run(ctx)
}

// globalFlags defines the flags that every command of raftbank takes, and two for the forwarding.
func (a *oldApp) globalFlags(f *pflag.FlagSet) (exitWithStdin *bool) {
	f.StringVarP(&a.format, "output", "o", "plain", "output `FORMAT`: table, plain, csv, json or jsonl")
	f.StringVar(&a.config, "config", "", "configuration `FILE` of the bank")
	f.StringVar(&a.tokenFile, "token-file", "", "`FILE` that contains the access token (default: $RAFTBANK_TOKEN)")
	f.BoolVarP(&a.Quiet, "quiet", "q", false, "print no notes on stderr")
	f.Bool("no-color", false, "no effect: these commands print no colours")
	f.StringVar(&a.raftbank, "raftbank", "raftbank", "the program to measure")
	exitWithStdin = f.Bool("exit-with-stdin", false, "stop when standard input closes")
	f.Lookup("raftbank").Hidden, f.Lookup("exit-with-stdin").Hidden = true, true
	return exitWithStdin
}

// applyEnvironment sets each visible flag that the command line did not set from its variable:
// --server-procs from RAFTBANK_SERVER_PROCS.
func applyEnvironment(f *pflag.FlagSet) (err error) {
	f.VisitAll(func(flag *pflag.Flag) {
		name := "RAFTBANK_" + strings.ToUpper(strings.ReplaceAll(flag.Name, "-", "_"))
		if value := os.Getenv(name); value != "" && !flag.Changed && !flag.Hidden && f.Set(flag.Name, value) != nil {
			err = fmt.Errorf("environment variable %s: %q is not a valid %s", name, value, flag.Value.Type())
		}
	})
	return err
}

func (a *oldApp) json() bool { return strings.HasPrefix(a.format, "json") }

// errorCodes has, at the index of each exit code, the error code that raftbank prints in JSON.
var errorCodes = []string{
	exitInternal: client.CodeInternal, exitUsage: client.CodeUsage, 3: client.CodeRefused, exitUnavailable: client.CodeUnavailable,
	5: client.CodeUnknown, 6: client.CodeUnauthorised, exitViolation: client.CodeViolation, exitInterrupted: "interrupted",
}

// clientError returns err in the form that raftbank prints, or nil if err is nil.
func clientError(err error) *client.Error {
	var exit *exitError
	var inner *client.Error
	switch {
	case err == nil:
		return nil
	case errors.As(err, &exit):
		return &client.Error{Code: errorCodes[exit.code], Message: exit.text, Hint: exit.next}
	case errors.As(err, &inner):
		e := *inner
		e.Message = err.Error()
		return &e
	case errors.Is(err, context.Canceled):
		return &client.Error{Code: errorCodes[exitInterrupted], Message: "interrupted"}
	}
	return &client.Error{Code: client.CodeInternal, Message: err.Error()}
}

// reported returns an error that has the exit code of e and prints nothing more.
func reported(e *client.Error) error {
	return &exitError{code: max(slices.Index(errorCodes, e.Code), exitInternal), text: e.Message, reported: true}
}

// fail reports err, unless the output already has it: as a JSON value or as a line on stderr.
func (a *oldApp) fail(err error) error {
	if exit := (*exitError)(nil); err == nil || errors.As(err, &exit) && exit.reported {
		return err
	}
	e := clientError(err)
	if a.json() && a.print(map[string]any{"error": e}) == nil {
		return reported(e)
	}
	line := e.Message
	if e.Hint != "" {
		line += ". " + strings.ToUpper(e.Hint[:1]) + e.Hint[1:]
	}
	_, _ = fmt.Fprintln(a.Err, "raftbank:", line)
	return reported(e)
}

func (a *oldApp) print(v any) error {
	enc := json.NewEncoder(a.Out)
	enc.SetEscapeHTML(false)
	return enc.Encode(v)
}

// answer prints a result, as the JSON value v or by calling text, and then ends with err. In JSON,
// v itself reports the failure.
func (a *oldApp) answer(v any, err error, text func()) error {
	if !a.json() {
		text()
		return err
	}
	if failed := a.print(v); failed != nil || err == nil {
		return failed
	}
	return reported(clientError(err))
}

// grid prints rows under a header in the chosen format. A column whose name begins with ">" is
// right aligned in a table.
func (a *oldApp) grid(header []string, rows [][]string) {
	if a.format == "table" {
		bench.Table(a.Out, header, rows)
		return
	}
	lines := [][]string{nil}
	for _, name := range header {
		lines[0] = append(lines[0], strings.ReplaceAll(strings.TrimPrefix(name, ">"), " ", "_"))
	}
	lines = append(lines, rows...)
	if a.format == "csv" {
		_ = csv.NewWriter(a.Out).WriteAll(lines) // as in bench.Table, a closed output is ignored
		return
	}
	for _, line := range lines {
		fields := make([]string, len(line))
		for i, cell := range line {
			if fields[i] = strings.Join(strings.Fields(cell), "_"); fields[i] == "" {
				fields[i] = "-"
			}
		}
		_, _ = fmt.Fprintln(a.Out, strings.Join(fields, "\t"))
	}
}

// summary prints a closing line: below a table, or on stderr if the output is machine-readable.
func (a *oldApp) summary(format string, args ...any) {
	if a.format == "table" {
		_, _ = fmt.Fprintf(a.Out, format+"\n", args...)
		return
	}
	a.notef(format, args...)
}

// list returns s, or an empty list if s is nil, so that JSON has [] instead of null.
func list[T any](s []T) []T { return append([]T{}, s...) }
