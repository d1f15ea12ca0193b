package cli

import (
	"strings"

	"github.com/spf13/cobra"

	"raftbank/internal/frontend/cli/app"
	"raftbank/internal/frontend/cli/exit"
	"raftbank/internal/frontend/cli/shell"
)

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
	lines = app.CommandsFor(word)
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
