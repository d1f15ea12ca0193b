package client

import "context"

// Ping returns nil as soon as any server answers that has loaded its data. It waits for at most a
// second, and is cheap enough for a readiness probe. Status tells whether every cluster works.
// Errors: ErrClosed; *Error, whose Cause says why no server can be used.
func (c *Client) Ping(ctx context.Context) error { return c.view.Ping(ctx) }
