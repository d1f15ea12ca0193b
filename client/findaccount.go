package client

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync"

	"raftbank/internal/client/conn"
	"raftbank/internal/core/shard"
	"raftbank/internal/core/wire"
	"raftbank/internal/serverapi"
	"raftbank/internal/serverapi/query"
)

// Find returns the account that a text refers to: an account's name, its number, or the name of a
// company account such as @world. It does not check that a number exists.
//
// Errors: ErrClosed, ErrNoAccount, ErrUnavailable; a usage error if the text is neither a valid
// name nor a number.
func (c *Client) Find(ctx context.Context, text string) (Account, error) {
	found, err := c.FindAll(ctx, text)
	if err != nil {
		return 0, err
	}
	return found[0], nil
}

// FindAll is Find for several texts. It looks up the names that are not cached in batches, on all
// their clusters at once.
func (c *Client) FindAll(ctx context.Context, texts ...string) ([]Account, error) {
	out := make([]Account, len(texts))
	var names []string
	wanted := map[string]bool{}
	c.accounts.Fill(out, texts)
	for i, text := range texts {
		if out[i] != 0 {
			continue
		}
		if own, ofBank := c.topology.BankAccount(text); ofBank {
			out[i] = Account(own)
			continue
		}
		number, err := ParseAccount(text)
		switch {
		case strings.HasPrefix(text, "@"):
			if out[i], err = c.Books().find(ctx, text); err != nil {
				return nil, err
			}
		case err == nil:
			out[i] = number
		default:
			if bad := shard.CheckName(text); bad != nil {
				return nil, &Error{Code: CodeUsage, Phase: "route", Message: bad.Error()}
			}
			if misses := c.view.Options.Hook.NameMisses; misses != nil {
				misses.Add(1)
			}
			if !wanted[text] {
				names, wanted[text] = append(names, text), true
			}
		}
	}
	if !slices.Contains(out, 0) {
		return out, nil
	}
	found, err := withCurrentTable(c, func(c *Client) (map[string]Account, error) { return c.findNames(ctx, names) })
	if err != nil {
		return nil, err
	}
	for i, text := range texts {
		if out[i] == 0 {
			a, ok := found[text]
			if !ok {
				return nil, &Error{Code: CodeRefused, Reason: ReasonNoAccount, Phase: "route", Message: fmt.Sprintf("there is no account %.100s", text),
					Hint: "open it: raftbank account open " + text + " --currency CODE"}
			}
			out[i] = a
		}
	}
	return out, nil
}

// findNames looks up names on their clusters, concurrently. Names that do not exist are left out.
func (c *Client) findNames(ctx context.Context, names []string) (map[string]Account, error) {
	byHome := map[shard.ID][]string{}
	for _, name := range names {
		home := c.homeOf(name)
		byHome[home] = append(byHome[home], name)
	}
	var mu sync.Mutex // guards found
	found := make(map[string]Account, len(names))
	_, errs := conn.Gather(ctx, slices.Sorted(maps.Keys(byHome)), func(ctx context.Context, home shard.ID) (none struct{}, _ error) {
		for part := range slices.Chunk(byHome[home], wire.MaxQueryItems) {
			page, err := c.lookUpNames(ctx, home, part)
			if err != nil {
				return none, err
			}
			mu.Lock()
			for i := range page.Accounts {
				found[page.Accounts[i].Name] = page.Accounts[i].Number()
			}
			mu.Unlock()
		}
		return none, nil
	})
	return found, cmp.Or(errs...)
}

// lookUpNames asks a cluster's leader for the accounts with some names. If the leader is
// unavailable, it accepts the answer of any replica that has all of them, because a name never
// changes its account.
func (c *Client) lookUpNames(ctx context.Context, home shard.ID, names []string) (*serverapi.Accounts, error) {
	q := query.AccountsArgs{Names: names, Options: identityOnly}
	page, err := c.askAccounts(ctx, home, q)
	if !errors.Is(err, ErrUnavailable) {
		return page, err
	}
	for _, s := range c.topology.Cluster(home).Servers {
		if page, silent := conn.Query(ctx, c.view, home, s.ID, query.Accounts.With(q)); silent == nil && len(page.Accounts) == len(names) {
			c.accounts.Note(page.Accounts)
			return &page, nil
		}
	}
	return nil, err
}
