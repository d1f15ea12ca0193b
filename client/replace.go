package client

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"raftbank/internal/client/conn"
	"raftbank/internal/core/wire"
)

// Replace takes the next step of replacing a server that has lost its directory, and says how far that is: its old
// incarnation is removed from its cluster, the process that was started with an empty directory is
// added as a learner, gets a checkpoint and the log, and is made a voter once it has caught up. Call it until the phase is
// ReplacePromoted, with one number as Attempt, drawn at random: done is said only of a server that has taken part since
// the first call. All steps are on record in the cluster, so that anybody can go on at any time. Force replaces a server
// that is alive.
// Errors: ErrClosed, *Error: the cluster refuses, or has no leader at present (retryable).
func (c *Client) Replace(ctx context.Context, q ReplaceRequest) (ReplaceReply, error) {
	cluster, err := c.view.FindServer(ctx, q.Server)
	if err != nil {
		return ReplaceReply{}, &Error{Code: CodeUsage, Phase: wire.AdminReplace, Message: c.notAMember(ctx, q.Server)}
	}
	var last error
	unusable := 0 // servers that have another configuration, or refuse the token
	for i := range cluster.Servers {
		reply, err := conn.AskServer[ReplaceReply](ctx, c.view, cluster.Servers[i].ID, wire.AdminReplace, q)
		switch {
		case errors.Is(err, ErrClosed) || ctx.Err() != nil:
			return reply, err
		case err == nil && reply.Phase != "":
			return reply, nil
		case err != nil:
			var e *Error
			if errors.As(err, &e) && !e.Retryable && e.Code == CodeRefused {
				return reply, err
			}
			if last = err; e != nil && conn.Unfit(e) {
				unusable++
			}
		}
	}
	if unusable == len(cluster.Servers) {
		return ReplaceReply{}, last
	}
	message := fmt.Sprintf("%s currently has no leader", cluster.Shard)
	if last != nil {
		message += ": " + last.Error()
	}
	return ReplaceReply{}, &Error{Code: CodeUnavailable, Phase: wire.AdminReplace, Message: message, Retryable: true}
}

// notAMember explains why a server that no cluster has cannot be replaced.
func (c *Client) notAMember(ctx context.Context, server int) string {
	status, _ := c.Status(ctx) // silent servers report no split
	if s := status.Split; s != nil && slices.ContainsFunc(s.Learners, func(l LearnerStatus) bool { return l.Server == server }) {
		return fmt.Sprintf("server %d needs no replacement, because its split has not happened yet: "+
			"start it again, with an empty data directory if it has lost its own", server)
	}
	return fmt.Sprintf("the configuration has no server %d", server)
}
