package client

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"strings"
	"time"

	"raftbank/internal/client/conn"
	"raftbank/internal/client/session"
	"raftbank/internal/core/shard"
	"raftbank/internal/core/wire"
	"raftbank/internal/serverapi"
	"raftbank/internal/serverapi/query"
)

// MaxNames is the most names in a NamesQuery.
const MaxNames = 100

// NamesQuery selects customers' accounts by their names.
type NamesQuery struct {
	Names []string // 1 to MaxNames different names
	// At, if it is not zero, selects the accounts as they were at that time, as in an AccountQuery.
	// An account that was opened later is not found.
	At time.Time
	// Owner, if it is not empty, hides the accounts of all other owners. They are not found, and
	// their clusters are not asked.
	Owner string
}

// AccountsByName returns the accounts with some names, and the names that no account has, both in
// the order of the query. It sends at most three requests to each cluster of the names, unless q.At
// is far in the past.
//
// Each balance is as fresh as that of Balance: it includes every transfer that was acknowledged
// before the call. Without q.At, the result is not a snapshot, so money that moves between clusters
// during the call can appear in two accounts or in none.
//
// Errors: ErrClosed; ErrUnavailable if a cluster of the names does not answer, or if one of the
// accounts has a transfer in doubt; a usage error for an invalid list, or a company account.
func (c *Client) AccountsByName(ctx context.Context, q NamesQuery) (infos []AccountInfo, notFound []string, err error) {
	if err := checkNames(q.Names); err != nil {
		return nil, nil, err
	}
	visible := slices.DeleteFunc(slices.Clone(q.Names), func(name string) bool {
		return q.Owner != "" && shard.OwnerOf(name) != q.Owner
	})
	found, err := withCurrentTable(c, func(c *Client) ([]AccountInfo, error) { return c.readNames(ctx, visible, q.At) })
	if err != nil {
		return nil, nil, err
	}
	infos = make([]AccountInfo, 0, len(found))
	notFound = []string{}
	for _, name := range q.Names {
		if i := slices.IndexFunc(found, func(a AccountInfo) bool { return a.Name == name }); i >= 0 {
			infos = append(infos, found[i])
		} else {
			notFound = append(notFound, name)
		}
	}
	return infos, notFound, nil
}

// checkNames validates the names of a NamesQuery. It refuses a repeated name, because one caller
// would match the results with the names by position, and another would add up their balances.
func checkNames(names []string) error {
	if len(names) == 0 || len(names) > MaxNames {
		return badQuery("names: must have 1 to %d names, not %d", MaxNames, len(names))
	}
	for i, name := range names {
		switch err := shard.CheckName(name); {
		case name == "":
			return badQuery("names: name %d of %d is empty", i+1, len(names))
		case strings.HasPrefix(name, "@"):
			return badQuery("names: %.100q is a company account, which has a balance for each currency; read it by itself", name)
		case strings.TrimSpace(name) != name:
			return badQuery("names: %.100q has spaces around it; separate the names only with commas", name)
		case strings.ToLower(name) != name:
			return badQuery("names: %.100q has capital letters; write %.100s", name, strings.ToLower(name))
		case err != nil:
			return badQuery("names: %v", err)
		case slices.Contains(names[:i], name):
			return badQuery("names: %s is given more than once", name)
		}
	}
	return nil
}

// readNames returns the accounts that have some of the names, in no particular order.
func (c *Client) readNames(ctx context.Context, names []string, at time.Time) ([]AccountInfo, error) {
	byHome := map[shard.ID][]string{}
	for _, name := range names {
		home := c.homeOf(name)
		byHome[home] = append(byHome[home], name)
	}
	infos, errs := conn.Gather(ctx, slices.Sorted(maps.Keys(byHome)), func(ctx context.Context, home shard.ID) ([]AccountInfo, error) {
		return namesReader{c, home}.read(ctx, byHome[home], at)
	})
	return slices.Concat(infos...), cmp.Or(errs...)
}

// namesWindow is how many requests of namesReaders a client sends to a cluster at a time. A server
// queues only 64 such requests of a connection, and refusing more also pauses its payments.
const namesWindow = 20

// namesReader reads accounts of one cluster by their names.
type namesReader struct {
	c    *Client
	home shard.ID
}

