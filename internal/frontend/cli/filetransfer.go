package cli

import (
	"context"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"time"

	"github.com/spf13/cobra"

	"raftbank/client"
	"raftbank/internal/client/clienthook"
	"raftbank/internal/frontend/report"
	"raftbank/internal/text/payfile"
)

// fileTransferArgs are the arguments of file-transfer.
type fileTransferArgs struct {
	tableArgs
	GlobalIDs   bool   // the id column holds bank-wide ids
	Batch       string // "": the file's own name, for a file that was not run before
	Unchanged   bool   // send the file though a cluster cannot be asked what earlier runs did
	Concurrency int    // transfers in flight
	Unordered   bool   // do not preserve the order of lines that share an account
	FailOnAbort bool   // exit 3 if any transfer aborted
	Rejected    string // file to write what was refused to; "": none
	SkipBad     bool   // the deprecated --on-error=skip
}

func newFileTransferCmd(a *App) *cobra.Command {
	var f fileTransferArgs
	cmd := a.newCommand("file-transfer FILE", "Run the transfers in a file",
		"FILE is a table of transfers: CSV in any common encoding and with any common separator, or an .xlsx workbook. Use - to read "+
			"standard input, which requires --batch. The header says which columns hold the payer, the payee and the amount, and "+
			"optionally the currency, reference, date and id. Common words of the major European languages are understood; "+
			"--columns settles the rest. Without a header, each line is x,y,amt or (x,y,amt) or x y amt. Accounts are names or numbers.\n\n"+
			"The whole file is checked first. If any line is invalid or has two readings, those lines are listed and nothing is sent. "+
			"A line whose account does not exist is refused, and the other lines are sent. Use --dry-run to see what would be paid.\n\n"+
			"The result is the same as running the lines one at a time. A line waits for the outcomes of earlier "+
			"lines that involve the account it pays from, and continues even if one of those outcomes is unknown. "+
			"Independent lines run in parallel.\n\n"+
			"Running a file again under the same batch name pays nothing twice. Without --batch, a file whose name the bank has seen before is "+
			"refused, and the command prints how to send the remaining lines or pay the whole file again. With "+
			"--batch, you can run the file repeatedly: finished lines are skipped and lines added at the end are "+
			"sent. If a line that was already sent has changed, nothing is sent. With an id column, lines are recognised by their ids, so they "+
			"can also be sorted, inserted and removed.\n\n"+
			"A refused transfer stays refused within its batch. Use --rejected to write the refused transfers to a "+
			"file that you can fix and run.\n\n"+
			"Course files with the columns Set Number, Transactions and Live Servers are also accepted. In the demo's "+
			"shell, servers fail (F(n3)) and recover (R(n3)) as the file specifies, and balance queries are answered. Elsewhere, those lines are "+
			"counted and skipped.\n\n"+
			"Exit codes, in order of precedence: 2 the file is invalid or was refused, and nothing was sent; 130 "+
			"interrupted; 5 an outcome is unknown; 6 the token does not permit some lines (the others are sent); 4 a "+
			"transfer was unavailable; 3 a transfer was aborted (only with --fail-on-abort); otherwise 0.",
		func(ctx context.Context, args []string) error {
			f.File, f.SkipBad = args[0], skipsBadLines(ctx)
			return a.runFileTransfer(ctx, f)
		})
	cmd.Example = "  raftbank file-transfer payroll.xlsx --dry-run\n  raftbank file-transfer transactions.txt --batch payday-7 -o json\n" +
		"  raftbank file-transfer export.csv --columns from=B,to=A,amount=Net\n  raftbank file-transfer salaries.csv --from shop:eur"
	flags := cmd.Flags()
	f.addFlags(flags, "from, to, amount, currency, reference, date, id")
	flags.StringVar(&f.From, "from", "", "the `ACCOUNT` that pays every line, for a file without a payer column")
	flags.StringVar(&f.DateOrder, "date-order", "", "the `ORDER` of day and month, dmy or mdy (needed only if no date in the file shows it)")
	flags.BoolVar(&f.GlobalIDs, "global-ids", false, "treat the id column like transfer --id: an id is paid once in the whole bank, not once per batch")
	flags.StringVar(&f.Batch, "batch", "", "batch `NAME`; the same name resumes the file, and a new name pays it again (default: the file's name, valid for one run)")
	flags.BoolVar(&f.Unchanged, "unchanged", false, "send the file even if a cluster cannot be checked for earlier runs; use only if the file is new or unchanged since its last run")
	flags.IntVar(&f.Concurrency, "concurrency", 256, "keep at most `N` transfers in flight, from 1 to 65536")
	flags.BoolVar(&f.Unordered, "unordered", false, "do not preserve the order of lines that share an account")
	flags.BoolVar(&f.FailOnAbort, "fail-on-abort", false, "exit with code 3 if any transfer is aborted")
	flags.StringVar(&f.Rejected, "rejected", "", "write refused transfers and their reasons to the new `FILE`, so that you can fix and run them")
	return cmd
}

