package filecmd

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"os"
	"path/filepath"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"raftbank/client"
	"raftbank/internal/bank"
	"raftbank/internal/client/clienthook"
	"raftbank/internal/frontend/cli/app"
	"raftbank/internal/frontend/cli/exit"
	"raftbank/internal/frontend/cli/output"
	"raftbank/internal/frontend/cli/paycmd"
	"raftbank/internal/frontend/files/payfile"
	"raftbank/internal/frontend/files/payrun"
	"raftbank/internal/frontend/report"
	"raftbank/internal/frontend/tally"
	"raftbank/internal/text/human"
)

// fileTransferArgs are the arguments of file-transfer.
type fileTransferArgs struct {
	tableArgs
	GlobalIDs   bool   // the id column holds bank-wide ids
	EarlierIDs  bool   // lines count as sent under the ids that an earlier version read
	Batch       string // "" means the file's name, if the file has not been run before
	Again       bool   // pay the lines even if another batch has; play money needs no Batch
	Retry       bool   // send the refused lines of Batch again
	Unchanged   bool   // send the file even if its earlier runs cannot be looked up
	Concurrency int    // transfers in flight
	Unordered   bool   // do not preserve the order of lines that share an account
	HoldBack    choice // a line that has timed out withholds the later lines of its customers
	FailOnAbort choice // exit 3 if any transfer aborted
	Rejected    string // file that receives a report of the refused lines; "" means none
}

// choice is a boolean flag whose default depends on the file.
type choice struct{ value, given bool }

func (c choice) isOn() bool  { return c.given && c.value }
func (c choice) isOff() bool { return c.given && !c.value }

// words returns the flag as another command must repeat it.
func (c choice) words(flag string) string {
	switch {
	case c.isOn():
		return " " + flag
	case c.isOff():
		return " " + flag + "=false"
	}
	return ""
}

