package client

import (
	"context"
	"time"

	"raftbank/internal/client/admin"
	"raftbank/internal/client/clienthook"
)

// The methods of this file change the bank's servers, format level and tokens.

func (c *Client) operator() admin.Operator { return admin.Operator{View: c.view, Decimals: c.decimals} }

// Grow adds a cluster while payments continue, by splitting an existing cluster, the parent. The
// new servers copy the parent's data, and then take over half of its accounts. Grow returns when
// they serve those accounts and every cluster knows of the split. The new servers may be started
// before or during the call. progress, which may be nil, is called whenever the state has changed.
// The accounts move only after the parent's leader has connected to every new server at its
// address.
//
// Grow first makes the checks of CheckGrow. Once the split is planned, Grow waits for unavailable
// servers until ctx ends, and the bank may finish the split even after that. Calling Grow again is
// always safe: it continues the split, or reports AlreadyDone. A split cannot be undone.
//
// Errors: those of CheckGrow; ErrRefused if the split was cancelled; ErrUnavailable if ctx ends.
func (c *Client) Grow(ctx context.Context, s Split, progress func(Growth)) (Growth, error) {
	return c.operator().Grow(ctx, s, progress)
}

// CheckGrow reports whether Grow would accept a split, how far that split is, and whether old
// clients are connected. It changes nothing.
//
// Errors: ErrClosed; *Error: usage if the split does not fit the bank; ErrRefused if another split
// is under way or an upgrade is not finished; ErrUnavailable if a cluster has no majority.
func (c *Client) CheckGrow(ctx context.Context, s Split) (Growth, error) {
	return c.operator().CheckGrow(ctx, s)
}

// CancelGrow cancels the split that is under way. The stage is GrowCancelled, or GrowNotStarted if
// there was none. It needs only the first cluster and the parent, and is safe to repeat.
//
// Errors: ErrClosed; ErrRefused if the accounts have already moved; ErrUnavailable: call it again.
func (c *Client) CancelGrow(ctx context.Context) (Growth, error) {
	return c.operator().CancelGrow(ctx)
}

// Replace takes the next step of replacing a server that has lost its data directory, and reports
// the progress. The cluster removes the server's old incarnation, and adds the process that was
// started with an empty directory as a learner. The learner receives a checkpoint and the log, and
// becomes a voter once it has caught up.
//
// Call Replace repeatedly, with the same random q.Attempt, until the phase is ReplacePromoted. That
// phase is reported only for a server that has been alive since the first call. Every step is
// recorded in the cluster's log, so any client can continue an interrupted replacement. Set q.Force
// to replace a server that is still running.
//
// Errors: ErrClosed; ErrRefused if the cluster refuses; ErrUnavailable if it has no leader at
// present, which is not Retryable if it waits for this very server (see Abandon); a usage error if
// the bank has no such server.
func (c *Client) Replace(ctx context.Context, q ReplaceRequest) (ReplaceReply, error) {
	return c.operator().Replace(ctx, q)
}

// Abandon makes clusters stop waiting for the given absent servers (see
// ServerStatus.AwaitedServers), at the risk of losing the last payments before the outage. It
// returns once each cluster has a leader and has removed those servers. Replace brings them back,
// with empty data directories.
//
// Errors: ErrClosed; ErrRefused unless the given servers are exactly those that their clusters are
// waiting for; ErrUnavailable.
func (c *Client) Abandon(ctx context.Context, servers ...int) error {
	return c.operator().Abandon(ctx, servers)
}

// Upgrade asks every server which version it runs, and reports what is left of an upgrade.
//
// Errors: ErrClosed.
func (c *Client) Upgrade(ctx context.Context) (Upgrade, error) {
	s, err := c.Status(ctx)
	return s.Upgrade(), err
}

// FinishUpgrade raises every cluster's format level, which enables the features of the new version.
// Every server must be running that version, and must answer. Afterwards, older versions cannot
// read the bank's logs. The call is safe to repeat, and continues after an interruption.
//
// The upgrade to format level 2 also records the decimal places of the bank's currencies. If the
// configurations disagree about them, nothing is changed and the usage error lists them: decide
// with FinishUpgradeWith. The upgrade to format level 3 permanently records the list bank_accounts,
// which must be the same for this client and every server. Level 4 records this machine's zone
// offsets for the closed days.
//
// Errors: ErrClosed; an *Error that names the servers that are too old or do not answer, or the
// clusters that the upgrade has not reached yet.
func (c *Client) FinishUpgrade(ctx context.Context) (Upgrade, error) {
	return c.FinishUpgradeWith(ctx, UpgradeOptions{})
}

// FinishUpgradeWith is FinishUpgrade with options.
func (c *Client) FinishUpgradeWith(ctx context.Context, o UpgradeOptions) (Upgrade, error) {
	u, err := c.operator().FinishUpgradeWith(ctx, o)
	if err == nil {
		err = c.Books().recordOffsets(ctx)
	}
	return u, err
}

// RevokeToken revokes the token with the given id. until must be the token's expiry. Every cluster
// records the revocation in its log, and rejects the token from then on. Programs that check tokens
// with Verify reject it within 10 s. The call is safe to repeat.
//
// Errors: ErrClosed; *Error. A retryable error names the clusters that the revocation has not
// reached. Repeat the call until it succeeds: clusters do not copy revocations from each other, so the
// token may otherwise still be accepted. Status reports such clusters.
func (c *Client) RevokeToken(ctx context.Context, id string, until time.Time) error {
	return c.operator().RevokeToken(ctx, id, until)
}

// RevokeTokensNamed revokes all tokens of a name, wherever they were created. To allow for clock
// skew, it covers those created before the returned cutoff, which is about a minute ahead of the
// bank's clock. Tokens created from then on work, and another call sets a new cutoff.
// It needs format level 5.
//
// The name may be a customer's, so from format level 6 on the history omits it. The servers' list of
// revocations keeps it.
//
// Errors: as for RevokeToken.
func (c *Client) RevokeTokensNamed(ctx context.Context, name string) (cutoff time.Time, err error) {
	return c.operator().RevokeTokensNamed(ctx, name, clienthook.Of(ctx).RecordsName)
}
