package client

import (
	"cmp"
	"context"
	"sync"
	"sync/atomic"
	"time"

	"raftbank/internal/client/clienthook"
	"raftbank/internal/client/conn"
	"raftbank/internal/client/decimals"
	"raftbank/internal/core/shard"
)

// Client talks to a bank. See the package comment.
type Client struct {
	*shared
	// A Client value sees one version of the placement table, and its requests carry that version.
	// Code that depends on the version runs inside follow.
	view     *conn.View
	topology *shard.Topology // the view's
	routes   shard.Map       // the view's
}

// shared is what all views of a client have in common.
type shared struct {
	o          Options
	accounts   known
	decimals   *decimals.Cache
	chart      chartCache
	refunding  refundQueues
	verifier   verifier
	bystanders bystanders
	holdWait   time.Duration // for slow clusters, in a search for a hold
	silent     atomic.Uint64 // how many questions for events in a row a cluster has not answered
	calls      sync.Pool     // of *call: those of transfers that are over
}

// Open returns a client of the bank to which the named servers belong: "host:9001,host:9002". One of them has to answer; it
// tells where the others are. ctx bounds that alone. Later the client connects when it needs to: a cluster that is down
// shows at the first call.
// Errors: *Error, ErrUnavailable if none of the servers answers, ErrUnauthorised if they want a token, or another one.
func Open(ctx context.Context, servers string) (*Client, error) {
	return OpenWith(ctx, servers, Options{})
}

// OpenWith is Open with options.
func OpenWith(ctx context.Context, servers string, o Options) (*Client, error) {
	if o.Deadline <= 0 {
		o.Deadline = 3 * time.Second
	}
	options, err := o.connection(clienthook.Of(ctx))
	if err != nil {
		return nil, err
	}
	view, err := conn.Open(ctx, servers, options)
	if err != nil {
		return nil, err
	}
	s := &shared{o: o, holdWait: cmp.Or(options.Hook.HoldWait, conn.Patience)}
	s.accounts.limit = options.Hook.KnownAccounts
	s.decimals = decimals.NewCache(view.Topology, options.Hook.Topology != nil)
	s.calls.New = func() any { return newCall() }
	return s.at(view), nil
}

// Close flushes FINISH messages that are still buffered (bounded by 1 s), ends every call with its
// present knowledge and waits for the client's goroutines. Closing twice is harmless.
func (c *Client) Close() error {
	c.verifier.mu.Lock()
	c.verifier.closed = true
	c.verifier.mu.Unlock()
	c.view.Close()
	return nil
}

// at returns the client with a view of the placement table.
func (s *shared) at(v *conn.View) *Client {
	return &Client{shared: s, view: v, topology: v.Topology, routes: v.Routes}
}

// latest returns the client with the newest table that it knows.
func (c *Client) latest() *Client { return c.at(c.view.Latest()) }

// follow is conn.Follow for a function that needs the whole client. f must be safe to repeat, and
// so must not send a transfer.
func follow[T any](c *Client, f func(*Client) (T, error)) (T, error) {
	return conn.Follow(c.view, func(v *conn.View) (T, error) { return f(c.at(v)) })
}

// following is follow for a function without a value.
func (c *Client) following(f func(*Client) error) error {
	_, err := follow(c, func(c *Client) (struct{}, error) { return struct{}{}, f(c) })
	return err
}
