package bank

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"strings"
	"time"

	"raftbank/client"
	"raftbank/internal/client/ownership"
)

// Caller is on whose behalf a request is made. The zero value may do nothing.
type Caller struct {
	Name   string   // of its token, for messages
	Rights []string // of its token, with those that they include
	Owner  string   // restricts it to this owner's accounts, unless it is empty
	// PaysFrom and UpTo are as in tokens.Holder. Only Pay, PayAll and PayInOrder honour them.
	PaysFrom, UpTo string

	everyRight bool
}

// Unrestricted returns a caller that has every right and no owner. It is for open banks, and for
// programs that act under their own token, which the servers check.
func Unrestricted() Caller { return Caller{everyRight: true} }

// The rights of tokens.
const (
	rightRead     = "read"
	rightRefund   = "refund"   // refunds, also from the company accounts that are refundable
	rightSupport  = "support"  // releasing holds and freezing accounts
	rightTransfer = "transfer" // payments, holds and refunds from customers' accounts
	rightAccounts = "accounts" // changes of accounts, erasures, Terms, payments from company accounts
	rightOperate  = "operate"
)

func (c Caller) has(right string) bool { return c.everyRight || slices.Contains(c.Rights, right) }

// need returns a *ForbiddenError unless the caller may make requests that require a right.
func (c Caller) need(right string) error {
	switch {
	case c.has(right), right == rightRefund && c.has(rightTransfer):
		return nil
	case len(c.Rights) == 0:
		return forbidden("the caller has no rights, but this request requires the right %s", right)
	}
	return forbidden("token %s has the rights %s, but this request requires the right %s", c.Name, strings.Join(c.Rights, ","), right)
}

// needBankWide is need for a request that cannot be limited to one owner's accounts.
func (c Caller) needBankWide(right string) error {
	if c.Owner != "" {
		return forbidden("token %s is restricted to the accounts of %s", c.Name, c.Owner)
	}
	return c.need(right)
}

// maySet returns a *ForbiddenError if the caller may not choose these terms.
func (c Caller) maySet(t Terms) error {
	what := "an effective date"
	if t.Overdraw {
		what = "overdraw"
	}
	if t.Forced {
		what = "force"
	}
	switch {
	case t == Terms{}:
	case c.Owner != "":
		return forbidden("token %s is restricted to the accounts of %s, so it cannot use %s", c.Name, c.Owner, what)
	case !c.has(rightAccounts):
		return forbidden("token %s has the rights %s, but %s requires the right %s", c.Name, strings.Join(c.Rights, ","), what, rightAccounts)
	}
	return nil
}

// checkTerms checks the caller's right to choose terms, and their date. It comes before the lookups whose
// failure would use up the request's id.
func (b *Bank) checkTerms(ctx context.Context, who Caller, id ID, t Terms) error {
	if err := who.maySet(t); err != nil || t.EffectiveDate == "" {
		return err
	}
	dateErr := b.client.CheckEffectiveDate(ctx, t.EffectiveDate)
	if !isInvalid(dateErr) || id.Key.IsZero() || t.EffectiveDate != time.Now().UTC().Format(time.DateOnly) {
		return dateErr
	}
	// The date was valid until the bank got a time zone west of UTC, so an earlier copy may have paid.
	paid, err := b.Transfers(who).HasPaid(ctx, id.Key)
	if err != nil {
		return err
	}
	if !paid {
		return dateErr
	}
	return &client.Error{Code: client.CodeUnavailable, Phase: "route", Retryable: true, ID: id.Key.String(),
		Message: "a payment with this id has committed; look it up, or retry later, because " + dateErr.Error()}
}

// ID identifies an attempt to move or hold money. With the zero value, the client draws a new key.
type ID struct {
	Text string    // as the sender wrote it
	Key  client.ID // what the text stands for in the bank
}

