package cli

// This file keeps the commands and flags of version 0.1.0 working. docs/releases/deprecated-names.md lists them
// with their replacements.

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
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
	"raftbank/internal/frontend/benchpage"
	"raftbank/internal/frontend/cli/exit"
	"raftbank/internal/frontend/cli/output"
	"raftbank/internal/frontend/cli/payrun"
	"raftbank/internal/frontend/report"
	"raftbank/internal/text/human"
)

// addDeprecated adds the commands and flags that only scripts written for earlier releases use.
// They are hidden from --help. It runs after every current command has been added to root.
func addDeprecated(a *App, root *cobra.Command) {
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

	addBenchFiles(a, find("bench"))
	addStaleReads(a, find("get-transfer"))
	addOnError(find("file-transfer"))
	addLatePrepare(find("transfer"))
	addHidden(find("server"), func(f *pflag.FlagSet) { // the command itself reads it
		f.Bool("replace", false, "Deprecated: a server with an empty data directory waits for raftbank replace by itself")
	})
}

// addHidden adds the flags that define declares to cmd, hidden from its help.
func addHidden(cmd *cobra.Command, define func(*pflag.FlagSet)) {
	f := pflag.NewFlagSet(cmd.Name(), pflag.ContinueOnError)
	define(f)
	f.VisitAll(func(flag *pflag.Flag) { flag.Hidden = true })
	cmd.Flags().AddFlagSet(f)
}

// around makes cmd call wrapper instead of running. Calling run runs the command with a context.
func around(cmd *cobra.Command, wrapper func(ctx context.Context, args []string, run func(context.Context) error) error) {
	inner := cmd.RunE
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		return wrapper(cmd.Context(), args, func(ctx context.Context) error {
			cmd.SetContext(ctx)
			return inner(cmd, args)
		})
	}
}

// movedCommand returns a hidden command that raftlab now implements. raftlab also parses its flags
// and reads their environment variables.
func movedCommand(a *App, words ...string) *cobra.Command {
	return &cobra.Command{
		Use: words[len(words)-1], Short: "Deprecated: this command has moved to raftlab",
		Hidden: true, DisableFlagParsing: true, Args: cobra.ArbitraryArgs,
		Annotations: map[string]string{needsNoConfig: ""},
		RunE:        func(cmd *cobra.Command, args []string) error { return forward(cmd.Context(), a, words, args) },
	}
}

