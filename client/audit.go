package client

import (
	"context"
	"time"

	"raftbank/internal/client/audit"
)

func (c *Client) auditor() audit.Auditor { return audit.Auditor{View: c.view} }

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

// AuditAt adds up the whole bank as it was at a past time, counting the payments that were
// committed at or before it. It first waits until the time is final on all clusters, which means
// that no further payment can be dated at or before it. The result is therefore the same whenever
// it is computed, even on a bank that was restored from a later backup. Payments are not delayed.
// The duration grows with the number of payments since that time.
//
// Errors: ErrClosed; *Error: usage for a time in the future or before the bank existed, and until
// `raftbank upgrade finish` has been run; unavailable, with the cluster in Shard, if waiting did
// not help.
func (c *Client) AuditAt(ctx context.Context, at time.Time, o AuditAtOptions) (PastAudit, error) {
	return c.auditor().AuditAt(ctx, at, o)
}