func (r namesReader) read(ctx context.Context, names []string, at time.Time) ([]AccountInfo, error) {
	named, err := r.find(ctx, names)
	if err != nil || len(named) == 0 {
		return nil, err
	}
	if !at.IsZero() {
		return r.c.customersAt(ctx, slices.Sorted(maps.Keys(named)), at)
	}
	infos, err := r.balances(ctx, named)
	if err != nil {
		return nil, err
	}
	return infos, r.addMetadata(ctx, infos)
}

// find returns the accounts that have some of the names, each with its name. It looks up only the
// names that are not cached.
func (r namesReader) find(ctx context.Context, names []string) (map[Account]string, error) {
	cached := make([]Account, len(names))
	r.c.accounts.Fill(cached, names)
	named := make(map[Account]string, len(names))
	var unknown []string
	for i, name := range names {
		if cached[i] == 0 {
			unknown = append(unknown, name)
		} else {
			named[cached[i]] = name
		}
	}
	found, err := r.lookUp(ctx, query.AccountsArgs{Names: unknown}, identityOnly)
	r.c.accounts.Note(found)
	for i := range found {
		named[found[i].Number()] = found[i].Name
	}
	return named, err
}

// balances makes one strong read of some accounts. The balances that lookUp returns would not do,
// because they can lack an acknowledged transfer that is still prepared.
func (r namesReader) balances(ctx context.Context, named map[Account]string) ([]AccountInfo, error) {
	accounts := make([]shard.Account, 0, len(named))
	for _, a := range slices.Sorted(maps.Keys(named)) {
		accounts = append(accounts, shard.Account(a))
	}
	result, err := r.c.view.Ask(ctx, r.call(func(h wire.Header) wire.Message {
		return &wire.BalanceRequest{Header: h, Strong: true, Accounts: accounts}
	}), "read")
	if err != nil {
		return nil, err
	}
	infos := make([]AccountInfo, 0, len(accounts))
	for i, a := range accounts {
		b, err := balanceIn(result, i, Account(a))
		if err != nil {
			return nil, err
		}
		if b.Exists {
			infos = append(infos, b.info(named[b.Account]))
		}
	}
	return infos, nil
}

// addMetadata reads the metadata of accounts. It must follow the read of their versions: a caller
// that changes older metadata under a newer version would undo another caller's change.
func (r namesReader) addMetadata(ctx context.Context, infos []AccountInfo) error {
	var changed []shard.Account
	for i := range infos {
		if infos[i].Version > 0 { // version 0 has no metadata
			changed = append(changed, shard.Account(infos[i].Number()))
		}
	}
	described, err := r.lookUp(ctx, query.AccountsArgs{Accounts: changed}, query.AccountOptions{Metadata: true, Compact: true})
	metadata := make(map[string]*Metadata, len(described))
	for i := range described {
		metadata[described[i].Account] = described[i].Metadata
	}
	for i := range infos {
		infos[i].Metadata = metadata[infos[i].Account]
	}
	return err
}

// lookUp queries the cluster for accounts by name or number.
func (r namesReader) lookUp(ctx context.Context, q query.AccountsArgs, o query.AccountOptions) ([]AccountInfo, error) {
	if len(q.Names)+len(q.Accounts) == 0 { // such a query would list all accounts
		return nil, nil
	}
	q.Options = o
	request := query.Accounts.With(q)
	call := r.call(func(h wire.Header) wire.Message { return request.Message(h, true) })
	page, err := conn.AskFor[serverapi.Accounts](ctx, r.c.view, call, "read")
	return page.Accounts, err
}

// call returns a call in the window of namesReaders, which is the only one without a kind of query.
func (r namesReader) call(build func(wire.Header) wire.Message) session.Call {
	return session.Call{Shard: r.home, Window: query.Window{Size: namesWindow}, Build: build}
}

// info returns the account as an item of a list, without its metadata.
func (b *AccountBalance) info(name string) AccountInfo {
	return AccountInfo{
		Account: b.Account.String(), Name: name, Currency: string(b.Currency), State: b.State, Version: b.Version,
		Balance: b.Balance, Available: b.Available.String(), Held: b.Held.String(),
		PendingIn: b.PendingIn.String(), PendingOut: b.PendingOut.String(),
		CreditLine: b.CreditLine.String(), MaxBalance: b.MaxBalance,
	}
}
