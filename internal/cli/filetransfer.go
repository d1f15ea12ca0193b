package cli

import (
	"context"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"raftbank/client"
	"raftbank/internal/clienthook"
	"raftbank/internal/excerpt"
	"raftbank/internal/report"
)

// fileTransferArgs are the arguments of file-transfer.
type fileTransferArgs struct {
	File        string // "-" is standard input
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
		"FILE contains one transfer per line, written as (x,y,amt), x,y,amt or x y amt. Accounts are names or "+
			"numbers. Use - to read standard input, which requires --batch. Blank lines, comments (# and //), header "+
			"rows and trailing columns of notes are ignored, so spreadsheet exports work as they are. A column that "+
			"names a currency must match the accounts' currency. If any line is invalid, the invalid lines are listed "+
			"and nothing is sent. A line whose account does not exist is refused, and the other lines are sent.\n\n"+
			"The result is the same as running the lines one at a time. A line waits for the outcomes of earlier "+
			"lines that involve the account it pays from, and continues even if one of those outcomes is unknown. "+
			"Independent lines run in parallel.\n\n"+
			"Running a file again under the same batch name pays nothing twice. Without --batch, a file whose name the bank has seen before is "+
			"refused, and the command prints how to send the remaining lines or pay the whole file again. With "+
			"--batch, you can run the file repeatedly: finished lines are skipped and lines added at the end are "+
			"sent. If a line that was already sent has changed, nothing is sent.\n\n"+
			"A refused transfer stays refused within its batch. Use --rejected to write the refused transfers to a "+
			"file that you can fix and run.\n\n"+
			"Course files with the columns Set Number, Transactions and Live Servers are also accepted. In the demo's "+
			"shell, servers fail (F(n3)) and recover (R(n3)) as the file specifies. Elsewhere, those lines are "+
			"counted and skipped.\n\n"+
			"Exit codes, in order of precedence: 2 the file is invalid or was refused, and nothing was sent; 130 "+
			"interrupted; 5 an outcome is unknown; 6 the token does not permit some lines (the others are sent); 4 a "+
			"transfer was unavailable; 3 a transfer was aborted (only with --fail-on-abort); otherwise 0.",
		func(ctx context.Context, args []string) error {
			f.File, f.SkipBad = args[0], skipsBadLines(ctx)
			return a.runFileTransfer(ctx, f)
		})
	cmd.Example = "  raftbank file-transfer transactions.txt\n  raftbank file-transfer transactions.txt --batch payday-7 -o json"
	flags := cmd.Flags()
	flags.StringVar(&f.Batch, "batch", "", "batch `NAME`; the same name resumes the file, and a new name pays it again (default: the file's name, valid for one run)")
	flags.BoolVar(&f.Unchanged, "unchanged", false, "send the file even if a cluster cannot be checked for earlier runs; use only if the file is new or unchanged since its last run")
	flags.IntVar(&f.Concurrency, "concurrency", 256, "keep at most `N` transfers in flight, from 1 to 65536")
	flags.BoolVar(&f.Unordered, "unordered", false, "do not preserve the order of lines that share an account")
	flags.BoolVar(&f.FailOnAbort, "fail-on-abort", false, "exit with code 3 if any transfer is aborted")
	flags.StringVar(&f.Rejected, "rejected", "", "write refused transfers and their reasons to the new `FILE`, so that you can fix and run them")
	return cmd
}

// payment is one transfer of a file in a run.
type payment struct {
	txLine
	transfer client.Transfer
	refusal  *refusal  // by the rules, before any server is asked; nil: ask the bank
	before   time.Time // when an earlier run had its outcome; zero: it has none
	refused  *report.Transfer
}

// fileRun is one run of a file of transfers.
type fileRun struct {
	app      *App
	args     fileTransferArgs
	batch    batch
	file     *txFile
	payments []payment
	bank     bank
	rec      *Recorder               // this file's own figures
	v        report.FileTransfer     // the summary, as far as it is known
	denied   *client.Error           // what the token does not allow; nil: nothing
	rejected *os.File                // of --rejected; nil: none
	solvent  map[client.Account]bool // payers that can pay all their lines, in any order
	sent     int
	began    time.Time
}

