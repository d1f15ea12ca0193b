// Package pastaudit adds up the whole bank as it was at a past time.
//
// An Audit is a state machine without I/O, so the Go client and the simulator run the same code. Its
// caller sends the queries of Round to the shards' leaders, passes all replies to Take, and repeats
// until Round is empty. The stages are:
//
//  1. Wait until the time is final on every shard. No shard dates anything that early afterwards.
//  2. Wait until the votes that exist at that point are finished. This matters only for transfers
//     without a commit time: one shard may have posted such a transfer before the time, while
//     another voted for it after the time, by its own clock, and has not finished it.
//  3. Add up each shard's totals, page by page. The pages also list the transfers without a commit
//     time that the shard posted later. One that all of its participants list is not in the books.
//  4. Look up the remaining ones. They were posted on some shards only, and are in transit.
//
// The result depends only on rows that never change, so it is the same whenever it is computed.
// After a split each shard adds up the accounts that it has now, and a child that did not exist at
// the time is reported as a part of its parent.
//
// # Where to find things
//
//   - Running the steps of an audit of a past time: Round in audit.go.
package pastaudit
