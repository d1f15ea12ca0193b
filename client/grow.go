package client

import (
	"context"

	"raftbank/internal/client/admin"
)

func (c *Client) operator() admin.Operator {
	return admin.Operator{View: c.view, Places: c.decimals, RecordOffsets: c.Books().recordOffsets}
}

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
