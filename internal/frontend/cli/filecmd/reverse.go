package filecmd

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"slices"
	"strings"
	"sync"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"raftbank/client"
	"raftbank/internal/bank"
	"raftbank/internal/client/clienthook"
	"raftbank/internal/core/ledger"
	"raftbank/internal/frontend/cli/app"
	"raftbank/internal/frontend/cli/exit"
	"raftbank/internal/frontend/cli/output"
	"raftbank/internal/frontend/cli/paycmd"
	"raftbank/internal/frontend/files/payrun"
	"raftbank/internal/frontend/report"
	"raftbank/internal/text/cmdline"
	"raftbank/internal/text/human"
	"raftbank/internal/text/safetext"
)

// NewReverseCmd builds the command reverse.
func NewReverseCmd(a *app.App) *cobra.Command {
	var o paycmd.RefundOptions
	var f fileTransferArgs
	cmd := a.NewCommand("reverse [PAYMENT]", "Pay back what is left of a payment, or of a file",
		"Refunds everything that earlier refunds have left of each part of PAYMENT. If it has parts between two company accounts beside others, "+
			"choose with --company-parts or --company-parts=false whether they go back too. Repeating the command with the same "+
			"--id reports what it paid back the first time. If nothing is left, it is refused. "+
			"Exit codes are the same as for \"raftbank transfer\".\n\n"+
			"With --file instead of PAYMENT, it reverses every payment of one run of \"raftbank file-transfer\". Give the file as it "+
			"was paid, with the same --batch and the same flags for reading it, and try --dry-run first. "+
			"If a later batch has run a file of the same name, --batch is required. Lines that were not "+
			"sent are never paid. A refused line that a retry has paid is reversed too. "+
			"Lines that cannot be reversed are listed with the reason, and stop a corrected file that has them. Repeating the command tries "+
			"them again, and reverses nothing twice. A line with an effective date is reversed on that date, unless you give "+
			"--effective-date. If its period is closed, it is not reversed until you reopen the period or give another date. "+
			"Nothing is sent unless the token permits every line.\n\n"+
			"Exit codes with --file, in order of precedence: 2 the file is invalid or does not identify a run that paid something; "+
			"130 interrupted; 5 an outcome is unknown; 6 the token does not permit it; 4 a cluster was unavailable; "+
			"3 a payment was not reversed; 0 everything that was paid is reversed.",
		func(ctx context.Context, args []string) error {
			if len(args) > 0 {
				return paycmd.RunRefund(ctx, a, args[0], []string{"all"}, o)
			}
			f.From = o.Payer
			return runFileReversal(ctx, a, f, o)
		})
	cmd.Example = "  raftbank reverse order-4712:1 --id order-4712:undo\n  raftbank reverse top-up-88 --overdraw --id chargeback-88\n" +
		"  raftbank reverse --file payroll.xlsx --dry-run\n" +
		"  raftbank reverse --file payroll.xlsx --batch may --reference \"paid in error\""
	o.AddTo(a, cmd)
	cmd.Flag("from").Usage += ". With --file, the account that paid every line"

	fileFlags := pflag.NewFlagSet("file", pflag.ContinueOnError)
	fileFlags.StringVar(&f.File, "file", "", "reverse what file-transfer paid from this `FILE`")
	fileFlags.StringVar(&f.Batch, "batch", "", "the batch `NAME` under which the file was paid (default: the file's name)")
	fileFlags.IntVar(&f.Concurrency, "concurrency", 256, "keep at most `N` reversals in flight, from 1 to 65536")
	f.addReadingFlags(fileFlags)
	cmd.Flags().AddFlagSet(fileFlags)

	atMostOne := cmd.Args
	cmd.Args = func(cmd *cobra.Command, args []string) (err error) {
		switch {
		case f.File == "" && len(args) == 0:
			return errors.New("missing PAYMENT or --file FILE")
		case f.File != "" && len(args) > 0:
			return errors.New("give either PAYMENT or --file, not both")
		case f.File != "" && cmd.Flag("id").Changed:
			return errors.New("--id cannot be used with --file, which is safe to repeat without one")
		case f.File != "" && cmd.Flag("condition").Changed:
			return errors.New("--condition cannot be used with --file")
		}
		err = atMostOne(cmd, args)
		fileFlags.VisitAll(func(flag *pflag.Flag) {
			if flag.Changed && f.File == "" {
				err = fmt.Errorf("--%s can be used only with --file FILE", flag.Name)
			}
		})
		return err
	}
	return cmd
}

