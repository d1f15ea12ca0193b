package client

import "context"

// Ping returns nil as soon as any server of the bank answers, and waits for at most a second. It is
// cheap enough for a readiness probe. Use Status to find out whether every cluster works.
// Errors: ErrClosed; *Error, whose Cause says why no server can be used.
func (c *Client) Ping(ctx context.Context) error { return c.view.Ping(ctx) }
