// Package stack tests the whole product under faults: real servers, the transport with TLS and tokens,
// packages client and bank, and the client server. They run in one synctest bubble, on a network and
// disks in memory, so a minute of faults takes seconds. The simulator runs only the core, and cannot
// see a fault of these layers.
//
// A seed chooses the faults and the payments. It does not fix the order of goroutines or Raft's
// jitter, so a failure may need several runs to recur:
//
//	go test ./lab/stack -run TestSeeds -seed 7 -seeds 1 -count 20
//
// # A run
//
// Each seed starts a protected bank of one to three clusters with two client servers. Customers pay,
// refund, hold and capture, and a thief tries revoked tokens. Three of these faults then strike, one
// after another, for 14 seconds each:
//
//   - A server crashes, or a cluster's majority crashes while the client servers restart. Disks keep
//     only what was synced.
//   - A client server restarts.
//   - Connections are reset, or hang in one direction or both.
//   - A server refuses new connections.
//   - A server is cut off in one direction, or a machine with a client server in both.
//   - Syncs of the log take up to 600 ms.
//   - Each read of the history takes up to 10 ms, while eight callers read statements.
//   - One block of a leader's history takes a minute to read, and an application keeps asking for it.
//
// # What must hold
//
//   - Every balance equals its customer's own list, or is marked as provisional.
//   - An outcome never changes.
//   - From 10 s after a successful revocation, the token never pays.
//   - A payment commits within 10 s if each cluster that it needs has a connected majority whose
//     leader the client server can reach. That holds while the fault lasts. A payment needs every
//     cluster, unless its client server skips the id check.
//   - A client server that has reached no leader for 10 s is unready, and any other is ready.
//
// Read first: TestSeeds in seeds_test.go. halffailed_test.go, slowreads_test.go and
// hungread_test.go have the tests of single faults, and idcheck_test.go those of the id check.
package stack
