package admin

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"raftbank/api"
	"raftbank/internal/client/conn"
	"raftbank/internal/core/shard"
	"raftbank/internal/core/wire"
	"raftbank/internal/serverapi"
	"raftbank/internal/serverapi/opsapi"
)

const (
	abandonEvery   = 200 * time.Millisecond
	abandonTimeout = 30 * time.Second
)

// abandonment is the part of an Abandon that concerns one cluster.
type abandonment struct {
	cluster         string
	absent, running []shard.ServerID
}

// Abandon makes clusters stop waiting for the given absent servers (see
// ServerStatus.AwaitedServers), at the risk of losing the last payments before the outage. It
// returns once each cluster has a leader and has removed those servers. Replace brings them back,
// with empty data directories.
//
// Errors: ErrClosed; ErrRefused unless the given servers are exactly those that their clusters are
// waiting for; ErrUnavailable.
func (op Operator) Abandon(ctx context.Context, servers ...int) error {
	status, err := op.status(ctx)
	if err != nil {
		return err
	}
	if status.Error != nil && status.Error.Code == api.CodeUnauthorised {
		return status.Error
	}
	plan, err := planAbandon(status, servers)
	if err != nil {
		return err
	}
	for _, a := range plan {
		if err := a.run(ctx, op.View); err != nil {
			return err
		}
	}
	return nil
}

func abandonError(code, format string, args ...any) error {
	return &api.Error{Code: code, Phase: wire.AdminAbandon, Message: fmt.Sprintf(format, args...)}
}

// planAbandon groups the servers by cluster, and checks that they are exactly the servers for which
// each of those clusters is waiting.
func planAbandon(status opsapi.Status, servers []int) (plan []abandonment, err error) {
	if len(servers) == 0 {
		return nil, abandonError(api.CodeUsage, "name the servers to abandon")
	}
	unknown := slices.Clone(servers)
	for _, c := range status.Shards {
		a := abandonment{cluster: c.Cluster}
		var named []int
		for _, s := range c.Servers {
			switch {
			case slices.Contains(servers, s.Server):
				named = append(named, s.Server)
				a.absent = append(a.absent, shard.ServerID(s.Server))
			case len(s.AwaitedServers) > 0:
				a.running = append(a.running, shard.ServerID(s.Server))
			// Ask the servers that are not waiting first. Such a server must know of the
			// abandonment before a waiting server can vote for it.
			case s.Up:
				a.running = slices.Insert(a.running, 0, shard.ServerID(s.Server))
			}
		}
		if named == nil {
			continue
		}
		if err := checkAwaited(c, named); err != nil {
			return nil, err
		}
		unknown = slices.DeleteFunc(unknown, func(s int) bool { return slices.Contains(named, s) })
		plan = append(plan, a)
	}
	if len(unknown) > 0 {
		return nil, abandonError(api.CodeUsage, "the configuration has no server %d", unknown[0])
	}
	return plan, nil
}

// awaitedServers returns the absent servers for which a cluster is waiting, in ascending order.
func awaitedServers(c opsapi.ShardStatus) (awaited []int) {
	for i := range c.Servers {
		awaited = append(awaited, c.Servers[i].AwaitedServers...)
	}
	slices.Sort(awaited)
	return slices.Compact(awaited)
}

// serverArguments returns the numbers of servers as a command line has them.
func serverArguments(servers []int) string { return strings.Trim(fmt.Sprint(servers), "[]") }

func checkAwaited(c opsapi.ShardStatus, named []int) error {
	for _, s := range c.Servers {
		if s.Up && slices.Contains(named, s.Server) {
			return abandonError(api.CodeRefused, "server %d is running with its data, so it cannot be abandoned", s.Server)
		}
	}
	awaited := awaitedServers(c)
	switch {
	case c.Leader != nil:
		return abandonError(api.CodeRefused, "%s has a leader and is not waiting for server %d. If that server has lost its data, "+
			"or was abandoned earlier, start it with an empty data directory and run: raftbank replace %[2]d", c.Cluster, named[0])
	case len(awaited) == 0:
		return abandonError(api.CodeRefused, "abandoning server %d would not help %s: a majority of its servers must be running, "+
			"and raftbank status must say that they are waiting for that server", named[0], c.Cluster)
	case !slices.Equal(awaited, slices.Sorted(slices.Values(named))):
		return abandonError(api.CodeRefused, "name exactly the servers for which %s is waiting: raftbank abandon %s",
			c.Cluster, serverArguments(awaited))
	}
	return nil
}

// run repeats the request until the cluster's new leader has removed the absent servers.
func (a abandonment) run(ctx context.Context, view *conn.View) error {
	for deadline := time.Now().Add(abandonTimeout); time.Now().Before(deadline); {
		for _, s := range a.running {
			reply, err := conn.AskServer[serverapi.AbandonReply](ctx, view, s, wire.AdminAbandon, serverapi.AbandonRequest{Servers: a.absent})
			var e *api.Error
			if reply.Removed || errors.Is(err, conn.ErrClosed) || errors.As(err, &e) && e.Code == api.CodeUnauthorised {
				return err
			}
		}
		select {
		case <-ctx.Done():
			return ctx.Err()
		case <-time.After(abandonEvery):
		}
	}
	return abandonError(api.CodeUnavailable, "%s has not removed server %s. If raftbank status shows a leader, do not start that server "+
		"with its old data directory: replace it. Otherwise run this command again", a.cluster, a.absent[0])
}
