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

// unavailable returns an event's accounts whose names are not cached and whose clusters have not
// answered. It notes the other missing names for fetch.
func (n *eventNames) unavailable(e *Event, silent []string) (unnamed []Account) {
	for _, p := range e.Parts {
		for _, a := range [...]Account{p.From, p.To} {
			_, cached := n.c.accounts.Of(a)
			switch {
			case cached || !a.Opened() || slices.Contains(unnamed, a):
			case slices.Contains(silent, n.clusterOf(a)):
				unnamed = append(unnamed, a)
			default:
				n.missing = append(n.missing, a)
			}
		}
	}
	return unnamed
}

func (n *eventNames) clusterOf(a Account) string {
	home, _ := n.c.routes.Shard(shard.Account(a))
	return home.String()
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