// fileRun is one run of a file of transfers. It passes over the file three times, a window at a
// time: payfile reads it, makePlan checks it against the bank, and sendAll pays it.
type fileRun struct {
	app       *App
	args      fileTransferArgs
	batch     batch
	file      *payfile.Payments
	bank      bank
	numbering numbering
	marked    time.Time // when the batch recorded its numbering; zero: it has not
	alias     string    // what the file calls the bank's unnamed currency
	plan      plan
	rec       *Recorder           // this file's own figures
	v         report.FileTransfer // the summary, as far as it is known
	denied    *client.Error       // what the token does not allow; nil: nothing
	rejected  *os.File            // of --rejected; nil: none
	refused   refusedLines
	solvent   map[client.Account]bool // payers that can pay all their lines of the window, in any order
	sent      int
	began     time.Time
}

// runFileTransfer carries out a file of transfers and prints the summary.
func (a *App) runFileTransfer(ctx context.Context, f fileTransferArgs) error {
	r := &fileRun{app: a, args: f, rec: NewRecorder(), v: report.FileTransfer{Batch: f.Batch}}
	defer r.close()
	if err := r.read(ctx); err != nil {
		return r.nothingSent(err)
	}
	c, done, err := a.open(clienthook.Hook{KnownAccounts: tableAccounts})
	if err != nil {
		return r.nothingSent(err)
	}
	defer done()
	r.bank = c
	if err := r.check(ctx); err != nil {
		return r.nothingSent(err)
	}
	if err = r.ranBefore(); f.DryRun {
		return r.finishDryRun(err)
	}
	if err == nil {
		err = r.openRejected()
	}
	if err == nil {
		err = r.markNumbering(ctx)
	}
	if err != nil {
		return r.nothingSent(err)
	}
	r.tellBefore()
	r.began = a.now()
	err = r.sendAll(ctx)
	elapsed := a.now().Sub(r.began)
	a.progress("")
	return r.finish(ctx, elapsed, err)
}

func (r *fileRun) close() {
	if r.file != nil {
		r.file.Close()
	}
	r.plan.lines.Close()
	r.refused.all.Close()
}

