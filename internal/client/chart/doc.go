// Package chart changes the bank's chart on all shards: it opens a company account, sets a type, a
// group or the time zone, and locks or reopens a period (docs/internals/protocol/books.md, "The chart"). The
// chart is an append-only list of such changes. Every shard has a copy, and the first shard decides
// the order.
//
// A time is final on a shard once no further payment can be dated at or before it there.
//
// An Update does no I/O, so the Go client and the simulator run the same code. Its caller reads every
// shard's copy under one placement table, passes them to Next, carries out the step, and repeats. The
// steps are:
//
//  1. Copy the entries that some shards lack. This also finishes the work of a client that has died.
//  2. For a lock, record the time zone's offsets on every shard, and wait until the end of its day is
//     final there. No payment without an effective date can be committed in the period afterwards.
//  3. Add the entry on the first shard, at the index that is next. If another client was faster, the
//     shard refuses it, and the update starts over. Step 1 then copies it.
//  4. After a lock, wait until every shard has finished the transfers that it had prepared before it.
//  5. Add and copy the entry that confirms an account or a lock. From then on, a single shard's copy
//     shows that the account exists everywhere, or that the period's amounts are final.
//
// An account's payout and refund settings are added and copied in the same way as soon as every shard
// has the account: before a change of its type, and before the confirmation of its opening.
//
// Each copy only grows, so it does not matter that they are read at different moments.
//
// # Where to find things
//
//   - Opening a company account, and closing a period: Next in update.go.
//   - Recording the time zone's offsets at a close: recordOffsets in offsets.go.
//   - Setting or removing a group of customers' accounts: changeGroup in groups.go.
//   - Choosing the types and groups of a report: ForReport in types.go.
package chart
