package conn

import (
	"bufio"
	"bytes"
	"context"
	"fmt"

	"raftbank/internal/client/route"
	"raftbank/internal/client/session"
	"raftbank/internal/core/shard"
	"raftbank/internal/core/wire"
)

// AskHello returns a server's current keys and revocations, as wire.AdminHello describes. It asks on
// the open connection, so it works while the server accepts no new ones. It makes a new handshake
// only if that request fails.
func (v *View) AskHello(ctx context.Context, s shard.Server) (*wire.HelloReply, error) {
	r, err := v.Call(ctx, session.Call{Server: s.ID, Ticks: SurveyTicks, Build: func(h wire.Header) wire.Message {
		return &wire.AdminRequest{Header: h, Kind: wire.AdminHello}
	}})
	switch {
	case err != nil:
		return nil, err
	case r.Reply != nil && r.Reply.Status == wire.StatusOK:
		m, err := wire.ReadFrame(bufio.NewReader(bytes.NewReader(r.Reply.Body)))
		if hello, ok := m.(*wire.HelloReply); ok {
			return hello, nil
		}
		return nil, fmt.Errorf("server %s returned an invalid handshake reply: %v", s.ID, err)
	case r.Cause == route.CauseUnreachable, r.Cause == route.CauseUnauthorised: // a handshake has just failed
		return nil, v.Unavailable(ctx, r, "token")
	}
	ctx, cancel := context.WithTimeout(ctx, DialTimeout)
	defer cancel()
	return v.Hello(ctx, s)
}
