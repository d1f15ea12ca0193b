package client

import (
	"context"
	"crypto/rand"

	"raftbank/internal/core/wire"
	"raftbank/internal/network/transport"
)

// dialWith returns what connects over the network with a token; "": without one.
func dialWith(token string) dialFunc {
	return func(ctx context.Context, addr string) (conn, wire.HelloReply, error) {
		h := wire.Hello{Role: wire.RoleClient, Token: token}
		rand.Read(h.Nonce[:]) // never fails
		c, reply, err := transport.Dial(ctx, addr, h)
		if err != nil {
			return nil, wire.HelloReply{}, err
		}
		return c, reply, nil
	}
}
