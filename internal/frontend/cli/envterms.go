package cli

import (
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"raftbank/internal/frontend/cli/app"
	"raftbank/internal/frontend/cli/exit"
	"raftbank/internal/text/cmdline"
)

// payingCommands move or hold money.
var payingCommands = []string{"transfer", "hold", "hold capture", "hold adjust", "hold extend", "refund", "reverse", "file-transfer", "account import"}

// runFlags only control how one of the payingCommands runs. Any other flag of these commands can
// change what is paid.
var runFlags = []string{"help", "concurrency", "fail-on-abort", "fail-on-warning", "rejected"}

// oneTimeFlags confirm a risk or waive a check, in whichever command has them. A variable would do so
// for every later command too.
var oneTimeFlags = []string{"again", "bank", "clear-metadata", "earlier-ids", "force", "lost-key", "overdraw", "skip-verify", "unchanged", "yes"}

// oneTimeTerms describe a single payment or file of the payingCommands. A forgotten RAFTBANK_ID, for
// example, would turn every later payment into a retry of the first.
var oneTimeTerms = []string{"id", "batch", "effective-date", "company-parts", "condition", "release-rest", "total", "up-to"}

// oneTimeChanges say what a command changes or erases. Their variables are meant for the commands
// that have a filter or a default of the same name.
var oneTimeChanges = map[string][]string{
	"account set": {"credit-line", "max-balance", "merge-metadata", "metadata", "remove-metadata", "state", "type"},
	"erase":       {"account"},
}

// checkEnvironment looks at the variables that are about to set a command's flags. It returns a usage
// error for a flag that must be on the command line, and a warning for each other term of a payment.
func checkEnvironment(cmd *cobra.Command, getenv func(string) string) (warnings []string, err error) {
	_, path, _ := strings.Cut(cmd.CommandPath(), " ")
	pays := slices.Contains(payingCommands, path)
	refused := slices.Concat(oneTimeFlags, oneTimeChanges[path])
	if pays {
		refused = append(refused, oneTimeTerms...)
	}
	cmd.LocalFlags().VisitAll(func(f *pflag.Flag) {
		name := app.EnvName(f.Name)
		value := app.VariableOf(f, getenv)
		switch {
		case f.Changed || isDefault(f, value):
		case slices.Contains(refused, f.Name):
			err = exit.Usagef("%s cannot set --%s, because it would apply to every later command too", name, f.Name).
				Hint("unset %s. If you mean it for this command, add --%s=%s", name, f.Name, cmdline.Word(value))
		case pays && !slices.Contains(runFlags, f.Name):
			warnings = append(warnings, fmt.Sprintf("warning: --%s=%q comes from the environment variable %s", f.Name, value, name))
		}
	})
	return warnings, err
}

// isDefault reports whether a variable's value leaves a flag as it is.
func isDefault(f *pflag.Flag, value string) bool {
	if b, err := strconv.ParseBool(value); err == nil && f.Value.Type() == "bool" {
		value = strconv.FormatBool(b)
	}
	return value == "" || value == f.DefValue
}
