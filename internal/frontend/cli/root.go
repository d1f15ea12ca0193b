package cli

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os/signal"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"syscall"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"raftbank/internal/config"
	"raftbank/internal/frontend/cli/deploy"
	"raftbank/internal/frontend/cli/exit"
	"raftbank/internal/frontend/cli/output"
	"raftbank/internal/frontend/service"
	"raftbank/internal/support/buildinfo"
	"raftbank/internal/support/missingnames"
	"raftbank/internal/support/platform"
)

// needsNoConfig marks commands that work without a configuration.
const needsNoConfig = "needs-no-config"

// negativeMark is prefixed to a negative number on the command line, so that pflag does not parse
// it as a flag. A real argument cannot contain NUL.
const negativeMark = "\x00"

// Main runs the command line and returns the exit code. The first interrupt cancels the command
// gracefully; a second one kills the process.
func Main(args []string, in io.Reader, out, err io.Writer) int {
	platform.KeepNewFilesPrivate()
	a := newApp(in, out, err)
	ctx, stop := signal.NotifyContext(context.Background(), syscall.SIGINT, syscall.SIGTERM)
	defer stop()
	context.AfterFunc(ctx, stop)
	a.hangups = &service.Hangups{}
	ctx, end := a.hangups.UntilHangup(ctx)
	defer end()
	return Run(ctx, a, args)
}

// Run runs one command line on the App.
func Run(ctx context.Context, a *App, args []string) int {
	a.RunCommand = Run
	// Choose the format first, so that errors in the flags are printed in it.
	a.Format = formatOf(a, args)
	var line sync.Once
	a.interrupted = func() bool {
		if !errors.Is(ctx.Err(), context.Canceled) {
			return false
		}
		line.Do(a.endLine)
		return true
	}
	root := newRootCmd(a)
	if asksForCompletion(args) {
		prepareCompletion(root)
	}
	keepPayersNamedLikeCommands(root, args)
	root.SetArgs(markNegatives(args))
	root.SetIn(a.In)
	root.SetOut(a.Out)
	root.SetErr(a.Err)
	code := a.lastReport(root.ExecuteContext(ctx))
	a.ids.save()
	return code
}

