package paycmd

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"math"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"raftbank/client"
	"raftbank/internal/bank"
	"raftbank/internal/client/clienthook"
	"raftbank/internal/frontend/cli/app"
	"raftbank/internal/frontend/cli/exit"
	"raftbank/internal/frontend/cli/output"
	"raftbank/internal/frontend/lists"
	"raftbank/internal/frontend/report"
	"raftbank/internal/text/cmdline"
)

// NewHoldCmd builds the command hold.
func NewHoldCmd(a *app.App) *cobra.Command {
	var id, forHow, until string
	var note client.Note
	var force, upTo bool
	cmd := a.NewCommand("hold X Y AMT", "Place, adjust, capture, release, extend and list holds",
		"\"raftbank hold X Y AMT\" sets aside AMT in account X for a later payment to account Y. The balance of X "+
			"does not change, but its available amount decreases, so the held money cannot be spent on anything else. "+
			"When the hold expires, whatever has not been captured becomes available again.\n\n"+
			"Exactly one of --for and --until is required. An account can have up to 1,024 active holds. Repeating "+
			"the command with the same --id does not place a second hold, and an id that another hold has is refused, "+
			"even if only the duration differs. If the hold has ended since, the outcome is ended, with exit code 0.\n\n"+
			"Use \"raftbank hold capture ID AMT\" to pay from the hold, \"raftbank hold release ID\" to end it early, "+
			"and \"raftbank hold extend ID\" to make it last longer. "+
			"Exit codes are the same as for \"raftbank transfer\".",
		func(ctx context.Context, args []string) error {
			end, lasts, err := endOf(a, forHow, until)
			if err != nil {
				return err
			}
			return placeHold(ctx, a, args, id, bank.HoldOrder{End: end, For: lasts, UpTo: upTo, Force: force, Note: note})
		})
	cmd.Example = "  raftbank hold user-42:eur hotel:eur 80.00 --for 7d --id booking-12"
	cmd.Flags().StringVar(&id, "id", "", "`ID` of the hold: 1 to 64 letters, digits and . _ - : @ (default: a generated id)")
	cmd.Flags().BoolVar(&upTo, "up-to", false, "hold as much of AMT as is available, if that is more than nothing")
	expiryFlags(cmd, &forHow, &until)
	noteFlags(cmd.Flags(), &note)
	forceFlag(cmd.Flags(), &force)

	var o captureOptions
	capture := a.NewCommand("capture ID AMT [ACCOUNT]", "Pay all or part of a hold",
		"Pays AMT from the hold ID to the payee of the hold, or to ACCOUNT if it is given. You can capture a hold "+
			"repeatedly until nothing is left, even if the payer's account has been frozen since the hold was placed. "+
			"The hold ends when nothing is left.\n\n"+
			"Put a name such as \"@fees\" in double quotes. PowerShell drops it otherwise, and the payee of the hold is then paid instead.\n\n"+
			"Further parts, such as a fee, can follow, each introduced by a +. Either the capture and all of these "+
			"parts take effect, or none does.\n\n"+
			"With --force, the amount is paid even if the hold is too small, has ended or does not exist, so --from and ACCOUNT "+
			"are required. --release-rest then also cancels a hold that has not been placed yet.\n\n"+
			conditionsHelp+
			"Exit codes are the same as for \"raftbank transfer\". With --release-rest, exit code 5 can also mean that "+
			"the capture committed but the release failed. In that case, do not capture again: run \"raftbank hold "+
			"release ID\".",
		func(ctx context.Context, args []string) error {
			return captureHold(ctx, a, args, o)
		})
	capture.Use += " [+ X Y AMT]..."
	capture.Args = func(_ *cobra.Command, args []string) error {
		own := slices.Index(append(slices.Clone(args), "+"), "+")
		switch rest := args[own:]; {
		case own < 2:
			return fmt.Errorf("missing %s", strings.Join([]string{"ID", "AMT"}[own:], " "))
		case own > 3:
			return fmt.Errorf("too many arguments: unexpected %q", strings.Join(args[3:own], " "))
		default:
			return checkExtraParts(rest)
		}
	}
	capture.Example = "  raftbank hold capture booking-12 62.00 --release-rest\n  raftbank hold capture booking-12 10.00 \"@fees\"\n" +
		"  raftbank hold capture booking-12 62.00 + hotel:eur \"@fees\" 1.30"
	capture.Flags().StringVar(&o.id, "id", "", "`ID` of the capture; reuse it to retry safely (default: a generated id)")
	capture.Flags().BoolVar(&o.release, "release-rest", false, "release the remainder of the hold after the capture")
	noteFlags(capture.Flags(), &o.note)
	effectiveDateFlag(capture.Flags(), &o.effectiveDate)
	payerFlag(capture, &o.payer)
	forceFlag(capture.Flags(), &o.force)
	addConditionFlag(a, capture.Flags(), &o.conditions)

	var payer string
	release := a.NewCommand("release ID", "End a hold and make the remainder available again",
		"The release waits for any captures that are in progress.",
		func(ctx context.Context, args []string) error {
			return showHold(ctx, a, args[0], payer, (*bank.Bank).ReleaseHold)
		})
	show := a.NewCommand("show ID", "Show a hold",
		"Shows the payer and payee, the amount and its adjustments, how much has been captured, how much is left, and when "+
			"the hold expires. The table format also lists the newest captures. "+
			"A hold that was declined or cancelled is shown too, with exit code 3.",
		func(ctx context.Context, args []string) error {
			if a.Format == output.Table {
				return showHold(ctx, a, args[0], payer, holdWithCaptures)
			}
			return showHold(ctx, a, args[0], payer, placedHold)
		})
	payerFlag(release, &payer)
	payerFlag(show, &payer)

	var incoming bool
	list := a.NewCommand("list ACCOUNT", "List an account's active holds",
		"Lists the holds of which ACCOUNT is the payer or, with --incoming, the payee. Holds are listed newest first. "+
			"Holds that have ended are omitted.",
		func(ctx context.Context, args []string) error { return listHolds(ctx, a, args[0], incoming) })
	list.Flags().BoolVar(&incoming, "incoming", false, "list the holds placed for ACCOUNT; every cluster must be available")
	list.Example = "  raftbank hold list user-42:eur\n  raftbank hold list hotel:eur --incoming"

	cmd.AddCommand(capture, release, newHoldExtendCmd(a), newHoldAdjustCmd(a), newHoldCancelCmd(a), show, list)
	return cmd
}

