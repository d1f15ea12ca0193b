package cli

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
	"raftbank/internal/client/clienthook"
	"raftbank/internal/core/shard"
	"raftbank/internal/frontend/cli/exit"
	"raftbank/internal/frontend/cli/output"
	"raftbank/internal/frontend/report"
	"raftbank/internal/text/human"
	"raftbank/internal/text/safetext"
)

// simple reports whether a transfer is one between founding accounts, in a currency of whole numbers: nobody is asked before it is sent.
func (a *App) simple(t *transferArgs) bool {
	if !a.wholeUnits() {
		return false
	}
	for _, word := range []string{t.From, t.To} {
		account, err := client.ParseAccount(word)
		if err == nil && account.Opened() || shard.IsName(word) {
			return false
		}
	}
	if _, err := client.ParseID(t.ID); t.ID != "" && err != nil && !dotted(t.ID) {
		return false
	}
	return len(t.Also) == 0 && !isAll(t.Amount) && !strings.Contains(t.Amount, ".") && t.Currency == "" && t.Note.Reference == "" && t.Note.Date == "" && t.Note.Metadata == nil
}

// isAll reports whether a typed amount means everything available.
func isAll(amount string) bool { return strings.EqualFold(amount, "all") }

// noteFlags adds the flags of what is kept as text beside money.
func noteFlags(f *pflag.FlagSet, n *client.Note) {
	f.StringVar(&n.Reference, "reference", "", fmt.Sprintf("reference `TEXT` shown in statements, at most %d characters", client.MaxReference))
	f.StringVar(&n.Date, "date", "", "value `DATE` stored with the operation, such as 2026-12-31")
	f.StringToStringVar(&n.Metadata, "metadata", nil, "comma-separated `KEY=VALUE` pairs; at most 1,024 bytes together with reference and date")
}

// namedID reads the id of an attempt: any text will do. Only with dots before it, it is the end of an id that was shown: a new payment must not get an
// old one's id because both end with 4711.
func (a *App) namedID(kind, word string, n *client.Note) (client.ID, error) {
	if word == "" {
		return client.NewID(), nil
	}
	if _, err := client.ParseID(word); err == nil || dotted(word) {
		return a.parseID(word)
	}
	n.ID = word
	return client.TextID(kind, "", word)
}

// knownID reads the id of a transfer or hold that was sent before. The end of one that was just shown needs no dots.
func (a *App) knownID(kind, word string) (client.ID, error) {
	if word == "" {
		return client.ID{}, exit.Usagef("the id is empty")
	}
	if end, short := endOfID(word); short && strings.Trim(end, "0123456789") != "" && len(a.ids.find(end)) > 0 { // a number is rather the user's own id
		return a.parseID(word)
	}
	return a.namedID(kind, word, &client.Note{})
}

// sentID returns word if it is the user's own text from which id is derived, and otherwise "".
func sentID(word string, id client.ID) string {
	if note := (client.Note{ID: word}); word != id.String() && note.SentID("", id.String()) == word {
		return word
	}
	return ""
}

// named puts the names of accounts in place of their numbers. What is no number stays.
func named(ctx context.Context, c backend, texts ...*string) {
	accounts := make([]client.Account, len(texts))
	for i, text := range texts {
		accounts[i], _ = client.ParseAccount(*text)
	}
	names := c.Names(ctx, slices.DeleteFunc(slices.Clone(accounts), func(a client.Account) bool { return a == 0 })...)
	for i, a := range accounts {
		if a != 0 {
			*texts[i] = names[a]
		}
	}
}

// runPayment carries out a transfer that names accounts, has several parts, or text.
func (a *App) runPayment(ctx context.Context, t transferArgs) error {
	v := report.Transfer{ID: t.ID, From: t.From, To: t.To, Amount: t.Amount}
	transfer := client.Transfer{Note: t.Note}
	var err error
	if transfer.ID, err = a.namedID("transfer", t.ID, &transfer.Note); err != nil {
		return a.answer(&v, &v.Error, err, nil)
	}
	c, done, err := a.open(clienthook.Hook{CrashPoint: t.CrashPoint, Crash: killSelf})
	if err != nil {
		return err
	}
	defer done()
	told := a.tellWaiting(ctx, c)
	defer told()
	words := append([]string{"+", t.From, t.To, t.Amount}, t.Also...)
	for ; len(words) > 0; words = words[4:] {
		amount := words[3]
		if isAll(amount) {
			transfer.All, amount = true, "0"
		}
		p, err := a.part(ctx, c, words[1], words[2], amount, client.Currency(t.Currency))
		if err != nil {
			if err = refuseID(ctx, c, transfer.ID, t.ID, err); errors.Is(err, client.ErrUnavailable) {
				v.Outcome = client.Unavailable
			}
			return a.answer(&v, &v.Error, unsent(err, t.ID, "resolve"), nil)
		}
		if transfer.From == 0 {
			transfer.From, transfer.To, transfer.Amount, transfer.Currency = p.From, p.To, p.Amount, p.Currency
		} else {
			transfer.And = append(transfer.And, p)
		}
	}
	result, err := c.Transfer(ctx, transfer)
	if result.Outcome == "" {
		return err
	}
	a.Recorder.Observe(result)
	return a.printTransfer(a.paymentOf(ctx, c, result, t.ID))
}

