package client

import (
	"cmp"
	"context"
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"
	"time"

	"raftbank/internal/client/conn"
	"raftbank/internal/core/shard"
	"raftbank/internal/serverapi"
	"raftbank/internal/serverapi/query"
)

// unixNs returns a time in Unix nanoseconds. Unlike UnixNano, it saturates.
func unixNs(t time.Time) int64 {
	return max(t.Sub(time.Unix(0, 0)).Nanoseconds(), math.MinInt64+1)
}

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
		return nil, c.noAccount(a)
	}
	if _, err := c.infoOf(ctx, a); err != nil {
		return nil, err
	}
	return c.rewind(ctx, []Account{a}, at)
}

// BalanceThen returns the newest line that the statement had at a time, with the account's balance
// at that time. Available, CreditLine and State are those of that time, even if the settings were
// changed after the line. If the account did not exist yet, the line's amounts are zero. To learn
// whether the result can still change, use AccountAt.
//
// Errors: as those of History.
func (c *Client) BalanceThen(ctx context.Context, a Account, at time.Time) (HistoryLine, error) {
	return withCurrentTable(c, func(c *Client) (HistoryLine, error) { return c.balanceThen(ctx, a, at) })
}

func (c *Client) balanceThen(ctx context.Context, a Account, at time.Time) (HistoryLine, error) {
	line, err := c.lineAt(ctx, a, at)
	if err != nil || line.Result == "" {
		return line, err
	}
	infos, err := c.rewind(ctx, []Account{a}, at)
	for _, then := range infos {
		line.Balance, line.Available, line.CreditLine, line.State = then.Balance, then.Available, then.CreditLine, string(then.State)
		line.MaxBalance = then.MaxBalance
	}
	return line, err
}

// lineAt returns the statement's newest line at a time. Its Result is empty if there is none.
func (c *Client) lineAt(ctx context.Context, a Account, at time.Time) (HistoryLine, error) {
	for o := (HistoryOptions{Limit: 1, To: at.Add(1)}); ; {
		h, err := c.History(ctx, a, o)
		if err == nil && h.Error != nil {
			err = h.Error
		}
		switch {
		case err != nil:
			return HistoryLine{}, err
		case len(h.Lines) > 0:
			return h.Lines[0], nil
		case h.Next == "":
			return HistoryLine{Balance: "0", Available: "0", CreditLine: "0"}, nil
		}
		o.Cursor = h.Next
	}
}

// rewind returns up to 256 accounts as they were at a time, in no particular order. For a company
// account it returns the share of each cluster.
func (c *Client) rewind(ctx context.Context, accounts []Account, at time.Time) ([]AccountInfo, error) {
	infos, errs := conn.Gather(ctx, c.topology.Clusters, func(ctx context.Context, cluster shard.Cluster) ([]AccountInfo, error) {
		q := query.PastAccountsArgs{At: query.At(unixNs(at))}
		for _, a := range accounts {
			if home, _ := c.routes.Shard(shard.Account(a)); home == cluster.Shard || a.OfBank() {
				q.Accounts = append(q.Accounts, shard.Account(a))
			}
		}
		if len(q.Accounts) == 0 {
			return nil, nil
		}
		return c.rewindOn(ctx, cluster.Shard, q)
	})
	if err := cmp.Or(errs...); err != nil {
		return nil, err
	}
	return slices.Concat(infos...), nil
}

// rewindOn repeats a query for past accounts until the cluster has gone back far enough.
func (c *Client) rewindOn(ctx context.Context, s shard.ID, q query.PastAccountsArgs) ([]AccountInfo, error) {
	for {
		page, err := conn.Query(ctx, c.view, s, 0, query.PastAccounts.With(q))
		if err != nil {
			return nil, err
		}
		if q.Cursor = page.Next; q.Cursor != "" {
			continue
		}
		for i := range page.Accounts {
			page.Accounts[i].Provisional = page.Provisional
		}
		return page.Accounts, nil
	}
}