// captureOptions are the flags of "hold capture".
type captureOptions struct {
	conditions    []bank.Condition
	id            string
	payer         string
	release       bool
	force         bool
	note          client.Note
	effectiveDate string
}

func payerFlag(cmd *cobra.Command, payer *string) {
	cmd.Flags().StringVar(payer, "from", "", "the payer's `ACCOUNT`; required only if holds of several payers have this id")
}

func expiryFlags(cmd *cobra.Command, forHow, until *string) {
	cmd.Flags().StringVar(forHow, "for", "", "expire after `DURATION`, such as 12h or 7d")
	cmd.Flags().StringVar(until, "until", "", "expire at `TIME`, such as 2026-12-31T18:00:00Z; a date means the end of that day")
}

// endOf returns a hold's expiry from the values of --for and --until. lasts is the duration that
// --for gives, and 0 with --until.
func endOf(a *app.App, forHow, until string) (end time.Time, lasts time.Duration, err error) {
	const day = 24 * time.Hour
	switch {
	case (forHow == "") == (until == ""):
		return end, 0, exit.Usagef("specify exactly one of --for and --until, for example --for 7d or --until 2026-12-31")
	case until != "":
		end, err = a.ParseEnd(until)
		return end, 0, err
	}
	if days, ok := strings.CutSuffix(forHow, "d"); ok {
		if n, err := strconv.Atoi(days); err == nil && n > 0 {
			return a.Now().AddDate(0, 0, n), min(time.Duration(n), math.MaxInt64/day) * day, nil
		}
	}
	if lasts, err = time.ParseDuration(forHow); err != nil || lasts <= 0 {
		return end, 0, exit.Usagef("invalid --for %s: must be a positive duration, such as 12h or 7d", forHow)
	}
	return a.Now().Add(lasts), lasts, nil
}

