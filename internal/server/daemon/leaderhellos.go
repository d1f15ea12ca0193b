package daemon

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"raftbank/internal/core/shard"
	"raftbank/internal/core/wire"
	"raftbank/internal/network/keys"
	"raftbank/internal/network/transport"
)

// ErrNoLeader means that the leader of a cluster could not be asked.
var ErrNoLeader = errors.New("no leader has answered")

// askLeaderEvery separates the handshakes with a server that is down or does not lead.
const askLeaderEvery = 250 * time.Millisecond

// leaderHellos has the handshake of every cluster's leader, with its keys and revocations. No fewer
// will do: a follower's list may be behind, and a revocation may have reached only one cluster.
type leaderHellos map[shard.ID]*wire.HelloReply

// A leaderSurvey collects leaderHellos.
type leaderSurvey struct {
	dial  func(context.Context, string, wire.Hello) (*transport.Conn, wire.HelloReply, error)
	token string // with the right to read
}

// askLeaders asks the leader of every cluster, including those that t lacks, until ctx ends. The
// result has every revocation that was acknowledged before the call.
//
// Errors: ErrNoLeader, and those of shard.Topology.Extend.
func (l leaderSurvey) askLeaders(ctx context.Context, t *shard.Topology) (leaderHellos, error) {
	hellos := leaderHellos{}
	unasked := func(c shard.Cluster) bool { return hellos[c.Shard] == nil }
	version := shard.FirstVersion // t may have a split that has not happened yet
	for {
		clusters := t.At(version).Clusters
		next := slices.IndexFunc(clusters, unasked)
		if next < 0 {
			return hellos, nil
		}
		hello, err := l.askLeader(ctx, clusters[next])
		if err != nil {
			return nil, err
		}
		if t, err = t.Extend(hello.Table.Splits); err != nil {
			return nil, fmt.Errorf("the configuration contradicts server %s: %w", hello.Server, err)
		}
		version = max(version, hello.Table.Version())
		hellos[hello.Shard] = hello
	}
}

// askLeader asks all servers of a cluster at once, so that a silent one delays no other.
func (l leaderSurvey) askLeader(ctx context.Context, c shard.Cluster) (*wire.HelloReply, error) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	hellos := make([]*wire.HelloReply, len(c.Servers))
	errs := make([]error, len(c.Servers))
	var wg sync.WaitGroup
	for i, s := range c.Servers {
		wg.Go(func() {
			if hellos[i], errs[i] = l.awaitLeadership(ctx, c.Shard, s); errs[i] == nil {
				cancel()
			}
		})
	}
	wg.Wait()
	for _, hello := range hellos {
		if hello != nil {
			return hello, nil
		}
	}
	return nil, fmt.Errorf("%s: %w:\n%w", c.Shard, ErrNoLeader, errors.Join(errs...))
}

// awaitLeadership asks a server again and again until it leads the cluster, or ctx ends.
func (l leaderSurvey) awaitLeadership(ctx context.Context, cluster shard.ID, s shard.Server) (*wire.HelloReply, error) {
	var why error
	for {
		hello, err := l.askServer(ctx, cluster, s)
		if err == nil {
			return hello, nil
		}
		if why == nil || ctx.Err() == nil { // an interrupted attempt explains nothing
			why = err
		}
		select {
		case <-ctx.Done():
			return nil, fmt.Errorf("server %s: %w", s.ID, why)
		case <-time.After(askLeaderEvery):
		}
	}
}

// askServer returns the handshake of a server that has proved that it leads the cluster.
//
// A handshake alone proves nothing, because a leader that is cut off does not know at once that it
// has been replaced. A linearizable read needs a majority, and the server publishes the revocations
// that it has applied before it replies. So only a handshake after that read is sure to have them.
func (l leaderSurvey) askServer(ctx context.Context, cluster shard.ID, s shard.Server) (*wire.HelloReply, error) {
	c, hello, err := l.dialLeader(ctx, cluster, s)
	if err != nil {
		return nil, err
	}
	err = confirmLeadership(ctx, c, hello)
	c.Close()
	if err != nil {
		return nil, fmt.Errorf("it cannot confirm that it still leads %s: %w", cluster, err)
	}
	c, hello, err = l.dialLeader(ctx, cluster, s)
	if err != nil {
		return nil, err
	}
	c.Close()
	return hello, nil
}

// dialLeader connects to a server if it claims to lead the cluster.
func (l leaderSurvey) dialLeader(ctx context.Context, cluster shard.ID, s shard.Server) (*transport.Conn, *wire.HelloReply, error) {
	c, hello, err := l.dial(ctx, s.Addr, wire.Hello{Token: l.token})
	if err != nil {
		return nil, nil, err
	}
	if hello.PartialList || hello.Shard != cluster {
		c.Close()
		return nil, nil, fmt.Errorf("it does not lead %s", cluster)
	}
	return c, &hello, nil
}

// confirmLeadership makes a linearizable read on a new connection. The read names no account, so it
// waits for no transfer and no other cluster.
func confirmLeadership(ctx context.Context, c *transport.Conn, hello *wire.HelloReply) error {
	stop := context.AfterFunc(ctx, func() { c.Close() })
	defer stop()
	header := wire.Header{Request: 1, Shard: hello.Shard, Placement: hello.Table.Version()}
	if err := c.Send(&wire.BalanceRequest{Header: header, Strong: true}); err != nil {
		return err
	}
	for {
		m, err := c.Receive()
		if err != nil {
			return cmp.Or(ctx.Err(), err)
		}
		reply, ok := m.(*wire.Reply)
		if !ok || reply.Request != header.Request {
			continue
		}
		if reply.Status != wire.StatusOK {
			return errors.New(cmp.Or(reply.Text, "it has stepped down"))
		}
		return nil
	}
}

// check returns the contents of a token that every leader accepts.
//
// Errors: those of keys.Verifier.Check, and keys.ErrRevoked.
func (hellos leaderHellos) check(token string, now time.Time) (t *keys.Token, err error) {
	for _, hello := range hellos {
		verifier := keys.Verifier{Bank: hello.Bank, Keys: hello.Keys}
		if t, err = verifier.Check(token, now); err != nil {
			return nil, err
		}
		var revoked transport.Revocations
		revoked.Add(hello.Revoked)
		if err := revoked.Check(t); err != nil {
			return nil, err
		}
	}
	return t, nil
}
