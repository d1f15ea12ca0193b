// Package txn implements the cross-shard commit protocol of docs/internals/protocol.md: certificates, the
// coordinator that a client runs for each transfer, and the participant with which a leader
// finishes the transfers of a crashed client. It also signs placement tables and the plans of
// splits. The transition table is in package ledger.
//
// It is pure: messages and ticks in, effects out; no I/O, clock, randomness or goroutines.
//
// Read first: Verdict in verdict.go, Block in certificate.go, Coordinator in coordinator.go,
// Participant in participant.go.
package txn
