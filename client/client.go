package client

import (
	"cmp"
	"context"
	"sync"
	"time"

	"raftbank/internal/client/clienthook"
	"raftbank/internal/client/conn"
	"raftbank/internal/client/decimals"
	"raftbank/internal/client/internals"
	"raftbank/internal/core/shard"
)

// Client is a connection to a bank. Create one with Open and share it: it is safe for concurrent
// use. The package comment explains ids, outcomes and errors.
type Client struct {
	*shared
	// A Client value sees one version of the placement table, which assigns accounts to clusters,
	// and its requests carry that version. Code that depends on the table runs inside
	// withCurrentTable.
	view     *conn.View
	topology *shard.Topology // view.Topology
	routes   shard.Map       // view.Routes
}

// shared is the state that a client keeps across versions of the placement table.
type shared struct {
	handle
	o         Options
	accounts  accountCache
	decimals  *decimals.Cache
	chart     chartCache
	refunding refundQueues
	holdWait  time.Duration // how long a lookup on all clusters waits for the slow ones
	calls     sync.Pool     // finished *call values, for reuse
}

// Open connects to a bank. servers is a comma-separated list of addresses, such as
// "host:9001,host:9002". One of them must answer, and supplies the addresses of the others. ctx
// bounds only that first request, and the wait for a slow name server. The client then connects to
// servers as it needs them, so a cluster that is down causes an error only in a call that uses it.
//
// Errors: ErrUnavailable if none of the servers answers; ErrUnauthorised if the token is missing or
// is not accepted; a usage error if the list is empty.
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
	s := &shared{o: o, holdWait: cmp.Or(options.Hook.HoldWait, conn.StragglerWait)}
	s.accounts.Limit = options.Hook.KnownAccounts
	s.decimals = decimals.NewCache(view.Topology, options.Hook.Topology != nil)
	s.calls.New = func() any { return newCall() }
	c := s.at(view)
	s.handle = internals.NewHandle(private{c})
	return c, nil
}

// Close shuts the client down and waits for its goroutines. It first spends up to 1 s sending the
// outcomes of decided transfers to their clusters. Calls in progress return with what is known by
// then, which may be the outcome Unknown. It is safe to call Close more than once.
func (c *Client) Close() error {
	c.view.Close()
	return nil
}

// at returns a Client that uses the given view of the placement table.
func (s *shared) at(v *conn.View) *Client {
	return &Client{shared: s, view: v, topology: v.Topology, routes: v.Routes}
}

// latest returns the client with the newest table that it knows.
func (c *Client) latest() *Client { return c.at(c.view.Latest()) }

// withCurrentTable calls f with a Client that has the newest known placement table. If a split
// makes that table outdated during the call, it calls f again with the new table (see conn.Follow).
// f must therefore be safe to repeat, and must not send a transfer.
func withCurrentTable[T any](c *Client, f func(*Client) (T, error)) (T, error) {
	return conn.Follow(c.view, func(v *conn.View) (T, error) { return f(c.at(v)) })
}

// runWithCurrentTable is withCurrentTable for a function that returns only an error.
func (c *Client) runWithCurrentTable(f func(*Client) error) error {
	_, err := withCurrentTable(c, func(c *Client) (struct{}, error) { return struct{}{}, f(c) })
	return err
}
