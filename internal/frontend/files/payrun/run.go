package payrun

import (
	"context"
	"fmt"
	"time"

	"raftbank/client"
	"raftbank/internal/bank"
	"raftbank/internal/core/shard"
	"raftbank/internal/frontend/cli/exit"
	"raftbank/internal/frontend/files/payfile"
	"raftbank/internal/frontend/report"
	"raftbank/internal/text/excerpt"
	"raftbank/internal/text/human"
)

// access is the bank as the command may use it. The servers check the rights of its token.
type access struct {
	files     bank.Files
	transfers bank.Transfers
	books     bank.Books
	client    bank.Client // only for names and currencies
}

// newAccess returns the access through a client. observe is as in bank.New.
func newAccess(c bank.Client, observe bank.Observer) access {
	b, who := bank.New(c, observe), bank.Unrestricted()
	return access{b.Files(who), b.Transfers(who), b.Books(who), c}
}

// Host is the command that runs the file. It prints messages, and knows how the user writes amounts
// and commands.
type Host interface {
	// Notef prints a note unless --quiet is set. Tellf prints a note even with --quiet.
	Notef(format string, args ...any)
	Tellf(format string, args ...any)
	// Warnf reports a warning about the file.
	Warnf(code report.WarningCode, format string, args ...any)
	// Progress replaces the progress line. An empty text removes it.
	Progress(text string)
	// Places returns the decimal places of a currency.
	Places(client.Currency) (int, error)
	// Money formats an amount that is given in minor units.
	Money(amount string, code client.Currency) string
	// Describe returns the report of a result, with account names if names is true.
	Describe(result client.Result, names bool) report.Transfer
	// Observe receives the result of each line that this run decides, like a bank.Observer.
	Observe(r client.Result, requested bank.Part)
	// Command returns the command that runs the same file under a batch name.
	Command(batch string) string
	// AgainCommand is Command with --again. The name may be empty.
	AgainCommand(batch string) string
	// ReverseCommand returns the command that reverses one payment.
	ReverseCommand(payment client.ID) string
	// RetryCommand returns the command that runs the same file and batch with --retry, and with
	// Options.PassTimeouts if that is asked for.
	RetryCommand(passTimeouts bool) string
	// RestartAdvice says how to bring back clusters that did not answer. It may be empty.
	RestartAdvice(clusters ...int) string
}

// Options are the settings of a run.
type Options struct {
	Topology *shard.Topology
	Clusters func() int // how many the bank has now, which may be more than in Topology
	Now      func() time.Time
	Caller   bank.Caller // has the rights of the token
	Name     string      // the file's name, for messages
	OwnName  string      // the file's default batch name; "": it has none
	Batch    string      // as BatchName returns it

	BatchGiven bool // the user chose Batch, and so may run the file again
	Again      bool // pay the lines even if another batch has
	Retry      bool // send the refused lines again, as the file now has them
	Demo       bool // the bank is the demo's, whose tour must leave its files to the user
	InShell    bool // the command was typed in a shell
	PayerGiven bool // the payer came from a flag, not from the file

	DryRun       bool
	GlobalIDs    bool   // the id column has bank-wide ids
	EarlierIDs   bool   // a transfer under the earlier id of a line is that line's
	Unchanged    bool   // send the file even if a cluster cannot be checked for earlier runs
	Unordered    bool   // do not preserve the order of lines that share an account
	HoldBack     bool   // the file is a history, even without several dates; not with Unordered
	PassTimeouts bool   // in a history, a line that has timed out withholds no later ones
	Concurrency  int    // transfers in flight
	Rejected     string // the file for the report of refused lines; "": none

	// IsBankAccount is as in output.Style, for that report.
	IsBankAccount func(name string) bool

	// OnLine, if set, receives the outcome of every line, including those of earlier runs.
	OnLine func(*payfile.Payment, report.Transfer)
	// OnStep, if set, carries out a step of a course file, such as a server failure.
	OnStep func(ctx context.Context, lineNumber int, step *payfile.Step)
}

// Run is one run of a payment file.
type Run struct {
	o       Options
	host    Host
	bank    access
	file    *payfile.Payments
	summary *report.FileTransfer

	batch     bank.FileBatch
	numbering numbering
	started   bank.IDColumn // the numbering that the batch has recorded, if any
	marked    time.Time     // when it did so
	length    int           // as bank.Files.Length returns it
	reversing bool          // the run only looks up its lines, for a Reversal
	alias     string        // what the file calls the bank's unnamed currency
	plan      plan
	repeats   repeatGuard
	calendar  *Calendar
	rights    bank.Files // as Options.Caller, to ask what the token permits

	solvent   map[client.Account]bool // payers that can pay all their lines of the window
	capped    map[client.Account]bool // as in bank.Sequence, for the window
	began     time.Time
	sent      int
	meanwhile int           // sent lines that a concurrent run of the batch had already decided
	paid      Totals        // what this run has paid
	denied    *client.Error // the last line that the token did not permit
	refused   refusedLines

	unfinished Unfinished
}

