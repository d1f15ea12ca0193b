package app

import (
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"raftbank/internal/frontend/cli/exit"
)

// Synonyms has the words that users try for a task, with the command that does it. They are not
// aliases, because a guess must not move money.
var Synonyms = []struct{ Words, Command string }{
	{"pay payment send move", "transfer FROM TO AMOUNT"},
	{"deposit fund top-up topup credit", `transfer "@world" ACCOUNT AMOUNT`},
	{"withdraw withdrawal payout debit", `transfer ACCOUNT "@world" AMOUNT`},
	{"statement statements transactions", "history ACCOUNT"},
	{"search payments", "find"},
	{"export", "find -o csv"},
	{"authorize authorise reserve", "hold FROM TO AMOUNT --for 7d"},
	{"void", "hold release"},
	{"undo chargeback", "reverse PAYMENT"},
	{"import batch payroll", "file-transfer FILE"},
	{"create create-account open-account", "account open"},
	{"accounts balances", "account list"},
	{"freeze", "account set ACCOUNT --state frozen"},
	{"unfreeze", "account set ACCOUNT --state open"},
	{"close", "account set ACCOUNT --state closed"},
	{"report reports", "books --help"},
	{"profit-and-loss pnl", "books income-statement"},
	{"run serve", "start"},
	{"serve", "client --serve"},
	{"health", "status"},
}

// CommandsFor returns the command lines for the task that a word stands for.
func CommandsFor(word string) (lines []string) {
	for _, s := range Synonyms {
		if slices.Contains(strings.Fields(s.Words), word) {
			lines = append(lines, "raftbank "+s.Command)
		}
	}
	return lines
}

// UnknownSubcommand returns the error for arguments that do not begin with one of a command's
// subcommands. Its hint is the subcommand that does the task, or else the names of all of them.
func UnknownSubcommand(cmd *cobra.Command, args []string) error {
	err := exit.Usagef("%s needs a subcommand", cmd.Name())
	if len(args) > 0 {
		err = exit.Usagef("%s %s: unknown command", cmd.Name(), args[0])
		for _, line := range CommandsFor(strings.ToLower(args[0])) {
			if strings.HasPrefix(line, cmd.CommandPath()+" ") {
				return err.Hint("did you mean: %s", line)
			}
		}
	}
	var names []string
	for _, c := range cmd.Commands() {
		if c.IsAvailableCommand() {
			names = append(names, c.Name())
		}
	}
	return err.Hint("available commands: %s", strings.Join(names, ", "))
}