// bankAccountsAt returns some of the company accounts at a time, added up over all clusters.
func (c *Client) bankAccountsAt(ctx context.Context, accounts []Account, at time.Time) ([]AccountInfo, error) {
	past, err := c.Books().balancesAt(ctx, accounts, at)
	return past.Balances, err
}

// PastBalances are the balances of a company account at a time, one for each currency that it had.
type PastBalances struct {
	Balances    []AccountInfo
	Provisional bool // as in Client.AccountAt, but also if there is no balance
}

// BalancesAt is Client.AccountAt for a company account. Errors: as those of Client.AccountAt.
func (b Books) BalancesAt(ctx context.Context, a Account, at time.Time) (PastBalances, error) {
	if !a.OfBank() {
		return PastBalances{}, badBooks("account %s is not a company account", a)
	}
	return withCurrentTable(b.c, func(c *Client) (PastBalances, error) { return c.Books().balancesAt(ctx, []Account{a}, at) })
}

func (b Books) balancesAt(ctx context.Context, accounts []Account, at time.Time) (PastBalances, error) {
	c := b.c
	// Ask every cluster whether the time is final, because a cluster without a balance of these
	// accounts could still get a payment that is dated at or before it.
	finalities, errs := conn.Gather(ctx, c.topology.Clusters, func(ctx context.Context, cluster shard.Cluster) (serverapi.Finality, error) {
		return conn.Query(ctx, c.view, cluster.Shard, 0, query.Finality.With(query.AtTime{At: query.At(unixNs(at))}))
	})
	if err := cmp.Or(errs...); err != nil {
		return PastBalances{}, err
	}
	own, provisional := companySums{}, slices.ContainsFunc(finalities, func(f serverapi.Finality) bool { return !f.Final })
	for some := range slices.Chunk(accounts, closingPage) {
		shares, err := c.rewind(ctx, some, at)
		if err != nil {
			return PastBalances{}, err
		}
		for _, share := range shares {
			own.addIfCompany(share)
		}
	}
	infos := own.accounts(ctx, c)
	for i := range infos {
		infos[i].Provisional = provisional
	}
	return PastBalances{infos, provisional}, nil
}

// customersAt is like rewind, but sorts the accounts for a list, and fails if a server does not
// know their past settings yet.
func (c *Client) customersAt(ctx context.Context, accounts []Account, at time.Time) ([]AccountInfo, error) {
	infos, err := c.rewind(ctx, accounts, at)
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
		if len(numbers) > closingPage {
			numbers, next = numbers[:closingPage], "founding."+numbers[closingPage].String()
		}
		infos, err = c.customersAt(ctx, numbers, at)
		infos = withoutHidden(c.topology, infos)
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
		if time.Until(at) > auditAhead {
			return nil, "", futureError(at)
		}
		err = &Error{Code: CodeUnavailable, Phase: "read", Retryable: true,
			Message: fmt.Sprintf("%s is not final yet, so the balances could still change: run an audit of that time first, which waits until it is", instantText(at))}
	}
	if err != nil {
		return nil, "", err
	}
	return infos, next, nil
}

// foundingFrom returns the numbers of the founding accounts from first on. It returns at most
// closingPage+1, so that the caller can see whether another page follows.
func (c *Client) foundingFrom(first shard.Account) (numbers []Account) {
	var ranges []shard.Range
	for i := range c.topology.Clusters {
		ranges = append(ranges, c.topology.Clusters[i].Range)
	}
	slices.SortFunc(ranges, func(a, b shard.Range) int { return cmp.Compare(a.First, b.First) })
	for _, r := range ranges {
		for a := max(first, r.First); r.Len() > 0 && a <= r.Last && len(numbers) <= closingPage; a++ {
			numbers = append(numbers, Account(a))
		}
	}
	return numbers
}

func instantText(t time.Time) string { return t.UTC().Format(time.RFC3339Nano) }