// newRootCmd builds the tree of commands.
func newRootCmd(a *App) *cobra.Command {
	root := &cobra.Command{
		Use:   "raftbank",
		Short: "A replicated, sharded ledger for accounts and payments",
		Long: "raftbank is a replicated, sharded ledger for accounts and payments. For example:\n\n" +
			"  raftbank start --empty --clusters 1\n" +
			"  # then, in a second terminal:\n" +
			"  raftbank account open ana:eur --currency EUR\n" +
			"  raftbank transfer \"@world\" ana:eur 50.00 --id deposit-1\n" +
			"  raftbank history ana:eur\n\n" +
			"Run \"raftbank demo\" to watch a temporary bank survive crashes.\n\n" +
			"Most flags can also be set by an environment variable: --data-dir is RAFTBANK_DATA_DIR. " +
			"For the exceptions, see docs/reference/configuration.md.\n\n" +
			"Exit codes: 0 success, 1 internal error, 2 invalid usage, 3 refused by the ledger, 4 unavailable, " +
			"5 outcome unknown, 6 not authorised, 7 a check found a violation, 130 interrupted.",
		Version:       buildinfo.Version(),
		SilenceErrors: true, SilenceUsage: true,
		SuggestionsMinimumDistance: 2,
		Annotations:                map[string]string{needsNoConfig: ""},
		Args:                       cobra.ArbitraryArgs,
		RunE: func(cmd *cobra.Command, args []string) error {
			if len(args) == 0 {
				return cmd.Help()
			}
			return unknownCommand(cmd, unmark(args[0]))
		},
	}
	root.SetVersionTemplate("raftbank {{.Version}}\n")
	useOwnHelp(root)
	flags := root.PersistentFlags()
	flags.StringP("output", "o", "", "output `FORMAT`: table, plain, csv, xlsx, json or jsonl, or hledger for books journal (default: table on a terminal, otherwise plain)")
	flags.StringVar(&a.ConfigPath, "config", a.ConfigPath, "configuration `FILE` (default: 3 clusters of 3 servers on ports 9001-9009)")
	flags.StringVar(&a.TokenFile, "token-file", a.TokenFile, "read the access token from `FILE` (default: the token in RAFTBANK_TOKEN)")
	flags.BoolVarP(&a.Quiet, "quiet", "q", a.Quiet, "do not print notes or progress on stderr")
	flags.BoolVar(&a.NoColor, "no-color", a.NoColor, "disable colours; setting NO_COLOR does the same")
	root.AddCommand(
		newTransferCmd(a), newAccountCmd(a), newHoldCmd(a), newRefundCmd(a), newReverseCmd(a), newFileTransferCmd(a), newBalanceCmd(a), newHistoryCmd(a), newGetTransferCmd(a), newFindCmd(a), newTotalsCmd(a), newBooksCmd(a), newEventsCmd(a), newEraseCmd(a), newDatastoreCmd(a),
		newPerformanceCmd(a), newStatusCmd(a), newResolveCmd(a), newCancelCmd(a), newInDoubtCmd(a),
		newAuditCmd(a), newCheckCmd(a), newReplaceCmd(a), newAbandonCmd(a), newUpgradeCmd(a), newGrowCmd(a), newAddServersCmd(a), newBackupCmd(a), newRepairCmd(a), newRestoreCmd(a), newBenchCmd(a), newConfigCmd(a), newVersionCmd(a),
		newStartCmd(a), newInitCmd(a), newTokenCmd(a), newKeyCmd(a), newServerCmd(a), newClientCmd(a), newWebhookCmd(a), newDemoCmd(a),
	)
	root.SetFlagErrorFunc(func(cmd *cobra.Command, err error) error {
		if words := cmd.Flags().Args(); cmd == root && len(words) > 0 { // the flag belongs to the command that was meant
			return unknownCommand(root, unmark(words[0]))
		}
		message := err.Error()
		var bad *pflag.InvalidValueError
		if errors.As(err, &bad) {
			kind := strings.Replace(bad.GetFlag().Value.Type(), "stringToInt", "KEY=NUMBER", 1)
			message = fmt.Sprintf("--%s: invalid %s value %q", bad.GetFlag().Name, kind, unmark(bad.GetValue()))
		}
		if errors.Is(err, errMetadataSyntax) {
			message += ": " + errMetadataSyntax.Error()
		}
		return exit.Usagef("%s", unmark(message)).Hint("see: %s --help%s", cmd.CommandPath(), droppedValueNote(a, err))
	})
	addDeprecated(a, root)
	prepareAll(a, root)
	return root
}

// newCommand builds a command that checks its number of arguments against use, such as "server ID
// [PORT]". Optional arguments are in brackets. more follows short in the help.
func (a *App) newCommand(use, short, more string, run func(ctx context.Context, args []string) error) *cobra.Command {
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
				a.tellf("warning: %s did not respond, so some accounts appear by number instead of by name", strings.Join(clusters, " and "))
			}
			return err
		},
	}
}

// prepareAll wraps cmd and its subcommands. The wrappers remove negativeMark from the arguments,
// turn invalid arguments into usage errors, and call prepare before a command runs.
func prepareAll(a *App, cmd *cobra.Command) {
	for _, c := range cmd.Commands() {
		prepareAll(a, c)
	}
	if check := cmd.Args; check != nil {
		cmd.Args = func(cmd *cobra.Command, args []string) error {
			if err := check(cmd, unmarkAll(args)); err != nil {
				return exit.Usagef("%s: %v", cmd.Name(), err).Hint("usage: %s%s", cmd.UseLine(), droppedArgumentNote(a, cmd, args))
			}
			return nil
		}
	}
	if run := cmd.RunE; run != nil {
		cmd.RunE = func(cmd *cobra.Command, args []string) error {
			if err := prepare(a, cmd); err != nil {
				return err
			}
			return a.runFormatted(cmd, func() error { return run(cmd, unmarkAll(args)) })
		}
	}
}

// neverEmpty lists the flags that reject an empty value, which usually comes from an unset variable
// in a script. Ignoring such a flag could pay twice (--id) or show every owner's accounts
// (--owner).
var neverEmpty = []string{"id", "batch", "owner", "account", "at", "from", "to", "hold", "refund-of",
	"effective-date", "effective-from", "effective-to", "known-at", "month", "type"}

