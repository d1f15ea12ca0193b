package client

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"math/rand/v2"
	"sync"
	"time"

	"raftbank/internal/client/session"
	"raftbank/internal/core/shard"
	"raftbank/internal/core/wire"
)

// surveyTicks is how long a server may take to answer a question that is put to every server.
const surveyTicks = 100

// ask sends one request and returns its reply. If a server failed or refused, it returns the result
// together with the error. Errors: ErrClosed, *Error.
func (c *Client) ask(ctx context.Context, q session.Call, phase string) (*session.Result, error) {
	asks := q.Build(wire.Header{})
	if _, admin := asks.(*wire.AdminRequest); !admin {
		q.Version = c.routes.Version()
	}
	r, err := c.call(ctx, q, asks)
	if err != nil {
		return nil, err
	}
	switch {
	case r.Outdated:
		c.dropIfBehind()
		return nil, tableChanged(phase)
	case r.Reply == nil:
		return r, c.unavailable(r, phase)
	case r.Reply.Status != wire.StatusOK:
		return r, refusal(r, phase)
	}
	return r, nil
}

// call passes a call to the engine as it is. asks is its request. Errors: ErrClosed.
func (c *Client) call(ctx context.Context, q session.Call, asks wire.Message) (*session.Result, error) {
	return c.do(ctx, &call{asks: asks, begin: func(e *session.Engine, _ *call) session.OpID { return e.Call(q) }})
}

// askFor is ask for an answer in JSON.
func askFor[T any](ctx context.Context, c *Client, q session.Call, phase string) (v T, err error) {
	r, err := c.ask(ctx, q, phase)
	if err == nil {
		err = decode(r, &v, phase)
	}
	return v, err
}

// decode reads the JSON of a reply into v.
func decode(r *session.Result, v any, phase string) error {
	if err := json.Unmarshal(r.Reply.Body, v); err != nil {
		return &Error{Code: CodeInternal, Phase: phase, Message: fmt.Sprintf("server %s returned invalid JSON: %v", r.Server, err)}
	}
	return nil
}

// replicaChoice says which servers may answer a read. The zero value means the leader, strongly.
type replicaChoice struct {
	Stale  bool // any replica
	Server int  // only this server, if not 0
}

// readFrom calls read with each chosen server, in random order, until one is available, and returns
// that server. It passes 0 for the leader. For a stale read, it also asks all replicas for their
// status and records in the answer's Freshness how far behind it is.
func (c *Client) readFrom(ctx context.Context, cluster *shard.Cluster, choice replicaChoice, read func(shard.ServerID) (*Freshness, error)) (from shard.ServerID, err error) {
	servers := []shard.ServerID{shard.ServerID(choice.Server)}
	if choice.Stale && choice.Server == 0 {
		servers = nil
		for _, i := range rand.Perm(len(cluster.Servers)) {
			servers = append(servers, cluster.Servers[i].ID)
		}
	}
	var replicas answers[ServerStatus]
	var wg sync.WaitGroup
	if choice.Stale || choice.Server != 0 {
		wg.Go(func() { replicas = surveyCluster[ServerStatus](ctx, c, cluster, wire.AdminStatus, nil) })
	}
	var f *Freshness
	for _, from = range servers {
		if f, err = read(from); !errors.Is(err, ErrUnavailable) && usageOf(err) == nil {
			break
		}
	}
	wg.Wait()
	if err != nil {
		return from, err
	}
	for _, s := range replicas.servers {
		if s.err == nil {
			f.Heard++
			f.Behind = max(f.Behind, max(s.value.Commit, f.Applied)-f.Applied)
		}
	}
	return from, nil
}

// patience is how long clusters have to answer once another one has, where its answer is enough.
const patience = 300 * time.Millisecond

// askClusters puts a question to the leaders of all clusters at once. Their answers and errors are in the order of the configuration. Who is silent holds
// nobody up for longer than wait once an answer is enough.
func askClusters[T any](ctx context.Context, c *Client, wait time.Duration, question func(i int) *wire.QueryRequest, enough func(*T) bool) ([]T, []error) {
	clusters := c.topology.Clusters
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	type answered struct {
		at    int
		value T
		err   error
	}
	arrived := make(chan answered, len(clusters))
	values, errs := make([]T, len(clusters)), make([]error, len(clusters))
	for i := range clusters {
		errs[i] = silentCluster(&clusters[i], "read")
		go func() {
			v, err := askQuery[T](ctx, c, clusters[i].Shard, 0, question(i))
			arrived <- answered{i, v, err}
		}()
	}
	var late <-chan time.Time
	for range clusters {
		select {
		case a := <-arrived:
			values[a.at], errs[a.at] = a.value, a.err
			if a.err == nil && late == nil && enough(&a.value) {
				late = time.After(wait)
			}
		case <-late:
			return values, errs
		}
	}
	return values, errs
}

