package conn

import (
	"cmp"
	"context"
	"encoding"
	"encoding/json"
	"fmt"
	"slices"
	"time"

	"raftbank/api"
	"raftbank/internal/client/clienthook"
	"raftbank/internal/client/session"
	"raftbank/internal/core/shard"
	"raftbank/internal/core/wire"
	"raftbank/internal/serverapi/query"
)

// Ask sends one request and returns its reply. If a server failed or refused, it returns the result
// together with the error. Errors: ErrClosed, *api.Error.
func (v *View) Ask(ctx context.Context, q session.Call, phase string) (*session.Result, error) {
	if _, admin := q.Build(wire.Header{}).(*wire.AdminRequest); !admin {
		q.Version = v.Routes.Version()
	}
	r, err := v.Call(ctx, q)
	if err != nil {
		return nil, err
	}
	r.Shard = cmp.Or(r.Shard, q.Shard) // the engine names only a cluster that did not answer
	switch {
	case r.Outdated:
		v.DropIfBehind()
		return nil, tableChanged(phase)
	case r.Reply == nil:
		return r, v.Unavailable(ctx, r, phase)
	case r.Reply.Status != wire.StatusOK:
		return r, refusal(r, phase)
	}
	return r, nil
}

// Call passes a call to the engine as it is. Errors: ErrClosed.
func (v *View) Call(ctx context.Context, q session.Call) (*session.Result, error) {
	request := q.Build(wire.Header{})
	q.Cancels = wire.TypeOf(request) == wire.TypeCancel
	if q.Window != (query.Window{}) {
		q.Reader = cmp.Or(clienthook.ReaderOf(ctx), callerOf(ctx))
	}
	return v.Do(ctx, &Call{Request: request, Begin: func(e *session.Engine) session.OpID { return e.Call(q) }})
}

// AskFor is Ask for an answer in JSON.
func AskFor[T any](ctx context.Context, v *View, q session.Call, phase string) (value T, err error) {
	r, err := v.Ask(ctx, q, phase)
	if err == nil {
		err = decode(r, &value, phase)
	}
	return value, err
}

// decode reads a reply into v. It is JSON, unless v has an encoding of its own.
func decode(r *session.Result, v any, phase string) error {
	if own, ok := v.(encoding.BinaryUnmarshaler); ok {
		if err := own.UnmarshalBinary(r.Reply.Body); err != nil {
			return &api.Error{Code: api.CodeInternal, Phase: phase, Message: fmt.Sprintf("server %s returned an invalid answer: %v", r.Server, err)}
		}
		return nil
	}
	if err := json.Unmarshal(r.Reply.Body, v); err != nil {
		return &api.Error{Code: api.CodeInternal, Phase: phase, Message: fmt.Sprintf("server %s returned invalid JSON: %v", r.Server, err)}
	}
	return nil
}

// Query sends a query to the leader of shard s as a strong read or, if server is not 0, to that
// server as a stale read. Errors: ErrClosed, *api.Error.
func Query[T any](ctx context.Context, v *View, s shard.ID, server shard.ServerID, q query.Request[T]) (T, error) {
	call := session.Call{Shard: s, Server: server, Window: q.Window()}
	call.Build = func(h wire.Header) wire.Message { return q.Message(h, server == 0) }
	if server != 0 {
		call.Ticks = SurveyTicks
		call.Stale = true
	} else {
		call.LongDeadline = q.Pace() == query.Report
	}
	return AskFor[T](ctx, v, call, "read")
}

// AskResults sends a request about some ids to a shard's leader, and returns one result for each id,
// in their order. Errors: ErrClosed, *api.Error.
func (v *View) AskResults(ctx context.Context, s shard.ID, ids int, request func(wire.Header) wire.Message) ([]wire.Result, error) {
	r, err := v.Ask(ctx, session.Call{Shard: s, Build: request}, "read")
	if err != nil {
		return nil, err
	}
	if len(r.Reply.Results) != ids {
		return nil, &api.Error{Code: api.CodeInternal, Phase: "read",
			Message: fmt.Sprintf("server %s answered for %d of %d ids", r.Server, len(r.Reply.Results), ids)}
	}
	return r.Reply.Results, nil
}

// QueryAll sends a query to the leaders of all clusters at once. The function request gets a
// cluster's index in the topology, and the answers and errors are in that order. Once the function
// enough has accepted an answer, the other clusters have only the duration wait left to answer, and
// at most StragglerWait if they are down.
func QueryAll[T any](ctx context.Context, v *View, wait time.Duration, request func(i int) query.Request[T], enough func(*T) bool) ([]T, []error) {
	clusters := v.Topology.Clusters
	answered, satisfied := make([]bool, len(clusters)), false
	values, errs := GatherUntil(ctx, clusters, func(ctx context.Context, cluster shard.Cluster) (T, error) {
		i := slices.IndexFunc(clusters, func(other shard.Cluster) bool { return other.Shard == cluster.Shard })
		return Query(ctx, v, cluster.Shard, 0, request(i))
	}, func(i int, value *T, err error) (time.Duration, bool) {
		answered[i] = true
		satisfied = satisfied || err == nil && enough(value)
		if v.RestAreDown(answered) {
			return min(wait, StragglerWait), satisfied
		}
		return wait, satisfied
	})
	for i, err := range errs {
		if err == ErrNotAwaited {
			errs[i] = v.SilentCluster(&clusters[i], "read")
		}
	}
	return values, errs
}
