// Package replica is one replica of one shard as a pure state machine. It takes requests, proposes entries, applies what is
// committed to the ledger, and answers. Consensus is package raftgroup: Replica.Group.
//
// Inputs are Tick, StepPeer, StepClient and CloseConn. The caller then runs turns while HasWork:
//
//  1. out := Turn(now): everything stepped so far is coalesced into one proposal. out.Sends may
//     leave at once: they promise nothing that the write below could lose.
//  2. Append out.HardState and out.Entries to the log, with one fsync if out.Sync.
//  3. out = Persisted(): entries that the write made durable are applied, and the messages that
//     had to wait for it (votes and acknowledgements) leave.
//
// Invariants: nothing is disclosed before its entry is committed and applied; a certificate is verified before a proposal, never at
// apply; while the shard withholds for an audit, nothing leaves that could depend on a later entry.
//
// Everything has a bound, named in Limits or beside its use. Over it a request is answered BUSY, and nothing of it was taken.
//
// The package does no I/O, reads no clock, draws no randomness and starts no goroutine.
//
// Read first: Replica.Turn in replica.go. Then follow a transfer: StepClient in serve.go, take in orders.go, propose in queue.go, apply
// in apply.go, flushAnswers in answers.go.
//
//   - pace.go: when a proposal becomes an entry, and how many entries are in flight
//   - defer.go: a transfer that lacks funds while others are prepared on its account
//   - reads.go: strong reads; settle.go: what waits until other shards have said how prepared transfers ended
//   - recover.go: how transfers end whose client is silent; inquire.go: what others ask about transfers
//   - greet.go: what a new leader asks the other shards before it votes
//   - placement.go: the version of the placement table, and what happens when it changes
//   - grow.go: the plan for a split; handover.go: how the parent's leader carries it out
//   - audit.go, auditpace.go: the steps of an audit, and how often there may be one
//   - querytable.go: the cost and handler of each kind of query; package query says how to add one
//   - queries.go, allowance.go, costs.go: how time and memory for queries are divided among clients
package replica
