package client

import (
	"context"

	"raftbank/internal/client/audit"
	"raftbank/internal/client/inspect"
)

// The methods of this file report on the servers and the books, and change nothing.

func (c *Client) inspector() inspect.Inspector { return inspect.Inspector{View: c.view} }
func (c *Client) auditor() audit.Auditor       { return audit.Auditor{View: c.view} }

// Status asks every server. A server that does not answer is listed as down; Error is set if none
// of some cluster answers. Servers that cannot reach each other, and transfers that stay in doubt,
// are in BrokenLinks and LongInDoubt. Status.Health describes all problems.
// Errors: ErrClosed.
func (c *Client) Status(ctx context.Context) (Status, error) {
	return c.inspector().Status(ctx)
}

// Capacity returns each cluster's load, accounts and disk use. It takes about a second.
// Errors: ErrClosed; ErrUnavailable if ctx ends.
func (c *Client) Capacity(ctx context.Context) (Capacity, error) {
	return c.inspector().Capacity(ctx)
}

// Datastore asks one server (or every server, with server 0) for its rows. With Limit 0 it
// returns all that matches. Long datastores come in pages; a server that stops answering between two of them
// has Up false, a Note, and the rows that it had sent.
// Errors: ErrClosed; *Error if there is no such server, the query is refused, or the one server
// that was asked does not answer. Of several, those that do not answer have Up false.
func (c *Client) Datastore(ctx context.Context, server int, q DatastoreQuery) (Datastore, error) {
	return c.inspector().Datastore(ctx, server, q)
}

// InDoubt lists the transfers that are prepared and not finished, from every cluster's leader; from
// the replica that knows most where none leads, and then Shards says so. Error is set if no server of some cluster answers.
// Errors: ErrClosed.
func (c *Client) InDoubt(ctx context.Context) (InDoubt, error) {
	return c.inspector().InDoubt(ctx)
}

// Explain asks every server for one transfer and merges the answers into a timeline: one event per
// cluster, index and kind, with the servers that have applied it. GetTransfer tells the outcome.
// Errors: ErrClosed.
func (c *Client) Explain(ctx context.Context, id ID) (Explain, error) {
	return c.inspector().Explain(ctx, id)
}

// Audit adds up the whole bank at one cut through all clusters' logs while transfers run
// (docs/internals/protocol.md, section 9): everything that was acknowledged, or seen by a finished read, before the call
// is in the total; nothing is that begins after it; and no transfer is in it by half. For about one round trip every
// cluster withholds its answers. A number that proves nothing (a cluster lost patience) is tried again with the
// next one, for up to 10 s or until ctx ends.
//
// OK is false only if a total was taken at one cut, and the accounts of customers and bank in a currency do not add up to zero. It is nil if no cut could be had;
// Error says what kept it from coming about.
// Errors: ErrClosed.
func (c *Client) Audit(ctx context.Context) (Audit, error) {
	return c.auditor().Audit(ctx)
}

// CheckConservation compares hashes and totals over all replicas, retrying for up to 10 s (or ctx)
// until nothing is prepared and indexes stand still over two passes.
//
// OK is false only for a proven violation: two replicas with different hashes at one index, an
// account below its floor, or a wrong total while nothing moved. It is nil if neither holds and the
// total could not be compared. A cluster with servers down is checked from those that are up, as
// long as they are a majority; Note says so.
// Errors: ErrClosed.
func (c *Client) CheckConservation(ctx context.Context) (Check, error) {
	return c.auditor().CheckConservation(ctx)
}

// CheckIDs lists the ids under which more than one payment has committed. It reads the whole history
// of every cluster, a page at a time, so it takes long on a large bank. Payments continue meanwhile,
// and those that finish after it has begun may be left out. It starts over if the bank splits.
// Errors: ErrClosed; *Error, unavailable if a cluster does not answer.
func (c *Client) CheckIDs(ctx context.Context) (IDCheck, error) {
	return c.auditor().CheckIDs(ctx)
}
