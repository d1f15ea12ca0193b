package admin

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"raftbank/api"
	"raftbank/internal/client/conn"
	"raftbank/internal/core/shard"
	"raftbank/internal/core/wire"
	"raftbank/internal/serverapi/opsapi"
)

// Replace takes the next step of replacing a server that has lost its data directory, and reports
// the progress. The cluster removes the server's old incarnation, and adds the process that was
// started with an empty directory as a learner. The learner receives a checkpoint and the log, and
// becomes a voter once it has caught up.
//
// Call Replace repeatedly, with the same random q.Attempt, until the phase is ReplacePromoted. That
// phase is reported only for a server that has been alive since the first call. Every step is
// recorded in the cluster's log, so any client can continue an interrupted replacement. Set q.Force
// to replace a server that is still running.
//
// Errors: ErrClosed; ErrRefused if the cluster refuses; ErrUnavailable if it has no leader at
// present, which is not Retryable if it waits for this very server (see Abandon); a usage error if
// the bank has no such server.
func (op Operator) Replace(ctx context.Context, q opsapi.ReplaceRequest) (opsapi.ReplaceReply, error) {
	cluster, err := op.FindServer(ctx, q.Server)
	if err != nil {
		return opsapi.ReplaceReply{}, &api.Error{Code: api.CodeUsage, Phase: wire.AdminReplace, Message: op.notAMember(ctx, q.Server)}
	}
	var last error
	unusable := 0 // counts the servers that have another configuration or reject the token
	for i := range cluster.Servers {
		reply, err := conn.AskServer[opsapi.ReplaceReply](ctx, op.View, cluster.Servers[i].ID, wire.AdminReplace, q)
		switch {
		case errors.Is(err, conn.ErrClosed) || ctx.Err() != nil:
			return reply, err
		case err == nil && reply.Phase != "":
			if reply.Phase != opsapi.ReplacePromoted && reply.Obstacle == "" {
				reply.Obstacle = op.obstacle(ctx, cluster.Servers[i].ID, shard.ServerID(q.Server))
			}
			return reply, nil
		case err != nil:
			var e *api.Error
			if errors.As(err, &e) && !e.Retryable && e.Code == api.CodeRefused {
				return reply, err
			}
			last = err
			if e != nil && conn.IsSetupError(e) {
				unusable++
			}
		}
	}
	if unusable == len(cluster.Servers) {
		return opsapi.ReplaceReply{}, last
	}
	status, _ := op.status(ctx) // silent servers wait for no other
	return opsapi.ReplaceReply{}, noLeader(cluster.Shard, awaitedServers(status.Cluster(int(cluster.Shard))), q.Server, last)
}

// noLeader explains why a cluster without a leader cannot replace a server. last is the last
// failure of a request, or nil. If the cluster waits for that server's data, a retry cannot succeed.
func noLeader(cluster shard.ID, awaited []int, server int, last error) error {
	e := &api.Error{Code: api.CodeUnavailable, Phase: wire.AdminReplace, Retryable: !slices.Contains(awaited, server)}
	e.Message = fmt.Sprintf("%s currently has no leader", cluster)
	switch {
	case len(awaited) > 0:
		e.Message += fmt.Sprintf(": it is waiting for %s, which may have the only copy of acknowledged payments. "+
			"Start what is missing, with its data. If that is impossible, first accept the risk of losing those payments: raftbank abandon %s",
			shard.ServerNames(awaited), serverArguments(awaited))
	case last != nil:
		e.Message += ": " + last.Error()
	}
	return e
}

// notAMember explains why a server that no cluster has cannot be replaced.
func (op Operator) notAMember(ctx context.Context, server int) string {
	status, _ := op.status(ctx) // silent servers report no split
	if s := status.Split; s != nil && slices.ContainsFunc(s.Learners, func(l api.LearnerStatus) bool { return l.Server == server }) {
		return fmt.Sprintf("server %d needs no replacement, because its split has not happened yet: "+
			"start it again, with an empty data directory if it has lost its own", server)
	}
	return fmt.Sprintf("the configuration has no server %d", server)
}
