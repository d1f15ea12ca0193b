package client

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"raftbank/internal/client/audit"
	"raftbank/internal/client/balances"
	"raftbank/internal/client/conn"
	"raftbank/internal/core/shard"
)

// AccountAt returns an account as it was at a time: the sum of the payments that were committed at
// or before it, what was held and pending then, and the credit line and state of that time. The
// result is empty if the account did not exist yet. A company account has an entry for each
// currency, with only its balance, added up over all clusters.
//
// The result never changes unless it is marked Provisional, which it is for a time in the future or
// one at which a payment is still unfinished. CreditLine and State are empty if the server does not
// know them yet, which can happen briefly after an upgrade. Available then counts the current
// credit line.
//
// Errors: ErrClosed; *Error: ErrNoAccount, unavailable.
func (c *Client) AccountAt(ctx context.Context, a Account, at time.Time) ([]AccountInfo, error) {
	return withCurrentTable(c, func(c *Client) ([]AccountInfo, error) { return c.accountAt(ctx, a, at) })
}

func (c *Client) accountAt(ctx context.Context, a Account, at time.Time) ([]AccountInfo, error) {
	if a.OfBank() {
		return c.bankAccountsAt(ctx, []Account{a}, at)
	}
	if _, ok := c.routes.Shard(shard.Account(a)); !ok {
		return nil, c.view.NoAccount(a)
	}
	if _, err := c.infoOf(ctx, a); err != nil {
		return nil, err
	}
	return c.balances().Rewind(ctx, []Account{a}, at)
}

// bankAccountsAt returns some of the company accounts at a time, added up over all clusters.
func (c *Client) bankAccountsAt(ctx context.Context, accounts []Account, at time.Time) ([]AccountInfo, error) {
	past, err := c.balances().CompanyAt(ctx, at, accounts...)
	return past.Balances, err
}

// customersAt is like Reader.Rewind, but sorts the accounts for a list, and fails if a server does
// not know their past settings yet.
func (c *Client) customersAt(ctx context.Context, accounts []Account, at time.Time) ([]AccountInfo, error) {
	infos, err := c.balances().Rewind(ctx, accounts, at)
	if err != nil {
		return nil, err
	}
	if i := slices.IndexFunc(infos, func(a AccountInfo) bool { return a.State == "" }); i >= 0 {
		home, _ := c.routes.Shard(shard.Account(infos[i].Number()))
		return nil, &Error{Code: CodeUnavailable, Phase: "read", Shard: int(home), Retryable: true,
			Message: fmt.Sprintf("%s is still indexing past credit lines and states after an upgrade or a restart: try again in a minute", home)}
	}
	slices.SortFunc(infos, func(a, b AccountInfo) int {
		return cmp.Or(strings.Compare(a.Name, b.Name), cmp.Compare(a.Number(), b.Number()))
	})
	return infos, nil
}

// pastCursorMark separates the fields of the cursor AFTER~TIME~STATE of a list at a past time.
const pastCursorMark = "~"

// isPast reports whether a query, or the one that it continues, is about a past time.
func (q *AccountQuery) isPast() bool {
	return !q.At.IsZero() || strings.Contains(q.After, pastCursorMark)
}

// accountsAt is Accounts for a past time. It lists today's names, which include all earlier ones,
// and takes each page back in time.
func (c *Client) accountsAt(ctx context.Context, q AccountQuery) (infos []AccountInfo, next string, err error) {
	at, state := q.At, q.State
	if fields := strings.Split(q.After, pastCursorMark); len(fields) > 1 {
		was, err := parseInstant(fields[1])
		if err != nil || len(fields) != 3 || was.IsZero() {
			return nil, "", badCursor(q.After)
		}
		q.After, state = fields[0], cmp.Or(state, AccountState(fields[2]))
		if at.IsZero() {
			at = was
		}
	}
	if resumed := q; resumed.resume() == nil && resumed.search() != nil {
		return nil, "", badQuery("past metadata is not kept, so accounts at a past time cannot be filtered by it")
	}
	if _, err := (&AccountQuery{State: state}).request(); err != nil {
		return nil, "", err
	}
	q.resumeOverdrawn()
	then := AccountQuery{State: state, Overdrawn: q.Overdrawn}
	q.At, q.State = time.Time{}, ""
	q.Overdrawn = false
	today, next, err := c.Accounts(ctx, q)
	if err != nil {
		return nil, "", err
	}
	numbers := make([]Account, len(today))
	for i := range today {
		numbers[i] = today[i].Number()
	}
	if infos, err = c.customersAt(ctx, numbers, at); err != nil {
		return nil, "", err
	}
	if next != "" {
		if then.Overdrawn {
			next += overdrawnMark
		}
		next = strings.Join([]string{next, formatInstant(at), string(state)}, pastCursorMark)
	}
	return then.keep(infos), next, nil
}

