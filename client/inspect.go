package client

import (
	"context"

	"raftbank/internal/client/audit"
	"raftbank/internal/client/inspect"
)

// The methods of this file report on the servers and the books, and change nothing.

func (c *Client) inspector() inspect.Inspector { return inspect.Inspector{View: c.view} }
func (c *Client) auditor() audit.Auditor       { return audit.Auditor{View: c.view} }

// Status asks every server for its status. A server that does not answer is listed as down, and
// Status.Error is set if that applies to all servers of a cluster. BrokenLinks lists the servers
// that cannot reach each other, and LongInDoubt the transfers that stay in doubt. Status.Health
// describes all problems.
//
// Errors: ErrClosed.
func (c *Client) Status(ctx context.Context) (Status, error) {
	return c.inspector().Status(ctx)
}

// Capacity returns each cluster's load, accounts and disk use. It takes about a second.
//
// Errors: ErrClosed; ErrUnavailable if ctx ends.
func (c *Client) Capacity(ctx context.Context) (Capacity, error) {
	return c.inspector().Capacity(ctx)
}

// Datastore returns the history rows that match q on one server, or on every server if server is 0.
// With q.Limit 0 it returns all of them. The client reads a long result in pages. If a server stops
// answering between two pages, its entry has Up false, a Note, and the rows received so far. When
// all servers are asked, those that do not answer also have Up false.
//
// Errors: ErrClosed; an *Error if there is no such server, if the query is refused, or if the one
// server that was asked does not answer.
func (c *Client) Datastore(ctx context.Context, server int, q DatastoreQuery) (Datastore, error) {
	return c.inspector().Datastore(ctx, server, q)
}

// InDoubt lists the transfers that are prepared but not finished, as each cluster's leader reports
// them. For a cluster without a leader it uses the replica that reports the most, and
// InDoubt.Shards says so. InDoubt.Error is set if no server of some cluster answers.
//
// Errors: ErrClosed.
func (c *Client) InDoubt(ctx context.Context) (InDoubt, error) {
	return c.inspector().InDoubt(ctx)
}

// Explain asks every server about one transfer, and merges the answers into a timeline. It has one
// event per cluster, log index and kind of row, with the servers that have applied it. For the
// transfer's outcome, use GetTransfer.
//
// Errors: ErrClosed.
func (c *Client) Explain(ctx context.Context, id ID) (Explain, error) {
	return c.inspector().Explain(ctx, id)
}

// Audit adds up the whole bank at one consistent cut through all clusters' logs, while transfers
// continue (docs/internals/protocol/audits.md). The total includes every transfer that was
// acknowledged, or seen by a completed read, before the call. It includes none that begins after
// the call, and none only in part.
//
// To take the cut, every cluster withholds its replies for about one round trip. If a cluster stops
// withholding too early, Audit tries again with the next epoch, for up to 10 s or until ctx ends.
//
// Audit.OK is false only if a cut was taken and, in some currency, the customer and company
// accounts do not add up to zero. It is nil if no cut could be taken, and Audit.Error then says
// why.
//
// Errors: ErrClosed.
func (c *Client) Audit(ctx context.Context) (Audit, error) {
	return c.auditor().Audit(ctx)
}

// CheckConservation compares the hashes and totals of all replicas. Totals can be compared only
// while the bank is idle, so it retries until no transfer is prepared and the log indexes are the
// same in two consecutive passes, for up to 10 s or until ctx ends. Use Audit on a busy bank.
//
// Check.OK is false only for a proven violation: two replicas with different hashes at the same
// index, an account below its credit line without a recorded cause, or a wrong total while the bank
// was idle. It is nil if no violation was found but the totals could not be compared. If some
// servers of a cluster are down, the others are checked as long as they are a majority, and Note
// says so.
//
// Errors: ErrClosed.
func (c *Client) CheckConservation(ctx context.Context) (Check, error) {
	return c.auditor().CheckConservation(ctx)
}

// CheckIDs lists the ids under which more than one payment has committed. It reads the whole history
// of every cluster, a page at a time, so it takes long on a large bank. Payments continue meanwhile,
// and those that finish after it has begun may be left out. It starts over if the bank splits.
//
// Errors: ErrClosed; *Error, unavailable if a cluster does not answer.
func (c *Client) CheckIDs(ctx context.Context) (IDCheck, error) {
	return c.auditor().CheckIDs(ctx)
}