// TransferID returns the id of a transfer, capture or refund. The same text stands for different
// keys with different owners. Error: usage.
func (c Caller) TransferID(text string) (ID, error) {
	key, err := client.TextID("transfer", c.Owner, text)
	return ID{text, key}, err
}

// HoldID is TransferID for a hold, which can have the same text as a transfer.
func (c Caller) HoldID(text string) (ID, error) {
	key, err := client.TextID("hold", c.Owner, text)
	return ID{text, key}, err
}

// noted adds the id's text to a note, unless the text is the key itself.
func (id ID) noted(n client.Note) client.Note {
	if key, err := client.ParseID(id.Text); err != nil || key != id.Key {
		n.ID = id.Text
	}
	return n
}

// VisibleSentID returns the text that was sent as the id of the transfer or hold with a key, if there
// was one. A caller with an owner sees only its own texts.
func (c Caller) VisibleSentID(n *client.Note, key string) string {
	if c.Owner != "" && n.SentID(c.Owner, key) == key {
		return ""
	}
	return n.ID
}

func (c Caller) visibleActor(a client.Actor) client.Actor {
	return ownership.Viewer{Owner: c.Owner}.VisibleActor(a)
}

// scope returns the owner to which a query is limited: the caller's, or else the requested one.
// Error: *ForbiddenError if the caller asks for another owner than its own.
func (c Caller) scope(requested string) (string, error) {
	if c.Owner != "" && requested != "" && requested != c.Owner {
		return "", forbidden("token %s is restricted to the accounts of %s", c.Name, c.Owner)
	}
	return cmp.Or(c.Owner, requested), nil
}

// Account returns the account with a name or number, if the caller may see it.
// Errors: those of client.Client.Find; ErrNoAccount also for another owner's account.
func (b *Bank) Account(ctx context.Context, who Caller, text string) (client.Account, error) {
	if err := who.need(rightRead); err != nil {
		return 0, err
	}
	found, err := b.findAll(ctx, who, text)
	if err != nil {
		return 0, err
	}
	return found[0], b.maySee(ctx, who, found[0], text)
}

// maySee returns ErrNoAccount for another owner's account, which the caller has named by a text.
func (b *Bank) maySee(ctx context.Context, who Caller, account client.Account, text string) error {
	own, err := b.gateway(who).Owns(ctx, account)
	if err == nil && !own {
		err = missing(client.ReasonNoAccount, "there is no account %s", text)
	}
	return err
}

func (b *Bank) find(ctx context.Context, text string) (client.Account, error) {
	found, err := b.client.FindAll(ctx, text)
	if err != nil {
		return 0, err
	}
	return found[0], nil
}

// findAll is client.Client.FindAll with an error that the caller may see. The client's own error for
// an unknown company account lists the others, which an owner must not learn.
func (b *Bank) findAll(ctx context.Context, who Caller, texts ...string) ([]client.Account, error) {
	for _, text := range texts {
		if who.Owner == "" || !strings.HasPrefix(text, "@") {
			continue
		}
		_, err := b.find(ctx, text)
		if isNoAccount(err) {
			return nil, missing(client.ReasonNoAccount, "there is no account %.100s", text)
		}
		if err != nil {
			return nil, err
		}
	}
	return b.client.FindAll(ctx, texts...)
}

// mayPay returns a *ForbiddenError if the caller may not pay from an account.
func (b *Bank) mayPay(ctx context.Context, who Caller, from client.Account) error {
	if from.OfBank() && !who.has(rightAccounts) {
		return forbidden("token %s has the rights %s, but paying from a company account, such as @world, requires the right %s",
			who.Name, strings.Join(who.Rights, ","), rightAccounts)
	}
	own, err := b.gateway(who).Owns(ctx, from)
	if err != nil && !errors.Is(err, client.ErrNoAccount) {
		return err
	}
	if !own {
		return forbidden("token %s can pay only from the accounts of %s", who.Name, who.Owner)
	}
	return nil
}
