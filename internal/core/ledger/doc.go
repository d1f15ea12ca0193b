// Package ledger is the replicated state machine of one shard: accounts, reservations, operations
// and the outcome of every id it ever saw.
//
// It is deterministic: the same entries in the same order give byte-identical state. It reads no
// clock, no randomness, no map in range order, and starts no goroutine. Apply never panics on
// input that a client can cause: a refusal is a Result, replicated like a success.
//
// The transition table of the commit protocol (docs/PROTOCOL.md) is evaluated here, at apply.
// Certificates are not: a leader verifies them before it proposes, so that replicas do not depend
// on key files.
//
// Audits cut the log by numbered barriers (audit.go): what a cut contains is worked out from the history
// when somebody asks.
//
// Read first: State.Apply, then submit in operation.go.
//
// # Adding a kind of record
//
// An operation is one or more records. Each debits one account and credits another with the same amount (Record). What it does to an account is
// worked out from all its records as one net amount (effect), and everything else rests on that: votes, finishes, refusals, strong reads and
// statements. The example is the transfer, in transfer.go.
//
//  1. A file of its own holds the kind's rules: what is wrong with a record whatever the accounts hold, and what it adds to an account's effect.
//     A rule that rests on state stands in short or refuses, in operation.go. Want of money waits, by itself, for what is prepared.
//  2. record.go numbers the kind and names its functions in the table kinds. Numbers are never used again. Bytes 48 to 55 are the kind's.
//  3. What clients send of it: client/holds.go is the example. HTTP and the command line call the client.
//
// The kind's rule is written down once more in lab/sim/refbank.go, and clerks.go there draws it.
//
// A replica stops at a kind that it does not know. A new kind therefore names a format level in the
// table kinds, and leaders keep it out of the log until their shard has reached that level.
package ledger
