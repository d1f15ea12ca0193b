package client

import (
	"raftbank/internal/core/shard"
	"raftbank/lab/fixtures/sessiontest"
)

// InBubble and Network are for the tests in package client_test.
var InBubble = inBubble

type Network = network

// Stop makes a server refuse connections.
func (n *network) Stop(s shard.ServerID) { n.set(func() { n.down[s] = true }) }

// Change changes the bank between two requests.
func (n *network) Change(f func(*sessiontest.Bank)) { n.set(func() { f(n.bank) }) }
