package bank

import (
	"context"
	"errors"
	"strings"
	"time"

	"raftbank/client"
	"raftbank/internal/client/ownership"
	"raftbank/internal/support/missingnames"
)

// Entry is one line of a statement.
type Entry struct {
	Time         time.Time `json:"time" doc:"When the entry was written, by the bank's clock."`
	CommittedAt  time.Time `json:"committed_at,omitzero" doc:"For a posted entry, when its transfer committed. It is the same on every account of the transfer, and decides the period that the entry belongs to."`
	Key          string    `json:"key,omitempty" doc:"The key of the transfer or hold, by which refund_of and hold refer to it. It is absent for the opening."`
	UUID         string    `json:"uuid,omitempty"` // the key as a UUID, unless a text id is stored
	Counterparty string    `json:"counterparty,omitempty"`
	Parts        []Part    `json:"parts,omitempty" doc:"The parts of the transfer, if it has more than one."`
	SenderText
	client.HistoryLine
	TimeNs   *int64  `json:"time_ns,omitempty" hidden:"true"`   // never set: Time tells it
	Text     *string `json:"text,omitempty" hidden:"true"`      // likewise Reference and the others
	CommitNs *int64  `json:"commit_ns,omitempty" hidden:"true"` // likewise CommittedAt
	TextAt   *int    `json:"text_at,omitempty" hidden:"true"`   // only stale reads have it
}

// Statement is a page of a statement.
type Statement struct {
	Account        client.Account `json:"account"`
	Currency       string         `json:"currency,omitempty"`
	Entries        []Entry        `json:"entries" nullable:"false" doc:"The entries, newest first."`
	Next           string         `json:"next,omitempty" doc:"Pass it as 'after' to get the next page. It is absent on the last page; a short page is not necessarily the last."`
	OpeningBalance string         `json:"opening_balance,omitempty" doc:"With from or to, on the last page: the balance at the start of the period."`
	ClosingBalance string         `json:"closing_balance,omitempty" doc:"With from or to, from the first page with entries on: opening_balance plus the amounts of all posted and opening entries."`
	Provisional    bool           `json:"provisional,omitempty" doc:"True if the end of the period was not final, so the period may still get more entries."`
	Roles
	NamesMissing []string `json:"names_missing,omitempty" doc:"Clusters that did not respond, so that some of their accounts appear by number instead of by name. No entry is missing."`

	Name string `json:"-"` // of the account, if the page has entries
	// Head is the page as the cluster returned it, without its lines. Its Error is set if the page
	// broke off.
	Head client.History `json:"-"`

	lines int // that were read, including those that the caller may not see
}

// Statement returns a page of an account's statement, with what the caller may see of each transfer.
// Errors: those of Account and client.Client.History.
func (b *Bank) Statement(ctx context.Context, who Caller, name string, o client.HistoryOptions) (Statement, error) {
	account, err := b.Account(ctx, who, name)
	if err != nil {
		return Statement{}, err
	}
	s, err := b.Accounts(who).Statement(ctx, account, o)
	if err == nil && s.lines == 0 && s.Head.Error != nil {
		err = s.Head.Error
	}
	// Servers refuse an unknown account number like any other bad request, so a second read tells
	// the two apart.
	if errors.Is(err, client.ErrRefused) && !account.OfBank() {
		if _, missing := b.client.Balance(ctx, account); isNoAccount(missing) {
			err = missing
		}
	}
	return s, err
}

// Statement is Bank.Statement for an account that has been found. Beside an error, the page has its
// Head. Errors: those of client.Client.History.
func (a Accounts) Statement(ctx context.Context, account client.Account, o client.HistoryOptions) (Statement, error) {
	if err := a.mayRead(ctx, account); err != nil {
		return Statement{}, err
	}
	h, err := a.bank.client.History(ctx, account, o)
	var s Statement
	if err == nil {
		s, err = a.bank.statementOf(ctx, a.who, account, &h)
	}
	s.Head, s.lines = h, len(h.Lines)
	s.Head.Lines = nil
	return s, err
}

// statementOf converts the lines of a page that the caller may see.
func (b *Bank) statementOf(ctx context.Context, who Caller, account client.Account, h *client.History) (Statement, error) {
	others := make([]client.Account, len(h.Lines))
	for i := range h.Lines {
		others[i], _ = client.ParseAccount(h.Lines[i].Counterparty) // an opening has none
	}
	ctx, missing := missingnames.Collect(ctx)
	names := b.client.Names(ctx, accountsOnPage(account, others, h.Lines)...)
	out := Statement{Account: account, Name: names[account], Currency: h.Currency, Entries: make([]Entry, 0, len(h.Lines)), Next: h.Next,
		OpeningBalance: h.OpeningBalance, ClosingBalance: h.ClosingBalance, Provisional: h.Provisional, NamesMissing: missing.Clusters()}
	gateway := b.gateway(who)
	for i, l := range h.Lines {
		if who.Owner != "" && isAttemptToPay(&l) {
			continue
		}
		parts, err := gateway.VisibleParts(ctx, l.Parts, ownership.Facts{Committed: true})
		if err != nil {
			return Statement{}, err
		}
		// The account's cluster had voted yes, so none of its owner's accounts is the cause.
		l.Reason = string(gateway.VisibleReason(ctx, client.Reason(l.Reason), 0, l.Parts))
		e := entryOf(who, l)
		e.Parts = withNames(parts, names)
		if others[i] != 0 {
			e.Counterparty = names[others[i]]
		}
		out.Entries = append(out.Entries, e)
	}
	roles := roleFinder{client: b.client}
	out.Roles = roles.ofStatement(ctx, &out)
	return out, nil
}

// accountsOnPage returns every account that some lines of an account's statement name, with few
// repetitions. others has the counterparty of each line.
func accountsOnPage(account client.Account, others []client.Account, lines []client.HistoryLine) []client.Account {
	if len(lines) == 0 {
		return nil
	}
	all := append([]client.Account{account}, others...)
	for i := range lines {
		for _, p := range lines[i].Parts {
			for _, a := range [...]client.Account{p.From, p.To} {
				if a != account && a != others[i] {
					all = append(all, a)
				}
			}
		}
	}
	return all
}

// entryOf converts a line of a statement, except for its counterparty and its parts, which need names.
func entryOf(who Caller, l client.HistoryLine) Entry {
	note, key := client.ParseNote(l.Text), l.ID
	l.ID = note.SentID(who.Owner, key) // others know the transfer by its key
	l.Actor = who.visibleActor(l.Actor)
	return Entry{Time: time.Unix(0, l.TimeNs).UTC(), CommittedAt: l.CommittedAt(), Key: key, UUID: note.UUID(key), HistoryLine: l,
		SenderText: senderText(&note)}
}

// isAttemptToPay reports whether a line is of a payment to the account that has not been posted. An
// owner must not learn what others tried to pay, nor why it failed.
func isAttemptToPay(l *client.HistoryLine) bool {
	return !strings.HasPrefix(l.Amount, "-") && (l.Result == client.LineAnnounced || l.Result == client.LineReleased)
}