// runFileTransfer carries out a file of transfers and prints the summary.
func (a *App) runFileTransfer(ctx context.Context, f fileTransferArgs) error {
	r := &fileRun{app: a, args: f, rec: NewRecorder(), v: report.FileTransfer{Batch: f.Batch}}
	if err := r.read(); err != nil {
		return r.nothingSent(err)
	}
	c, done, err := a.open(clienthook.Hook{})
	if err != nil {
		return r.nothingSent(err)
	}
	defer done()
	r.bank = c
	if err := r.findNamed(ctx); err != nil {
		return r.nothingSent(err)
	}
	if err := r.lookBefore(ctx); err != nil {
		return r.nothingSent(err)
	}
	if err := r.openRejected(); err != nil {
		return r.nothingSent(err)
	}
	r.tellBefore()
	if !f.Unordered {
		r.findSolvent(ctx)
	}
	r.began = a.now()
	answered := r.sendAll(ctx)
	elapsed := a.now().Sub(r.began)
	a.progress("")
	return r.finish(ctx, answered, elapsed)
}

// read reads the file and gives every transfer its id.
func (r *fileRun) read() error {
	a, f := r.app, r.args
	if f.Concurrency < 1 || f.Concurrency > 1<<16 {
		return usageError("--concurrency must be between 1 and 65536, not %d", f.Concurrency)
	}
	if f.Batch == "" {
		name, err := a.ownName(f.File)
		if err != nil {
			return err
		}
		f.Batch = name
	}
	var in io.Reader = a.In
	if f.File != "-" {
		file, err := os.Open(a.locate(f.File))
		if err != nil {
			return usageError("%v", err)
		}
		defer file.Close()
		in = file
	}
	file, err := readTransactions(in)
	if err != nil {
		return usageError("cannot read %s: %v", f.File, err)
	}
	if f.SkipBad {
		r.skipLines(file)
	} else if len(file.bad) > 0 {
		r.nameLines(file.bad)
		return usageError("%s in %s; nothing was sent", plural(len(file.bad), "bad line"), f.File).
			hint("fix them, or put # before lines that are not transfers")
	}
	r.file, r.batch, r.v.Total, r.payments = file, newBatch(f.Batch), len(file.lines), make([]payment, len(file.lines))
	r.v.Batch = r.batch.name
	cents := !a.wholeUnits()
	for i, line := range file.lines {
		if line.named = line.named || cents; line.named {
			r.payments[i] = payment{txLine: line, transfer: client.Transfer{ID: r.batch.id(line.place)}}
			continue
		}
		t, why := line.decide(a.Topology)
		t.ID = r.batch.id(line.place)
		r.payments[i] = payment{txLine: line, transfer: t, refusal: why}
	}
	if !a.Format.json() {
		for _, h := range file.headings {
			a.notef("%s:%d: skipped header row: %s", f.File, h.number, quote(strings.TrimSpace(h.text)))
		}
		if len(file.lines)+len(file.servers) == 0 {
			a.tellf("%s has no transfers", f.File)
		}
		if n := len(file.servers); n > 0 && a.Faults == nil {
			a.notef("skipped %s with server failures or recoveries: these run only in the shell of raftbank demo", plural(n, "line"))
		}
	}
	if a.Format != FormatTable {
		a.notef("batch %s", r.batch.name)
	}
	return nil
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

// linesShown bounds the bad lines that people see. More are no mistakes in a file, but another file.
const linesShown = 50

// linesListed bounds the lines and the ids of one kind that the summary lists in JSON.
const linesListed = 1000

// nameLines puts lines into the summary, as file:line: what.
func (r *fileRun) nameLines(lines []badLine) {
	for _, b := range lines[:min(len(lines), linesListed)] {
		r.v.BadLines = append(r.v.BadLines, fmt.Sprintf("%s:%d: %s", r.args.File, b.number, excerpt.Message(b.what)))
	}
}

// nothingSent prints a summary that says why nothing was sent, and names the lines that are to blame.
func (r *fileRun) nothingSent(err error) error {
	if !r.app.Format.json() {
		for _, text := range r.v.BadLines[:min(len(r.v.BadLines), linesShown)] {
			r.app.tellf("%s", text)
		}
		if more := len(r.v.BadLines) - linesShown; more > 0 {
			r.app.tellf("more lines are not shown; for a longer list, run: %s", r.again()+" -o json")
		}
	}
	return r.app.answer(&r.v, &r.v.Error, err, nil)
}

// sendAll sends what has no outcome yet, and returns how many transfers have one then. In the demo the servers fail and
// recover where a course file says so: between the answers to the transfers above and the sending of those below.
func (r *fileRun) sendAll(ctx context.Context) (answered int) {
	from := 0
	if r.app.Faults == nil {
		r.v.ServerLines = len(r.file.servers)
	} else {
		for _, s := range r.file.servers {
			answered += r.sendPart(ctx, from, s.before)
			from = s.before
			if ctx.Err() == nil {
				r.changeServers(ctx, s)
			}
		}
	}
	return answered + r.sendPart(ctx, from, len(r.payments))
}

// sendPart sends those lines from one up to but without another that have no outcome yet, and returns how many lines have one
// or were answered.
func (r *fileRun) sendPart(ctx context.Context, from, to int) int {
	var jobs []job
	var lines []*payment
	for i := from; i < to; i++ {
		p := &r.payments[i]
		if p.before.IsZero() {
			jobs, lines = append(jobs, r.job(p)), append(lines, p)
		}
	}
	// An interruption stops the sending; what is under way keeps its own deadline.
	patient := context.WithoutCancel(ctx)
	answered := runSchedule(ctx, newSchedule(jobs, r.args.Unordered), r.args.Concurrency,
		func(i int) client.Result { return r.send(patient, lines[i]) },
		func(i int, result client.Result) { r.answer(lines[i], result) })
	return to - from - len(lines) + answered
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
		t = p.refusedTransfer(p.transfer.ID, p.refusal)
	default:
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
		r.app.progress(fmt.Sprintf("%s of %s, %s/s", count(r.sent), plural(len(r.payments), "line"), count(int(perSecond(r.sent, took)))))
	}
}