// read reads the whole file, and says how it was understood.
func (r *fileRun) read(ctx context.Context) (err error) {
	a, f := r.app, r.args
	if f.Concurrency < 1 || f.Concurrency > 1<<16 {
		return usageError("--concurrency must be between 1 and 65536, not %d", f.Concurrency)
	}
	if f.Batch == "" {
		if f.Batch, err = a.ownName(f.File); err != nil {
			return err
		}
	}
	err = a.readTable(&f.tableArgs, func(in io.Reader, o payfile.Options) (err error) {
		o.PlainOnly = f.SkipBad
		r.file, err = payfile.ReadPayments(ctx, in, o)
		return err
	})
	if err != nil {
		return err
	}
	file := r.file
	r.v.Reading = a.explainTable(f.File, &file.Summary, "transfer")
	if f.SkipBad {
		r.skipLines()
	} else if file.Problems.Count > 0 {
		return r.badLines(&file.Problems).hint("fix them, or put # before lines that are not transfers")
	}
	if f.GlobalIDs && !file.HasIDs && file.Entries > 0 {
		return usageError("--global-ids needs an id column, and %s has none; nothing was sent", f.File).hint("name it with --columns id=COLUMN")
	}
	r.batch = newBatch(f.Batch)
	r.v.Batch, r.v.Total = r.batch.name, file.Entries
	if a.Faults == nil {
		r.v.ServerLines, r.v.QueryLines = file.ServerLines, file.Queries
	}
	if !a.Format.json() {
		if file.Entries+file.ServerLines+file.Queries == 0 {
			a.tellf("%s has no transfers", f.File)
		}
		if n := r.v.ServerLines; n > 0 {
			a.notef("skipped %s with server failures or recoveries: these run only in the shell of raftbank demo", plural(n, "line"))
		}
		if n := r.v.QueryLines; n > 0 {
			a.notef("skipped %s with balance queries: these are answered only in the shell of raftbank demo", plural(n, "line"))
		}
	}
	if a.Format != FormatTable {
		a.notef("batch %s", r.batch.name)
	}
	return a.confirmGuess(ctx, &f.tableArgs, &file.Summary)
}

// locate finds a file of transfers. One that is not where the user stands may be the demo's own.
func (a *App) locate(name string) string {
	if _, err := os.Stat(name); err == nil || a.Files == "" || filepath.Base(name) != name {
		return name
	}
	own := filepath.Join(a.Files, name)
	if _, err := os.Stat(own); err != nil {
		return name
	}
	return own
}

// badLines puts lines into the summary, and returns the error that counts them.
func (r *fileRun) badLines(bad *payfile.Problems) *exitError {
	r.v.BadLines = problemLines(r.args.File, bad.First)
	return usageError("%s in %s; nothing was sent", plural(bad.Count, "bad line"), r.args.File)
}

// nothingSent prints a summary that says why nothing was sent, and names the lines that are to blame.
func (r *fileRun) nothingSent(err error) error {
	r.app.tellBadLines(r.v.BadLines)
	return r.app.answer(&r.v, &r.v.Error, err, nil)
}

// sendAll sends what has no outcome yet. A window is finished before the next begins. In the demo,
// a course file's steps run between the answers to the transfers above and the sending of those below.
// Error: a temporary file failed.
func (r *fileRun) sendAll(ctx context.Context) error {
	refusedBefore := 0
	for window, err := range windows(spooled(&r.plan.lines), max(windowLines, r.args.Concurrency)) {
		if err != nil {
			return err
		}
		if ctx.Err() != nil && refusedBefore == r.v.AlreadyAborted {
			break // else the summary still needs the lines that earlier runs refused
		}
		var open []*payment
		for i := range window {
			p := &window[i]
			if p.Step != nil && r.app.Faults != nil {
				r.sendPart(ctx, open)
				if open = nil; ctx.Err() == nil {
					r.runStep(ctx, p.Line, p.Step)
				}
			}
			switch {
			case p.Place == 0:
			case p.before.IsZero():
				open = append(open, p)
			default:
				if r.printBefore(p); p.refused != nil {
					refusedBefore++
				}
			}
		}
		r.sendPart(ctx, open)
		if err := r.noteRefused(window); err != nil {
			return err
		}
	}
	return nil
}