// NewFileTransferCmd builds the command file-transfer.
func NewFileTransferCmd(a *app.App) *cobra.Command {
	var f fileTransferArgs
	var cmd *cobra.Command
	cmd = a.NewCommand("file-transfer FILE", "Run the transfers in a file",
		"FILE is a table of transfers: CSV with any common separator, or an .xlsx workbook. Use - to read "+
			"standard input, which requires --batch. The header says which columns hold the payer, the payee and the amount, and "+
			"optionally the currency, reference, date, id, effective date and overdraw. Common words of the major European languages are understood; "+
			"--columns settles the rest. Without a header, each line is x,y,amt or (x,y,amt) or x y amt. Accounts are names or numbers.\n\n"+
			"The whole file is checked first. If any line is invalid or has two readings, those lines are listed and nothing is sent. "+
			"A line whose account does not exist is refused, and the other lines are sent. Use --dry-run to see what would be paid.\n\n"+
			"The result is the same as running the lines one at a time. A line waits for the outcomes of earlier "+
			"lines that involve the account it pays from, and continues even if one of those outcomes is unknown. "+
			"Independent lines run in parallel. A history, which is a file with several effective dates, also keeps its order in each customer's statement: "+
			"a line stays unsent if an earlier line of its customers has no outcome, or has timed out and awaits its retry. "+
			"Nothing is retried automatically: the command prints the next steps.\n\n"+
			"Every run belongs to a batch, which pays each line once. To continue a batch, pass its name to --batch: finished lines are skipped, "+
			"and lines added at the end are sent. With an id column, lines can also be sorted, inserted and removed. "+
			"Nothing is sent if a line that was already sent has changed, if another batch has used one of the ids, "+
			"or if another batch has run the same payments within 35 days. Without ids, half of that batch's payments count as the same. "+
			"With other ids, the same payments and references are refused for five days. To pay such a file anyway, pass --batch NAME --again with a new name.\n\n"+
			"A refused line stays refused until you ask for a retry. Correct it in the same file if necessary, and run that with --batch NAME --retry. "+
			"The refused lines are then sent as the file now has them. Every line that was paid must be unchanged and in its place. "+
			"If you have paid a refused line in another way, set its amount to 0 first. "+
			"In a history, only lines that have timed out are retried, unless you pass --hold-back=false.\n\n"+
			"Course files with the columns Set Number, Transactions and Live Servers are also accepted. In the demo's "+
			"shell, servers fail (F(n3)) and recover (R(n3)) as the file specifies, and balance queries are answered. A run that resumes a batch kills no server. "+
			"Elsewhere, only the transfers run. Balances are not reset between sets.\n\n"+
			"Exit codes, in order of precedence: 2 the file is invalid or was refused, and nothing was sent; 130 "+
			"interrupted; 5 an outcome is unknown; 6 the token does not permit some lines (nothing is sent); 4 a "+
			"transfer was unavailable; 3 a line was refused; 0 every line is paid. In a shell, a refusal between numbered accounts is no failure.",
		func(ctx context.Context, args []string) error {
			f.File = args[0]
			f.HoldBack.given = cmd.Flag("hold-back").Changed
			f.FailOnAbort.given = cmd.Flag("fail-on-abort").Changed
			return runFileTransfer(ctx, a, f)
		})
	cmd.Example = "  raftbank file-transfer payroll.xlsx --dry-run\n  raftbank file-transfer transactions.txt --batch payday-7 -o json\n" +
		"  raftbank file-transfer wages.csv --batch week-23 --again\n  raftbank file-transfer wages.csv --batch week-23 --retry\n" +
		"  raftbank file-transfer export.csv --columns from=B,to=A,amount=Net\n  raftbank file-transfer salaries.csv --from shop:eur"
	flags := cmd.Flags()
	f.addReadingFlags(flags)
	flags.StringVar(&f.From, "from", "", "the `ACCOUNT` that pays every line, for a file without a payer column")
	flags.StringVar(&f.Batch, "batch", "", "batch `NAME`; the same name resumes the file (default: the file's name)")
	flags.BoolVar(&f.Again, "again", false, "pay the file even if another batch has paid it or used its ids; needs a new name in --batch, except for numbered accounts without a currency")
	flags.BoolVar(&f.Retry, "retry", false, "also send the lines that the batch has refused, as the file now has them; needs --batch")
	flags.BoolVar(&f.Unchanged, "unchanged", false, "send a file without ids even if a cluster cannot be checked for earlier runs, and skip the id check; use only if the file is new, or is unchanged and has run only under this batch name")
	flags.IntVar(&f.Concurrency, "concurrency", 256, "keep at most `N` transfers in flight, from 1 to 65536")
	flags.BoolVar(&f.Unordered, "unordered", false, "do not preserve the order of lines that share an account")
	flags.BoolVar(&f.HoldBack.value, "hold-back", false, "treat any file as a history, whose lines wait for the retry of one that has timed out; with =false, they never wait for it")
	flags.BoolVar(&f.FailOnAbort.value, "fail-on-abort", true, "exit with code 3 if a line is refused; pass =false for a file with expected refusals")
	flags.StringVar(&f.Rejected, "rejected", "", "write a report of the refused lines to `FILE`, a workbook if its name ends in .xlsx; it replaces only an earlier report")
	return cmd
}

// addReadingFlags adds the flags that determine a file's transfers and their ids, other than --from
// and --batch.
func (f *fileTransferArgs) addReadingFlags(flags *pflag.FlagSet) {
	f.addFlags(flags, "from, to, amount, currency, reference, date, id, effective_date, overdraw")
	flags.BoolVar(&f.GlobalIDs, "global-ids", false, "treat the id column like transfer --id: an id is paid once in the whole bank, and a line whose id is paid is skipped")
	flags.BoolVar(&f.EarlierIDs, "earlier-ids", false, "count a workbook's line as sent if the bank has it under the rounded or unformatted id that an earlier version read")
}

// fileRun is one file-transfer command. It implements payrun.Host.
type fileRun struct {
	app    *app.App
	args   fileTransferArgs
	file   *payfile.Payments
	bank   app.Backend
	rec    *tally.Recorder     // counts this file's transfers
	v      report.FileTransfer // the summary so far
	result payrun.Result
	// spares is set if the run resumes a course file, and so kills no server.
	spares bool

	warnings fileWarnings
}

