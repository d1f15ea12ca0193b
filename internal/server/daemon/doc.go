// Package daemon runs one server as a process. It provides what package eventloop leaves to its
// caller: the clock, the data directory, the network, and the goroutine that executes the event
// loop's steps.
//
// The port is opened before the log is read, so that servers that start together can reach each
// other. The connections' goroutines put incoming messages into an inbox, which the loop drains
// once per turn. Twice a second the server checks that its files still exist, and exits if one has
// been deleted or replaced.
//
// The configuration gives the server its identity and the founding clusters, with which the bank
// was created. Clusters that splits add later come from the log (placement.go), so a split needs no
// restart.
//
// # Invariants
//
//   - A failed write to the log is never retried. Run returns before it sends any message that
//     depends on the write.
//   - Waiting client requests are bounded in bytes. A request that exceeds its token's quota is
//     answered with "busy" at once, by its connection's goroutine.
//   - Ticks that are missed while the process is paused are dropped, so the replica's timeouts do
//     not all expire when the process resumes.
//
// Read first: Run in daemon.go, then loop.go.
//
// # Where to find things
//
//   - Exiting after a disk failure during a write: run in loop.go.
//   - Refusing a changed list of servers: checkServers in serverlist.go.
//   - Deciding whether the cluster can rely on a server: obstacle in readiness.go.
//   - Exporting Prometheus metrics: Collect in monitor.go.
package daemon
