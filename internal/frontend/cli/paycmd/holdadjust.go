package paycmd

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"raftbank/client"
	"raftbank/internal/bank"
	"raftbank/internal/client/clienthook"
	"raftbank/internal/frontend/cli/app"
	"raftbank/internal/frontend/cli/exit"
	"raftbank/internal/frontend/cli/output"
	"raftbank/internal/frontend/lists"
	"raftbank/internal/frontend/report"
	"raftbank/internal/text/human"
	"raftbank/internal/text/safetext"
)

// holdAdjustment is the command "hold adjust" with its flags.
type holdAdjustment struct {
	app                *app.App
	id, payer          string
	increase, decrease string
	force              bool
	note               client.Note
}

func newHoldAdjustCmd(a *app.App) *cobra.Command {
	h := holdAdjustment{app: a}
	cmd := a.NewCommand("adjust ID", "Increase or decrease a hold",
		"Exactly one of --increase and --decrease is required. A refused increase leaves the hold as it was. "+
			"A decrease of all that is left or more ends the hold.\n\n"+
			"Exit codes are the same as for \"raftbank transfer\". Exit code 4 also means that the hold has not been "+
			"placed yet: repeat the command with the same --id.", h.run)
	cmd.Example = "  raftbank hold adjust booking-12 --increase 15.00 --id booking-12:minibar"
	f := cmd.Flags()
	f.StringVar(&h.id, "id", "", "`ID` of the adjustment; reuse it to retry safely (default: a generated id)")
	f.StringVar(&h.increase, "increase", "", "set aside `AMT` more")
	f.StringVar(&h.decrease, "decrease", "", "give back up to `AMT`")
	forceFlag(f, &h.force)
	noteFlags(f, &h.note)
	payerFlag(cmd, &h.payer)
	return cmd
}

func (h *holdAdjustment) order(hold string) (o bank.AdjustmentOrder, err error) {
	switch {
	case (h.increase == "") == (h.decrease == ""):
		return o, exit.Usagef("specify exactly one of --increase and --decrease")
	case h.force && h.decrease != "":
		return o, exit.Usagef("--force requires --increase")
	}
	o = bank.AdjustmentOrder{Amount: typedAmount(h.app, cmp.Or(h.increase, h.decrease)), Decrease: h.decrease != "", Force: h.force, Note: h.note}
	if o.Hold, err = holdRef(h.app, hold, h.payer); err == nil {
		o.ID, err = h.app.AttemptID("transfer", h.id)
	}
	return o, err
}

func (h *holdAdjustment) run(ctx context.Context, args []string) error {
	a, v := h.app, report.Transfer{ID: h.id, Amount: cmp.Or(h.increase, h.decrease)}
	o, err := h.order(args[0])
	if err != nil {
		return a.Answer(&v, &v.Error, err, nil)
	}
	c, done, err := a.Open(clienthook.Hook{})
	if err != nil {
		return err
	}
	defer done()
	adjusted, err := bank.New(c, nil).AdjustHold(ctx, app.Operator, o)
	if !wasSent(adjusted.Result) {
		return printUnsent(a, unsentReport(a, v), adjusted.Result, unsent(err, h.id, "resolve"))
	}
	v = PaymentOf(ctx, a, c, *adjusted.Result, h.id)
	if err != nil || a.Format != output.Table {
		return printTransfer(a, v)
	}
	verdict := "INCREASED"
	if o.Decrease {
		verdict = "DECREASED"
	}
	noteResult(a, verdict, &v)
	paymentLines(a, a.Out, &v, headline{verdict: verdict, right: cmp.Or(v.SentID, a.IDs.Note(v.ID))})
	warnOtherText(a, &v)
	return nil
}

func newHoldCancelCmd(a *app.App) *cobra.Command {
	var payer string
	cmd := a.NewCommand("cancel ID", "Release a hold, or refuse it when it arrives",
		"Makes sure that the payer has nothing held under ID, now or later. Unlike \"raftbank hold release\", it also "+
			"succeeds if the hold has not been placed yet, and then uses up the id.",
		func(ctx context.Context, args []string) error {
			if payer == "" {
				return exit.Usagef("--from is required, because the hold may not exist")
			}
			return showHold(ctx, a, args[0], payer, (*bank.Bank).CancelHold)
		})
	cmd.Example = "  raftbank hold cancel booking-12 --from user-42:eur"
	cmd.Flags().StringVar(&payer, "from", "", "the payer's `ACCOUNT` (required)")
	return cmd
}