func (r *fileRun) Notef(format string, args ...any)            { r.app.Notef(format, args...) }
func (r *fileRun) Tellf(format string, args ...any)            { r.app.Tellf(format, args...) }
func (r *fileRun) Progress(text string)                        { r.app.Progress(text) }
func (r *fileRun) Places(code client.Currency) (int, error)    { return r.app.Places(code) }
func (r *fileRun) Money(n string, code client.Currency) string { return r.app.Money(n, code) }
func (r *fileRun) RestartAdvice(clusters ...int) string        { return r.app.RestartAdvice(clusters...) }

func (r *fileRun) Describe(result client.Result, names bool) report.Transfer {
	if names {
		return paycmd.PaymentOf(context.Background(), r.app, r.bank, result, "") // the names are cached
	}
	return paycmd.TransferOf(result)
}

func (r *fileRun) Observe(result client.Result, requested bank.Part) {
	r.rec.Observe(result)
	r.app.Recorder.ObserveRequest(result, requested)
}

func (r *fileRun) Warnf(code report.WarningCode, format string, args ...any) {
	r.warnings.add(code, fmt.Sprintf(format, args...))
}

// runFileTransfer runs a payment file and prints the summary.
func runFileTransfer(ctx context.Context, a *app.App, f fileTransferArgs) error {
	r := &fileRun{app: a, args: f, rec: tally.NewRecorder(), v: report.FileTransfer{Batch: f.Batch}}
	r.warnings = fileWarnings{a, &r.args.tableArgs, &r.v.Reading}
	err := output.CheckExtension("--rejected", f.Rejected, ".csv", ".xlsx")
	if err == nil {
		err = r.read(ctx)
	}
	if r.file != nil {
		defer r.file.Close()
	}
	if err != nil {
		return r.nothingSent(err)
	}
	c, done, err := a.Open(clienthook.Hook{KnownAccounts: tableAccounts, NoSteps: true})
	if err != nil {
		return r.nothingSent(err)
	}
	defer done()
	r.bank = c
	run := payrun.New(r.file, c, r, &r.v, r.options())
	defer run.Close()
	if err := run.Check(ctx); err != nil {
		return r.nothingSent(err)
	}
	if err = cmp.Or(run.CheckRerun(), run.CheckRights()); err == nil {
		r.v.IgnoredValues = f.showIgnored(r.warnings, run.Breakdown(), "transfer")
		err = cmp.Or(run.Review(ctx), r.warnings.verdict())
	}
	if f.DryRun {
		tellBadLines(a, r.v.BadLines)
		r.result = run.Result()
		return r.finishDryRun(run.Preview(), err)
	}
	if err == nil {
		if f.isUnique() {
			a.Tellf("new batch %s", r.v.Batch) // also with --quiet: only this name can continue the run
		}
		err = run.Begin(ctx)
	}
	if err != nil {
		return r.nothingSent(err)
	}
	r.beginSteps()
	began := a.Now()
	err = run.Send(ctx, began)
	return r.finish(run, a.Now().Sub(began), err)
}

// options translates the command's flags.
func (r *fileRun) options() payrun.Options {
	a, f := r.app, r.args
	o := payrun.Options{
		Topology: a.Topology, Now: a.Now, Caller: tokenHolder(a, r.bank), Name: f.File, Batch: r.v.Batch,
		BatchGiven: f.Batch != "", Again: f.Again, PayerGiven: f.From != "", Retry: f.Retry, IsBankAccount: a.Style().IsBankAccount,
		DryRun: f.DryRun, GlobalIDs: f.GlobalIDs, EarlierIDs: f.EarlierIDs, Unchanged: f.Unchanged, Unordered: f.Unordered,
		Concurrency: f.Concurrency, Rejected: f.Rejected, Demo: a.Faults != nil, InShell: a.InShell,
	}
	o.HoldBack, o.PassTimeouts = f.HoldBack.isOn(), f.HoldBack.isOff()
	o.Clusters = func() int { return len(r.bank.Topology().Clusters) }
	o.OwnName, _ = ownName(a, f.File) // a pipe has none
	if a.Format == output.JSONL {
		o.OnLine = r.printLine
	}
	if a.Faults != nil {
		o.OnStep = r.runStep
	}
	return o
}

