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

	"raftbank/internal/frontend/cli/accountcmd"
	"raftbank/internal/frontend/cli/app"
	"raftbank/internal/frontend/cli/backupcmd"
	"raftbank/internal/frontend/cli/benchcmd"
	"raftbank/internal/frontend/cli/checkcmd"
	"raftbank/internal/frontend/cli/clustercmd"
	"raftbank/internal/frontend/cli/exit"
	"raftbank/internal/frontend/cli/filecmd"
	"raftbank/internal/frontend/cli/output"
	"raftbank/internal/frontend/cli/paycmd"
	"raftbank/internal/frontend/cli/runcmd"
	"raftbank/internal/frontend/cli/tokencmd"
	"raftbank/internal/frontend/service"
	"raftbank/internal/support/buildinfo"
	"raftbank/internal/support/platform"
)

// negativeMark is prefixed to a negative number on the command line, so that pflag does not parse
// it as a flag. A real argument cannot contain NUL.
const negativeMark = "\x00"

// Main runs the command line and returns the exit code. The first interrupt cancels the command
// gracefully; a second one kills the process.
func Main(args []string, in io.Reader, out, err io.Writer) int {
	platform.KeepNewFilesPrivate()
	a := app.New(in, out, err)
	ctx, stop := signal.NotifyContext(context.Background(), syscall.SIGINT, syscall.SIGTERM)
	defer stop()
	context.AfterFunc(ctx, stop)
	a.Hangups = &service.Hangups{}
	ctx, end := a.Hangups.UntilHangup(ctx)
	defer end()
	return Run(ctx, a, args)
}

// Run runs one command line on the App.
func Run(ctx context.Context, a *app.App, args []string) int {
	a.RunCommand = Run
	// Choose the format first, so that errors in the flags are printed in it.
	a.Format = formatOf(a, args)
	var line sync.Once
	a.Interrupted = func() bool {
		if !errors.Is(ctx.Err(), context.Canceled) {
			return false
		}
		line.Do(a.EndLine)
		return true
	}
	root := NewRootCmd(a)
	if asksForCompletion(args) {
		prepareCompletion(root)
	}
	paycmd.KeepPayersNamedLikeCommands(root, args)
	root.SetArgs(markNegatives(args))
	root.SetIn(a.In)
	root.SetOut(a.Out)
	root.SetErr(a.Err)
	code := a.LastReport(root.ExecuteContext(ctx))
	a.IDs.Save()
	return code
}