func placeHold(ctx context.Context, a *app.App, args []string, word string, o bank.HoldOrder) (err error) {
	v := unsentReport(a, report.Transfer{ID: word, From: args[0], To: args[1], Amount: args[2]})
	o.Part = bank.Part{From: args[0], To: args[1], Amount: typedAmount(a, args[2])}
	if o.UpTo && o.Force {
		return a.Answer(&v, &v.Error, exit.Usagef("--up-to cannot be combined with --force"), nil)
	}
	if o.ID, err = a.AttemptID("hold", word); err != nil {
		return a.Answer(&v, &v.Error, err, nil)
	}
	c, done, err := a.Open(clienthook.Hook{})
	if err != nil {
		return err
	}
	defer done()
	b := bank.New(c, nil)
	if !o.End.After(a.Now()) { // an expiry in the past is valid only in a retry
		if _, err := b.Hold(ctx, app.Operator, bank.HoldRef{ID: o.ID.Key.String(), From: args[0]}); word == "" || errors.Is(err, client.ErrNoHold) {
			return a.Answer(&v, &v.Error, exit.Usagef("the hold's expiry time, %s, is in the past", a.TimeText(o.End)), nil)
		}
	}
	h, err := b.PlaceHold(ctx, app.Operator, o)
	if !wasSent(h.Result) || h.Result.Outcome == client.Unavailable && word != "" && o.For > 0 {
		return printUnsent(a, v, h.Result, unsent(err, word, "hold show"))
	}
	v = PaymentOf(ctx, a, c, *h.Result, word)
	if h.Result.Outcome != client.Committed {
		return printTransfer(a, v)
	}
	if a.Format != output.Table {
		if h.Status == "ended" { // "committed" would mean that the money is still held
			v.Outcome = client.Outcome(h.Status)
			v.Detail = "this hold was placed earlier and has ended; nothing is held"
		}
		return printTransfer(a, v)
	}
	// The hold may have been extended, or have ended, since the first request.
	suffix := " until " + a.TimeText(time.Unix(cmp.Or(h.Info.End, int64(h.Result.Transfer.UserData)), 0))
	if v.Requested != "" {
		suffix = " of the requested " + a.Money(v.Requested, h.Result.Transfer.Currency) + suffix
	}
	if h.Status == "ended" {
		suffix += ". It has ended"
	}
	noteResult(a, "HELD", &v)
	paymentLines(a, a.Out, &v, headline{verdict: "HELD", suffix: suffix, right: cmp.Or(v.SentID, a.IDs.Note(v.ID))})
	warnOtherText(a, &v)
	return nil
}

// printResolvedHold prints the result of resolving an id that is a hold's. Its outcome is the hold's
// status, because "committed" would mean that money has moved.
func printResolvedHold(a *app.App, t report.Transfer, h *client.HoldInfo) error {
	money := func(n string) string { return a.Money(n, client.Currency(h.Currency)) }
	t.Outcome = client.Outcome(h.Status)
	t.Detail = fmt.Sprintf("this is a hold, not a payment: %s was captured, and %s is held until %s", money(h.Captured), money(h.Rest), a.TimeText(time.Unix(h.End, 0)))
	if h.Status != "held" {
		t.Detail = fmt.Sprintf("this is a hold that has ended: %s was captured, and %s was returned", money(h.Captured), money(h.Rest))
	}
	if t.ID != h.ID {
		t.Detail = "this is an adjustment that was applied to hold " + h.ID
	}
	if t.Error != nil { // the command was cancel, and it failed
		t.Error.Message = "cannot cancel: " + t.Detail
		if h.Status == "held" {
			t.Error.Hint = "to end it, run: raftbank hold release " + h.ID
		}
	}
	if err := printTransfer(a, t); err != nil || a.Format != output.Table {
		return err
	}
	_, _ = fmt.Fprintf(a.Out, "  %s\n", t.Detail)
	return nil
}

