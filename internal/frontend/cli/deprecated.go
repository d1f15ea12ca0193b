package cli

// This file keeps the commands and flags of version 0.1.0 working. docs/releases/deprecated-names.md lists them
// with their replacements.

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"time"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"raftbank/client"
	"raftbank/internal/config"
	"raftbank/internal/frontend/cli/accountcmd"
	"raftbank/internal/frontend/cli/app"
	"raftbank/internal/frontend/cli/benchcmd"
	"raftbank/internal/frontend/cli/exit"
	"raftbank/internal/frontend/cli/filecmd"
	"raftbank/internal/text/human"
)

// addDeprecated adds the commands and flags that only scripts written for earlier releases use.
// They are hidden from --help. It runs after every current command has been added to root.
func addDeprecated(a *app.App, root *cobra.Command) {
	find := func(name string) *cobra.Command {
		cmd, _, err := root.Find([]string{name})
		if err != nil || cmd == root {
			panic("unreachable: no command " + name)
		}
		return cmd
	}
	root.AddCommand(movedCommand(a, "sim"))
	find("check").AddCommand(movedCommand(a, "check", "linearizability"))
	find("bench").AddCommand(movedCommand(a, "bench", "suite"), movedCommand(a, "bench", "compare"), movedCommand(a, "bench", "peers"))

	benchcmd.AddBenchFiles(a, find("bench"))
	addStaleReads(a, find("get-transfer"))
	filecmd.AddOnError(find("file-transfer"))
	addLatePrepare(find("transfer"))
	app.AddHidden(find("server"), func(f *pflag.FlagSet) { // the command itself reads it
		f.Bool("replace", false, "Deprecated: a server with an empty data directory waits for raftbank replace by itself")
	})
}

// movedCommand returns a hidden command that raftlab now implements. raftlab also parses its flags
// and reads their environment variables.
func movedCommand(a *app.App, words ...string) *cobra.Command {
	return &cobra.Command{
		Use: words[len(words)-1], Short: "Deprecated: this command has moved to raftlab",
		Hidden: true, DisableFlagParsing: true, Args: cobra.ArbitraryArgs,
		Annotations: map[string]string{app.NeedsNoConfig: ""},
		RunE:        func(cmd *cobra.Command, args []string) error { return forward(cmd.Context(), a, words, args) },
	}
}

// forward runs a moved command in raftlab and ends with its exit code.
func forward(ctx context.Context, a *app.App, words, args []string) error {
	self, err := os.Executable()
	if err != nil {
		return exit.Errorf(client.CodeInternal, "cannot find the path of this program: %v", err)
	}
	raftlab, err := exec.LookPath(filepath.Join(filepath.Dir(self), "raftlab"))
	if err != nil {
		raftlab, err = exec.LookPath("raftlab")
	}
	if err != nil {
		return exit.Usagef("%s has moved to raftlab, which is not installed in %s or on PATH", strings.Join(words, " "), filepath.Dir(self)).
			Hint("install the raftbank package, which includes it, or run this in the source directory: go install ./cmd/raftlab")
	}
	// The settings of a shell session come first, so that the line's own flags override them.
	argv := append(append([]string{raftlab, "deprecated"}, words...), "--raftbank="+self, "--output="+string(a.Format))
	if a.InShell { // the session's bank: the demo's has no --config, and a file may have changed
		dir, err := os.MkdirTemp("", "raftbank-")
		if err != nil {
			return err
		}
		defer os.RemoveAll(dir)
		file := filepath.Join(dir, "bank.toml")
		if err := os.WriteFile(file, []byte(config.Format(a.Topology)), 0o600); err != nil {
			return err
		}
		argv = append(argv, "--config="+file)
	}
	if a.TokenFile != "" {
		argv = append(argv, "--token-file="+a.TokenFile)
	}
	if a.Quiet {
		argv = append(argv, "--quiet")
	}
	if !a.InShell && a.Out == io.Writer(os.Stdout) && a.Err == io.Writer(os.Stderr) {
		// raftlab takes over this process, so signals reach it directly. Exec returns only where
		// the system cannot do that.
		_ = syscall.Exec(raftlab, append(argv, args...), os.Environ())
	}
	// Closing the child's input interrupts it. A signal would be its second one after Ctrl-C on a
	// terminal, and would end it without cleaning up.
	child := exec.CommandContext(ctx, raftlab, append(append(argv[1:], "--exit-with-stdin"), args...)...)
	child.Stdout, child.Stderr = a.Out, a.Err
	input, err := child.StdinPipe()
	if err == nil {
		child.Cancel = input.Close
		err = child.Run()
	}
	var ended *exec.ExitError
	if errors.As(err, &ended) && ended.Exited() {
		e := exit.Errorf(client.CodeInternal, "raftlab: %v", err)
		e.Code, e.Printed = ended.ExitCode(), true
		return e
	}
	if err != nil {
		return fmt.Errorf("run %s: %w", raftlab, err)
	}
	return nil
}

