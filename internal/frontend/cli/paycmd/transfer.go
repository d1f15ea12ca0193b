package paycmd

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"raftbank/client"
	"raftbank/internal/bank"
	"raftbank/internal/client/clienthook"
	"raftbank/internal/frontend/cli/app"
	"raftbank/internal/frontend/cli/exit"
	"raftbank/internal/frontend/cli/precheck"
	"raftbank/internal/frontend/files/payfile"
	"raftbank/internal/frontend/report"
	"raftbank/internal/support/platform"
	"raftbank/internal/text/cmdline"
)

// crashWait is how long the command waits for a crash point that comes after the outcome.
const crashWait = time.Second

// transferArgs are the arguments of transfer. They are kept as typed, because an invalid account or
// amount is reported as the transfer's outcome.
type transferArgs struct {
	From, To, Amount string
	Also             []string // further parts, each as the four words + X Y AMT
	ID               string   // "" generates one
	Currency         string   // needed if no customer account determines it
	Note             client.Note
	Terms            bank.Terms
	Conditions       []bank.Condition
	CrashPoint       int // hidden: kill this process at a crash point of docs/internals/protocol/invariants.md
}

// NewTransferCmd builds the command transfer.
func NewTransferCmd(a *app.App) *cobra.Command {
	var t transferArgs
	cmd := a.NewCommand("transfer X Y AMT", "Transfer AMT from account X to account Y",
		"X and Y are account names or numbers. AMT is a decimal amount in the accounts' currency, such as 12.50. "+
			"You can also give a transfer as a single argument: '(X,Y,AMT)'.\n\n"+
			"The amount \"all\" moves everything that X has, except for money on hold, and does not use its credit line. "+
			"The amount is fixed once, so a retry with the same id reports it and moves nothing more. If there is nothing "+
			"to move, the transfer is refused.\n\n"+
			"A transfer can have up to 16 parts, separated by +. Either all parts take effect or none does. Use this "+
			"to charge a fee, or to exchange currencies through @fx. The accounts can be on any number of "+
			"clusters.\n\n"+
			conditionsHelp+
			"The id is the idempotency key. Repeating a transfer with the same id returns the first outcome, even if "+
			"that was a refusal, and never moves money twice. A new attempt after a refusal therefore needs a new id. "+
			"Make none after the reason \"cancelled\", because it would undo the cancellation. "+
			"A different transfer with an id that has paid is aborted with id_conflict. A refused request never commits, "+
			"but only \"raftbank cancel ID\" blocks its id for every other transfer. "+
			"An id that a file has paid between the same accounts counts as paid.\n\n"+
			"Exit codes: 0 committed; 3 aborted; 4 unavailable (this attempt was definitely not applied); 5 outcome "+
			"unknown; 8 the id has already paid with another --reference. After an unknown outcome, repeat the command with the same --id, or run \"raftbank resolve ID\".",
		func(ctx context.Context, args []string) error {
			words := strings.FieldsFunc(args[0], func(c rune) bool { return strings.ContainsRune("(), ", c) })
			if len(args) == 1 && len(words) == 3 && isAll(words[2]) {
				args = words
			} else if len(args) == 1 {
				p, err := payfile.ParseLine(args[0], payfile.Options{IsCurrency: a.IsCurrency})
				if err != nil {
					return exit.Usagef("transfer: %v", err)
				}
				args = []string{p.From, p.To, p.Amount.String()}
				for code := range strings.FieldsSeq(p.Amount.Currencies) {
					if !a.IsCurrency(code) {
						return exit.Usagef("transfer: give the currency as a code such as EUR, not as %s", code)
					}
					if t.Currency == "" && (!p.Founding() || !p.Integer || a.Topology.Currency != 0) {
						t.Currency = code
					}
				}
			}
			t.From, t.To, t.Amount, t.Also = args[0], args[1], args[2], args[3:]
			if a.ExpectRefusal != nil && isNumbered(args) {
				a.ExpectRefusal()
			}
			return runTransfer(ctx, a, t)
		})
	cmd.Use += " [+ X Y AMT]..."
	cmd.Args = func(_ *cobra.Command, args []string) error {
		switch {
		case len(args) == 1 && strings.ContainsAny(args[0], "(, "):
			return nil
		case len(args) < 3:
			return fmt.Errorf("missing %s", strings.Join([]string{"X", "Y", "AMT"}[len(args):], " "))
		}
		return checkExtraParts(args[3:])
	}
	cmd.Example = "  raftbank transfer 3 1003 4\n" +
		"  raftbank transfer alice:eur shop:eur 12.50 --id order-7 --reference Books\n" +
		"  raftbank transfer alice:eur shop:eur 12.50 + shop:eur \"@fees\" 0.25\n" +
		"  raftbank transfer alice:eur \"@world\" all --id payout-7\n" +
		"  raftbank transfer alice:eur \"@revenue\" 80.00 --effective-date 2026-11-30\n" +
		"  raftbank transfer alice:eur loan-7:principal 25.00 --condition loan-7:fees=0\n" +
		"  raftbank transfer alice:eur \"@fx\" 10.00 + \"@fx\" alice:usd 11.00"
	cmd.Flags().StringVar(&t.ID, "id", "", "`ID` of the transfer: 1 to 64 letters, digits and . _ - : @ (default: a generated id)")
	cmd.Flags().StringVar(&t.Currency, "currency", "", "currency `CODE`; needed only if both accounts are company accounts")
	noteFlags(cmd.Flags(), &t.Note)
	termsFlags(cmd.Flags(), &t.Terms)
	addConditionFlag(a, cmd.Flags(), &t.Conditions)
	cmd.Flags().IntVar(&t.CrashPoint, "crash-point", 0, "kill this client at a crash point of docs/internals/protocol/invariants.md")
	_ = cmd.Flags().MarkHidden("crash-point") // the flag exists, so this cannot fail
	return cmd
}