func captureHold(ctx context.Context, a *app.App, args []string, o captureOptions) error {
	v := unsentReport(a, report.Transfer{ID: o.id, Amount: args[1]})
	also := slices.Index(append(slices.Clone(args), "+"), "+")
	parts := typedParts(a, args[also:], "", "a currency, so send it separately with raftbank transfer --currency")
	q := bank.CaptureOrder{Amount: typedAmount(a, args[1]), Parts: parts, ReleaseRest: o.release, Note: o.note, EffectiveDate: o.effectiveDate, Force: o.force}
	q.Conditions = o.conditions
	if also > 2 {
		q.To = args[2]
	}
	if o.force && (o.payer == "" || q.To == "") {
		return a.Answer(&v, &v.Error, exit.Usagef("--force requires --from and the payee's ACCOUNT, because the hold may not exist"), nil)
	}
	var err error
	if q.Hold, err = holdRef(a, args[0], o.payer); err == nil {
		q.ID, err = a.AttemptID("transfer", o.id)
	}
	if err != nil {
		return a.Answer(&v, &v.Error, err, nil)
	}
	c, done, err := a.Open(clienthook.Hook{})
	if err != nil {
		return err
	}
	defer done()
	p, err := bank.New(c, a.Recorder.ObserveRequest).Capture(ctx, app.Operator, q)
	if !wasSent(p.Result) {
		return printUnsent(a, v, p.Result, unsent(err, o.id, "resolve"))
	}
	v = withOtherReference(PaymentOf(ctx, a, c, *p.Result, o.id), err)
	if err := printTransfer(a, v); err != nil {
		return err
	}
	// An error at this point means that the capture committed, but releasing the remainder failed.
	// The error's own code, unavailable, would tell the user that nothing was paid.
	if err != nil {
		which := cmdline.Word(args[0])
		if o.payer != "" {
			which += " --from " + cmdline.Word(o.payer)
		}
		e := exit.Errorf(client.CodeUnknown, "the payment is committed, but the remainder may still be held: %v", err).
			Hint("Do not pay again; run: raftbank hold release %s", which)
		e.Printed = a.Format.IsJSON() // stdout already has its one JSON value
		if e.Printed {
			a.Tellf("%s. %s", e.Err.Message, e.Err.Hint)
		}
		return e
	}
	return nil
}

// holdRef reads the id of a hold that was placed before.
func holdRef(a *app.App, word, payer string) (bank.HoldRef, error) {
	key, err := a.KnownID("hold", word)
	return bank.HoldRef{ID: cmp.Or(sentID(word, key), key.String()), From: payer}, err
}

// showHold runs do on the hold whose id is word, and prints the resulting hold.
func showHold(ctx context.Context, a *app.App, word, payer string, do func(*bank.Bank, context.Context, bank.Caller, bank.HoldRef) (bank.Hold, error)) error {
	var v report.Hold
	v.ID = word
	var h bank.Hold
	ref, err := holdRef(a, word, payer)
	if err == nil {
		h, err = app.Ask(ctx, a, func(c app.Backend) (bank.Hold, error) { return do(bank.New(c, nil), ctx, app.Operator, ref) })
	}
	if errors.Is(err, client.ErrHoldAmbiguous) {
		err = holdAmbiguous(err)
	}
	if err != nil && h.Key == "" {
		return a.Answer(&v, &v.Error, err, nil)
	}
	v.ListedHold = listedHold(&h)
	v.Adjustments, v.MoreAdjustments = h.Adjustments, h.MoreAdjustments
	return a.Answer(&v, &v.Error, err, func(w io.Writer) {
		if a.Format == output.Table && !h.Info.Placed() && h.Info.From == "" {
			printUnstoredHold(a, w, &h)
			return
		}
		holdTable(a, w, []bank.Hold{h})
		if a.Format == output.Table {
			printHoldStory(a, w, &h)
		}
	})
}

