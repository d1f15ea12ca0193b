package cli

import (
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"raftbank/client"
	"raftbank/internal/client/clienthook"
	"raftbank/internal/frontend/cli/exit"
	"raftbank/internal/frontend/report"
	"raftbank/internal/text/safetext"
)

// refundOptions are the flags of refund and reverse.
type refundOptions struct {
	id, payer string
	note      client.Note
}

func (o *refundOptions) addTo(cmd *cobra.Command) {
	cmd.Flags().StringVar(&o.id, "id", "", "`ID` of the refund; reuse it to retry safely (default: a generated id)")
	cmd.Flags().StringVar(&o.payer, "from", "", "the payer's `ACCOUNT`, or the payee's if a bank-owned account paid; needed only if several payments have the id")
	noteFlags(cmd.Flags(), &o.note)
}

func newRefundCmd(a *App) *cobra.Command {
	var o refundOptions
	cmd := a.newCommand("refund PAYMENT AMT", "Pay back all or part of a payment",
		"PAYMENT is the id of a committed transfer or capture. Its refunds never add up to more than was paid, even if "+
			"several run at once. \"raftbank get-transfer PAYMENT\" shows them, and what is left.\n\n"+
			"AMT is what the payer gets back, or \"all\" for everything that is left, as with \"raftbank reverse\". "+
			"If the payment has several parts, each of them, such as a fee, is refunded in "+
			"proportion to what is left of it. To choose the amounts yourself, give one for each part, with 0 for a part "+
			"that is not refunded. A payment in several currencies can only be refunded whole.\n\n"+
			"A refund is a transfer with its own id. Repeating it with the same --id returns the first outcome, and the "+
			"same id with another amount is refused.\n\n"+
			"Exit codes are the same as for \"raftbank transfer\".",
		func(ctx context.Context, args []string) error { return a.runRefund(ctx, args[0], args[1:], o) })
	cmd.Use += " [AMT]..."
	cmd.Args = func(_ *cobra.Command, args []string) error {
		if len(args) < 2 {
			return fmt.Errorf("missing %s", strings.Join([]string{"PAYMENT", "AMT"}[len(args):], " "))
		}
		return nil
	}
	cmd.Example = "  raftbank refund order-4711:1 12.50 --id order-4711:refund-1 --reference \"damaged book\"\n" +
		"  raftbank refund order-4711:1 12.50 0    # the shop refunds, and the fee is kept"
	o.addTo(cmd)
	return cmd
}

func newReverseCmd(a *App) *cobra.Command {
	var o refundOptions
	cmd := a.newCommand("reverse PAYMENT", "Pay back what is left of a payment",
		"Refunds everything that earlier refunds have left of each part of PAYMENT. Repeating the command with the same "+
			"--id reports what it paid back the first time. If nothing is left, it is refused.\n\n"+
			"Exit codes are the same as for \"raftbank transfer\".",
		func(ctx context.Context, args []string) error { return a.runRefund(ctx, args[0], []string{"all"}, o) })
	cmd.Example = "  raftbank reverse order-4712:1 --id order-4712:undo"
	o.addTo(cmd)
	return cmd
}

// runRefund carries out one refund and prints its outcome.
func (a *App) runRefund(ctx context.Context, payment string, amounts []string, o refundOptions) error {
	v, q := report.Transfer{ID: o.id}, client.Refund{Note: o.note}
	var err error
	if q.ID, err = a.namedID("transfer", o.id, &q.Note); err == nil {
		q.Payment, err = a.knownID("transfer", payment)
	}
	if err != nil {
		return a.answer(&v, &v.Error, err, nil)
	}
	c, done, err := a.open(clienthook.Hook{})
	if err != nil {
		return err
	}
	defer done()
	defer a.tellWaiting(ctx, c)()
	var result client.Result
	if err = a.completeRefund(ctx, c, &q, o.payer, amounts); err == nil {
		result, err = c.Refund(ctx, q)
	}
	if result.Transfer.From != 0 { // it was sent
		a.Recorder.Observe(result)
		return a.printTransfer(a.paymentOf(ctx, c, result, o.id))
	}
	v.ID, v.SentID, v.RefundOf = q.ID.String(), sentID(o.id, q.ID), q.Payment.String()
	err = refuseID(ctx, c, q.ID, o.id, err)
	switch e := (*client.Error)(nil); {
	case errors.Is(err, client.ErrPaymentAmbiguous):
		err = exit.From(err).Hint("add --from ACCOUNT")
	case errors.Is(err, client.ErrUnavailable):
		v.Outcome = client.Unavailable
	case errors.As(err, &e) && e.Reason != "":
		v.Outcome, v.Reason = client.Aborted, e.Reason
	}
	return a.answer(&v, &v.Error, unsent(err, o.id, "resolve"), nil)
}

