package client

import (
	"context"
	"errors"
	"slices"

	"raftbank/internal/core/shard"
)

// eventNames brings the names of a page's accounts into the cache, for EventQuery.Named.
type eventNames struct {
	c       *Client
	missing []Account
}

// awaitsSilent reports whether an event needs an account name that is not cached and whose cluster
// has not answered. It notes the other missing names for fetch.
func (n *eventNames) awaitsSilent(e *Event, silent []string) bool {
	for _, p := range e.Parts {
		for _, a := range [...]Account{p.From, p.To} {
			if _, cached := n.c.accounts.of(a); cached || !a.Opened() {
				continue
			}
			home, _ := n.c.routes.Shard(shard.Account(a))
			if slices.Contains(silent, home.String()) {
				return true
			}
			n.missing = append(n.missing, a)
		}
	}
	return false
}

// fetch looks up the noted names. It fails only if a later attempt could find more.
func (n *eventNames) fetch(ctx context.Context) error {
	if n.missing == nil {
		return nil
	}
	if _, err := n.c.requireNames(ctx, n.missing); errors.Is(err, ErrUnavailable) {
		return err
	}
	return nil
}