// staleReader is the part of *client.Client that get-transfer --stale and --server need.
type staleReader interface {
	GetTransferWith(context.Context, client.ID, client.ReadOptions) (client.TransferRecord, error)
}

// addStaleReads adds --stale and --server to get-transfer.
func addStaleReads(a *app.App, cmd *cobra.Command) {
	var stale bool
	var server int
	app.AddHidden(cmd, func(f *pflag.FlagSet) {
		f.BoolVar(&stale, "stale", false, "Deprecated: ask any replica, and report how far it is behind")
		f.IntVar(&server, "server", 0, "Deprecated: ask server `N` alone, and report how far it is behind")
	})
	app.Around(cmd, func(ctx context.Context, args []string, run func(context.Context) error) error {
		if !stale && server == 0 {
			return run(ctx)
		}
		return runStaleTransfer(ctx, a, args[0], server)
	})
}

// runStaleTransfer prints what one server, or with server 0 any replica of each cluster, has
// applied of a transfer.
func runStaleTransfer(ctx context.Context, a *app.App, word string, server int) error {
	v := client.TransferRecord{ID: word}
	id, err := a.KnownID("transfer", word)
	if err == nil && server != 0 {
		err = a.KnownServer(ctx, server)
	}
	if err != nil {
		return a.Answer(&v, &v.Error, err, nil)
	}
	v, err = app.Ask(ctx, a, func(c app.Backend) (client.TransferRecord, error) {
		return c.(staleReader).GetTransferWith(ctx, id, client.ReadOptions{Stale: true, Server: server})
	})
	v.ID = id.String()
	switch {
	case err != nil:
	case v.Error != nil:
		err = v.Error
	case v.Outcome == client.NotFound:
		var asked []int
		for _, s := range v.Shards {
			asked = append(asked, s.Server)
		}
		err = exit.Errorf(client.CodeRefused, "transfer %s was not found on %s, which may be behind", v.ID, human.Servers(asked)).
			Hint("ask the leaders: raftbank get-transfer %s", v.ID)
	}
	if err != nil {
		e := exit.From(err)
		e.Err.ID, err = v.ID, e
		if v.From == "" {
			return a.Answer(&v, &v.Error, err, nil)
		}
	}
	return a.Answer(&v, &v.Error, err, func(w io.Writer) { staleTransferTable(a, w, &v) })
}

// staleTransferTable prints the columns of version 0.1.0, the only release with these flags: first
// the transfer, with "bank" as its cluster, then its rows on each cluster.
func staleTransferTable(a *app.App, w io.Writer, v *client.TransferRecord) {
	rows := [][]string{{"bank", "", "", "", string(v.Kind), "", "", "", "", v.From, v.To, v.Amount, string(v.Outcome), string(v.Reason)}}
	for _, s := range v.Shards {
		if !s.Up {
			a.Notef("%s did not answer", s.Cluster)
			continue
		}
		row := func(cells ...string) {
			rows = append(rows, append([]string{s.Cluster, fmt.Sprint(s.Server), fmt.Sprint(s.Applied), fmt.Sprint(s.Behind)}, cells...))
		}
		if len(s.Entries) == 0 {
			row("none", "", "", "", "", "", "", "", "", "")
		}
		for _, e := range s.Entries {
			at := time.Unix(0, e.TimeNs).UTC().Format("2006-01-02T15:04:05.000000Z")
			row(e.Kind, fmt.Sprint(e.Index), fmt.Sprint(e.Term), at, fmt.Sprint(e.Epoch), e.From, e.To, e.Amount, e.Outcome, e.Reason)
		}
		a.Notef("%s: %s", s.Cluster, accountcmd.FreshText(s.Freshness))
	}
	a.Grid(w, "cluster >server #applied #behind kind #index #term time #epoch >from >to #amount outcome reason", "epoch term time applied", rows)
}

// addLatePrepare adds --late-prepare to transfer. It is another name for --crash-point 7.
func addLatePrepare(cmd *cobra.Command) {
	var late bool
	app.AddHidden(cmd, func(f *pflag.FlagSet) {
		f.BoolVar(&late, "late-prepare", false, "Deprecated: use --crash-point 7")
	})
	app.Around(cmd, func(ctx context.Context, _ []string, run func(context.Context) error) error {
		if late {
			_ = cmd.Flags().Set("crash-point", "7") // the flag exists and takes a number
		}
		return run(ctx)
	})
}
