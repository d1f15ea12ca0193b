// Package ledger is the replicated state machine of one shard: it decides operations and remembers
// the outcome of every id.
//
// It is deterministic: the same entries in the same order give byte-identical state. It reads no
// clock, no randomness and no map in range order, and it starts no goroutine. Apply never panics on
// input that a client can cause: a refusal is a Result, replicated like a success.
//
// The transition table of the commit protocol (docs/internals/protocol.md) is evaluated here, at apply.
// Certificates are not: a leader verifies them before it proposes, so that replicas do not depend
// on key files. Package accounts, below this one, stores, hashes and saves the accounts.
//
// # The path of an operation
//
// An operation is one or more records, each of which debits one account and credits another.
// State.Apply passes it to submit (decide.go), which calls, in this order:
//
//  1. Check (record.go): is it well-formed?
//  2. Route (route.go): which shards take part, and where does each side happen?
//  3. postings (effect.go): what is its net effect on each account of this shard?
//  4. decide (decide.go): does a rule refuse it? This function lists every refusal in order.
//  5. refuse, post or prepare (post.go): change the accounts and write the rows (rows.go).
//
// A request to transfer everything available takes the same steps in submitAll (all.go), which first
// fixes its amount. For a refund (refund.go), submit also applies the rules of refundtally.go, whose
// refusals come before those of decide. The period lock (chartrows.go) comes before all of them,
// and the rules of controls.go come last.
//
// The rows link to the actor who asked for them (actorrows.go), which decides nothing.
//
// A prepared operation later gets its outcome in finish.go. Audits cut the log by numbered barriers,
// and compute what a cut contains from the history (audit.go).
//
// # Splits
//
// The placement table is part of the state (table.go), and a command counts only if it was made by
// the logged version. Plans (plan.go) lead to SPLIT, which divides the state between a parent and its
// child (split.go). The child continues the parent's log and rows, so code that reads an old row must
// use the table and the shard of that row: TableAt, ShardAt, RouteAt.
//
// # Adding a kind of record
//
//  1. Give the kind a number and a row in the table kinds (record.go), with a function that checks
//     what needs no state. Numbers are never reused. Bytes 48 to 55 of the record belong to the kind.
//  2. Name a format level in that row. A replica stops at a kind that it does not know, so leaders
//     keep the kind out of the log until their shard has reached that level.
//  3. Add a case to effect.add that says what the record does to its accounts. Routing, votes,
//     commits, strong reads and statements follow from that.
//  4. Add the rules that depend on state to decide. A refusal for lack of funds is deferred
//     automatically while operations are prepared on the account.
//  5. Build the records in package client. HTTP and the command line call the client.
//  6. State the rule again in the simulator's reference model (lab/sim/refbank.go), and generate
//     the kind in lab/sim/clerks.go.
package ledger
