// Package raftgroup runs Raft for one replica. It drives raft.RawNode, forms and joins clusters,
// replaces and adds members, splits clusters, transfers checkpoints to replicas that are far behind, and detects
// lost data.
//
// It knows entries as bytes with index and term. It knows nothing of transfers, votes or clients: package replica does,
// and uses this one, never the other way round. It sees the applied state through the interface State.
//
// A start begins with a Former, which decides whether this directory may take part. Then a Group takes Tick and Step. Its caller
// runs turns:
//
//  1. Turn gives what must be written. Messages that promise nothing of it may leave at once.
//  2. The caller writes, with one fsync if Output.Sync.
//  3. Persisted lets go what had to wait for the write: votes and acknowledgements.
//
// Committed entries come out of both, once they are on this replica's own disk.
//
// Invariants: nothing is acknowledged that is not durable here. A replica that may have forgotten a promise does not vote, or only
// for a log that keeps the promise (doubt.go). Index and term name one entry for ever. Whoever finds that a committed entry is lost
// raises an alarm, which stops the shard.
//
// A raft id is server << 32 | incarnation. The incarnation is drawn with the data directory, so a new directory is a new member: an
// emptied server has forgotten its votes. MEMBERS on disk keeps the founders, by which a cluster is known. Who takes part now is
// replicated state.
//
// In a split, the servers of the child follow the parent as learners (learner.go), and the parent's leader hands over to them
// (handover.go). The child continues the parent's log, so it keeps the parent's founders.
//
// The package does no I/O, reads no clock and starts no goroutine. The raft library draws election jitter from crypto/rand.Reader.
//
// Read first: Group in group.go, then core.go, which all its parts share. docs/internals/protocol.md, section 10, has the rules on lost data.
package raftgroup
