// Package replica implements one replica of one shard as a deterministic state machine. It receives
// requests, proposes log entries, applies committed entries to the ledger, and produces the
// replies. Consensus is delegated to package raftgroup, through Replica.Group. The package does no
// I/O, reads no clock, draws no random numbers and starts no goroutines.
//
// # Driving a replica
//
// The inputs are Tick, StepPeer, StepClient and CloseConn. After them, the caller runs turns as
// long as HasWork returns true. A turn has three steps:
//
//  1. Call out := Turn(now), which batches the requests stepped so far into a proposal. out.Sends
//     may be sent immediately, because none of them depends on the write in step 2.
//  2. Append out.HardState and out.Entries to the log, with one fsync if out.Sync is set.
//  3. Call out = Persisted(), which applies the entries that are now committed and durable, and
//     returns the messages that had to wait for the write (Raft votes and acknowledgements).
//
// # Invariants
//
//   - No reply reveals the effect of an entry before that entry is committed and applied.
//   - Certificates are verified before a command is proposed, never when it is applied.
//   - While the shard withholds replies for an audit, the replica sends no reply that could depend
//     on an entry after the audit's BARRIER.
//   - A payment with a ticket enters a proposal only if its id has not been looked up since that
//     ticket, and a lookup waits for the proposals that have one of its ids.
//   - An item is answered or proposed only after a job has read the rows on disk that it needs.
//   - Every queue is bounded, by a field of Limits or by a constant next to its use. A request that
//     would exceed a bound is rejected with BUSY and has no effect.
//
// # Conventions
//
// Many checks, such as leading, initialized, hasCapacity and canQueueRead, take the call of a
// request and return a bool. If one returns false, it has already replied to the request, and its
// caller only has to return.
//
// A request can have many items, such as the transfers of a batch. A result answers one item. A
// status such as BUSY or LOST answers all items that have no result yet.
//
// # How a query is served
//
// A query is any request of a client that is not served at once, as transfers are. It takes these
// steps, and can end with a refusal at each:
//
//  1. enqueue gives it a class by its estimated work, and charges its memory (queries.go).
//  2. A strong wire.QueryRequest waits for its read index (reads.go).
//  3. It waits in its connection's backlog until a turn has time for it (rotation.go). That time is
//     charged to its class's allowance (costs.go), or borrowed from spare time (spare.go).
//  4. A strong one may wait for other shards (querywaits.go).
//  5. Its handler runs in the event loop (querytable.go), and returns the answer or a view.Scan.
//  6. A Scan becomes a job, whose result is the answer or another Scan (queryjobs.go).
//  7. The reply is sent, and the allowance gets back what the query has not used (bill.go).
//
// # The states of a job
//
// A job is work that runs outside the event loop. It waits in the pool for its kind (pools.go), until
// a Worker takes it together with some others. The caller runs each worker on a goroutine.
//
//	new     to queued  pool.add has charged it to the pool's quota
//	queued  to taken   NextWorker has given it to a worker
//	taken   to queued  the worker's time was up before it began the job
//	taken   to ended   WorkerDone has called its done function
//	queued  to ended   it has expired, or is no longer needed; its calls get BUSY
//
// # Where to start
//
// Start with Replica.Turn in replica.go. Then follow a transfer through StepClient in serve.go,
// acceptTransfers in transfers.go, propose in queue.go, apply in apply.go and flushAnswers in
// answers.go. The other main files are:
//
//   - pace.go: when a proposal becomes an entry, and how many entries are in flight
//   - freshtime.go: proposals that wait for the followers' clocks, because a hold may have expired
//   - defer.go: transfers that lack funds while other transfers are prepared on their account
//   - lookups.go, oldids.go, strays.go: requests, transfers and certificates that need old rows
//   - idcheck.go, marks.go: the tickets and marks that keep an id from paying on two shards
//   - reads.go: strong (linearizable) reads
//   - settle.go: requests that wait until other shards have reported on prepared transfers
//   - recover.go: finishing cross-shard transfers, including those whose client has gone silent
//   - inquire.go: answering inquiries from other shards and from clients
//   - greet.go: the check for lost data that a new leader makes before it votes
//   - placement.go: the version of the placement table, and what happens when it changes
//   - grow.go, handover.go: planning a split, and how the parent's leader carries it out
//   - audit.go, auditpace.go: the steps of an audit, and the rate limit on audits
//   - querytable.go: the cost and handler of each kind of query; package query says how to add one
//
// # Where to find things
//
//   - Answering a duplicate request: answeredAtOnce in transfers.go.
//   - Rejecting requests as "busy" under overload: hasCapacity in serve.go.
//   - Deciding when a proposal becomes an entry: readyToPropose in pace.go.
//   - Confirming "insufficient funds" while other transfers are prepared: surelyShort in defer.go.
//   - Computing the balance that a strong read returns: readAccounts in reads.go.
//   - Running the steps of an audit: audit in audit.go.
//   - Adding up all accounts in slices: step in recount.go, and beforeEdit in
//     internal/core/accounts/walk.go.
//   - Deciding whether a leader lends time to reads: mayLend in spare.go.
//   - Sharing a few workers among tokens: take in pool.go.
//   - Reading the old rows of a request first: afterReads in lookups.go.
//   - Answering the retries of a long read with one job: jobToShare in queryjobs.go.
//   - Delaying a request that needs a damaged block: delayFor and delayItem in damage.go.
//   - Detecting lost data between clusters: checkWitness in greet.go.
//   - Admitting only captures and releases when disks are nearly full: admit in diskspace.go.
//   - Refusing new accounts and holds when memory is short: admitChange in memory.go.
package replica
