package daemon

import (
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

// askLeaders asks the leader of every cluster, including those that t lacks, until ctx ends.
//
// Errors: ErrNoLeader, and those of shard.Topology.Extend.
func askLeaders(ctx context.Context, t *shard.Topology, token string) (leaderHellos, error) {
	hellos := leaderHellos{}
	unasked := func(c shard.Cluster) bool { return hellos[c.Shard] == nil }
	version := shard.FirstVersion // t may have a split that has not happened yet
	for {
		clusters := t.At(version).Clusters
		next := slices.IndexFunc(clusters, unasked)
		if next < 0 {
			return hellos, nil
		}
		hello, err := askLeader(ctx, clusters[next], token)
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
func askLeader(ctx context.Context, c shard.Cluster, token string) (*wire.HelloReply, error) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	hellos := make([]*wire.HelloReply, len(c.Servers))
	errs := make([]error, len(c.Servers))
	var wg sync.WaitGroup
	for i, s := range c.Servers {
		wg.Go(func() {
			if hellos[i], errs[i] = awaitLeadership(ctx, c.Shard, s, token); errs[i] == nil {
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

// awaitLeadership repeats the handshake with a server until it leads the cluster, or ctx ends.
func awaitLeadership(ctx context.Context, cluster shard.ID, s shard.Server, token string) (*wire.HelloReply, error) {
	var why error
	for {
		c, hello, err := transport.Dial(ctx, s.Addr, wire.Hello{Token: token})
		if err == nil {
			c.Close()
			if _, partial := hello.PartialList(); !partial && hello.Shard == cluster {
				return &hello, nil
			}
			err = fmt.Errorf("it does not lead %s", cluster)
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
