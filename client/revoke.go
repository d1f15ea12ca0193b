package client

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"sync"
	"time"

	"raftbank/internal/client/session"
	"raftbank/internal/core/ledger"
	"raftbank/internal/core/wire"
)

// RevokeToken ends a token before its time, by its id. Every cluster keeps the order in its log, and refuses the token from then on.
// A program that serves others in front of the bank does within 10 s. until is the token's end. Once more changes nothing.
// Errors: ErrClosed, *Error: one that can be retried names the clusters that do not know of it yet.
func (c *Client) RevokeToken(ctx context.Context, id string, until time.Time) error {
	lack, err := c.changeAll(ctx, ledger.Revocation{Token: id, Until: until.Unix()}.Change())
	var e *Error
	switch {
	case len(lack) > 0 && errors.As(err, &e):
		told := *e
		told.Message = fmt.Sprintf("the revocation has not reached %s, where the token may still be accepted: %s", strings.Join(lack, " and "), e.Message)
		return &told
	case errors.As(err, &e) && e.Reason == ReasonFull:
		return &Error{Code: CodeRefused, Phase: "change", Message: fmt.Sprintf("the limit of %d revoked tokens has been reached", ledger.MaxRevoked),
			Hint: "rotate the bank's key, which invalidates all existing tokens: raftbank key change"}
	}
	return err
}

// changeAll has every cluster do what moves no money. lack are those that did not answer, which is an error that can be retried.
// Errors: ErrClosed, *Error, refused with the reason.
func (c *Client) changeAll(ctx context.Context, change ledger.Change) (lack []string, err error) {
	return follow(c, func(c *Client) ([]string, error) { return c.changeEach(ctx, change) })
}

func (c *Client) changeEach(ctx context.Context, change ledger.Change) (lack []string, err error) {
	errs := make([]error, len(c.topology.Clusters))
	var wg sync.WaitGroup
	for i := range errs {
		wg.Go(func() {
			res, err := c.change(ctx, session.Call{Shard: c.topology.Clusters[i].Shard}, change)
			if err == nil && res.Code != ledger.ResultChanged {
				err = refusedChange(res, "%s refused the change", c.topology.Clusters[i].Shard)
			}
			errs[i] = err
		})
	}
	wg.Wait()
	for i, one := range errs {
		var e *Error
		switch {
		case one == nil:
		case !errors.As(one, &e) || !e.Retryable:
			return nil, one
		default:
			lack, err = append(lack, c.topology.Clusters[i].Shard.String()), one
		}
	}
	return lack, err
}

// change has a shard's leader do what moves no money, and returns what came of it.
func (c *Client) change(ctx context.Context, q session.Call, change ledger.Change) (*wire.Result, error) {
	results, err := c.changes(ctx, q, []ledger.Change{change})
	if err != nil {
		return nil, err
	}
	return &results[0], nil
}

// changes is change for several, of which each happens for itself.
func (c *Client) changes(ctx context.Context, q session.Call, changes []ledger.Change) ([]wire.Result, error) {
	const phase = "change"
	q.Build = func(h wire.Header) wire.Message {
		return &wire.ChangeRequest{Header: h, Changes: changes}
	}
	r, err := c.ask(ctx, q, phase)
	if err != nil {
		return nil, err
	}
	if len(r.Reply.Results) != len(changes) {
		return nil, &Error{Code: CodeInternal, Phase: phase, Message: fmt.Sprintf("server %s returned %d results for %d changes", r.Server, len(r.Reply.Results), len(changes))}
	}
	return r.Reply.Results, nil
}
