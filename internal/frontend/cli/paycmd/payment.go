package paycmd

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/spf13/pflag"

	"raftbank/client"
	"raftbank/internal/bank"
	"raftbank/internal/client/clienthook"
	"raftbank/internal/core/shard"
	"raftbank/internal/frontend/cli/app"
	"raftbank/internal/frontend/cli/exit"
	"raftbank/internal/frontend/cli/output"
	"raftbank/internal/frontend/report"
	"raftbank/internal/serverapi/errcode"
	"raftbank/internal/support/platform"
	"raftbank/internal/text/cmdline"
	"raftbank/internal/text/human"
)

// isSimple reports whether a transfer can be sent without any lookup: it has one part, between
// founding accounts, in whole units, with no text, terms or conditions.
func isSimple(a *app.App, t *transferArgs) bool {
	if t.Terms != (bank.Terms{}) || t.Conditions != nil || !a.WholeUnits() {
		return false
	}
	for _, word := range []string{t.From, t.To} {
		account, err := client.ParseAccount(word)
		if err == nil && account.Opened() || shard.IsName(word) {
			return false
		}
	}
	if _, err := client.ParseID(t.ID); t.ID != "" && err != nil && !app.Dotted(t.ID) {
		return false
	}
	return len(t.Also) == 0 && !isAll(t.Amount) && !strings.Contains(t.Amount, ".") && t.Currency == "" && t.Note.Reference == "" && t.Note.Date == "" && t.Note.Metadata == nil
}

// isAll reports whether a typed amount means everything available.
func isAll(amount string) bool { return strings.EqualFold(amount, "all") }

// noteFlags adds the flags --reference, --date and --metadata.
func noteFlags(f *pflag.FlagSet, n *client.Note) {
	f.StringVar(&n.Reference, "reference", "", fmt.Sprintf("reference `TEXT` shown in statements, at most %d characters", client.MaxReference))
	f.StringVar(&n.Date, "date", "", "value `DATE` stored with the operation, such as 2026-12-31")
	app.MetadataVar(f, &n.Metadata, "metadata", "comma-separated `KEY=VALUE` pairs; at most 1,024 bytes together with reference and date")
}

// sentID returns word if it is the user's own text from which id is derived, and otherwise "".
func sentID(word string, id client.ID) string {
	if note := (client.Note{ID: word}); word != id.String() && note.SentID("", id.String()) == word {
		return word
	}
	return ""
}

// runPayment sends a transfer that is not simple, such as one with account names, several parts or
// a reference.
func runPayment(ctx context.Context, a *app.App, t transferArgs) error {
	v := unsentReport(a, report.Transfer{ID: t.ID, From: t.From, To: t.To, Amount: t.Amount})
	id, err := a.AttemptID("transfer", t.ID)
	if err != nil {
		return a.Answer(&v, &v.Error, err, nil)
	}
	parts := typedParts(a, append([]string{"+", t.From, t.To, t.Amount}, t.Also...), client.Currency(t.Currency), "--currency, for example --currency EUR")
	o := bank.Order{ID: id, Note: t.Note, Terms: t.Terms, Conditions: t.Conditions, Parts: parts}
	o.Offline = !slices.ContainsFunc(o.Parts, func(p bank.Part) bool { return shard.IsName(p.From) || shard.IsName(p.To) })
	c, done, err := a.Open(clienthook.Hook{CrashPoint: t.CrashPoint, Crash: platform.KillSelf})
	if err != nil {
		return err
	}
	defer done()
	defer a.TellWaiting(ctx, c)()
	key, unchecked := paymentKey(ctx, a, c, &t, id.Key)
	if key != id.Key {
		o.ID = bank.ID{Text: key.String(), Key: key}
	}
	p, err := bank.New(c, a.Recorder.ObserveRequest).Pay(ctx, app.Operator, o)
	if !wasSent(p.Result) {
		return printUnsent(a, v, p.Result, unsent(err, t.ID, "resolve"))
	}
	tellUnchecked(a, p.Result, unchecked)
	v = withRetry(PaymentOf(ctx, a, c, *p.Result, t.ID), err)
	return printTransfer(a, withOtherReference(v, err))
}

// typedParts parses the parts of a payment. Each part is four words, such as "+ ann:eur @fees
// 1.50". needs is the advice on how to give a missing currency; see companyAmount.
func typedParts(a *app.App, words []string, currency client.Currency, needs string) (parts []bank.Part) {
	for w := range slices.Chunk(words, 4) {
		amount := amountOrAll(a, w[3])
		if currency == "" && !amount.All && isCompanyAccount(w[1]) && isCompanyAccount(w[2]) {
			amount = companyAmount(a, w[3], needs)
		}
		parts = append(parts, bank.Part{From: w[1], To: w[2], Amount: amount, Currency: currency})
	}
	return parts
}

