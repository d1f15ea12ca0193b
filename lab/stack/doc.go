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
