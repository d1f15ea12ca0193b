package cli

import (
	"errors"
	"regexp"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"raftbank/internal/frontend/cli/app"
)

// droppedNameNote ends a usage error that PowerShell may have caused. The program cannot see that a
// word was dropped, and PowerShell also runs on Unix, so every system gets the note.
const droppedNameNote = "\nPowerShell drops a name that begins with @ unless it is in quotes, as in \"@world\""

// takesAccount matches the usage line of a command that has an account among its arguments.
var takesAccount = regexp.MustCompile(`\b(X Y AMT|ACCOUNT|account open NAME)\b`)

// droppedArgumentNote returns droppedNameNote if a dropped name can explain why a command's
// arguments are wrong, and otherwise "".
func droppedArgumentNote(a *app.App, cmd *cobra.Command, args []string) string {
	if a.InShell {
		return ""
	}
	possible := takesAccount.MatchString(cmd.UseLine()) && !slices.ContainsFunc(args, app.IsCompanyName)
	cmd.Flags().Visit(func(f *pflag.Flag) {
		// A flag that has lost its value takes the next flag for it.
		possible = possible || isAccountFlag(f) && strings.HasPrefix(f.Value.String(), "-")
	})
	if !possible {
		return ""
	}
	return droppedNameNote
}

// droppedValueNote returns droppedNameNote if err says that a flag lacks its account, and otherwise "".
func droppedValueNote(a *app.App, err error) string {
	var missing *pflag.ValueRequiredError
	if a.InShell || !errors.As(err, &missing) || !isAccountFlag(missing.GetFlag()) {
		return ""
	}
	return droppedNameNote
}

func isAccountFlag(f *pflag.Flag) bool {
	placeholder, _ := pflag.UnquoteUsage(f)
	return placeholder == "ACCOUNT"
}
