package clienthook

import (
	"context"
	"crypto/rand"
	"fmt"

	"raftbank/internal/core/shard"
	"raftbank/internal/core/txn"
	"raftbank/internal/core/wire"
	"raftbank/internal/network/transport"
)

// bank is a topology as the servers have it, with its signed table.
type bank struct {
	*shard.Topology
	table txn.Table
}

// currentBank asks the servers of the first cluster for the placement table, which may have more or
// fewer splits than the configuration t. If none answers, it uses the founding table.
func currentBank(ctx context.Context, t *shard.Topology) (bank, error) {
	var table txn.Table
	for _, s := range t.Clusters[0].Servers {
		if c, hello, err := dial(ctx, s.Addr); err == nil {
			c.Close()
			if hello.Table.Version() > table.Version() {
				table = hello.Table
			}
		}
	}
	now, err := t.At(table.Version()).Extend(table.Splits)
	if err != nil {
		return bank{}, fmt.Errorf("the configuration contradicts the bank: %w", err)
	}
	return bank{now, table}, nil
}

func dial(ctx context.Context, addr string) (*transport.Conn, wire.HelloReply, error) {
	var h wire.Hello
	rand.Read(h.Nonce[:])
	return transport.Dial(ctx, addr, h)
}