// forward runs a moved command in raftlab and ends with its exit code.
func forward(ctx context.Context, a *App, words, args []string) error {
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

// benchResultKey is the context key of the variable in which runBench leaves its result.
type benchResultKey struct{}

// keepBenchResult hands the result of bench to the flags --json and --report.
func keepBenchResult(ctx context.Context, r *report.Bench) {
	if kept, ok := ctx.Value(benchResultKey{}).(**report.Bench); ok {
		*kept = r
	}
}

// addBenchFiles adds --json and --report to bench. The files are also written if the run failed or
// was interrupted, as long as it has a result.
func addBenchFiles(a *App, cmd *cobra.Command) {
	var jsonFile, pageFile string
	addHidden(cmd, func(f *pflag.FlagSet) {
		f.StringVar(&jsonFile, "json", "", "Deprecated: use -o json. Write the result to `FILE` as JSON")
		f.StringVar(&pageFile, "report", "", "Deprecated: write the result to `FILE` as an HTML page")
	})
	around(cmd, func(ctx context.Context, _ []string, run func(context.Context) error) error {
		if err := cmp.Or(output.CheckExtension("--json", jsonFile, ".json"), output.CheckExtension("--report", pageFile, ".html", ".htm")); err != nil {
			return err
		}
		if err := errors.Join(checkWritable(jsonFile), checkWritable(pageFile)); err != nil {
			return exit.Usagef("cannot write the result: %v", err).Hint("nothing was measured; choose a file in a writable directory")
		}
		var result *report.Bench
		failed := run(context.WithValue(ctx, benchResultKey{}, &result))
		if result == nil {
			return failed
		}
		err := errors.Join(writeBenchFile(jsonFile, result, indentedJSON), writeBenchFile(pageFile, result, benchpage.Report))
		if err == nil {
			return failed
		}
		a.tellf("raftbank: cannot write the result: %v", err) // stdout already has its one JSON value
		if failed != nil {
			return failed
		}
		e := exit.Usagef("cannot write the result: %v", err)
		e.Printed = true
		return e
	})
}

// checkWritable reports whether a file could be written, and leaves it as it was. It does not open
// pipes or devices, since that may block. An empty name means that no file is to be written.
func checkWritable(name string) error {
	if name == "" {
		return nil
	}
	flags := os.O_WRONLY
	if _, err := os.Lstat(name); errors.Is(err, fs.ErrNotExist) {
		flags |= os.O_CREATE | os.O_EXCL
	} else if info, err := os.Stat(name); errors.Is(err, fs.ErrNotExist) || err == nil && !info.Mode().IsRegular() && !info.IsDir() {
		return nil
	}
	f, err := os.OpenFile(name, flags, 0o644)
	if err != nil {
		return err
	}
	err = f.Close()
	if flags&os.O_CREATE != 0 {
		err = errors.Join(err, os.Remove(name))
	}
	return err
}

func writeBenchFile(name string, r *report.Bench, encode func(*report.Bench) ([]byte, error)) error {
	if name == "" {
		return nil
	}
	content, err := encode(r)
	if err != nil {
		return err
	}
	return os.WriteFile(name, content, 0o644)
}

// indentedJSON encodes a result as -o json prints it, but indented.
func indentedJSON(r *report.Bench) ([]byte, error) {
	var line, indented bytes.Buffer
	if err := (&App{Out: &line}).print(r); err != nil {
		return nil, err
	}
	err := json.Indent(&indented, line.Bytes(), "", "  ")
	return indented.Bytes(), err
}

// staleReader is the part of *client.Client that get-transfer --stale and --server need.
type staleReader interface {
	GetTransferWith(context.Context, client.ID, client.ReadOptions) (client.TransferRecord, error)
}

// addStaleReads adds --stale and --server to get-transfer.
func addStaleReads(a *App, cmd *cobra.Command) {
	var stale bool
	var server int
	addHidden(cmd, func(f *pflag.FlagSet) {
		f.BoolVar(&stale, "stale", false, "Deprecated: ask any replica, and report how far it is behind")
		f.IntVar(&server, "server", 0, "Deprecated: ask server `N` alone, and report how far it is behind")
	})
	around(cmd, func(ctx context.Context, args []string, run func(context.Context) error) error {
		if !stale && server == 0 {
			return run(ctx)
		}
		return runStaleTransfer(ctx, a, args[0], server)
	})
}

// runStaleTransfer prints what one server, or with server 0 any replica of each cluster, has
// applied of a transfer.
func runStaleTransfer(ctx context.Context, a *App, word string, server int) error {
	v := client.TransferRecord{ID: word}
	id, err := a.knownID("transfer", word)
	if err == nil && server != 0 {
		err = a.knownServer(ctx, server)
	}
	if err != nil {
		return a.answer(&v, &v.Error, err, nil)
	}
	v, err = ask(ctx, a, func(c backend) (client.TransferRecord, error) {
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
			return a.answer(&v, &v.Error, err, nil)
		}
	}
	return a.answer(&v, &v.Error, err, func(w io.Writer) { staleTransferTable(a, w, &v) })
}

// staleTransferTable prints the columns of version 0.1.0, the only release with these flags: first
// the transfer, with "bank" as its cluster, then its rows on each cluster.
func staleTransferTable(a *App, w io.Writer, v *client.TransferRecord) {
	rows := [][]string{{"bank", "", "", "", string(v.Kind), "", "", "", "", v.From, v.To, v.Amount, string(v.Outcome), string(v.Reason)}}
	for _, s := range v.Shards {
		if !s.Up {
			a.notef("%s did not answer", s.Cluster)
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
		a.notef("%s: %s", s.Cluster, freshText(s.Freshness))
	}
	a.grid(w, "cluster >server #applied #behind kind #index #term time #epoch >from >to #amount outcome reason", "epoch term time applied", rows)
}

// skipKey is the context key that is set by file-transfer --on-error=skip.
type skipKey struct{}

// skipsBadLines reports whether file-transfer was given --on-error=skip.
func skipsBadLines(ctx context.Context) bool { return ctx.Value(skipKey{}) != nil }

// addOnError adds --on-error to file-transfer.
func addOnError(cmd *cobra.Command) {
	var onError string
	addHidden(cmd, func(f *pflag.FlagSet) {
		f.StringVar(&onError, "on-error", "stop", "Deprecated: what to do with lines that cannot be read: stop (send nothing) or skip")
	})
	around(cmd, func(ctx context.Context, _ []string, run func(context.Context) error) error {
		switch onError {
		case "stop":
			return run(ctx)
		case "skip":
			return run(context.WithValue(ctx, skipKey{}, true))
		}
		return exit.Usagef("invalid --on-error %q: must be stop or skip", onError)
	})
}

// skipLines reports the lines that --on-error=skip leaves out. As in version 0.1.0, these are all
// lines that are not three integers, so a line that was skipped then is not paid now. Skipped lines
// keep their places: fixing one changes no other line's id.
func (r *fileRun) skipLines() {
	skipped := &r.file.Problems
	r.v.Skipped = skipped.Count
	for _, text := range payrun.ProblemLines(r.args.File, skipped.First) {
		r.app.notef("%s (skipped)", text)
	}
	if more := skipped.Count - len(skipped.First); more > 0 {
		r.app.notef("%s skipped", human.Plural(more, "more line"))
	}
}

// addLatePrepare adds --late-prepare to transfer. It is another name for --crash-point 7.
func addLatePrepare(cmd *cobra.Command) {
	var late bool
	addHidden(cmd, func(f *pflag.FlagSet) {
		f.BoolVar(&late, "late-prepare", false, "Deprecated: use --crash-point 7")
	})
	around(cmd, func(ctx context.Context, _ []string, run func(context.Context) error) error {
		if late {
			_ = cmd.Flags().Set("crash-point", "7") // the flag exists and takes a number
		}
		return run(ctx)
	})
}