// printUnstoredHold prints a hold of which the bank has only the id and the refusal. Its row in the
// table would have no accounts, and zeros that look like amounts.
func printUnstoredHold(a *app.App, w io.Writer, h *bank.Hold) {
	_, _ = fmt.Fprintf(w, "  hold %s was %s at %s\n", h.ID, h.Status, a.TimeText(h.RefusedAt.Local()))
	printHoldStory(a, w, h)
	_, _ = fmt.Fprintln(w, "  the bank has not stored its accounts or its amount, because the request reached no account")
}

// listedHold converts a hold for JSON output, with the names of its accounts.
func listedHold(h *bank.Hold) report.ListedHold {
	v := report.ListedHold{HoldInfo: h.Info, UUID: h.UUID}
	v.From, v.To = h.From, h.To
	return v
}

func holdAmbiguous(err error) *exit.Error {
	return exit.Errorf(client.CodeRefused, "%v with --from ACCOUNT", err)
}

func listHolds(ctx context.Context, a *app.App, word string, incoming bool) error {
	v := report.Holds{Account: word}
	holds, err := app.Ask(ctx, a, func(c app.Backend) (all []bank.Hold, err error) {
		b := bank.New(c, nil)
		account, err := app.FindAccount(ctx, c, word)
		if err == nil && incoming {
			return incomingHolds(ctx, b, word)
		}
		if err == nil && account.OfBank() {
			err = exit.Usagef("%s is a company account: only customer accounts can have holds", word)
		}
		for more := true; more && err == nil; more = v.Next != 0 {
			var page []bank.Hold
			page, v.Next, err = b.Holds(ctx, app.Operator, word, v.Next)
			all = append(all, page...)
		}
		return all, err
	})
	for _, h := range holds {
		v.Holds = append(v.Holds, listedHold(&h))
	}
	if err != nil {
		return a.Answer(&v, &v.Error, err, nil)
	}
	return a.Answer(&v, &v.Error, nil, func(w io.Writer) {
		if len(holds) == 0 && a.Format == output.Table {
			text := word + " has no active holds as a payer. For those that it may capture, add --incoming"
			if incoming {
				text = "there are no active holds for " + word
			}
			_, _ = fmt.Fprintln(w, "  "+text)
			return
		}
		holdTable(a, w, holds)
	})
}

// incomingHolds returns all active holds for a payee.
func incomingHolds(ctx context.Context, b *bank.Bank, payee string) (all []bank.Hold, err error) {
	for q := (client.IncomingQuery{}); ; {
		page, next, err := b.IncomingHolds(ctx, app.Operator, payee, q)
		if err != nil {
			return nil, err
		}
		all, q.After = append(all, page...), next
		if next == "" {
			return all, nil
		}
	}
}

func holdTable(a *app.App, w io.Writer, holds []bank.Hold) {
	columns := lists.ActiveHolds.Command
	if a.Format == output.Table {
		columns = strings.Fields("from to #amount #captured #rest currency status ended_by until id")
	}
	rows := make([][]string, len(holds))
	for i, h := range holds {
		row := a.ListFormat().Hold(&h)
		row["id"] = h.Key // sent_id has the sender's text id
		if a.Format == output.Table {
			row["until"] = a.TimeText(h.ExpiresAt.Local())
			if h.Status == "held" { // the usual case needs no word
				delete(row, "status")
			}
		}
		rows[i] = columns.Cells(row)
	}
	a.Grid(w, columns.String(), "id currency", rows)
}
