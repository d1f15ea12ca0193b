package conn

import (
	"context"
	"slices"
	"time"

	"raftbank/api"
	"raftbank/internal/client/route"
	"raftbank/internal/client/session"
	"raftbank/internal/core/shard"
	"raftbank/internal/core/wire"
)

// Ping implements Client.Ping of package client, which documents it.
func (v *View) Ping(ctx context.Context) error {
	const phase = "ping"
	ask := func(ctx context.Context, s shard.Server) (struct{}, error) {
		r, err := v.Call(ctx, session.Call{Server: s.ID, Ticks: SurveyTicks, Build: foundingQuery})
		switch {
		case err != nil:
		case r.Reply == nil:
			err = v.Unavailable(ctx, r, phase)
		case r.Reply.Status == wire.StatusNotReady:
			err = refusal(r, phase)
		}
		return struct{}{}, err
	}
	_, errs := GatherUntil(ctx, v.Latest().Topology.Servers(), ask,
		func(_ int, _ *struct{}, err error) (time.Duration, bool) { return 0, err == nil })
	if err := v.Refounded(); err != nil {
		return v.Unavailable(ctx, &session.Result{Cause: route.CauseOtherBank, Detail: err.Error()}, phase)
	}
	if slices.Contains(errs, nil) {
		return nil
	}
	for _, err := range errs {
		if err == ErrClosed || AsSetupError(err) != nil {
			return err
		}
	}
	return &api.Error{Code: api.CodeUnavailable, Cause: api.CauseNoServer, Phase: phase, Retryable: true,
		Message: "no server of the bank is available", Detail: errs[0].Error(), ContextErr: ctx.Err()}
}
