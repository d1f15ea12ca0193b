package cli

import (
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"raftbank/internal/frontend/cli/exit"
	"raftbank/internal/frontend/cli/shell"
)

// synonyms has the words that users try for a task, with the command that does it. They are not
// aliases, because a guess must not move money.
var synonyms = []struct{ words, command string }{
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

func unknownCommand(root *cobra.Command, typed string) error {
	e := exit.Usagef("unknown command %q", typed)
	if lines := suggestCommands(root, typed); lines != nil {
		return e.Hint("did you mean: %s", strings.Join(lines, ", or "))
	}
	return e.Hint("see: raftbank --help")
}

// suggestCommands returns what an unknown command may mean: a command of the shell, synonyms and
// subcommands of that name, or else a command with a similar spelling.
func suggestCommands(root *cobra.Command, typed string) (lines []string) {
	if line := shell.Outside(typed); line != "" {
		return []string{line}
	}
	word := strings.ReplaceAll(strings.ToLower(typed), "_", "-")
	for _, s := range synonyms {
		if slices.Contains(strings.Fields(s.words), word) {
			lines = append(lines, "raftbank "+s.command)
		}
	}
	for _, parent := range root.Commands() {
		for _, c := range parent.Commands() {
			if c.Name() == word && c.IsAvailableCommand() && parent.IsAvailableCommand() {
				lines = append(lines, c.CommandPath())
			}
		}
	}
	if similar := root.SuggestionsFor(typed); lines == nil && len(similar) > 0 {
		return []string{"raftbank " + similar[0]}
	}
	return lines
}
