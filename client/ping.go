package client

import "context"

// Ping returns nil as soon as any server that has loaded its data answers, even one that knows no
// leader. It waits for at most a second. For a readiness probe, use Ready. To find out whether every
// cluster works, run `raftbank status`.
//
// Errors: ErrClosed; an *Error whose Cause says why no server can be used.
func (c *Client) Ping(ctx context.Context) error { return c.view.Ping(ctx) }

// Ready returns nil unless the client has been without the leader of every cluster for a whole
// Options.Deadline, or the servers refuse it. An election, or an outage of some of the clusters,
// leaves it ready.
//
// From the first call of Ready or Verify on, the client probes each idle cluster once a second. Until
// those probes first succeed or fail, Ready waits, for about a second at most. After that it answers
// from memory, so it suits a readiness probe.
//
// Errors: ErrClosed; ctx's error; an *Error whose Detail, if set, describes each cluster.
func (c *Client) Ready(ctx context.Context) error { return c.view.Ready(ctx) }
