package sandbox

import (
	"context"
	"encoding/json"
	"fmt"

	"raftbank/internal/client/clienthook"
	"raftbank/internal/core/shard"
	"raftbank/internal/core/wire"
	"raftbank/internal/server/trace"
)

// Observer records the faults of a bank. scenes.History implements it.
type Observer interface {
	// Fault calls inject and returns its error. label and sentence describe the fault.
	Fault(ctx context.Context, label, sentence string, inject func() error) error
	// Crashed is called when a client has died at its crash point.
	Crashed()
}

// observed injects or removes a fault, through the Observer if there is one.
func (b *Bank) observed(ctx context.Context, label, sentence string, inject func() error) error {
	if b.Observer == nil {
		return inject()
	}
	return b.Observer.Fault(ctx, label, sentence, inject)
}

// ReadTrace returns the next events that server n has recorded.
func (b *Bank) ReadTrace(ctx context.Context, n int, from trace.Cursor) (page trace.Page, err error) {
	server, _, ok := b.Topology().Server(shard.ServerID(n))
	if !ok || !b.running(n) {
		return page, fmt.Errorf("server %d is not running", n)
	}
	body, err := json.Marshal(from)
	if err != nil {
		return page, err
	}
	reply, err := clienthook.Ask(ctx, server.Addr, &wire.AdminRequest{Request: 1, Kind: wire.AdminTrace, Body: body})
	if err != nil {
		return page, err
	}
	if reply.Status != wire.StatusOK {
		return page, fmt.Errorf("server %d refused the request: %s", n, reply.Text)
	}
	err = json.Unmarshal(reply.Body, &page)
	return page, err
}
