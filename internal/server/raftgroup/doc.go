// Package raftgroup runs Raft for one replica, on top of etcd's raft.RawNode. It also founds and
// joins clusters, replaces and adds members, splits clusters, sends checkpoints to replicas that
// are far behind, and detects lost data.
//
// To this package, an entry is opaque bytes with an index and a term. Transfers, their votes and
// clients belong to package replica, which imports this package. The applied state is visible here
// only through the interface State.
//
// # Usage
//
// A starting server first runs a Bootstrapper, which decides whether the data directory may take
// part in the cluster. It then creates a Group, feeds it with Tick and Step, and runs turns. A turn
// corresponds to one raft.Ready:
//
//  1. Turn fills the Output with what must be written, and with the messages that do not depend on
//     that write. The caller may send those at once.
//  2. The caller writes the entries and the HardState, with one fsync if Output.Sync is set.
//  3. Persisted adds the messages that had to wait for the write, such as votes and
//     acknowledgements.
//
// Both Turn and Persisted apply committed entries, but only those that are durable on this
// replica's own disk.
//
// The package does no I/O, reads no clock and starts no goroutine. The raft library draws its
// election jitter from crypto/rand.Reader.
//
// # Invariants
//
//   - A replica acknowledges an entry only once the entry is durable on its disk.
//   - A replica that may have lost what it acknowledged either does not vote, or votes only for a
//     log that is known to contain it (doubt.go).
//   - An index and a term always identify the same entry, even after disks were rolled back
//     (term.go).
//   - A replica that finds that a committed entry is lost raises an alarm, which stops the shard
//     (alarm.go).
//
// docs/internals/protocol/lost-data.md has the rules on lost data.
//
// # Identity and membership
//
// A raft id is server << 32 | incarnation. The incarnation is a random number that is created with
// the data directory. A server with a new directory has forgotten its votes, so it must be a new
// member.
//
// The founders are the raft ids with which a log began. They never change, are stored in the file
// MEMBERS, and identify the cluster. The current membership is part of the replicated state.
//
// In a split, the servers of the child follow the parent as learners (learner.go) until the
// parent's leader hands over to them (handover.go). The child continues the parent's log, so it
// keeps the parent's founders.
//
// # Where to find things
//
// Start with Group in group.go, and then read core.go, which has what all its components share.
//
//   - Deciding whether a starting server may join its cluster: decide in bootstrap.go.
//   - Making sure that a read is not stale: ReadIndex in readindex.go.
//   - Determining the current time, for the expiry of holds: Time in clock.go.
//   - Replacing a server: step in replace.go.
//   - Deciding when an added server gets its vote: awaitsPair in added.go.
//   - Deciding when the parent logs SPLIT, and when it removes the learners: AdvanceHandover in
//     handover.go.
//   - Turning a learner into a voter of the new cluster: restartAfterSplit in learner.go.
//   - Voting after the last block of the log was discarded: covers in doubt.go.
//   - When such a block may have had the last copy of a payment: lossPossible in possibleloss.go.
//   - Detecting lost data within a cluster: contradicts in alarm.go.
//   - Sending several parts of a checkpoint at once: ask in stream.go.
//   - Rejecting requests when a disk is nearly full: OutOfSpace in disk.go.
//   - Extending Raft's timeouts on slow machines: waiting in patience.go.
//   - Deciding whether a server is fit to lead: FitToLead in fitness.go.
//   - Deciding when a slow leader hands over: compareDisks in fitness.go.
//   - Handing over while a read of the disk hangs: yieldIfReadHangs in hungread.go.
//   - Choosing a leader for each cluster, to spread the leaders over the machines: PreferredLeader
//     in spread.go.
//   - Handing over to the preferred leader: YieldTo in spread.go.
//   - Distinguishing distant followers from a busy machine: arrive in distance.go.
package raftgroup
