package client

import "context"

// Ping returns nil as soon as any server that has loaded its data answers. It waits for at most a
// second, and is cheap enough for a readiness probe. To find out whether every cluster works, use
// Status.
//
// Errors: ErrClosed; an *Error whose Cause says why no server can be used.
func (c *Client) Ping(ctx context.Context) error { return c.view.Ping(ctx) }