// read reads the whole file, and says how it was understood.
func (r *fileRun) read(ctx context.Context) (err error) {
	a, f := r.app, r.args
	if f.Concurrency < 1 || f.Concurrency > 1<<16 {
		return exit.Usagef("--concurrency must be between 1 and 65536, not %d", f.Concurrency)
	}
	if f.HoldBack.isOn() && f.Unordered {
		return exit.Usagef("--hold-back keeps the order of the lines, so it cannot be used with --unordered; nothing was sent")
	}
	if f.Retry && f.Batch == "" {
		return exit.Usagef("--retry needs --batch; nothing was sent").
			Hint("pass the batch name that the first run printed. By default, a batch is named after its file")
	}
	if f.Batch, err = r.batchName(); err != nil {
		return err
	}
	err = readTable(a, &f.tableArgs, func(in io.Reader, o payfile.Options) (err error) {
		o.EarlierIDs = f.EarlierIDs
		r.file, err = payfile.ReadPayments(ctx, in, o)
		return err
	})
	if err != nil {
		return err
	}
	file := r.file
	r.v.Reading = explainTable(a, &f.tableArgs, &file.Summary, "transfer")
	if file.Problems.Count > 0 {
		return payrun.BadLines(f.File, &file.Problems, &r.v).Hint("fix them, or put // before lines that are not transfers")
	}
	if file.Empty {
		return exit.Usagef("%s has no transfers, and no header; nothing was sent", f.File).
			Hint("check the export. If there is nothing to pay, a file with only its header succeeds")
	}
	if err := f.checkColumns(&file.Summary, &r.v.BadLines); err != nil {
		return err
	}
	if f.GlobalIDs && !file.HasIDs && file.Entries > 0 {
		return exit.Usagef("--global-ids needs an id column, and %s has none; nothing was sent", f.File).Hint("name it with --columns id=COLUMN")
	}
	r.v.Batch, r.v.Total = payrun.BatchName(f.Batch), file.Entries
	if a.Faults == nil {
		r.v.ServerLines, r.v.QueryLines = file.ServerLines, file.Queries
	}
	if !a.Format.IsJSON() {
		if file.Entries+file.ServerLines+file.Queries == 0 {
			a.Tellf("%s has no transfers", f.File)
		}
		if n := r.v.ServerLines; n > 0 {
			a.Notef("the server failures and recoveries on %s happen only in the shell of raftbank demo; any transfers on those lines still count", human.Plural(n, "line"))
		}
		if n := r.v.QueryLines; n > 0 {
			a.Notef("the balance queries on %s are answered only in the shell of raftbank demo", human.Plural(n, "line"))
		}
		if file.SeveralSets {
			a.Notef("balances carry over from one set to the next; if your course resets them, run each set on a new bank")
		}
	}
	if a.Format != output.Table && !r.args.isUnique() {
		a.Notef("batch %s", r.v.Batch)
	}
	return nil
}

// locate finds a payment file in the current directory, or else among the demo's example files.
func locate(a *app.App, name string) string {
	if _, err := os.Stat(name); err == nil || a.Files == "" || filepath.Base(name) != name {
		return name
	}
	own := filepath.Join(a.Files, name)
	if _, err := os.Stat(own); err != nil {
		return name
	}
	return own
}

// nothingSent prints a summary that says why nothing was sent, and lists the invalid lines.
func (r *fileRun) nothingSent(err error) error {
	if !exit.From(err).Brief {
		tellBadLines(r.app, r.v.BadLines)
	}
	return r.app.Answer(&r.v, &r.v.Error, err, nil)
}

// printLine prints one line's outcome as JSON.
func (r *fileRun) printLine(p *payfile.Payment, t report.Transfer) {
	r.app.Progress("")
	_ = r.app.Print(&struct { // a write error is reported with the summary
		Line   int    `json:"line"`
		LineID string `json:"line_id,omitempty"`
		report.Transfer
	}{p.Line, p.ID, t})
}
