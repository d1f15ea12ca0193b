package paycmd

import (
	"context"
	"errors"
	"fmt"
	"io"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"raftbank/client"
	"raftbank/internal/bank"
	"raftbank/internal/client/clienthook"
	"raftbank/internal/frontend/cli/app"
	"raftbank/internal/frontend/cli/exit"
	"raftbank/internal/frontend/lists"
	"raftbank/internal/frontend/report"
	"raftbank/internal/text/cmdline"
	"raftbank/internal/text/safetext"
)

// RefundOptions are the flags of refund and reverse.
type RefundOptions struct {
	id, Payer string
	Note      client.Note
	Terms     bank.Terms
	total     bool // --total, which reverse does not have

	conditions       []bank.Condition
	companyParts     bool
	companyPartsFlag *pflag.Flag
}

// AddTo defines the options as flags of a command.
func (o *RefundOptions) AddTo(a *app.App, cmd *cobra.Command) {
	cmd.Flags().StringVar(&o.id, "id", "", "`ID` of the refund; reuse it to retry safely (default: a generated id)")
	cmd.Flags().StringVar(&o.Payer, "from", "", "the payer's `ACCOUNT`, or the payee's if a company account paid; needed only if several payments have the id")
	cmd.Flags().BoolVar(&o.companyParts, "company-parts", false, "also pay back the parts between two company accounts; --company-parts=false leaves them")
	o.companyPartsFlag = cmd.Flag("company-parts")
	noteFlags(cmd.Flags(), &o.Note)
	termsFlags(cmd.Flags(), &o.Terms)
	addConditionFlag(a, cmd.Flags(), &o.conditions)
}

// NewRefundCmd builds the command refund.
func NewRefundCmd(a *app.App) *cobra.Command {
	var o RefundOptions
	cmd := a.NewCommand("refund PAYMENT AMT", "Pay back all or part of a payment",
		"PAYMENT is the id of a committed transfer or capture. Its refunds never add up to more than was paid, even if "+
			"several run at once. \"raftbank get-transfer PAYMENT\" shows them, and what is left.\n\n"+
			"AMT is what the owner who paid gets back, or \"all\" for everything that is left, as with \"raftbank reverse\". "+
			"Every other part, such as a fee, is refunded in proportion. If several owners paid, add --total to divide AMT "+
			"among them. Without --total, AMT is what the payer of the first part gets back. That payer must then have paid more than any other, "+
			"and the refund must not include a part between company accounts.\n\n"+
			"To choose the amounts yourself, give one for each part, with 0 for a part "+
			"that is not refunded. A payment in several currencies can only be refunded whole. "+
			"If the payment has parts between two company accounts beside others, choose with --company-parts or --company-parts=false whether they go back too. "+
			"If your token may not refund them, they stay.\n\n"+
			conditionsHelp+
			"A refund is a transfer with its own id. Repeating it with the same --id returns the first outcome, and the "+
			"same id with another amount is refused.\n\n"+
			"Exit codes are the same as for \"raftbank transfer\".",
		func(ctx context.Context, args []string) error { return RunRefund(ctx, a, args[0], args[1:], o) })
	cmd.Use += " [AMT]..."
	cmd.Args = func(_ *cobra.Command, args []string) error {
		if len(args) < 2 {
			return fmt.Errorf("missing %s", strings.Join([]string{"PAYMENT", "AMT"}[len(args):], " "))
		}
		if o.total && len(args) > 2 {
			return errors.New("--total takes one amount, not one for each part")
		}
		return nil
	}
	cmd.Example = "  raftbank refund order-4711:1 12.50 --id refund-1 --reference \"damaged book\"\n" +
		"  # the shop refunds, and the fee is kept\n  raftbank refund order-4711:1 12.50 0\n" +
		"  # a customer and a platform's coupon paid together\n  raftbank refund order-4713:1 10 --total"
	o.AddTo(a, cmd)
	cmd.Flags().BoolVar(&o.total, "total", false, "AMT is what all owners who paid get back together")
	return cmd
}

// RunRefund carries out one refund and prints its outcome.
func RunRefund(ctx context.Context, a *app.App, payment string, amounts []string, o RefundOptions) error {
	v, q := report.Transfer{ID: o.id}, bank.RefundOrder{From: o.Payer, Note: o.Note, Terms: o.Terms, Conditions: o.conditions}
	if o.companyPartsFlag.Changed {
		q.CompanyParts = &o.companyParts
	}
	var key client.ID
	var err error
	if q.ID, err = a.AttemptID("transfer", o.id); err == nil {
		key, err = a.KnownID("transfer", payment)
	}
	if err != nil {
		return a.Answer(&v, &v.Error, err, nil)
	}
	q.Payment = key.String()
	if len(amounts) == 1 {
		q.Amount = positive(amounts[0], amountOrAll(a, amounts[0]))
		if o.total {
			q.Amount, q.Total = bank.Amount{}, q.Amount
		}
	} else {
		for _, word := range amounts {
			q.Amounts = append(q.Amounts, typedAmount(a, word))
		}
	}
	c, done, err := a.Open(clienthook.Hook{})
	if err != nil {
		return err
	}
	defer done()
	defer a.TellWaiting(ctx, c)()
	p, err := bank.New(c, a.Recorder.ObserveRequest).Refund(ctx, app.Operator, q)
	if wasSent(p.Result) {
		v = withOtherReference(PaymentOf(ctx, a, c, *p.Result, o.id), err)
		v.NotRefunded = reportParts(p.NotRefunded)
		v.CompanyAmounts = p.CompanyAmounts
		v.DatedBeforePayment = p.DatedBeforePayment
		err = printTransfer(a, v)
		if v.NotRefunded != nil && !a.Format.IsJSON() {
			a.Tellf("the refund has left out the parts between the company accounts: %s. %s",
				strings.Join(partTexts(a, v.NotRefunded), ", "), o.companyAdvice(a, payment, p.Result))
		}
		if v.DatedBeforePayment != "" && !a.Format.IsJSON() {
			a.Tellf("warning: the refund counts on %s, which is before its payment on %s", o.Terms.EffectiveDate, v.DatedBeforePayment)
		}
		return err
	}
	if errors.Is(err, client.ErrRefused) || errors.Is(err, client.ErrIDConflict) {
		tellRetry(ctx, a, c, key)
	}
	v.RefundOf = q.Payment
	if o.id != "" {
		v.ID, v.SentID = q.ID.Key.String(), sentID(o.id, q.ID.Key)
	}
	return printUnsent(a, v, p.Result, unsent(adviseLineKey(ctx, c, payment, err), o.id, "resolve"))
}