// fileReversal is one reverse --file command. It reads the file as file-transfer does, and
// implements payrun.Host.
type fileReversal struct {
	*fileRun
	note     client.Note
	terms    bank.Terms
	reversal *payrun.Reversal
	summary  report.FileReversal
}

// Command returns the command that reverses the same file under a batch's name.
func (r *fileReversal) Command(batch string) string {
	return r.app.Command("reverse --file %s%s%s", r.words(batch), noteWords(r.note), paycmd.TermsWords(r.terms))
}

// noteWords formats a note as command-line flags, for a suggested command.
func noteWords(n client.Note) (line string) {
	for _, f := range [][2]string{{"reference", n.Reference}, {"date", n.Date}} {
		if f[1] != "" {
			line += " --" + f[0] + " " + cmdline.Word(f[1])
		}
	}
	for _, key := range slices.Sorted(maps.Keys(n.Metadata)) {
		pair := key + "=" + n.Metadata[key]
		if strings.Count(pair, "=") > 1 { // the flag then reads CSV
			pair = `"` + strings.ReplaceAll(pair, `"`, `""`) + `"`
		}
		line += " --metadata " + cmdline.Word(pair)
	}
	return line
}

// runFileReversal reverses a run of a payment file and prints the summary.
func runFileReversal(ctx context.Context, a *app.App, f fileTransferArgs, o paycmd.RefundOptions) error {
	r := &fileReversal{fileRun: &fileRun{app: a, args: f}, note: o.Note, terms: o.Terms}
	if _, err := ownName(a, f.File); err != nil && f.Batch == "" {
		return r.nothingReversed(exit.Usagef("%s has no file name to identify its run; nothing was reversed", f.File).Hint("name the run with --batch NAME"))
	}
	if err := o.Note.Check(); err != nil {
		return r.nothingReversed(err)
	}
	err := r.read(ctx)
	if r.file != nil {
		defer r.file.Close()
	}
	r.summary.BadLines = r.v.BadLines
	if err != nil {
		return r.nothingReversed(err)
	}
	c, done, err := a.Open(clienthook.Hook{KnownAccounts: tableAccounts, NoSteps: true})
	if err != nil {
		return r.nothingReversed(err)
	}
	defer done()
	// Check the date once here, so that an invalid date is not reported for every line.
	if date := o.Terms.EffectiveDate; date != "" {
		if err := bank.New(c, nil).Files(app.Operator).CheckDate(ctx, date); err != nil {
			return r.nothingReversed(err)
		}
	}
	r.bank, r.summary.Reading = c, r.v.Reading
	r.warnings = fileWarnings{a, &r.args.tableArgs, &r.summary.Reading}
	r.reversal = payrun.NewReversal(r.file, c, r, &r.summary, payrun.ReversalOptions{Options: r.options(), Note: o.Note, Terms: o.Terms, Observe: a.Recorder.ObserveRequest,
		CompanyRefunds: sync.OnceValue(func() bool { return !belowLevel(ctx, c, ledger.LevelCorrections) })})
	defer r.reversal.Close()
	if err := r.reversal.Check(ctx); err != nil {
		return r.nothingReversed(err)
	}
	if err := r.warnings.verdict(); err != nil {
		return r.nothingReversed(err)
	}
	if !f.DryRun {
		if err := r.reversal.Send(ctx); err != nil {
			return a.Answer(&r.summary, &r.summary.Error, exit.From(err).Hint("to continue, run: %s", r.Command(r.v.Batch)), nil)
		}
	}
	return r.print(r.reversal.Finish())
}

