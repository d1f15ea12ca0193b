// Package client is the Go client for raftbank. It routes each request to the right cluster,
// retries it, and coordinates the transfers between clusters. Start with [Open], [Client.Transfer]
// and [Result].
//
// A [Client] is safe for concurrent use, and batches the requests of concurrent callers.
//
// # Calls by task
//
//   - Accounts: [Client.OpenAccount], [Client.Find], [Client.Balance], [AccountPatch].
//   - Payments: [Client.Transfer], [Client.TransferBatch], [Client.Refund], [Client.Cancel].
//   - Holds: [Client.PlaceHold], [Client.CaptureHold], [Client.ReleaseHold].
//   - Reading: [Client.GetTransfer], [Client.History], [Client.Search], [Client.EventsOf].
//   - The company's accounts and reports: [Books], [Client.Audit].
//
// # Ids and outcomes
//
// Every transfer has an id, which is its idempotency key. The same id is never applied twice, and a
// different payment under it is refused with [ErrIDConflict]. To ensure that, a payment with the
// caller's own id waits while any cluster is down, unless Options.SkipIDCheck is set. The client
// keeps no state on disk. To survive a restart of your program, give each transfer its id with
// [SetID], store it before the first call, and send it again with the same id afterwards.
//
// Every transfer ends in exactly one of four outcomes:
//
//   - [Committed]: the money moved.
//   - [Aborted]: the transfer was refused, and Result.Reason says why.
//   - [Unavailable]: this call was definitely not applied. Retry with the same id.
//   - [Unknown]: the transfer may or may not have committed. Retry with the same id, or call
//     [Client.Resolve].
//
// A deadline or a cancelled context ends only the wait for an outcome. The transfer itself may still
// commit. The error then also matches the context's error, and a loop that retries must test that.
//
// # Errors
//
// Most errors are of the type *[Error]. Test them with errors.Is and the Err values of this
// package. A method's comment lists its errors after "Errors:". There, the words usage, refused,
// unavailable and violation mean an *Error with [CodeUsage], [CodeRefused], [CodeUnavailable] or
// [CodeViolation]. Any request can also fail with [ErrUnauthorised].
//
// # Terms
//
//   - A cluster is a group of servers that replicates one shard, a subset of the accounts. A split
//     moves half of a cluster's accounts to a new cluster; the two are called parent and child.
//   - An owner is the text before the first colon of an account's name.
//   - A company account, such as @fees, belongs to the company that runs the bank.
//   - A founding account was created together with the bank, and has a number but no name.
//   - A strong read is a linearizable read, answered by a cluster's leader.
//   - A time is final once no further payment can be dated at or before it.
//   - A token grants rights: read, refund, support, transfer, accounts and operate. "The right
//     accounts" means the right of that name.
//
// docs/reference/glossary.md defines the other terms.
//
// # Other packages
//
// Values such as [ID] and [Amount], the type [Error], and many results are aliases of types in
// package [raftbank/api], which documents their fields and methods. Most programs need to import
// only this package. To operate a bank, use the command line.
//
// # Where to find things
//
// This section is for contributors. This package has the rules that hold for every program: what a
// request means, how it is encoded, and what its outcome and its retry report. A new operation on
// accounts or payments gets a file here, and sends its requests through internal/client/conn. What only
// raftbank's own programs call is not exported; see private in private.go.
//
//   - Choosing among holds that have the same id: SelectHold in selecthold.go.
//   - Merging the search results of all clusters: search in searchmerge.go.
//   - Ordering the events of a parent and its child: reached in eventposition.go.
//   - Continuing from an event position after a restore: inherit in eventposition.go.
package client