// sendPart sends lines, and waits for their answers.
func (r *fileRun) sendPart(ctx context.Context, lines []*payment) {
	if ctx.Err() != nil {
		return
	}
	if !r.args.Unordered {
		r.findSolvent(ctx, lines)
	}
	jobs := make([]job, len(lines))
	var accounts []client.Account
	for i, p := range lines {
		if jobs[i] = r.job(p); p.named && p.refusal == nil {
			accounts = append(accounts, p.transfer.From, p.transfer.To)
		}
	}
	r.bank.Names(ctx, accounts...) // fills the client's cache, so that no answer has to ask for a name
	// An interruption stops the sending; what is under way keeps its own deadline.
	patient := context.WithoutCancel(ctx)
	runSchedule(ctx, newSchedule(jobs, r.args.Unordered), r.args.Concurrency,
		func(i int) client.Result { return r.send(patient, lines[i]) },
		func(i int, result client.Result) { r.answer(lines[i], result) })
}

// send carries out a line. It runs on many goroutines and touches only what is the line's.
func (r *fileRun) send(ctx context.Context, p *payment) client.Result {
	switch {
	case p.missing():
		return r.refuseMissing(ctx, p)
	case p.refusal != nil:
		return p.refusal.result()
	}
	result, err := r.bank.Transfer(ctx, p.transfer)
	if result.Outcome == "" { // closed under us: what became of it is not known
		return client.Result{Transfer: p.transfer, Outcome: client.Unknown, Detail: err.Error()}
	}
	return result
}

// told is what is printed of a line's result.
func (r *fileRun) told(p *payment, result client.Result) report.Transfer {
	if p.named {
		return r.app.paymentOf(context.Background(), r.bank, result, "") // the bank has told all names
	}
	return transferOf(result)
}

// answer counts one line's outcome.
func (r *fileRun) answer(p *payment, result client.Result) {
	var t report.Transfer
	switch {
	case p.missing():
		t = p.missingTransfer(result)
	case p.refusal != nil:
		t = p.request().refusedTransfer(p.transfer.ID, p.refusal)
	case result.Outcome != client.Committed || r.app.Format == FormatJSONL:
		t = r.told(p, result)
	}
	if result.Outcome == client.Committed && !result.Already.IsZero() { // by another run of the batch, at the same time
		r.v.AlreadyCommitted++
	} else {
		r.rec.Observe(result)
		r.app.Recorder.Observe(result)
	}
	if t.Error != nil && t.Error.Code == client.CodeUnauthorised {
		r.denied = t.Error
	}
	t.Steps = nil // of interest for one transfer, not for a file of them
	switch t.Outcome {
	case client.Unknown:
		if len(r.v.Unknowns) < linesListed {
			r.v.Unknowns = append(r.v.Unknowns, t.ID)
		}
	case client.Aborted:
		p.refused = &t
	}
	if r.app.Format == FormatJSONL {
		r.printLine(p, t)
	}
	if r.sent++; r.sent%100 == 0 {
		r.showProgress()
	}
}

// showProgress says how far a file is that takes its time.
func (r *fileRun) showProgress() {
	if took := r.app.now().Sub(r.began); took > time.Second {
		r.app.progress(fmt.Sprintf("%s of %s, %s", count(r.answered()), plural(r.v.Total, "line"), rate(r.sent, took)))
	}
}

// printLine prints one line's outcome as JSON.
func (r *fileRun) printLine(p *payment, t report.Transfer) {
	r.app.progress("")
	_ = r.app.print(&struct { // a reader that went away shows at the summary
		Line   int    `json:"line"`
		LineID string `json:"line_id,omitempty"`
		report.Transfer
	}{p.Line, p.ID, t})
}

// runStep carries out a step of a course file.
func (r *fileRun) runStep(ctx context.Context, line int, s *payfile.Step) {
	if r.changeServers(ctx, line, s); s.Balance == "" {
		return
	}
	var b client.AccountBalance
	account, err := find(ctx, r.bank, s.Balance)
	if err == nil {
		b, err = r.bank.Balance(ctx, account)
	}
	if err != nil {
		r.app.tellf("%s:%d: balance of %s: %v", r.args.File, line, s.Balance, err)
		return
	}
	r.app.tellf("%s:%d: balance of %s: %s", r.args.File, line, s.Balance, r.app.money(b.Balance, b.Currency))
}