// belowLevel reports whether some cluster's leader says that it has not reached a format level.
func belowLevel(ctx context.Context, c app.Backend, level uint32) bool {
	status, _ := c.Status(ctx) // without an answer, the bank decides about each request
	for _, cluster := range status.Shards {
		for _, s := range cluster.Servers {
			if s.Role == "leader" && s.Level != 0 && s.Level < level {
				return true
			}
		}
	}
	return false
}

// nothingReversed prints a summary that says why nothing was sent, and lists the invalid lines.
func (r *fileReversal) nothingReversed(err error) error {
	tellBadLines(r.app, r.summary.BadLines)
	v := report.FileReversal{Batch: r.v.Batch, Total: r.v.Total, BadLines: r.summary.BadLines, Reading: r.v.Reading}
	return r.app.Answer(&v, &v.Error, err, nil)
}

// print prints the lines that were not reversed, and the summary. end is how the command ends.
func (r *fileReversal) print(end error) error {
	a, v := r.app, &r.summary
	if a.Format == output.JSONL {
		for line, err := range r.reversal.NotReversed() {
			if err != nil {
				return err
			}
			_ = a.Print(&line) // a write error is reported with the summary
		}
	}
	var unread error
	err := a.Answer(v, &v.Error, end, func(w io.Writer) {
		unread = r.printLines(w)
		if a.Format != output.Table {
			w = a.Err
		}
		for _, text := range r.totals() {
			_, _ = fmt.Fprintln(w, "  "+safetext.Escape(text))
		}
	})
	return cmp.Or(unread, err)
}

// printLines prints the preview of a dry run, and every line that was not reversed.
func (r *fileReversal) printLines(w io.Writer) error {
	a, v := r.app, &r.summary
	if a.Format == output.Table && len(v.Preview)+v.NotReversed.Lines == 0 {
		return nil
	}
	rows := a.Style().NewRows(w, ">line from to #amount currency status detail id", "currency")
	defer func() { _ = rows.Close() }() // w keeps a write error
	write := func(p report.ReversalLine) {
		amount := a.Decimals(p.Amount, client.Currency(p.Currency))
		_ = rows.Write([]string{fmt.Sprint(p.Line), p.From, p.To, amount, p.Currency, cmp.Or(p.Reason, "to_reverse"), p.Detail, p.ID})
	}
	for _, p := range v.Preview {
		write(p)
	}
	for p, err := range r.reversal.NotReversed() {
		if err != nil {
			return err
		}
		write(p)
	}
	return nil
}

// totals returns the summary as lines of text.
func (r *fileReversal) totals() []string {
	v := &r.summary
	texts := []string{fmt.Sprintf("batch %s: %s", v.Batch, human.Plural(v.Total, "line"))}
	sums := func(what string, all report.LineTotals) {
		for _, t := range all.Totals {
			texts = append(texts, fmt.Sprintf("%s: %s in %s", what, r.app.Money(t.Amount, client.Currency(t.Currency)), human.Plural(t.Lines, "line")))
		}
	}
	count := func(what string, n int, thing string) {
		if n > 0 {
			texts = append(texts, what+": "+human.Plural(n, thing))
		}
	}
	sums("reversed", v.Reversed)
	sums("to reverse", v.ToReverse)
	sums("not reversed", v.NotReversed)
	count("already reversed", v.AlreadyReversed, "line")
	count("refused in this batch", v.Refused, "line")
	count("not sent", v.NotSent, "line")
	count("not in the file", v.NotInFile, "payment")
	if v.DryRun {
		texts = append(texts, "dry run: nothing was sent")
	}
	return texts
}
