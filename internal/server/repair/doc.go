// Package repair replaces damaged blocks of a server's history with copies from the other servers
// of its cluster, and sends them the copies that they need (docs/internals/protocol/repair.md). It
// also takes blocks from a client that reads a backup (frombackup.go).
//
// It needs no leader, no log and no ledger, so it also runs on a server that cannot load its state.
// It reads no clock and starts no goroutine, and reaches the disk only through a History.
//
// # Invariants
//
//   - Servers exchange rows only within a cluster, and only if their logs have the same founders
//     (the raft ids with which a log began).
//   - A copy says how many rows its source had applied, so that the receiver can apply the later
//     erasures of text to it.
//   - A range is requested for as long as it is damaged, even if every peer has answered that it
//     has no copy.
//
// Start with Exchange in exchange.go.
package repair