// typedAmount is a decimal amount, which is read once its currency is known.
func typedAmount(a *app.App, word string) bank.Amount {
	return bank.Amount{Decimal: func(currency client.Currency) (client.Amount, error) { return a.ParseMoney(word, currency) }}
}

func amountOrAll(a *app.App, word string) bank.Amount {
	if isAll(word) {
		return bank.Amount{All: true}
	}
	return typedAmount(a, word)
}

// unsentReport turns what the user typed into the report of a request that may not be sent. Amounts
// are reported in minor units, so a typed amount is included only if its currency has no decimal
// places.
func unsentReport(a *app.App, typed report.Transfer) report.Transfer {
	founding := func(word string) bool {
		account, err := client.ParseAccount(word)
		return err == nil && !account.Opened() && !account.OfBank()
	}
	whole := (founding(typed.From) || founding(typed.To)) && !strings.Contains(typed.Amount, ".") && a.WholeUnits()
	if !whole && !isAll(typed.Amount) {
		typed.Amount = ""
	}
	if key, err := client.TransferID(typed.ID); err == nil && !app.Dotted(typed.ID) {
		typed.SentID = sentID(typed.ID, key)
	}
	return typed
}

// wasSent reports whether a result describes a transfer, and not just the id of a request.
func wasSent(r *client.Result) bool { return r != nil && r.Transfer.From != 0 }

// printUnsent prints the error of a request that was not sent. v has what the user typed, and r may be nil.
func printUnsent(a *app.App, v report.Transfer, r *client.Result, err error) error {
	e := exit.From(err)
	switch v.Reason = e.Err.Reason; {
	case errors.Is(err, client.ErrHoldAmbiguous):
		e = holdAmbiguous(err)
	case errors.Is(err, client.ErrPaymentAmbiguous):
		e = e.Hint("add --from ACCOUNT")
	case errors.Is(err, client.ErrAmountAmbiguous): // like the two errors above, it leaves the id unused
		e = e.Hint("nothing was refunded, and you can use the same id again")
	case e.Err.Code == client.CodeUnavailable:
		v.Outcome = client.Unavailable
	case r != nil && r.Outcome == client.Aborted:
		v.Outcome = r.Outcome
		if v.ID != "" && errcode.Of(r.Reason).UsesUpID() && r.Reason != client.ReasonCancelled {
			e = e.Hint("%s", strings.TrimPrefix(e.Err.Hint+"; another attempt needs a new --id", "; "))
		}
		nameRetry(e.Err, err)
	}
	return a.Answer(&v, &v.Error, e, nil)
}

// unsent adjusts an "unavailable" error that occurred before the request was sent. If the user
// chose the id, an earlier attempt may have been applied, so the hint suggests checking with the
// subcommand named in look, such as "resolve".
func unsent(err error, id, look string) error {
	if id == "" || !errors.Is(err, client.ErrUnavailable) {
		return err
	}
	e := exit.From(err)
	e.Err.Message = attemptNotApplied(e.Err)
	return e.Hint("if you used this id before, check its outcome: raftbank %s %s", look, cmdline.Word(id))
}

// attemptNotApplied returns the message for a user who chose the id. It covers only this attempt,
// because an earlier one may have been applied.
func attemptNotApplied(e *client.Error) string {
	return "this attempt was not applied: " + cmp.Or(e.Detail, e.Message)
}

// PaymentOf is like TransferOf, but adds account names and uses decimal amounts in messages. id is
// the id as the user typed it.
func PaymentOf(ctx context.Context, a *app.App, c app.Backend, r client.Result, id string) report.Transfer {
	v, t := TransferOf(r), &r.Transfer
	v.SentID = sentID(cmp.Or(id, t.Note.ID), t.ID)
	if t.From == 0 { // a tombstone has only an id
		return v
	}
	all := []client.Account{t.From, t.To, r.Account}
	t.And = slices.Clone(t.And)
	for i, p := range t.And {
		all = append(all, p.From, p.To)
		if p.Currency == "" && p.From.OfBank() && p.To.OfBank() {
			t.And[i].Currency, _ = c.CurrencyOf(ctx, p.From, p.To) // needs no request for company accounts
		}
	}
	names := c.Names(ctx, all...)
	v.From, v.To, v.Currency = names[t.From], names[t.To], string(t.Currency)
	for _, p := range t.And {
		if v.Parts == nil {
			v.Parts = []report.Part{{From: v.From, To: v.To, Amount: v.Amount, Currency: v.Currency}}
		}
		v.Parts = append(v.Parts, report.Part{From: names[p.From], To: names[p.To], Amount: p.Amount.String(), Currency: string(p.Currency)})
	}
	if r.Outcome == client.Committed && t.And != nil {
		v.Total = client.TotalOf(append([]client.Part{{From: t.From, To: t.To, Amount: t.Amount, Currency: t.Currency}}, t.And...))
	}
	if r.Outcome == client.Aborted {
		name := func(a client.Account) string { return names[a] }
		money := func(n client.Amount) string { return a.Money(n.String(), t.Currency) }
		v.Detail = r.WhyIn(name, money)
		v.Error.Message, v.Error.Detail = v.Detail, r.ReasonIn(name, money)
	}
	if id != "" && r.Outcome == client.Unavailable && v.Error != nil { // an earlier attempt may have been applied
		v.Error.Message = attemptNotApplied(v.Error)
		v.Error.Hint = "if you used this id before, check its outcome: raftbank resolve " + v.ID
	}
	if id != "" && t.Note.ID != "" && v.Error != nil { // show the user's text id instead of its key
		v.Error.Hint = strings.ReplaceAll(v.Error.Hint, v.ID, cmdline.Word(t.Note.ID))
	}
	return v
}

