package opsclient

import (
	"context"
	"errors"
	"sync"
	"time"

	"raftbank/client"
	"raftbank/internal/client/conn"
	"raftbank/internal/core/shard"
	"raftbank/internal/serverapi/opsapi"
)

// A follower learns of a commit with the leader's next message, at most one tick of 50 ms later.
const (
	catchUpWait = time.Second
	catchUpPoll = 10 * time.Millisecond
)

// Replicas makes a strong (linearizable) read of an account, and also reads it from every replica
// of its cluster. Replicas that are down are listed with Up false. If the strong read is
// unavailable, Strong is false and the balance comes from the most advanced replica. Otherwise it
// waits up to a second for the leader's followers to apply what the strong read has shown.
//
// Errors: ErrClosed, ErrNoAccount; ErrUnavailable if no replica answers.
func (c *Client) Replicas(ctx context.Context, a client.Account) (opsapi.Balance, error) {
	return conn.Follow(c.view, func(v *conn.View) (opsapi.Balance, error) { return c.replicas(ctx, v, a) })
}

func (c *Client) replicas(ctx context.Context, v *conn.View, a client.Account) (opsapi.Balance, error) {
	s, ok := v.Routes.Shard(shard.Account(a))
	if !ok {
		return opsapi.Balance{Account: a.String()}, v.NoAccount(a)
	}
	servers := v.Topology.Cluster(s).Servers
	out := opsapi.Balance{Account: a.String(), Shard: int(s), Cluster: s.String(), Replicas: make([]opsapi.ReplicaBalance, len(servers))}
	read := make([]client.AccountBalance, len(servers))
	var settings client.AccountBalance
	var strongErr error
	var wg sync.WaitGroup
	wg.Go(func() { settings, strongErr = c.BalanceAt(ctx, v, 0, a) })
	for i := range servers {
		wg.Go(func() {
			b, err := c.BalanceAt(ctx, v, int(servers[i].ID), a)
			b.Server = int(servers[i].ID)
			read[i], out.Replicas[i] = b, replicaBalance(b, err)
		})
	}
	wg.Wait()
	if strongErr == nil {
		c.awaitReplicas(ctx, v, settings, out.Replicas)
	}
	most := furthest(out.Replicas)
	for i := range out.Replicas {
		if r := &out.Replicas[i]; r.Up {
			r.Behind = most.Applied - r.Applied
		}
	}
	if out.Strong = strongErr == nil; !out.Strong {
		e := (*client.Error)(nil)
		if most == nil || !errors.As(strongErr, &e) || e.Code != client.CodeUnavailable {
			return out, strongErr
		}
		for i := range read {
			if &out.Replicas[i] == most {
				settings = read[i]
			}
		}
		settings.Name, out.Error = c.CachedName(a), e
	}
	out.Name = settings.Name
	out.Currency = string(settings.Currency)
	out.State = settings.State
	out.Version = settings.Version
	out.Shortfall, out.MaxBalance = settings.Shortfall, settings.MaxBalance
	out.Held, out.CreditLine = settings.Held.String(), settings.CreditLine.String()
	out.Balance = settings.Balance
	out.Available = settings.Available.String()
	out.PendingIn = settings.PendingIn.String()
	out.PendingOut = settings.PendingOut.String()
	return out, nil
}

func replicaBalance(b client.AccountBalance, err error) opsapi.ReplicaBalance {
	if err != nil {
		return opsapi.ReplicaBalance{Server: b.Server, Role: "unknown", Balance: "0", Available: "0", PendingIn: "0", PendingOut: "0"}
	}
	return opsapi.ReplicaBalance{
		Server: b.Server, Role: b.Role, Term: b.Term, Applied: b.Applied, Up: true,
		Balance: b.Balance, Available: b.Available.String(), PendingIn: b.PendingIn.String(), PendingOut: b.PendingOut.String(),
	}
}

// furthest returns the replica with the highest applied index, or nil if none answered.
func furthest(replicas []opsapi.ReplicaBalance) (most *opsapi.ReplicaBalance) {
	for i := range replicas {
		if r := &replicas[i]; r.Up && (most == nil || r.Applied > most.Applied) {
			most = r
		}
	}
	return most
}

// awaitReplicas reads the replicas again after a strong read, once each has applied what the leader
// has. The read's own index would be too early, because the read also includes the transfers that
// were finished while it waited. It does not wait for a replica that does not follow that leader.
func (c *Client) awaitReplicas(ctx context.Context, v *conn.View, strong client.AccountBalance, replicas []opsapi.ReplicaBalance) {
	ctx, cancel := context.WithTimeout(ctx, catchUpWait)
	defer cancel()
	leader, err := c.BalanceAt(ctx, v, strong.Server, strong.Account)
	if err != nil {
		return
	}
	var readers sync.WaitGroup
	for i := range replicas {
		r := &replicas[i]
		readers.Go(func() {
			for r.Up && r.Applied < leader.Applied {
				b, err := c.BalanceAt(ctx, v, r.Server, strong.Account)
				if err != nil {
					return
				}
				*r = replicaBalance(b, nil)
				follows := r.Role == "follower" && r.Term == leader.Term
				if !follows || r.Applied >= leader.Applied {
					return
				}
				select {
				case <-ctx.Done():
					return
				case <-time.After(catchUpPoll):
				}
			}
		})
	}
	readers.Wait()
}
