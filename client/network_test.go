package client

import (
	"context"
	"errors"
	"fmt"
	"io"
	"sync"
	"testing"
	"time"

	"raftbank/internal/client/backups"
	"raftbank/internal/client/clienthook"
	"raftbank/internal/client/conn"
	"raftbank/internal/client/inspect"
	"raftbank/internal/core/ledger"
	"raftbank/internal/core/shard"
	"raftbank/internal/core/wire"
	"raftbank/internal/network/transport"
	"raftbank/lab/fixtures/sessiontest"
)

// network connects the client's dial function to an in-memory bank, and injects faults.
type network struct {
	hook clienthook.Hook
	mu   sync.Mutex
	// guarded by mu
	bank      *sessiontest.Bank
	down      map[shard.ServerID]bool                      // refuses connections
	mute      map[shard.ServerID]bool                      // accepts connections, but drops requests
	helloAs   map[shard.ServerID]shard.ServerID            // identifies itself as another server
	editReply func(to shard.ServerID, r *wire.Reply) error // changes replies
	lose      func(wire.Message) bool                      // selects requests that never arrive
	conns     map[*memoryConn]bool
	// founding changes the answer to the query with which a connection begins.
	founding func(*wire.Reply)
	// refuse returns the text with which a server rejects a request, or "".
	refuse      func(to shard.ServerID, m wire.Message) string
	refusalCode wire.Code // of the replies that refuse causes
	// latency delays every reply.
	latency time.Duration
}

// smallTopology has two clusters of three servers, accounts 1-10 and 11-20 with 10 each.
func smallTopology() *shard.Topology { return topologyOfClusters(2) }

// topologyOfClusters is smallTopology with another number of clusters.
func topologyOfClusters(clusters int) *shard.Topology {
	t := &shard.Topology{OpeningBalance: 10}
	for c := 1; c <= clusters; c++ {
		cluster := shard.Cluster{Shard: shard.ID(c), Range: shard.Range{
			First: shard.Account(10*c - 9), Last: shard.Account(10 * c),
		}}
		for i := 1; i <= 3; i++ {
			id := 3*(c-1) + i
			cluster.Servers = append(cluster.Servers, shard.Server{
				ID: shard.ServerID(id), Addr: fmt.Sprintf("127.0.0.1:%d", 9000+id),
			})
		}
		t.Clusters = append(t.Clusters, cluster)
	}
	return t
}

func newNetwork() *network {
	return &network{
		bank: sessiontest.New(smallTopology()), down: map[shard.ServerID]bool{}, mute: map[shard.ServerID]bool{},
		helloAs: map[shard.ServerID]shard.ServerID{}, conns: map[*memoryConn]bool{},
	}
}

// open returns a client of the bank. The caller must close it.
func (n *network) open(t *testing.T, o Options) *Client {
	t.Helper()
	o.dial, n.hook.Topology = n.dial, n.bank.Topology
	c, err := OpenWith(clienthook.With(t.Context(), n.hook), "", o)
	if err != nil {
		t.Fatal(err)
	}
	return c
}

// prepare applies a transfer's PREPARE on one shard, as if its client had crashed after sending it.
func (n *network) prepare(s shard.ID, x Transfer) {
	r := ledger.Transfer{ID: ledger.TransferID(x.ID), Debit: shard.Account(x.From), Credit: shard.Account(x.To), Amount: ledger.Amount(x.Amount), UserData: x.UserData, Code: x.Code}.Record()
	n.set(func() {
		n.bank.Handle(n.bank.Leaders[s], &wire.PrepareRequest{Records: []ledger.Record{r}, Digests: []ledger.Digest{ledger.DigestOf(r)}})
	})
}

func (n *network) dial(ctx context.Context, addr string) (conn.Link, wire.HelloReply, error) {
	n.mu.Lock()
	defer n.mu.Unlock()
	for _, s := range n.bank.Topology.Servers() {
		if s.Addr != addr {
			continue
		}
		if n.down[s.ID] {
			return nil, wire.HelloReply{}, errors.New("connection refused")
		}
		c := &memoryConn{n: n, server: s.ID, replies: make(chan wire.Message, 1<<16), closed: make(chan struct{})}
		n.conns[c] = true
		hello := n.bank.Hello(s.ID)
		if other := n.helloAs[s.ID]; other != 0 {
			hello.Server = other
		}
		return c, hello, nil
	}
	return nil, wire.HelloReply{}, errors.New("no such host")
}

// set changes the network and breaks the connections of servers that are down.
// change runs under a lock that a failed require would not release, so it must use assert.
func (n *network) set(change func()) {
	n.mu.Lock()
	change()
	var broken []*memoryConn
	for c := range n.conns {
		if n.down[c.server] {
			broken = append(broken, c)
		}
	}
	n.mu.Unlock()
	for _, c := range broken {
		c.Close()
	}
}

// memoryConn is a connection to one server of a network. Send handles requests synchronously.
type memoryConn struct {
	n       *network
	server  shard.ServerID
	replies chan wire.Message
	once    sync.Once
	closed  chan struct{}
}

func (c *memoryConn) Send(ms ...wire.Message) error {
	c.n.mu.Lock()
	defer c.n.mu.Unlock()
	if c.n.down[c.server] { // the client may not have noticed yet
		return io.ErrClosedPipe
	}
	for _, m := range ms {
		if c.n.mute[c.server] || c.n.lose != nil && c.n.lose(m) {
			continue
		}
		if c.n.refuse != nil {
			if why := c.n.refuse(c.server, m); why != "" {
				c.replies <- &wire.Reply{Request: wire.HeaderOf(m).Request, Status: wire.StatusBadRequest, Code: c.n.refusalCode, Text: why}
				continue
			}
		}
		r := c.n.bank.Handle(c.server, m)
		if isFounding(r) && c.n.founding != nil {
			c.n.founding(r)
		}
		if !isFounding(r) && c.n.editReply != nil {
			if err := c.n.editReply(c.server, r); err != nil {
				return err
			}
		}
		if c.n.latency > 0 {
			time.AfterFunc(c.n.latency, func() { c.replies <- r })
			continue
		}
		c.replies <- r
	}
	return nil
}

func (c *memoryConn) Receive() (wire.Message, error) {
	select {
	case m := <-c.replies:
		return m, nil
	case <-c.closed:
		return nil, io.EOF
	}
}

func (c *memoryConn) Guard(transport.Redial, func(bool)) bool { return false }

func (c *memoryConn) Close() error {
	c.once.Do(func() { close(c.closed) })
	return nil
}

func (c *Client) inspector() inspect.Inspector { return inspect.Inspector{View: c.view} }
func (c *Client) copier() backups.Copier       { return backups.Copier{View: c.view} }