// New prepares a run. The run records in summary what earlier runs did, and which lines are
// invalid, refused or unknown. The caller counts the other outcomes through Host.Observe.
func New(file *payfile.Payments, c bank.Client, host Host, summary *report.FileTransfer, o Options) *Run {
	return &Run{o: o, host: host, bank: newAccess(c, nil), file: file, summary: summary, batch: bank.NewFileBatch(o.Batch),
		calendar: NewCalendar(c), paid: Totals{}, rights: bank.New(c, nil).Files(o.Caller)}
}

// Close removes the run's temporary files.
func (r *Run) Close() {
	r.plan.lines.Close()
	_ = r.FinishReport() // it is still open only if nothing was sent
}

// Begin does what must succeed before the first line is sent. After an error, nothing was sent.
func (r *Run) Begin(ctx context.Context) error {
	if err := r.openReport(ctx); err != nil {
		return err
	}
	err := r.mark(ctx)
	if ctx.Err() != nil {
		return exit.Errorf(exit.CodeInterrupted, "interrupted while starting batch %s; nothing was sent", r.batch.Name).Hint("to resume, run: %s", r.resumeCommand())
	}
	if err != nil {
		e := exit.From(err)
		if e.Code == exit.Unknown { // that of a marker, not of a payment
			e = exit.Temporaryf("not every cluster answers")
		}
		e.Err.Message = fmt.Sprintf("cannot start batch %s: %s; nothing was sent", r.batch.Name, e.Err.Message)
		return e.Hint("to retry, run: %s", r.resumeCommand())
	}
	r.noteEarlierRuns()
	return nil
}

// mark writes the markers by which later runs find this one. They precede the first line, because a
// run that was killed is the one that is most likely to be repeated.
func (r *Run) mark(ctx context.Context) error {
	if r.plan.lookUpErr != nil || r.summary.Total == 0 {
		return nil
	}
	if err := r.markRetryIDs(ctx); err != nil {
		return err
	}
	if err := r.markNumbering(ctx); err != nil {
		return err
	}
	if err := r.markRepeats(ctx); err != nil {
		return err
	}
	if err := r.markTaken(ctx); err != nil {
		return err
	}
	return r.markSeen(ctx)
}

// Result is what a run has done, beyond what it records in the summary.
type Result struct {
	Answered int  // lines that this run or an earlier one has an answer for
	Withheld int  // lines that were not sent, because an earlier one of their accounts may still be paid
	TimedOut int  // in a history, the refused lines that later ones wait for
	Refused  int  // lines that this run or an earlier one refused
	Numbered bool // every line is between numbered accounts
	// OutOfOrder means that OutOfOrderNotice applies.
	OutOfOrder bool
	// RefusalSteps says what can be done about the refused lines, as for exit.Error.Steps.
	RefusalSteps []string
	// Meanwhile counts the lines that another run of the batch decided during this one.
	Meanwhile int
	// Paid has the sums of the lines that this run committed, and BatchPaid has the sums of all
	// committed lines.
	Paid, BatchPaid []report.CurrencyTotal
	// FirstRefused has the first few of the refused lines.
	FirstRefused []RefusedLine
	// Unfinished has the lines that this run has sent without getting an outcome.
	Unfinished Unfinished
	// Denied is the error of a line that the token did not permit, or nil.
	Denied *client.Error
}

// Result returns what the run has done so far.
func (r *Run) Result() Result {
	history := &r.plan.history
	return Result{
		Answered:     r.sent + r.plan.done,
		Withheld:     history.withheld + history.holdBack.earlier.withheld,
		TimedOut:     history.holdBack.timedOut,
		Refused:      r.refused.count,
		RefusalSteps: r.refusalSteps(),
		Numbered:     r.plan.numbered,
		OutOfOrder:   r.retriesOutOfOrder(),
		Meanwhile:    r.meanwhile,
		Paid:         r.paid.List(),
		BatchPaid:    r.plan.batchPaid.List(),
		FirstRefused: r.refused.first,
		Unfinished:   r.unfinished,
		Denied:       r.denied,
	}
}

// resumeCommand returns the command that runs the same file under the same batch name.
func (r *Run) resumeCommand() string { return r.host.Command(r.batch.Name) }

// ProblemLines formats problems as "file:line: text".
func ProblemLines(file string, problems []payfile.Problem) (lines []string) {
	for _, p := range problems {
		lines = append(lines, fmt.Sprintf("%s:%d: %s", file, p.Line, excerpt.Message(p.Text)))
	}
	return lines
}

// BadLines lists a file's invalid lines in the summary, and returns the error that counts them.
func BadLines(name string, bad *payfile.Problems, summary *report.FileTransfer) *exit.Error {
	summary.BadLines = ProblemLines(name, bad.First)
	return exit.Usagef("%s in %s; nothing was sent", human.Plural(bad.Count, "bad line"), name)
}
