// Package ledger is the replicated state machine of one shard. It decides operations, and remembers
// the outcome of every id. Start with State.Apply in state.go, and submit in decide.go.
//
// It is deterministic: the same entries in the same order give byte-identical state. No result
// depends on a clock, on randomness or on the order of a map, and the package starts no goroutine.
// Apply never panics on input that a client can cause: a refusal is a Result, and is replicated
// like a success.
//
// Apply evaluates the transition table of the commit protocol. It does not verify certificates: the
// leader does that before it proposes, so that replicas do not depend on key files. Rule names in
// comments, such as V1, refer to docs/internals/protocol/invariants.md. Package accounts, below
// this one, stores, hashes and saves the accounts.
//
// # Invariants
//
//   - A shard votes once on an id, and never forgets an outcome.
//   - Only certified facts end a prepared transfer (finish.go).
//   - Every change to an account writes a row to the history, so Replay can rebuild and verify all
//     balances.
//   - An operation's text and actor never affect its outcome.
//   - A change to what Apply decides or stores needs a new format level (marks.go).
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
// and the rules of controls.go come last. A failed condition (conditioncheck.go) replaces every
// refusal of decide and of controls.go, except for a missing account or a wrong currency.
//
// Each row links to the actor that requested it (actorrows.go).
//
// A prepared operation waits in the prepared set (prepared.go) until a FINISH gives it its outcome
// (finish.go). Audits cut the log with numbered barriers, and compute their snapshots from the
// history (audit.go).
//
// # Splits
//
// The placement table is part of the state (table.go), and a command has an effect only if it was
// routed by the logged version. Plans (plan.go) lead to SPLIT, which divides the state between a
// parent and its child (split.go). The child continues the parent's log and rows, so code that
// reads an old row must use the table and the shard of that row: TableAt, ShardAt, RouteAt.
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
//
// # Where to find things
//
//   - Deciding whether a transfer, a hold or a capture is refused: decide in decide.go.
//   - Refusing a credit above a maximum balance: decideCaps in cap.go.
//   - Deciding whether a payment's conditions hold: decideConditions in conditioncheck.go.
//   - Applying freezes and caps to single parts: decideControls in controls.go.
//   - Computing the effect of a transfer on each account: postings in effect.go.
//   - Checking effective dates and overdraw: termsFit in terms.go; datesPlausible in
//     internal/server/replica/books.go.
//   - Refusing a payment in a closed period: locked in chartrows.go.
//   - Deciding which accounts the right "refund" may debit: Refundable in chart.go; forbiddenDebit
//     in internal/server/replica/refundrights.go.
//   - Choosing the keeper of a part between company accounts: anchor in companyrefund.go.
//   - Replacing and erasing an account's metadata: writeSettings in metadata.go.
//   - Deciding which operations an erasure covers: selects in related.go.
//   - Deciding whether a refund fits its payment: decide in refundtally.go.
//   - Finding the refunds of a payment: RefundsOf in refundindex.go.
//   - Fixing the amount of a transfer of everything available: submitAll in all.go.
//   - Applying a forced capture to its hold: lowerLinkedHold in forcedcapture.go.
//   - Releasing or expiring a hold: endHold in hold.go.
//   - Ending expired holds before they affect an outcome: endExpiredHolds in expiry.go.
//   - Increasing or decreasing a hold: decideAdjustment in adjust.go.
//   - Granting a hold of up to an amount: grant in upto.go.
//   - Extending a hold: extendHold in holdend.go.
//   - Ending a hold that is captured in full: endIfEmptied in holdend.go.
//   - Deciding which shards take part in an operation, and which of them pay: Route in route.go.
//   - Checking that the facts of a FINISH suffice: factsSuffice in finish.go.
//   - Choosing the authoritative copy of a transfer's text: TextShard in onetext.go; textElsewhere in
//     internal/core/txn/text.go.
//   - Computing a shard's subtotal for an audit: Snapshot in audit.go.
//   - Computing a balance at a past time: Rewind in rewind.go.
//   - Sorting the statement of a period by commit time: Period in period.go.
//   - Dividing accounts, holds and votes at SPLIT: logSplit in split.go.
//   - Limiting what a log may contain during a rolling upgrade: Level in marks.go.
package ledger
