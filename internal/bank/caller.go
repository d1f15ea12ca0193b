package bank

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"strings"

	"raftbank/client"
)

// Caller is on whose behalf a request is made. The zero value has no limits.
type Caller struct {
	Name   string   // of its token, for messages
	Rights []string // of its token; nil: it needs none
	Owner  string   // restricts it to this owner's accounts, unless it is empty
}

// Rights that this package checks.
const (
	rightAccounts = "accounts" // allows payments from the bank's own accounts, which create money, and Terms
	rightRefund   = "refund"   // allows refunds from those of them that are refundable
)

func (c Caller) has(right string) bool { return c.Rights == nil || slices.Contains(c.Rights, right) }

// Terms are the choices for a whole payment that need the right accounts. See client.Transfer.
type Terms struct {
	EffectiveDate string
	Overdraw      bool
}

// maySet returns a *ForbiddenError if the caller may not choose these terms.
func (c Caller) maySet(t Terms) error {
	what := "an effective date"
	if t.Overdraw {
		what = "overdraw"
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
func (b *Bank) checkTerms(ctx context.Context, who Caller, t Terms) error {
	if err := who.maySet(t); err != nil || t.EffectiveDate == "" {
		return err
	}
	return b.client.Books().CheckEffectiveDate(ctx, t.EffectiveDate)
}

// Books returns the company's books. Error: *ForbiddenError if the caller has an owner. The caller's
// rights are left to the frontend, as for other requests.
func (b *Bank) Books(who Caller) (client.Books, error) {
	if who.Owner != "" {
		return client.Books{}, forbidden("token %s is restricted to the accounts of %s, so it cannot use the company's books", who.Name, who.Owner)
	}
	return b.client.Books(), nil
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

// Scope returns the owner to which a query is limited: the caller's, or else the requested one.
// Error: *ForbiddenError if the caller asks for another owner than its own.
func (c Caller) Scope(requested string) (string, error) {
	if c.Owner != "" && requested != "" && requested != c.Owner {
		return "", forbidden("token %s is restricted to the accounts of %s", c.Name, c.Owner)
	}
	return cmp.Or(c.Owner, requested), nil
}

// Account returns the account with a name or number, if the caller may see it.
// Errors: those of client.Client.Find; ErrNoAccount also for another owner's account.
func (b *Bank) Account(ctx context.Context, who Caller, text string) (client.Account, error) {
	account, err := b.find(ctx, text)
	if err != nil {
		return 0, err
	}
	own, err := b.gateway(who).Owns(ctx, account)
	if err == nil && !own {
		err = missing(client.ReasonNoAccount, "there is no account %s", text)
	}
	return account, err
}

func (b *Bank) find(ctx context.Context, text string) (client.Account, error) {
	found, err := b.client.FindAll(ctx, text)
	if err != nil {
		return 0, err
	}
	return found[0], nil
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