// prepare reads the environment, the output format and the configuration.
func prepare(a *App, cmd *cobra.Command) error {
	inherited := termsFromEnvironment(cmd, a.Getenv)
	if err := a.applyEnv(cmd.Flags()); err != nil {
		return err
	}
	for _, warning := range inherited {
		a.tellf("%s", warning)
	}
	var err error
	cmd.Flags().Visit(func(f *pflag.Flag) {
		if f.Value.String() == "" && slices.Contains(neverEmpty, f.Name) {
			err = exit.Usagef("--%s is empty", f.Name)
		}
	})
	if err != nil {
		return err
	}
	if o := cmd.Flag("output").Value.String(); o != "" {
		format, err := output.ParseFormat(o)
		if err != nil {
			return err
		}
		a.Format = format
	}
	if a.Format == output.Hledger && cmd.Name() != "journal" {
		return exit.Usagef("-o hledger is available only for the journal").Hint("raftbank books journal -o hledger")
	}
	if a.Getenv("NO_COLOR") != "" || !a.takesEscapes(a.screen) {
		a.NoColor = true
	}
	if _, ok := cmd.Annotations[needsNoConfig]; ok {
		return nil
	}
	dataDir := deploy.DefaultDataDir
	// The --data-dir of these commands is that of one server.
	if f := cmd.Flags().Lookup("data-dir"); (cmd.Name() == "server" || cmd.Name() == "init") && f.Value.String() != "" {
		dataDir = filepath.Dir(filepath.Clean(f.Value.String()))
	}
	a.findLocalBank(dataDir)
	a.beginCommand()
	return a.loadConfig()
}

// loadConfig reads the configuration, unless it is already loaded.
func (a *App) loadConfig() error {
	if a.Topology != nil {
		return nil
	}
	topology, storage, err := config.Load(a.ConfigPath)
	if err != nil {
		return exit.Usagef("%v", err).Hint("see docs/reference/configuration.md")
	}
	a.Topology, a.Storage = topology, storage
	return nil
}

// applyEnv sets each flag that is not on the command line from its environment variable.
func (a *App) applyEnv(flags *pflag.FlagSet) error {
	var failed error
	flags.VisitAll(func(f *pflag.Flag) {
		value := variableOf(f, a.Getenv)
		if f.Changed || f.Name == "help" || f.Name == "version" || failed != nil || value == "" {
			return
		}
		// Kubernetes, for a Service named raftbank, and Docker links set RAFTBANK_PORT to a URL.
		if f.Name == "port" && (strings.HasPrefix(value, "tcp://") || strings.HasPrefix(value, "udp://")) {
			return
		}
		if err := flags.Set(f.Name, value); err != nil {
			failed = exit.Usagef("environment variable %s: invalid %s value %q", envName(f.Name), f.Value.Type(), value)
		}
	})
	return failed
}

// envName returns the environment variable of a flag: data-dir is RAFTBANK_DATA_DIR.
func envName(flag string) string {
	return "RAFTBANK_" + strings.ToUpper(strings.ReplaceAll(flag, "-", "_"))
}

// formatOf finds the output format before the flags are parsed. It ignores an invalid format, which
// prepare reports later.
func formatOf(a *App, args []string) output.Format {
	value := a.Getenv(envName("output"))
	for i, arg := range args {
		switch {
		case (arg == "-o" || arg == "--output") && i+1 < len(args):
			value = args[i+1]
		case strings.HasPrefix(arg, "--output="):
			value = strings.TrimPrefix(arg, "--output=")
		case strings.HasPrefix(arg, "-o"):
			value = strings.TrimPrefix(strings.TrimPrefix(arg, "-o"), "=")
		}
	}
	if f, err := output.ParseFormat(value); err == nil {
		return f
	}
	if isTerminal(a.screen) {
		return output.Table
	}
	return output.Plain
}

// markNegatives prefixes negativeMark to each argument that begins with a negative number, unless
// it may be the value of a flag.
func markNegatives(args []string) []string {
	marked := slices.Clone(args)
	for i, arg := range args {
		value := i > 0 && strings.HasPrefix(args[i-1], "-")
		if !value && len(arg) >= 2 && arg[0] == '-' && (arg[1] == '.' || '0' <= arg[1] && arg[1] <= '9') {
			marked[i] = negativeMark + arg
		}
	}
	return marked
}

// unmark removes negativeMark from an argument, or from a message that quotes one.
func unmark(s string) string {
	return strings.ReplaceAll(strings.ReplaceAll(s, negativeMark, ""), `\x00`, "")
}

func unmarkAll(args []string) []string {
	out := make([]string, len(args))
	for i, arg := range args {
		out[i] = strings.TrimPrefix(arg, negativeMark)
	}
	return out
}
