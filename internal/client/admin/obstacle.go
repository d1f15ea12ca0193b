package admin

import (
	"context"
	"fmt"
	"slices"

	"raftbank/internal/client/conn"
	"raftbank/internal/client/inspect"
	"raftbank/internal/core/shard"
	"raftbank/internal/core/wire"
	"raftbank/internal/serverapi/opsapi"
)

// obstacle asks a leader whether it can reach the server that is being replaced, and describes the
// problem if it cannot. It returns "" if the leader reaches the server, or if the server does not
// seem to have been started yet.
func (op Operator) obstacle(ctx context.Context, leader, server shard.ServerID) string {
	status, _ := conn.AskServer[opsapi.ServerStatus](ctx, op.View, leader, wire.AdminStatus, nil) // the next step reports a failure
	i := slices.IndexFunc(status.Unreached, func(l opsapi.BrokenLink) bool { return l.Peer == int(server) })
	if i < 0 {
		return ""
	}
	configured, _, _ := op.Latest().Topology.Server(server)
	return describeObstacle(status.Unreached[i], configured.Addr)
}

// describeObstacle explains a leader's broken link. own is the address that this client has for the peer.
func describeObstacle(l opsapi.BrokenLink, own string) string {
	failure := fmt.Sprintf("the leader, server %d, cannot reach it at %s (%s)", l.Server, l.Addr, l.Cause)
	switch {
	case l.DownMs < inspect.LinkGraceMs:
	case l.Addr != own:
		return fmt.Sprintf("address mismatch: this configuration has it at %s, but %s. "+
			"Copy the configuration with the right address to every machine; no restart is needed", own, failure)
	case l.PeerConnectedMs >= inspect.LinkGraceMs:
		return fmt.Sprintf("it is running and connects from %s, but %s. "+
			"Check the firewall, or put its new address into the configuration of every machine; no restart is needed", l.PeerHost, failure)
	}
	return ""
}
