package conn

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"math/rand/v2"
	"slices"
	"sync"

	"raftbank/api"
	"raftbank/internal/client/session"
	"raftbank/internal/core/shard"
	"raftbank/internal/core/wire"
	"raftbank/internal/serverapi/opsapi"
)

// SurveyTicks is the timeout of a request to one particular server, such as those of Survey.
const SurveyTicks = 100

// checkTicks replaces SurveyTicks for the conservation check, for which a server adds up all accounts,
// and for a repair, for which it may rewrite a file.
const checkTicks = 300

// AskServer sends an administrative request to one server. Errors: ErrClosed, *api.Error.
func AskServer[T any](ctx context.Context, v *View, s shard.ServerID, kind string, body any) (T, error) {
	a := answerOf[T](ctx, v, shard.Server{ID: s}, kind, body)
	return a.Value, a.Err
}

// answerOf is AskServer with the details of a failure.
func answerOf[T any](ctx context.Context, v *View, s shard.Server, kind string, body any) Answer[T] {
	var encoded []byte
	if body != nil {
		encoded, _ = json.Marshal(body) // requests have only strings, numbers and booleans
	}
	ticks := uint64(SurveyTicks)
	if kind == wire.AdminCheck || kind == wire.AdminRepair {
		ticks = checkTicks
	}
	r, err := v.Ask(ctx, session.Call{Server: s.ID, Ticks: ticks, Build: func(h wire.Header) wire.Message {
		return &wire.AdminRequest{Header: h, Kind: kind, Body: encoded}
	}}, kind)
	a := Answer[T]{Server: s, Err: err}
	if err == nil {
		a.Err = decode(r, &a.Value, kind)
	} else if r != nil {
		a.lookupFailure = v.lookupFailure(s)
		a.Detail = cmp.Or(failureDetail(r), a.lookupFailure)
	}
	return a
}

// Answer is one server's reply to an administrative request, or the reason why there is none.
type Answer[T any] struct {
	Server shard.Server
	Value  T
	Err    error
	Detail string // describes Err without naming the server; may be empty

	lookupFailure string // see Conn.lookupFailure
}

// Answers are those of a cluster's servers, in the order of the configuration.
type Answers[T any] struct {
	*shard.Cluster
	Servers []Answer[T]
}

// Survey sends an administrative request to every server of the bank at once. If the replies reveal
// a new cluster, it asks all servers again. Errors: only ErrClosed; the servers' errors are in the
// answers.
func Survey[T any](ctx context.Context, v *View, kind string, body any) ([]Answers[T], error) {
	return Follow(v, func(v *View) ([]Answers[T], error) {
		defer v.DropIfBehind()
		all, errs := Gather(ctx, v.Topology.Clusters, func(ctx context.Context, cluster shard.Cluster) (Answers[T], error) {
			return surveyCluster[T](ctx, v, &cluster, kind, body)
		})
		if err := cmp.Or(errs...); err != nil {
			return nil, err
		}
		return all, nil
	})
}

// surveyCluster is Survey for the servers of one cluster.
func surveyCluster[T any](ctx context.Context, v *View, cluster *shard.Cluster, kind string, body any) (Answers[T], error) {
	servers, errs := Gather(ctx, cluster.Servers, func(ctx context.Context, s shard.Server) (Answer[T], error) {
		a := answerOf[T](ctx, v, s, kind, body)
		return a, a.Err
	})
	if slices.Contains(errs, ErrClosed) {
		return Answers[T]{}, ErrClosed
	}
	return Answers[T]{cluster, servers}, nil
}

// Silent returns an error for the first cluster of which no server answered, or nil. A cluster that
// rejects the client's token or configuration takes precedence over one that is down.
func Silent[T any](all []Answers[T], phase string) *api.Error {
	var down *api.Error
	for _, cluster := range all {
		up, unusable := false, (*api.Error)(nil)
		var lookupFailure string
		for _, a := range cluster.Servers {
			lookupFailure = cmp.Or(lookupFailure, a.lookupFailure)
			up = up || a.Err == nil
			if e := AsSetupError(a.Err); e != nil {
				unusable = e
			}
		}
		switch {
		case up:
		case unusable != nil:
			return unusable
		case down == nil:
			down = silentCluster(cluster.Cluster, phase, lookupFailure)
		}
	}
	return down
}

// Replicas says which servers may answer a read. The zero value means a linearizable read from the
// leader.
type Replicas struct {
	Stale  bool // any replica
	Server int  // only this server, if not 0
}

// ReadFrom calls the function read with each chosen server, in random order, until one is
// available, and returns that server. Server 0 stands for the leader. For a stale read, ReadFrom
// also asks all replicas for their status, and records in the answer's Freshness how far the
// answering server lags.
func (v *View) ReadFrom(ctx context.Context, cluster *shard.Cluster, choice Replicas, read func(shard.ServerID) (*api.Freshness, error)) (from shard.ServerID, err error) {
	servers := []shard.ServerID{shard.ServerID(choice.Server)}
	if choice.Stale && choice.Server == 0 {
		servers = nil
		for _, i := range rand.Perm(len(cluster.Servers)) {
			servers = append(servers, cluster.Servers[i].ID)
		}
	}
	var replicas Answers[opsapi.ServerStatus]
	var wg sync.WaitGroup
	if choice.Stale || choice.Server != 0 {
		wg.Go(func() { replicas, _ = surveyCluster[opsapi.ServerStatus](ctx, v, cluster, wire.AdminStatus, nil) })
	}
	var f *api.Freshness
	for _, from = range servers {
		if f, err = read(from); !errors.Is(err, ErrUnavailable) && AsSetupError(err) == nil {
			break
		}
	}
	wg.Wait()
	if err != nil {
		return from, err
	}
	for _, s := range replicas.Servers {
		if s.Err == nil {
			f.Heard++
			f.Behind = max(f.Behind, max(s.Value.Commit, f.Applied)-f.Applied)
		}
	}
	return from, nil
}