// ClosingAt returns a page of all accounts as they were at a time: first the founding accounts, then
// those with names, and on the last page the company accounts. The balances in each currency add up to
// zero, apart from what AuditAt reports as in transit. Pass "" as after for the first page, and then
// next, until it is "". A page has up to 256 customers' accounts, and can be empty.
//
// Errors: ErrClosed; *Error: refused for an invalid cursor, usage for a time in the future,
// unavailable, also if the time is not final yet. AuditAt waits until it is.
func (c *Client) ClosingAt(ctx context.Context, at time.Time, after string) (infos []AccountInfo, next string, err error) {
	return pageWithCurrentTable(c, func(c *Client) ([]AccountInfo, string, error) { return c.closingAt(ctx, at, after) })
}

func (c *Client) closingAt(ctx context.Context, at time.Time, after string) (infos []AccountInfo, next string, err error) {
	stage, position, _ := strings.Cut(cmp.Or(after, "founding.0"), ".")
	switch first, bad := strconv.ParseUint(position, 10, 64); {
	case stage == "founding" && bad == nil:
		numbers := c.foundingFrom(shard.Account(first))
		next = "named."
		if len(numbers) > balances.PageSize {
			numbers, next = numbers[:balances.PageSize], "founding."+numbers[balances.PageSize].String()
		}
		infos, err = c.customersAt(ctx, numbers, at)
		infos = balances.WithoutHidden(c.topology, infos)
	case stage == "named":
		if infos, next, err = c.accountsAt(ctx, AccountQuery{At: at, After: position}); next == "" {
			next = "bank"
		} else {
			next = "named." + next
		}
	case after == "bank":
		var own Chart
		if own, err = c.Books().Chart(ctx); err != nil {
			break
		}
		var numbers []Account
		for _, a := range own.Accounts {
			numbers = append(numbers, a.Account)
		}
		infos, err = c.bankAccountsAt(ctx, numbers, at)
	default:
		err = badCursor(after)
	}
	if err == nil && slices.ContainsFunc(infos, func(a AccountInfo) bool { return a.Provisional }) {
		if time.Until(at) > conn.MaxAhead {
			return nil, "", audit.FutureError(at)
		}
		err = &Error{Code: CodeUnavailable, Phase: "read", Retryable: true,
			Message: fmt.Sprintf("%s is not final yet, so the balances could still change: run an audit of that time first, which waits until it is", conn.InstantText(at))}
	}
	if err != nil {
		return nil, "", err
	}
	return infos, next, nil
}

// foundingFrom returns the numbers of the founding accounts from first on. It returns at most
// balances.PageSize+1, so that the caller can see whether another page follows.
func (c *Client) foundingFrom(first shard.Account) (numbers []Account) {
	var ranges []shard.Range
	for i := range c.topology.Clusters {
		ranges = append(ranges, c.topology.Clusters[i].Range)
	}
	slices.SortFunc(ranges, func(a, b shard.Range) int { return cmp.Compare(a.First, b.First) })
	for _, r := range ranges {
		for a := max(first, r.First); r.Len() > 0 && a <= r.Last && len(numbers) <= balances.PageSize; a++ {
			numbers = append(numbers, Account(a))
		}
	}
	return numbers
}
