package app

import (
	"context"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"
)

// AddHidden adds the flags that define declares to cmd, hidden from its help.
func AddHidden(cmd *cobra.Command, define func(*pflag.FlagSet)) {
	f := pflag.NewFlagSet(cmd.Name(), pflag.ContinueOnError)
	define(f)
	f.VisitAll(func(flag *pflag.Flag) { flag.Hidden = true })
	cmd.Flags().AddFlagSet(f)
}

// Around makes cmd call wrapper instead of running. Calling run runs the command with a context.
func Around(cmd *cobra.Command, wrapper func(ctx context.Context, args []string, run func(context.Context) error) error) {
	inner := cmd.RunE
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		return wrapper(cmd.Context(), args, func(ctx context.Context) error {
			cmd.SetContext(ctx)
			return inner(cmd, args)
		})
	}
}