// checkExtraParts checks that each part after the first has the form + X Y AMT.
func checkExtraParts(args []string) error {
	for i := 0; i < len(args); i += 4 {
		if args[i] != "+" {
			return fmt.Errorf("too many arguments: unexpected %q; separate the parts of a transfer with +", strings.Join(args[i:], " "))
		}
		if len(args) < i+4 {
			return fmt.Errorf("incomplete part %q: + must be followed by X Y AMT", strings.Join(args[i:], " "))
		}
	}
	return nil
}

// runTransfer carries out one transfer and prints its outcome.
func runTransfer(ctx context.Context, a *app.App, t transferArgs) error {
	if !isSimple(a, &t) {
		return runPayment(ctx, a, t)
	}
	id := client.NewID()
	var err error
	if t.ID != "" {
		id, err = a.ParseID(t.ID)
	}
	r, wrong := precheck.Parse(t.From, t.To, t.Amount)
	if err == nil && wrong != nil {
		err = exit.Usagef("%v", wrong).Hint("usage: raftbank transfer X Y AMT")
	}
	if err != nil {
		v := report.Transfer{From: t.From, To: t.To, Amount: t.Amount}
		return a.Answer(&v, &v.Error, err, nil)
	}
	transfer, why := r.Check(a.Topology)
	if why != nil && t.ID != "" {
		paid, _ := app.Ask(ctx, a, func(c app.Backend) (bool, error) { return app.TransfersOf(c).HasPaid(ctx, id) })
		if paid { // if the look-up failed, the original refusal is still correct
			why = &precheck.Refusal{Reason: client.ReasonIDConflict, Message: "a transfer with this id has already committed, and " + why.Message}
		}
	}
	if why != nil {
		a.Recorder.ObserveRequest(why.Result(), bank.Part{From: t.From, To: t.To})
		return printTransfer(a, r.Refused(id, why))
	}
	if t.ID != "" { // an id that the client generates needs no check
		transfer.ID = id
	}
	c, done, err := a.Open(clienthook.Hook{CrashPoint: t.CrashPoint, Crash: platform.KillSelf})
	if err != nil {
		return err
	}
	defer done()
	told := a.TellWaiting(ctx, c)
	var unchecked error
	transfer.ID, unchecked = paymentKey(ctx, a, c, &t, transfer.ID)
	result, err := app.TransfersOf(c).Send(ctx, transfer)
	told()
	tellUnchecked(a, &result, unchecked)
	if result.Outcome == "" {
		return err
	}
	a.Recorder.Observe(result)
	shown := TransferOf(result)
	if t.ID != "" && result.Outcome == client.Aborted {
		shown = withRetry(shown, findRetry(ctx, c, id))
	}
	if t.ID != "" && result.Outcome == client.Unavailable {
		// The user chose the id, so an earlier attempt may have been applied.
		shown.Error.Message = attemptNotApplied(shown.Error)
		shown.Error.Hint = "if you used this id before, check its outcome: raftbank resolve " + shown.ID
	}
	err = printTransfer(a, shown)
	if t.CrashPoint != 0 { // the crash point may come after the outcome
		select {
		case <-time.After(crashWait):
		case <-ctx.Done():
		}
	}
	return err
}

// NewResolveCmd builds the command resolve.
func NewResolveCmd(a *app.App) *cobra.Command {
	return a.NewCommand("resolve ID", "Determine the outcome of a transfer",
		"Use this after a transfer has ended with an unknown outcome. If the transfer is still undecided, the "+
			"command forces a decision.\n\n"+
			"If no cluster knows the id, the transfer could still arrive later. Run \"raftbank cancel ID\" before you "+
			"repeat the payment under a new id.\n\n"+
			"Given the key of a hold, the command reports \"held\" or \"ended\", since placing a hold moves no money.\n\n"+
			lineIDHelp+
			"Exit codes: 0 committed, or a hold that was placed; 3 aborted, or no cluster knows the id; 4 unavailable; 5 the outcome is still "+
			"unknown, so try again later.",
		func(ctx context.Context, args []string) error {
			return settle(ctx, a, args[0], bank.Transfers.ResolveID, nil)
		})
}