// changeServers carries out what a line says of servers. Those that return come first, so that no majority is lost on the way.
func (r *fileRun) changeServers(ctx context.Context, line int, s *payfile.Step) {
	f := r.app.Faults
	back, gone := []int{s.Returns}, []int{s.Fails}
	if s.Live != nil {
		for _, c := range r.app.Topology.Clusters {
			dead, _ := f.Servers(c.Shard, serverDead) // the cluster exists
			for _, server := range c.Servers {
				n := int(server.ID)
				switch runs := !slices.Contains(dead, n); {
				case slices.Contains(s.Live, n) && !runs:
					back = append(back, n)
				case !slices.Contains(s.Live, n) && runs:
					gone = append(gone, n)
				}
			}
		}
		for _, n := range s.Live {
			if err := knownServer(r.app.Topology, n); err != nil {
				r.app.notef("%s:%d: %v", r.args.File, line, err)
			}
		}
	}
	for i, n := range append(back, gone...) {
		if n != 0 {
			fault := "Restart"
			if i >= len(back) {
				fault = "Kill"
			}
			text, err := f.Change(ctx, fault, n)
			if err != nil {
				text = err.Error()
			}
			r.app.notef("%s:%d: %s", r.args.File, line, text)
		}
	}
}

// answered counts the lines that this run or an earlier one has an answer for.
func (r *fileRun) answered() int { return r.sent + r.plan.done }

// ending gives the run its exit code; nil is success.
func (r *fileRun) ending() error {
	v, answered := &r.v, r.answered()
	var e *exitError
	switch refused := sum(v.Aborted) + v.AlreadyAborted; {
	case answered < r.v.Total:
		e = failure(codeInterrupted, "interrupted after %d of %d lines; resuming applies nothing twice", answered, r.v.Total).
			hint("to resume, run: %s", r.again())
	case v.Unknown > 0:
		e = failure(client.CodeUnknown, "%s unknown", plural(v.Unknown, "outcome")).hint("to finish the batch without paying anything twice, run: %s", r.again())
	case r.denied != nil:
		return withError(&client.Error{Code: r.denied.Code, Message: r.denied.Message, Hint: r.denied.Hint})
	case v.Unavailable > 0:
		e = failure(client.CodeUnavailable, "%s not applied by this run: no server answered", plural(v.Unavailable, "transfer")).
			hint("to retry, run: %s", r.again())
	case r.args.FailOnAbort && refused > 0:
		return failure(client.CodeRefused, "%s aborted", plural(refused, "transfer"))
	default:
		return nil
	}
	e.err.Retryable = true
	return e
}

// again returns the command that runs the same file under the same batch.
func (r *fileRun) again() string { return r.runAs(r.batch.name) }

// runAs returns the command that runs the same file under a batch's name.
func (r *fileRun) runAs(batch string) string {
	line := fmt.Sprintf("file-transfer %s --batch %s", shellWord(r.args.File), shellWord(batch)) + r.args.flags()
	if r.args.GlobalIDs {
		line += " --global-ids"
	}
	if r.args.Unordered {
		line += " --unordered"
	}
	if r.args.SkipBad {
		line += " --on-error=skip"
	}
	return r.app.command("%s", line)
}

// ownName is the batch of a file that was given none: its name, wherever it lies and whatever link leads to it. Two files of
// one name are taken for one. That stops the second before it pays; the other way round, a file that was moved would pay twice.
// Errors: usage, of a pipe, which has no name.
func (a *App) ownName(file string) (string, error) {
	path := a.locate(file)
	if info, err := os.Stat(path); file == "-" || err == nil && !info.Mode().IsRegular() && !info.IsDir() {
		what := file
		if file == "-" {
			what = "standard input"
		}
		return "", usageError("%s has no file name, so a repeated run could not be detected; nothing was sent", what).
			hint("give the batch a name: raftbank file-transfer %s --batch NAME", shellWord(file))
	}
	if target, err := filepath.EvalSymlinks(path); err == nil {
		path = target
	}
	return filepath.Base(path), nil
}