// printLine prints one line's outcome as JSON.
func (r *fileRun) printLine(p *payment, t report.Transfer) {
	r.app.progress("")
	_ = r.app.print(&struct { // a reader that went away shows at the summary
		Line int `json:"line"`
		report.Transfer
	}{p.number, t})
}

// changeServers carries out what a line says of servers. Those that return come first, so that no majority is lost on the way.
func (r *fileRun) changeServers(ctx context.Context, s serverLine) {
	f := r.app.Faults
	back, gone := []int{s.returns}, []int{s.fails}
	if s.live != nil {
		for _, c := range r.app.Topology.Clusters {
			dead, _ := f.Servers(c.Shard, serverDead) // the cluster exists
			for _, server := range c.Servers {
				n := int(server.ID)
				switch runs := !slices.Contains(dead, n); {
				case slices.Contains(s.live, n) && !runs:
					back = append(back, n)
				case !slices.Contains(s.live, n) && runs:
					gone = append(gone, n)
				}
			}
		}
		for _, n := range s.live {
			if err := knownServer(r.app.Topology, n); err != nil {
				r.app.notef("%s:%d: %v", r.args.File, s.number, err)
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
			r.app.notef("%s:%d: %s", r.args.File, s.number, text)
		}
	}
}

// ending gives the run its exit code; nil is success.
func (r *fileRun) ending(answered int) error {
	v := &r.v
	var e *exitError
	switch refused := sum(v.Aborted) + v.AlreadyAborted; {
	case answered < len(r.payments):
		e = failure(codeInterrupted, "interrupted after %d of %d lines; resuming applies nothing twice", answered, len(r.payments)).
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
	line := fmt.Sprintf("file-transfer %s --batch %s", shellWord(r.args.File), shellWord(batch))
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
