package benchcmd

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"io/fs"
	"os"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"raftbank/internal/frontend/benchpage"
	"raftbank/internal/frontend/cli/app"
	"raftbank/internal/frontend/cli/exit"
	"raftbank/internal/frontend/cli/output"
	"raftbank/internal/frontend/report"
)

// benchResultKey is the context key of the variable in which runBench leaves its result.
type benchResultKey struct{}

// keepBenchResult hands the result of bench to the flags --json and --report.
func keepBenchResult(ctx context.Context, r *report.Bench) {
	if kept, ok := ctx.Value(benchResultKey{}).(**report.Bench); ok {
		*kept = r
	}
}

// AddBenchFiles adds --json and --report to bench. The files are also written if the run failed or
// was interrupted, as long as it has a result.
func AddBenchFiles(a *app.App, cmd *cobra.Command) {
	var jsonFile, pageFile string
	app.AddHidden(cmd, func(f *pflag.FlagSet) {
		f.StringVar(&jsonFile, "json", "", "Deprecated: use -o json. Write the result to `FILE` as JSON")
		f.StringVar(&pageFile, "report", "", "Deprecated: write the result to `FILE` as an HTML page")
	})
	app.Around(cmd, func(ctx context.Context, _ []string, run func(context.Context) error) error {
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
		a.Tellf("raftbank: cannot write the result: %v", err) // stdout already has its one JSON value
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
	if err := (&app.App{Out: &line}).Print(r); err != nil {
		return nil, err
	}
	err := json.Indent(&indented, line.Bytes(), "", "  ")
	return indented.Bytes(), err
}