// completeRefund adds the payer and the amounts to a refund, as the user typed them.
func (a *App) completeRefund(ctx context.Context, c backend, q *client.Refund, payer string, amounts []string) (err error) {
	if payer != "" {
		if q.From, err = a.accountOf(ctx, c, payer); err != nil {
			return err
		}
	}
	if q.All = len(amounts) == 1 && isAll(amounts[0]); q.All {
		return nil
	}
	paid, err := c.Refunds(ctx, client.RefundQuery{Payment: q.Payment, From: q.From, Refund: q.ID}) // for its currencies
	if err != nil {
		return err
	}
	if len(amounts) == 1 {
		first := slices.IndexFunc(paid.Parts, func(p client.Part) bool { return !p.Customer().OfBank() })
		if q.Amount, err = a.parseMoney(amounts[0], paid.Parts[first].Currency); err == nil && q.Amount.IsZero() {
			err = exit.Usagef("invalid amount %q: must be positive", amounts[0])
		}
		return err
	}
	q.Amounts = make([]client.Amount, len(amounts))
	for i := range min(len(amounts), len(paid.Parts)) { // the client reports a wrong number
		if q.Amounts[i], err = a.parseMoney(amounts[i], paid.Parts[i].Currency); err != nil {
			return err
		}
	}
	return nil
}

// refundsTimeout bounds how long get-transfer waits for a payment's refunds.
const refundsTimeout = 5 * time.Second

// refundsOf reads the refunds of a committed payment. It returns nothing for any other transfer, and
// for servers of version 0.2.0.
func refundsOf(ctx context.Context, c backend, id client.ID, t *client.TransferRecord) (out report.Refunds) {
	if t.Outcome != client.Committed || t.RefundOf != "" || len(t.Parts) == 0 {
		return out
	}
	ctx, cancel := context.WithTimeout(ctx, refundsTimeout)
	defer cancel()
	all, err := c.Refunds(ctx, client.RefundQuery{Payment: id, From: t.Parts[0].Customer()})
	out.Refunded, out.Refundable, out.RefundsUnknown = all.Refunded, all.Refundable, errors.Is(err, client.ErrUnavailable)
	for _, r := range all.Refunds {
		out.Refunds = append(out.Refunds, report.Refund{
			ID: r.ID.String(), SentID: sentID(r.Note.ID, r.ID), Outcome: r.Outcome, CommittedAt: r.CommittedAt, Amounts: r.Amounts, Reference: r.Note.Reference,
		})
	}
	return out
}

// refundLines prints a payment's refunds and what is left of its parts, for people.
func (a *App) refundLines(w io.Writer, parts []report.Part, all *report.Refunds) {
	list := func(amounts []client.Amount) string {
		words := make([]string, len(amounts))
		for i, amount := range amounts {
			words[i] = a.money(amount.String(), client.Currency(parts[i].Currency))
		}
		return strings.Join(words, ", ")
	}
	for _, r := range all.Refunds {
		when := "in progress"
		if r.Outcome == client.Committed {
			when = "at " + a.clockText(r.CommittedAt.UnixNano())
		}
		line := fmt.Sprintf("  refund %s of %s %s  %s", r.Name(), list(r.Amounts), when, safetext.Escape(r.Reference))
		_, _ = fmt.Fprintln(w, strings.TrimRight(line, " "))
	}
	if len(all.Refunds) > 0 {
		_, _ = fmt.Fprintf(w, "  left to refund: %s\n", list(all.Refundable))
	}
}

// refundRows returns a row of get-transfer for each part of each refund of a payment.
func (a *App) refundRows(v *transferRecord) (rows [][]string) {
	for _, r := range v.Refunds.Refunds {
		for i, amount := range r.Amounts {
			if p := v.shown.Parts[i]; !amount.IsZero() {
				money := a.decimals(amount.String(), client.Currency(p.Currency))
				rows = append(rows, []string{"", "refund", "", "", "", p.To, p.From, money, string(r.Outcome), "", "", "", r.Name(), v.ID})
			}
		}
	}
	return rows
}
