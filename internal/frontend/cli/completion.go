package cli

import (
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"raftbank/internal/frontend/cli/accountcmd"
	"raftbank/internal/frontend/cli/output"
)

// flagValues lists the completions of the flags that have a fixed set of values.
var flagValues = map[string][]string{
	"output":     {string(output.Table), string(output.Plain), string(output.CSV), string(output.XLSX), string(output.JSON), string(output.JSONL)},
	"type":       accountcmd.AccountTypes,
	"refundable": {"true", "false"},
	"payout":     {"true", "false"},
	"sort":       accountcmd.AccountSorts,
	"state":      accountcmd.AccountStates,
	"log-level":  {"debug", "info", "warn", "error"},
	"log-format": {"text", "json"},
}

// namesFile guesses from a flag's usage text whether its value is a file or a directory.
func namesFile(f *pflag.Flag) bool {
	return slices.ContainsFunc([]string{"`FILE`", "`DIR`", "this file", "a file", "directory"}, func(word string) bool {
		return f.Value.Type() == "string" && strings.Contains(f.Usage, word)
	})
}

// pathArguments are the names that usage lines have for files and directories.
var pathArguments = []string{"FILE", "DIR", "FROM", "TO"}

// completeArgument offers paths if the usage line has one after the given arguments.
func completeArgument(cmd *cobra.Command, given []string, _ string) ([]string, cobra.ShellCompDirective) {
	names := strings.Fields(cmd.Use)[1:]
	if len(given) < len(names) && slices.Contains(pathArguments, strings.Trim(names[len(given)], "[].")) {
		return nil, cobra.ShellCompDirectiveDefault
	}
	return nil, cobra.ShellCompDirectiveNoFileComp
}

// asksForCompletion reports whether a command line may be a shell's request for completions.
func asksForCompletion(args []string) bool {
	return slices.Contains(args, cobra.ShellCompRequestCmd) || slices.Contains(args, cobra.ShellCompNoDescRequestCmd)
}

// prepareCompletion lets a shell offer files only where a file is meant, and values where there are
// a few, for cmd and its subcommands.
//
// Call it only for a request for completions. It visits every flag, and cobra keeps the flags in a
// global map, so that the App and its client are never freed.
func prepareCompletion(cmd *cobra.Command) {
	for _, c := range cmd.Commands() {
		prepareCompletion(c)
	}
	nothing := cobra.FixedCompletions(nil, cobra.ShellCompDirectiveNoFileComp)
	if cmd.ValidArgs == nil && cmd.ValidArgsFunction == nil {
		cmd.ValidArgsFunction = completeArgument
	}
	cmd.LocalFlags().VisitAll(func(f *pflag.Flag) {
		if _, done := cmd.GetFlagCompletionFunc(f.Name); done || namesFile(f) || f.NoOptDefVal != "" {
			return
		}
		offer := nothing
		if values := flagValues[f.Name]; values != nil {
			offer = cobra.FixedCompletions(values, cobra.ShellCompDirectiveNoFileComp)
		}
		_ = cmd.RegisterFlagCompletionFunc(f.Name, offer) // the flag exists and has no function yet
	})
}