// missingReasons are those for which client.RefuseMissing uses up an id.
var missingReasons = []client.Reason{client.ReasonNoAccount, client.ReasonNoHold, client.ReasonNoPayment}

// refuseID uses up an id that the user chose, if err says that an account, hold or payment does not exist.
// As after any other refusal, repeating the command then never moves money. word is the id as typed.
func refuseID(ctx context.Context, c backend, id client.ID, word string, err error) error {
	if word == "" {
		return err
	}
	var e *client.Error
	if err = client.RefuseMissing(ctx, c, id, err); !errors.As(err, &e) || !slices.Contains(missingReasons, e.Reason) {
		return err
	}
	refused := *e
	refused.Hint = strings.TrimPrefix(e.Hint+"; another attempt needs a new --id", "; ")
	return &refused
}

// unsent says of an error that came before anything was sent that an earlier attempt under the same id may have been applied. look tells about it.
func unsent(err error, id, look string) error {
	if id == "" || !errors.Is(err, client.ErrUnavailable) {
		return err
	}
	e := exit.From(err)
	e.Err.Message = attemptNotApplied(e.Err)
	return e.Hint("if you used this id before, check its outcome: raftbank %s %s", look, safetext.ShellWord(id))
}

// attemptNotApplied words an error for a user who gave the id: an earlier attempt may have been applied.
func attemptNotApplied(e *client.Error) string {
	return "this attempt was not applied: " + cmp.Or(e.Detail, e.Message)
}

// part reads one payment, in the currency that its accounts have.
func (a *App) part(ctx context.Context, c backend, from, to, amount string, code client.Currency) (client.Part, error) {
	accounts, err := c.FindAll(ctx, from, to)
	if err != nil {
		return client.Part{}, err
	}
	if code == "" {
		if code, err = c.CurrencyOf(ctx, accounts...); err != nil {
			return client.Part{}, err
		}
	}
	n, err := a.parseMoney(amount, code)
	return client.Part{From: accounts[0], To: accounts[1], Amount: n, Currency: code}, err
}

// paymentOf is transferOf with the names of accounts, and amounts as people write them. id is as the user has written it.
func (a *App) paymentOf(ctx context.Context, c backend, r client.Result, id string) report.Transfer {
	v, t := transferOf(r), &r.Transfer
	v.SentID = sentID(cmp.Or(id, t.Note.ID), t.ID)
	if t.From == 0 { // a tombstone knows no more than the id
		return v
	}
	all := []client.Account{t.From, t.To, r.Account}
	for _, p := range t.And {
		all = append(all, p.From, p.To)
	}
	names := c.Names(ctx, all...)
	v.From, v.To, v.Currency = names[t.From], names[t.To], string(t.Currency)
	for _, p := range t.And {
		if v.Parts == nil {
			v.Parts = []report.Part{{From: v.From, To: v.To, Amount: v.Amount, Currency: v.Currency}}
		}
		v.Parts = append(v.Parts, report.Part{From: names[p.From], To: names[p.To], Amount: p.Amount.String(), Currency: string(p.Currency)})
	}
	if r.Outcome == client.Aborted {
		name := func(a client.Account) string { return names[a] }
		money := func(n client.Amount) string { return a.money(n.String(), t.Currency) }
		v.Detail = r.WhyIn(name, money)
		v.Error.Message, v.Error.Detail = v.Detail, r.ReasonIn(name, money)
	}
	if id != "" && r.Outcome == client.Unavailable && v.Error != nil { // an earlier attempt may have been applied
		v.Error.Message = attemptNotApplied(v.Error)
		v.Error.Hint = "if you used this id before, check its outcome: raftbank resolve " + v.ID
	}
	if id != "" && t.Note.ID != "" && v.Error != nil { // any text was the id, so the same command is the next step
		v.Error.Hint = strings.ReplaceAll(v.Error.Hint, v.ID, t.Note.ID)
	}
	return v
}

// payments returns all that a transfer moves.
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
func (a *App) paymentLines(w io.Writer, t *report.Transfer, h headline) {
	verdict, suffix, right := "  "+h.verdict, h.suffix, h.right
	var parts []string
	for _, p := range payments(t) {
		if p.From != "" { // a tombstone knows no more than the id
			parts = append(parts, human.Transfer(p.From, p.To, a.money(p.Amount, client.Currency(p.Currency))))
		}
	}
	fits := func(left string) bool { return output.TextWidth(left)+2+output.TextWidth(right) <= a.width() }
	if line := strings.TrimRight(verdict+"  "+strings.Join(parts, ", "), " ") + suffix; fits(line) || len(parts) == 0 {
		a.style().Spread(w, line, right)
		return
	}
	parts[len(parts)-1] += suffix
	indent := "    "
	if first := verdict + "  " + parts[0]; fits(first) {
		indent, verdict, parts = strings.Repeat(" ", len(verdict)+2), first, parts[1:]
	}
	a.style().Spread(w, verdict, right)
	for _, part := range parts {
		_, _ = fmt.Fprintln(w, indent+part)
	}
}