// NewRootCmd builds the tree of commands.
func NewRootCmd(a *app.App) *cobra.Command {
	root := &cobra.Command{
		Use:   "raftbank",
		Short: "A replicated, sharded ledger for accounts and payments",
		Long: "raftbank is a replicated, sharded ledger for accounts and payments. For example:\n\n" +
			"  raftbank start --empty\n" +
			"  # then, in a second terminal:\n" +
			"  raftbank account open ana:eur --currency EUR\n" +
			"  raftbank transfer \"@world\" ana:eur 50.00 --id deposit-1\n" +
			"  raftbank history ana:eur\n\n" +
			"Run \"raftbank demo\" to watch a temporary bank survive crashes.\n\n" +
			"Most flags can also be set by an environment variable: --data-dir is RAFTBANK_DATA_DIR. " +
			"For the exceptions, see docs/reference/configuration.md.\n\n" +
			"Exit codes: 0 success, 1 internal error, 2 invalid usage, 3 refused by the ledger, 4 unavailable, " +
			"5 outcome unknown, 6 not authorised, 7 a check found a violation, 8 the id has paid with another reference, 130 interrupted.",
		Version:       buildinfo.Version(),
		SilenceErrors: true, SilenceUsage: true,
		SuggestionsMinimumDistance: 2,
		Annotations:                map[string]string{app.NeedsNoConfig: ""},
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
		paycmd.NewTransferCmd(a),
		accountcmd.NewAccountCmd(a),
		paycmd.NewHoldCmd(a),
		paycmd.NewRefundCmd(a),
		filecmd.NewReverseCmd(a),
		filecmd.NewFileTransferCmd(a),
		accountcmd.NewBalanceCmd(a),
		accountcmd.NewHistoryCmd(a),
		paycmd.NewGetTransferCmd(a),
		accountcmd.NewFindCmd(a),
		accountcmd.NewTotalsCmd(a),
		accountcmd.NewBooksCmd(a),
		accountcmd.NewEventsCmd(a),
		accountcmd.NewEraseCmd(a),
		checkcmd.NewDatastoreCmd(a),
		benchcmd.NewPerformanceCmd(a),
		clustercmd.NewStatusCmd(a),
		paycmd.NewResolveCmd(a),
		paycmd.NewCancelCmd(a),
		checkcmd.NewInDoubtCmd(a),
		checkcmd.NewAuditCmd(a),
		checkcmd.NewCheckCmd(a),
		clustercmd.NewReplaceCmd(a),
		clustercmd.NewAbandonCmd(a),
		clustercmd.NewUpgradeCmd(a),
		clustercmd.NewGrowCmd(a),
		clustercmd.NewAddServersCmd(a),
		backupcmd.NewBackupCmd(a),
		backupcmd.NewRepairCmd(a),
		backupcmd.NewRestoreCmd(a),
		benchcmd.NewBenchCmd(a),
		runcmd.NewConfigCmd(a),
		newVersionCmd(a),
		runcmd.NewStartCmd(a),
		runcmd.NewInitCmd(a),
		tokencmd.NewTokenCmd(a),
		tokencmd.NewKeyCmd(a),
		runcmd.NewServerCmd(a),
		runcmd.NewClientCmd(a),
		runcmd.NewWebhookCmd(a),
		runcmd.NewDemoCmd(a),
	)
	root.SetFlagErrorFunc(func(cmd *cobra.Command, err error) error {
		// After an unknown command, the flag belongs to the command that was meant.
		switch words := unmarkAll(cmd.Flags().Args()); {
		case len(words) > 0 && cmd == root:
			return unknownCommand(root, words[0])
		case len(words) > 0 && cmd.Annotations[app.OnlyGroups] != "":
			return app.UnknownSubcommand(cmd, words)
		}
		message := err.Error()
		if bad, ok := errors.AsType[*pflag.InvalidValueError](err); ok {
			kind := strings.Replace(bad.GetFlag().Value.Type(), "stringToInt", "KEY=NUMBER", 1)
			message = fmt.Sprintf("--%s: invalid %s value %q", bad.GetFlag().Name, kind, unmark(bad.GetValue()))
		}
		if why, ok := errors.AsType[app.FlagValueError](err); ok {
			message += ": " + why.Error()
		}
		return exit.Usagef("%s", unmark(message)).Hint("see: %s --help%s", cmd.CommandPath(), droppedValueNote(a, err))
	})
	prepareAll(a, root)
	return root
}

// prepareAll wraps cmd and its subcommands. The wrappers remove negativeMark from the arguments,
// turn invalid arguments into usage errors, and call prepare before a command runs.
func prepareAll(a *app.App, cmd *cobra.Command) {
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
			return a.RunFormatted(cmd, func() error { return run(cmd, unmarkAll(args)) })
		}
	}
}

// neverEmpty lists the flags that reject an empty value, which usually comes from an unset variable
// in a script. Ignoring such a flag could pay twice (--id) or show every owner's accounts
// (--owner).
var neverEmpty = []string{"id", "batch", "owner", "account", "at", "from", "to", "hold", "refund-of",
	"effective-date", "effective-from", "effective-to", "known-at", "month", "type"}

// prepare reads the environment, the output format and the configuration.
func prepare(a *app.App, cmd *cobra.Command) error {
	inherited, err := checkEnvironment(cmd, a.Getenv)
	if err != nil {
		return err
	}
	if err := a.ApplyEnv(cmd.Flags()); err != nil {
		return err
	}
	for _, warning := range inherited {
		a.Tellf("%s", warning)
	}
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
	if a.Getenv("NO_COLOR") != "" || !a.TakesEscapes(a.Screen) {
		a.NoColor = true
	}
	if _, ok := cmd.Annotations[app.NeedsNoConfig]; ok {
		return nil
	}
	// The --data-dir of these commands is that of one server.
	if f := cmd.Flags().Lookup("data-dir"); (cmd.Name() == "server" || cmd.Name() == "init") && f.Value.String() != "" {
		a.FindLocalBank(filepath.Dir(filepath.Clean(f.Value.String())))
	} else {
		a.UseLocalBank()
	}
	a.BeginCommand()
	return a.LoadConfig()
}

// formatOf finds the output format before the flags are parsed. It ignores an invalid format, which
// prepare reports later.
func formatOf(a *app.App, args []string) output.Format {
	value := a.Getenv(app.EnvName("output"))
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
	if app.IsTerminal(a.Screen) {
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
