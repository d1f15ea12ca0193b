package cli

import (
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"raftbank/internal/frontend/cli/app"
)

// payingCommands move or hold money.
var payingCommands = []string{"transfer", "hold", "hold capture", "hold adjust", "hold extend", "refund", "reverse", "file-transfer", "account import"}

// runFlags only control how one of the payingCommands runs. Any other flag of these commands can
// change what is paid.
var runFlags = []string{"help", "concurrency", "fail-on-abort", "fail-on-warning", "rejected"}

// termsFromEnvironment returns a warning for each term of a payment that a variable is about to set.
// A forgotten RAFTBANK_ID, for example, turns every later payment into a retry of the first.
func termsFromEnvironment(cmd *cobra.Command, getenv func(string) string) (warnings []string) {
	_, path, _ := strings.Cut(cmd.CommandPath(), " ")
	if !slices.Contains(payingCommands, path) {
		return nil
	}
	cmd.LocalFlags().VisitAll(func(f *pflag.Flag) {
		name := app.EnvName(f.Name)
		value := app.VariableOf(f, getenv)
		if f.Changed || value == "" || value == f.DefValue || slices.Contains(runFlags, f.Name) {
			return
		}
		warnings = append(warnings, fmt.Sprintf("warning: --%s=%q comes from the environment variable %s", f.Name, value, name))
	})
	return warnings
}