// companyAdvice returns the advice for a refund that left out the payment's company parts, which
// are the parts between two company accounts. It suggests a second refund that pays back those
// parts in the same proportion. That command pays no customer, and has an id so that it is safe to
// repeat.
func (o *RefundOptions) companyAdvice(a *app.App, payment string, r *client.Result) string {
	if r.CompanyAmounts == nil {
		return "No share of them is due for this refund"
	}
	if strings.HasPrefix(payment, "-") {
		payment = r.RefundOf.String()
	}
	words := []string{cmdline.Word(payment)}
	// CompanyAmounts has an amount for every part of the payment, but NotRefunded lists only the
	// parts that were left out. Pairing the non-zero amounts with those parts gives the right
	// currency: either the payment has only one currency, or it is refunded whole, and then every
	// part that was left out has a non-zero amount.
	parts := r.NotRefunded
	for _, share := range r.CompanyAmounts {
		word := "0"
		if !share.IsZero() {
			word = a.Decimals(share.String(), parts[0].Currency)
			parts = parts[1:]
		}
		words = append(words, word)
	}
	if o.Payer != "" {
		words = append(words, "--from", cmdline.Word(o.Payer))
	}
	return "To pay back the share of them that is due, run: " +
		a.Command("refund %s --id %s:company%s", strings.Join(words, " "), r.Transfer.ID, TermsWords(bank.Terms{EffectiveDate: o.Terms.EffectiveDate}))
}

// positive makes a decimal amount of zero a usage error.
func positive(word string, amount bank.Amount) bank.Amount {
	if parse := amount.Decimal; parse != nil {
		amount.Decimal = func(currency client.Currency) (client.Amount, error) {
			units, err := parse(currency)
			if err == nil && units.IsZero() {
				err = exit.Usagef("invalid amount %q: must be positive", word)
			}
			return units, err
		}
	}
	return amount
}

// refundsOf converts the refunds in a payment's trace for printing.
func refundsOf(t *bank.Trace) report.Refunds {
	all := &t.Refunds
	out := report.Refunds{Refunded: all.Refunded, Refundable: all.Refundable, WithCompanyParts: all.WithCompanyParts, RefundsUnknown: t.Refunds.Unknown}
	for _, r := range all.Refunds {
		out.Refunds = append(out.Refunds, report.Refund{
			ID: r.Key.String(), SentID: sentID(r.ID, r.Key), UUID: r.UUID, Outcome: r.Status, CommittedAt: r.CommittedAt,
			Amounts: r.Amounts, Parts: r.Parts, Details: r.Details,
		})
	}
	return out
}

// refundLines prints a payment's refunds and what is left of its parts, in the table format.
func refundLines(a *app.App, w io.Writer, parts []report.Part, all *report.Refunds) {
	list := func(amounts []client.Amount) string {
		words := make([]string, len(amounts))
		for i, amount := range amounts {
			words[i] = a.Money(amount.String(), client.Currency(parts[i].Currency))
		}
		return strings.Join(words, ", ")
	}
	for _, r := range all.Refunds {
		when := "in progress"
		if r.Outcome == client.Committed {
			when = "at " + a.ClockText(r.CommittedAt.UnixNano())
		}
		line := fmt.Sprintf("  refund %s of %s %s  %s", r.Name(), list(r.Amounts), when, safetext.Escape(r.Reference))
		_, _ = fmt.Fprintln(w, strings.TrimRight(line, " "))
	}
	if len(all.Refunds) > 0 {
		_, _ = fmt.Fprintf(w, "  left to refund: %s\n", list(all.Refundable))
		if all.WithCompanyParts != nil {
			_, _ = fmt.Fprintf(w, "  with --company-parts: %s\n", list(all.WithCompanyParts))
		}
	}
}

// refundRows returns the rows that get-transfer prints for a payment's refunds. Each refund has a
// row for every part of which it pays back a non-zero amount.
func refundRows(a *app.App, v *transferRecord) (rows []lists.Row) {
	for _, r := range v.Refunds.Refunds {
		for i, amount := range r.Amounts {
			p := v.shown.Parts[i]
			if !amount.IsZero() {
				money := a.Decimals(amount.String(), client.Currency(p.Currency))
				row := lists.Row{"cluster": "refund", "from": p.To, "to": p.From, "amount": money, "currency": p.Currency,
					"outcome": string(r.Outcome), "refund": r.Name(), "refund_of": v.ID, "key": r.ID, "sent_id": r.SentID, "uuid": r.UUID}
				rows = append(rows, row.WithDetails(&r.Details))
			}
		}
	}
	return rows
}
