package client

import (
	"raftbank/internal/client/admin"
	"raftbank/internal/client/balances"
	"raftbank/internal/client/conn"
	"raftbank/internal/client/decimals"
	"raftbank/internal/client/internals"
)

// private has the methods that only raftbank's own programs call. They need the client's caches, so
// they are in this package, each in the file of its subject. internals.Of returns a client's private.
type private struct{ c *Client }

// handle keeps the name of the embedded field unexported.
type handle = internals.Handle[private]

// View returns the client's connection.
func (p private) View() *conn.View { return p.c.view }

// Operator returns the tools that change the bank's servers.
func (p private) Operator() admin.Operator { return p.c.operator() }

// Currencies returns the table of decimal places.
func (p private) Currencies() decimals.Table { return p.c.currencies() }

// Balances returns the reader of the balances that span clusters.
func (p private) Balances() balances.Reader { return p.c.balances() }