// askServer puts an administrative question to one server. Errors: ErrClosed, *Error.
func askServer[T any](ctx context.Context, c *Client, s shard.ServerID, kind string, body any) (T, error) {
	a := answerOf[T](ctx, c, shard.Server{ID: s}, kind, body)
	return a.value, a.err
}

// answerOf is askServer with the details of a failure.
func answerOf[T any](ctx context.Context, c *Client, s shard.Server, kind string, body any) answer[T] {
	var encoded []byte
	if body != nil {
		encoded, _ = json.Marshal(body) // requests have only strings, numbers and booleans
	}
	r, err := c.ask(ctx, session.Call{Server: s.ID, Ticks: surveyTicks, Build: func(h wire.Header) wire.Message {
		return &wire.AdminRequest{Header: h, Kind: kind, Body: encoded}
	}}, kind)
	a := answer[T]{server: s, err: err}
	if err == nil {
		a.err = decode(r, &a.value, kind)
	} else if r != nil {
		a.detail = failureDetail(r)
	}
	return a
}

// answer is what one server said to an administrative question; err if it did not.
type answer[T any] struct {
	server shard.Server
	value  T
	err    error
	detail string // of err, without the name of the server; may be empty
}

// answers are those of a cluster's servers, in the order of the configuration.
type answers[T any] struct {
	*shard.Cluster
	servers []answer[T]
}

// survey puts a question to every server of the bank at once. If the replies reveal a new cluster,
// it asks all servers again. Errors: ErrClosed alone.
func survey[T any](ctx context.Context, c *Client, kind string, body any) ([]answers[T], error) {
	return follow(c, func(c *Client) ([]answers[T], error) {
		defer c.dropIfBehind()
		return surveyView[T](ctx, c, kind, body)
	})
}

// surveyView is survey for the servers that a view knows.
func surveyView[T any](ctx context.Context, c *Client, kind string, body any) ([]answers[T], error) {
	all := make([]answers[T], len(c.topology.Clusters))
	var wg sync.WaitGroup
	for i := range all {
		wg.Go(func() { all[i] = surveyCluster[T](ctx, c, &c.topology.Clusters[i], kind, body) })
	}
	wg.Wait()
	for _, cluster := range all {
		for _, a := range cluster.servers {
			if errors.Is(a.err, ErrClosed) {
				return nil, ErrClosed
			}
		}
	}
	return all, nil
}

// surveyCluster puts a question to every server of a cluster at once.
func surveyCluster[T any](ctx context.Context, c *Client, cluster *shard.Cluster, kind string, body any) answers[T] {
	all := answers[T]{cluster, make([]answer[T], len(cluster.Servers))}
	var wg sync.WaitGroup
	for i, s := range cluster.Servers {
		wg.Go(func() { all.servers[i] = answerOf[T](ctx, c, s, kind, body) })
	}
	wg.Wait()
	return all
}

// silent returns an error for the first cluster of which no server answered, or nil. One that says why no server can be asked comes
// before those that are down.
func silent[T any](all []answers[T], phase string) *Error {
	var down *Error
	for _, cluster := range all {
		up, unusable := false, (*Error)(nil)
		for _, a := range cluster.servers {
			up = up || a.err == nil
			if e := usageOf(a.err); e != nil {
				unusable = e
			}
		}
		switch {
		case up:
		case unusable != nil:
			return unusable
		case down == nil:
			down = silentCluster(cluster.Cluster, phase)
		}
	}
	return down
}

// usageOf returns an error that says that the call makes no sense, that the server has another configuration, or that it refuses the
// token; nil: it is none.
func usageOf(err error) *Error {
	if e := (*Error)(nil); errors.As(err, &e) && unfit(e) {
		return e
	}
	return nil
}

// clusterOf returns the cluster of a server. Error: this bank has no such server.
func (c *Client) clusterOf(server int) (*shard.Cluster, error) {
	_, cluster, ok := c.topology.Server(shard.ServerID(server))
	if server < 1 || !ok {
		return nil, &Error{Code: CodeUsage, Message: fmt.Sprintf("this bank has no server %d", server)}
	}
	return cluster, nil
}
