package conn

import (
	"context"
	"errors"
	"fmt"

	"raftbank/api"
	"raftbank/internal/client/session"
	"raftbank/internal/core/ledger"
	"raftbank/internal/core/shard"
	"raftbank/internal/core/wire"
)

// Change sends a ledger.Change, which moves no money, to a shard's leader, and returns its result.
func (v *View) Change(ctx context.Context, q session.Call, change ledger.Change) (*wire.Result, error) {
	results, err := v.Changes(ctx, q, []ledger.Change{change})
	if err != nil {
		return nil, err
	}
	return &results[0], nil
}

// Changes is Change for several changes. Each succeeds or fails independently.
func (v *View) Changes(ctx context.Context, q session.Call, changes []ledger.Change) ([]wire.Result, error) {
	const phase = "change"
	q.Build = func(h wire.Header) wire.Message {
		return &wire.ChangeRequest{Header: h, Changes: changes}
	}
	r, err := v.Ask(ctx, q, phase)
	if err != nil {
		return nil, err
	}
	if len(r.Reply.Results) != len(changes) {
		return nil, &api.Error{Code: api.CodeInternal, Phase: phase, Message: fmt.Sprintf("server %s returned %d results for %d changes", r.Server, len(r.Reply.Results), len(changes))}
	}
	return r.Reply.Results, nil
}

// ChangeAll sends a change to every cluster. If some clusters fail with a retryable error,
// unreached names them and err is one of those errors. Errors: ErrClosed; *api.Error, with the
// reason if a cluster refused the change.
func (v *View) ChangeAll(ctx context.Context, change ledger.Change) (unreached []string, err error) {
	return v.ChangeAllWith(ctx, change, func(*wire.Result) {})
}

// ChangeAllWith is ChangeAll, and calls done with each successful result, one at a time.
func (v *View) ChangeAllWith(ctx context.Context, change ledger.Change, done func(*wire.Result)) (unreached []string, err error) {
	return Follow(v, func(v *View) ([]string, error) { return v.changeEach(ctx, change, done) })
}

func (v *View) changeEach(ctx context.Context, change ledger.Change, done func(*wire.Result)) (unreached []string, err error) {
	results, errs := Gather(ctx, v.Topology.Clusters, func(ctx context.Context, cluster shard.Cluster) (*wire.Result, error) {
		res, err := v.Change(ctx, session.Call{Shard: cluster.Shard}, change)
		if err == nil && res.Code != ledger.ResultChanged {
			err = RefusedChange(res, "%s refused the change", cluster.Shard)
		}
		return res, err
	})
	for i, one := range errs {
		var e *api.Error
		switch {
		case one == nil:
			done(results[i])
		case !errors.As(one, &e) || !e.Retryable:
			return nil, one
		default:
			unreached, err = append(unreached, v.Topology.Clusters[i].Shard.String()), one
		}
	}
	return unreached, err
}

// RefusedChange is the error of a change that the bank refused.
func RefusedChange(res *wire.Result, format string, args ...any) *api.Error {
	return &api.Error{Code: api.CodeRefused, Phase: "change", Reason: ReasonOf(res.Reason), Account: api.Account(res.Account), Message: fmt.Sprintf(format, args...)}
}