// payments returns the parts of a transfer, even if it has only one.
func payments(t *report.Transfer) []report.Part {
	if t.Parts != nil {
		return t.Parts
	}
	return []report.Part{{From: t.From, To: t.To, Amount: t.Amount, Currency: t.Currency}}
}

// headline is the text around a transfer's parts in the table format.
type headline struct {
	verdict string // before the parts
	suffix  string // after them
	right   string // at the right end
}

// paymentLines prints what a transfer moves. If that does not fit on one line, each part of the
// transfer gets its own line.
func paymentLines(a *app.App, w io.Writer, t *report.Transfer, h headline) {
	verdict, suffix, right := "  "+h.verdict, h.suffix, h.right
	parts := partTexts(a, payments(t))
	if total := moneyText(a, t.Total); len(parts) > 1 && total != "" {
		parts = append(parts, "total "+total)
	}
	fits := func(left string) bool { return output.TextWidth(left)+2+output.TextWidth(right) <= a.Width() }
	if line := strings.TrimRight(verdict+"  "+strings.Join(parts, ", "), " ") + suffix; fits(line) || len(parts) == 0 {
		a.Style().Spread(w, line, right)
		return
	}
	parts[len(parts)-1] += suffix
	indent := "    "
	if first := verdict + "  " + parts[0]; fits(first) {
		indent, verdict, parts = strings.Repeat(" ", len(verdict)+2), first, parts[1:]
	}
	a.Style().Spread(w, verdict, right)
	for _, part := range parts {
		_, _ = fmt.Fprintln(w, indent+part)
	}
}

func reportParts(parts []bank.Part) (out []report.Part) {
	for _, p := range parts {
		out = append(out, report.Part{From: p.From, To: p.To, Amount: p.Amount.Units.String(), Currency: string(p.Currency)})
	}
	return out
}

// partTexts formats each part of a transfer, such as "ann:eur -> bob:eur: 1.50 EUR".
func partTexts(a *app.App, parts []report.Part) (texts []string) {
	for _, p := range parts {
		if p.From != "" { // a tombstone has only an id
			texts = append(texts, human.Transfer(p.From, p.To, a.Money(p.Amount, client.Currency(p.Currency))))
		}
	}
	return texts
}

// moneyText formats the total of a payment.
func moneyText(a *app.App, total []client.Money) string {
	words := make([]string, len(total))
	for i, m := range total {
		words[i] = a.Money(m.Amount.String(), m.Currency)
	}
	return strings.Join(words, " and ")
}

// totalColumn returns a function that gives the cell of a payment's total for each of its parts in
// turn. Only the first part in each currency shows the total, so that the column adds up.
func totalColumn(a *app.App, total []client.Money) func(client.Currency) string {
	left := slices.Clone(total)
	return func(currency client.Currency) string {
		i := slices.IndexFunc(left, func(m client.Money) bool { return m.Currency == currency })
		if i < 0 {
			return ""
		}
		cell := a.Decimals(left[i].Amount.String(), currency)
		left = slices.Delete(left, i, i+1)
		return cell
	}
}

// isCompanyAccount reports whether a word has the form of a company account's name or number.
func isCompanyAccount(word string) bool {
	account, err := client.ParseAccount(word)
	return strings.HasPrefix(word, "@") || err == nil && account.OfBank()
}

// companyAmount is typedAmount for a transfer between two company accounts without --currency. The
// amount is read in the currency of the founding accounts. If that currency has no name, the user
// must mean another currency when the amount has decimals or the bank has no founding accounts.
// That is a usage error, whose message ends with the text in needs.
func companyAmount(a *app.App, word, needs string) bank.Amount {
	return bank.Amount{Decimal: func(founding client.Currency) (client.Amount, error) {
		if founding == "" && (a.Topology.Empty() || strings.ContainsAny(word, ".,")) {
			return client.Amount{}, exit.Usagef("a transfer between two company accounts needs %s", needs)
		}
		return a.ParseMoney(word, founding)
	}}
}