// KeepPayersNamedLikeCommands lets "hold cancel Y AMT --for 1h" place a hold on the account "cancel",
// as it did before that subcommand and "adjust" existed. Neither of them takes an expiry.
func KeepPayersNamedLikeCommands(root *cobra.Command, args []string) {
	cmd, rest, err := root.Find(args)
	if err != nil || !slices.Contains([]string{"raftbank hold adjust", "raftbank hold cancel"}, cmd.CommandPath()) {
		return
	}
	hasExpiry := slices.ContainsFunc(rest, func(arg string) bool {
		flag, _, _ := strings.Cut(arg, "=")
		return flag == "--for" || flag == "--until"
	})
	if hasExpiry {
		cmd.Parent().RemoveCommand(cmd)
	}
}

// placedHold is Bank.HoldDetails for "hold show". Scripts rely on its exit code to tell whether a
// hold was placed, so it also returns an error for a hold that was never placed.
func placedHold(b *bank.Bank, ctx context.Context, who bank.Caller, ref bank.HoldRef) (bank.Hold, error) {
	h, err := b.HoldDetails(ctx, who, ref)
	if err == nil && !h.Info.Placed() {
		err = &client.Error{Code: client.CodeRefused, Reason: client.ReasonNoHold, Phase: "route",
			Message: fmt.Sprintf("hold %s was %s, so nothing was held", ref.ID, h.Status)}
	}
	return h, err
}

// shownCapturesMax is how many of a hold's newest captures "hold show" lists.
const shownCapturesMax = 20

// holdWithCaptures is placedHold with the committed captures, if the search index can supply them.
func holdWithCaptures(b *bank.Bank, ctx context.Context, who bank.Caller, ref bank.HoldRef) (bank.Hold, error) {
	h, err := placedHold(b, ctx, who, ref)
	if err != nil {
		return h, err
	}
	q := client.SearchQuery{Hold: h.Key, Account: h.Info.Payer(), Limit: shownCapturesMax}
	if found, err := b.Search(ctx, who, bank.Search{SearchQuery: q}); err == nil {
		h.Captures = slices.DeleteFunc(found.Items, func(p bank.Payment) bool { return p.Status != client.Committed })
		h.MoreCaptures = found.Next
	}
	return h, nil
}

// printHoldStory prints the details of a hold that its table has no columns for, such as its actor,
// its adjustments and its captures.
func printHoldStory(a *app.App, w io.Writer, h *bank.Hold) {
	money := func(n string) string { return a.Money(n, client.Currency(h.Currency)) }
	line := func(text, reference string) {
		if reference != "" {
			text += ": " + safetext.Escape(reference)
		}
		_, _ = fmt.Fprintln(w, "  "+text)
	}
	if !h.Actor.IsZero() {
		line("sent by "+safetext.Escape(h.Actor.String()), "")
	}
	if h.Requested != "" {
		line("requested "+money(h.Requested), h.Reference)
	}
	if h.Status == client.HoldDeclined {
		line("declined: "+human.Words(string(h.Reason)), "")
	}
	if h.MoreAdjustments {
		line("earlier adjustments are in the payer's statement", "")
	}
	for _, x := range h.Adjustments {
		change := "increased by " + money(x.Increase.String())
		if x.Increase.IsZero() {
			change = "decreased by " + money(x.Decrease.String())
		}
		line(fmt.Sprintf("%s  %s (%s)%s", a.TimeText(x.AdjustedAt.Local()), output.WithMarks(change, false, x.Forced), x.ID, lists.ByActor(x.Actor)), x.Reference)
	}
	for _, x := range slices.Backward(h.Captures) {
		capture := output.WithMarks("capture of "+money(x.Parts[0].Amount.Units.String()), false, x.Forced)
		line(fmt.Sprintf("%s  %s (%s)%s", a.TimeText(x.CommittedAt.Local()), capture, x.ID, lists.ByActor(x.Actor)), x.Reference)
	}
	if !h.EndActor.IsZero() {
		line("ended by "+safetext.Escape(h.EndActor.String()), "")
	}
	if slices.ContainsFunc(h.Captures, func(x bank.Payment) bool { return x.Forced }) {
		line("captured counts only what the hold covered; a forced capture is paid in full", "")
	}
	if h.MoreCaptures != "" || len(h.Captures) == 0 && h.Captured != "0" {
		line("to list all captures, run: "+a.Command("find --hold %s --account %s", h.Key, h.From), "")
	}
}