// NewCancelCmd builds the command cancel.
func NewCancelCmd(a *app.App) *cobra.Command {
	return a.NewCommand("cancel ID", "Prevent a transfer from ever being applied",
		"This works even if no cluster has seen the id yet. It does not reverse a transfer that has already "+
			"committed.\n\n"+
			lineIDHelp+
			"A file with a cancelled id is refused, but a run that is already sending does not notice.\n\n"+
			"Exit codes: 0 every cluster has confirmed that no money will ever move under this id; 3 the transfer has "+
			"already committed; 5 a cluster has not confirmed the cancellation, so run the command again later.",
		func(ctx context.Context, args []string) error {
			return settle(ctx, a, args[0], bank.Transfers.CancelID, func(t *report.Transfer, r *client.Result) {
				switch t.Outcome {
				case client.Aborted: // the cancellation succeeded
					t.Error = nil
				case client.Committed:
					t.Error = &client.Error{Code: client.CodeRefused, Message: "too late to cancel: the transfer is committed", ID: t.ID}
				case client.Unknown:
					if !r.Unfit() && r.Cause != client.CauseDamaged {
						t.Error.Hint = "cancel it again: raftbank cancel " + cmdline.Word(cmp.Or(t.SentID, t.ID))
					}
				}
			})
		})
}

// settle runs Resolve or Cancel on an id and prints the outcome. judge, unless it is nil, adjusts
// the report first.
func settle(ctx context.Context, a *app.App, word string, do func(bank.Transfers, context.Context, bank.ID) (client.Result, error), judge func(*report.Transfer, *client.Result)) error {
	id, err := a.KnownID("transfer", word)
	err = mayBeLineID(err, word)
	t := report.Transfer{ID: word}
	if err == nil {
		t.ID, t.SentID = id.String(), sentID(word, id)
		var r client.Result
		hold := ""
		retried := false
		isLine := false
		r, err = app.Ask(ctx, a, func(c app.Backend) (client.Result, error) {
			r, err := do(app.TransfersOf(c), ctx, bank.ID{Text: word, Key: id})
			if r.Outcome != "" && r.Outcome != client.NotFound {
				t = PaymentOf(ctx, a, c, r, "")
				t.SentID = sentID(word, r.Transfer.ID)
				isLine = tellLine(ctx, a, c, bank.ID{Text: word, Key: id}, &r)
			}
			if r.Outcome == client.Aborted && tellRetry(ctx, a, c, r.Transfer.ID) {
				retried = true
				t.Detail = "a retry has paid the line, so do not pay it again. This first attempt was refused"
				t.Error.Message = "aborted: " + t.Detail
				t.Error.Hint = ""
			}
			if r.Transfer.From == 0 {
				hold = app.HoldStatus(ctx, c, word, id)
			}
			return r, err
		})
		switch {
		case r.Outcome != "" && r.Outcome != client.NotFound:
			if t.SentID != "" && r.Outcome == client.Unknown && !r.Unfit() && r.Cause != client.CauseDamaged {
				t.Error.Hint = "to find out, run: raftbank resolve " + cmdline.Word(t.SentID)
			}
			if judge != nil {
				judge(&t, &r)
			}
			if r.Hold != nil {
				return printResolvedHold(a, t, r.Hold)
			}
			if hold != "" {
				a.Notef("a hold also has the id %s and is not affected; to release it, run: raftbank hold release %s", word, cmdline.Word(word))
			} else if _, text := client.ParseID(word); text != nil && r.Transfer.From == 0 && r.Outcome == client.Aborted && !retried && !isLine {
				a.Notef("no transfer with the id %s was found. A transfer sent with an owner-restricted token has a different id: use the key shown in the statement", word)
			}
			return printTransfer(a, t)
		case hold != "":
			return a.Answer(&t, &t.Error, holdInstead(word, hold), nil)
		}
	}
	e := exit.From(err)
	if errors.Is(err, client.ErrNotFound) {
		typed := cmp.Or(t.SentID, t.ID)
		e = exit.Errorf(client.CodeRefused, "no cluster knows transfer %s: it was never sent, or has not arrived", typed).
			Hint("to make sure that it is never applied, run: raftbank cancel %s", cmdline.Word(typed))
	}
	e.Err.ID = t.ID
	if e.Code != exit.Usage && e.Code != exit.Refused {
		t.Outcome = client.Unknown
	}
	return a.Answer(&t, &t.Error, e, nil)
}

// holdInstead returns the error for a hold's id that was given as a transfer's.
func holdInstead(word, status string) *exit.Error {
	return exit.Errorf(client.CodeRefused, "%s is the id of a hold, not of a transfer; the hold's status is %s", word, status).Hint("to see the hold, run: raftbank hold show %s", cmdline.Word(word))
}

// isNumbered reports whether the words X Y AMT [+ X Y AMT]... name only numbered accounts.
func isNumbered(words []string) bool {
	for part := range slices.Chunk(words, 4) {
		p := payfile.Payment{From: part[0], To: part[1]}
		if !p.Founding() {
			return false
		}
	}
	return true
}
