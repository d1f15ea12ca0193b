// Package lane queues a client's transfers for one cluster and applies back-pressure to them.
//
// A Lane has a queue and a window, which is the number of transfers that may be sent and not yet
// answered. The window keeps excess transfers in the client, where they can still be given up as
// certainly not applied, and out of the sockets, where they cannot. The lanes of a client share one
// Load, which detects overload. Finishes buffers a cluster's FINISH messages, which need no window.
//
// The package is pure, and knows nothing about servers or outcomes. The caller passes the time in
// ticks of 10 ms, and:
//
//  1. calls Load.Tick on every tick, and Load.Served for transfers that have an outcome;
//  2. adds transfers with Lane.Push, and sends those that Lane.Take returns;
//  3. counts every request with Lane.Sent, and later exactly once with Lane.Release;
//  4. reports how the cluster responds with Lane.Answered and Lane.Busy;
//  5. calls Lane.Shed after Lane.Take, to give up transfers under overload.
//
// Read lane.go first, then window.go and load.go.
//
// # Where to find things
//
//   - Detecting overload in a client: Tick in load.go.
package lane
