// Package txn implements the cross-shard commit protocol of docs/internals/protocol.md. The
// transition table that the shards apply is in package ledger.
//
// The protocol is two-phase commit without a coordinator's log. Each participant writes its vote to
// its Raft log, and a transfer is committed by definition once all participants have voted YES. A
// shard proves its vote or outcome to other shards with a certificate (Block), so any party can
// deliver it. Two types drive a transfer to its end:
//
//   - A client runs a Coordinator for each transfer. It collects the votes, reports the outcome to
//     its caller, and forwards the certificates in a FINISH to each participant.
//   - The leader of each shard runs a Participant, which proposes a FINISH to its log once the
//     certificates determine the outcome.
//
// The package also signs placement tables and the plans of splits. It is pure: it takes messages
// and ticks and returns effects, and uses no I/O, clock, randomness or goroutines.
//
// # Recovery after a coordinator's crash
//
// When a transfer has been prepared for the time t1, the Participant sends inquiries to the other
// participants, which answer with their certificates. From the time t2 on, the inquiries carry
// poison: a shard that has not voted writes a tombstone, which is a no vote. All votes then exist,
// so the outcome is determined.
//
// # Invariants
//
//   - A shard votes once, and its vote never changes (the protocol's rule V1).
//   - Only certified facts from a transfer's participants, about the same content, end its Prepared
//     state. Timers determine only when inquiries are sent.
//   - Coordinator and Participant store nothing. Losing one delays a transfer, but cannot change
//     its outcome.
//
// Read first: Verdict in verdict.go, Block in certificate.go, Coordinator in coordinator.go,
// Participant in participant.go.
//
// # Where to find things
//
//   - Deciding whether a cross-shard transfer is committed: Verdict in verdict.go. The ledger
//     checks the facts again: factsSuffice in internal/core/ledger/finish.go.
//   - Signing a certificate: Sign in certificate.go.
//   - Verifying a certificate: Verify in certificate.go.
//   - Finishing a transfer after its client has crashed: inquireOrPoison in participant.go, then
//     decide in participant.go.
//   - Deciding when a client gives up: Expire in coordinator.go.
//   - Taking over prepared transfers as a new leader: loadNext in takeover.go.
package txn
