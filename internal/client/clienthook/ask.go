package clienthook

import (
	"context"
	"encoding/json"
	"fmt"
	"time"

	"raftbank/internal/core/shard"
	"raftbank/internal/core/wire"
	"raftbank/internal/network/transport"
)

// Timing of the requests that bypass the client.
const (
	askTimeout = 5 * time.Second
	askPause   = 50 * time.Millisecond // between two rounds of looking for a shard's leader
)

// Ask sends one request over a new connection and returns the reply.
func Ask(ctx context.Context, addr string, m wire.Message) (*wire.Reply, error) {
	ctx, cancel := context.WithTimeout(ctx, askTimeout)
	defer cancel()
	c, _, err := dial(ctx, addr)
	if err != nil {
		return nil, err
	}
	stop := context.AfterFunc(ctx, func() { c.Close() })
	defer stop()
	defer c.Close()
	if err := c.Send(m); err != nil {
		return nil, err
	}
	for {
		got, err := c.Receive()
		if err != nil {
			return nil, fmt.Errorf("server at %s: %w", addr, err)
		}
		if reply, ok := got.(*wire.Reply); ok && reply.Request == wire.HeaderOf(m).Request {
			return reply, nil
		}
	}
}

// askLeader sends a request to each server of a shard in turn, until the leader accepts it.
func askLeader(ctx context.Context, t bank, s shard.ID, build func(wire.Header) wire.Message) (*wire.Reply, error) {
	ctx, cancel := context.WithTimeout(ctx, askTimeout)
	defer cancel()
	var last error
	h := wire.Header{Request: 1, Shard: s, Placement: t.Version()}
	for ctx.Err() == nil {
		for _, server := range t.Cluster(s).Servers {
			reply, err := Ask(ctx, server.Addr, build(h))
			switch {
			case err != nil:
				last = err
			case reply.Status == wire.StatusOK:
				return reply, nil
			case reply.Status == wire.StatusWrongShard && reply.Table.Version() < h.Placement:
				last = fmt.Errorf("server %s has an older placement table", server.ID)
				_, _ = Ask(ctx, server.Addr, &wire.TableRequest{Header: h, Table: t.table}) // the next round shows the result
			default:
				last = fmt.Errorf("server %s refused the request: status %d %s", server.ID, reply.Status, reply.Text)
			}
		}
		select {
		case <-ctx.Done():
		case <-time.After(askPause):
		}
	}
	return nil, fmt.Errorf("%s: %w", s, last)
}

// Fault sets the faults of a server's transport. Servers refuse it without --allow-faults.
func Fault(ctx context.Context, t *shard.Topology, s shard.ServerID, f transport.Faults) error {
	server, cluster, ok := t.Server(s)
	if !ok { // it may belong to a cluster that the configuration lacks
		if now, err := currentBank(ctx, t); err == nil {
			server, cluster, ok = now.Server(s)
		}
	}
	if !ok {
		return fmt.Errorf("this bank has no server %s", s)
	}
	body, err := json.Marshal(f)
	if err != nil {
		return err
	}
	reply, err := Ask(ctx, server.Addr, &wire.AdminRequest{
		Request: 1, Shard: cluster.Shard, Placement: shard.FirstVersion, Kind: wire.AdminFault, Body: body,
	})
	if err == nil && reply.Status != wire.StatusOK {
		err = fmt.Errorf("server %s refused the request: %s", s, reply.Text)
	}
	return err
}
