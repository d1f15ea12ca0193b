package app

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"raftbank/internal/support/missingnames"
)

// OnlyGroups marks a command that does nothing without a subcommand.
const OnlyGroups = "only-groups"

// NeedsNoConfig marks commands that work without a configuration.
const NeedsNoConfig = "needs-no-config"

// NewCommand builds a command that checks its number of arguments against use, such as "server ID
// [PORT]". Optional arguments are in brackets. more follows short in the help.
func (a *App) NewCommand(use, short, more string, run func(ctx context.Context, args []string) error) *cobra.Command {
	names := strings.Fields(use)[1:]
	needed := len(slices.DeleteFunc(slices.Clone(names), func(name string) bool { return name[0] == '[' }))
	if more != "" {
		more = short + ".\n\n" + more
	}
	return &cobra.Command{
		Use: use, Short: short, Long: more,
		Args: func(_ *cobra.Command, args []string) error {
			switch {
			case len(args) < needed:
				return fmt.Errorf("missing %s", strings.Join(names[len(args):needed], " "))
			case len(args) > len(names):
				return fmt.Errorf("too many arguments: unexpected %q", strings.Join(args[len(names):], " "))
			}
			return nil
		},
		RunE: func(cmd *cobra.Command, args []string) error {
			ctx, missing := missingnames.Collect(cmd.Context())
			a.missingNames = missing
			err := run(ctx, args)
			a.missingNames = nil
			if clusters := missing.Clusters(); clusters != nil {
				a.Tellf("warning: %s did not respond, so some accounts appear by number instead of by name", strings.Join(clusters, " and "))
			}
			return err
		},
	}
}

// Group builds a command that only contains subcommands.
func Group(name, short string, commands ...*cobra.Command) *cobra.Command {
	g := &cobra.Command{Use: name, Short: short, Args: cobra.ArbitraryArgs, RunE: UnknownSubcommand}
	g.Annotations = map[string]string{OnlyGroups: "true"}
	g.AddCommand(commands...)
	return g
}
