package sandbox

import (
	"context"
	"encoding/json"
	"fmt"

	"raftbank/internal/client/clienthook"
	"raftbank/internal/core/shard"
	"raftbank/internal/core/wire"
	"raftbank/internal/serverapi/opsapi"
)

// awaitStepDown waits until no running server leads a cluster without reaching its majority. Until it
// steps down, such a leader logs new transfers, which may commit once the majority is back.
func (b *Bank) awaitStepDown(ctx context.Context, c *shard.Cluster) error {
	for _, s := range c.Servers {
		err := b.Await(ctx, func(ctx context.Context) error {
			n := int(s.ID)
			if !b.running(n) || 2*len(b.reachable(c, n)) > len(c.Servers) {
				return nil
			}
			return checkNotLeading(ctx, c.Shard, s)
		})
		if err != nil {
			return err
		}
	}
	return nil
}

// checkNotLeading asks only one server, because a status of the whole bank waits for paused ones.
func checkNotLeading(ctx context.Context, cluster shard.ID, s shard.Server) error {
	header := wire.Header{Request: 1, Shard: cluster, Placement: shard.FirstVersion}
	reply, err := clienthook.Ask(ctx, s.Addr, &wire.AdminRequest{Header: header, Kind: wire.AdminStatus})
	if err != nil {
		return err
	}
	if reply.Status == wire.StatusNotReady { // it is starting
		return nil
	}
	if reply.Status != wire.StatusOK {
		return fmt.Errorf("server %s refused to report its status: %s", s.ID, reply.Text)
	}
	var status opsapi.ServerStatus
	if err := json.Unmarshal(reply.Body, &status); err != nil {
		return fmt.Errorf("status of server %s: %w", s.ID, err)
	}
	if status.Role == "leader" {
		return fmt.Errorf("server %s still leads %s without a majority", s.ID, cluster)
	}
	return nil
}
