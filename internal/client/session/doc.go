// Package session is a client's engine: it runs transfers and other operations until they have an
// outcome or reach their deadline. It has one coordinator per transfer (package txn), combines the
// callers' work into shared requests, and retries what is safe to retry. Package route chooses the
// server for each request, and package lane decides how many transfers may be sent.
//
// The engine is pure. Calls, replies, connection events and ticks of 10 ms go in, and effects come
// out of Flush. Driver connects it to connections and callers, for package client and the
// simulator.
//
// To poison a transfer is to force a decision: each participant that has not voted yet logs a
// tombstone, which is a permanent NO. A transfer's content is its records without the note. A copy
// is one transmission of a request.
//
// The caller's duties, in order:
//
//  1. Report what happened: Transfer, Resolve, Cancel, Call, Audit, Abandon, StepReply, ConnUp and
//     ConnDown. Before ConnUp, pass the server's placement table to Adopt.
//  2. Call Tick every 10 ms.
//  3. After draining its input, call Flush once and carry out the effects: connect, send in order,
//     complete the callers, and finally crash if asked to.
//
// Invariants:
//
//   - A transfer is retried only with the same id and content, so it is applied at most once.
//   - A transfer ends as unavailable only if every copy that was handed to a connection was
//     certainly refused without effect (docs/internals/protocol/outcome.md).
//   - A transfer with a chosen id is sent only after the id check, with the tickets from before its
//     lookups (idcheck.go, lookups.go). Only a hold goes on without a cluster's answer.
//   - An audit has a result only if every shard confirmed that it stayed paused until all had
//     paused (docs/internals/protocol/audits.md).
//   - The engine routes only by tables that servers have sent. A newer table reroutes the transfers
//     in flight, and restarts resolutions and audits, so that "all shards" are those of one version
//     (docs/internals/protocol/splits.md).
//   - Transfers are not sent again while their server shows signs of life, and are refused before
//     their deadline only under overload, or with Options.FailFast (health.go).
//   - Queues, batches, retries and the number of transfers in flight are limited.
//
// An operation (engine.go) is a transfer or batch (transfer.go, bulk.go), a resolution
// (resolve.go), an audit (audit.go) or a call (call.go). It queues items for clusters (item.go).
// Flush (flush.go) groups the items into requests (request.go), and reply.go passes the answers
// back. Read the files in that order. placement.go and reroute.go handle splits.
//
// # Where to find things
//
//   - Refusing an id that is in use on other clusters: isHit in idcheck.go.
//   - Reserving nothing for a cluster that cannot vote: delays in gate.go.
//   - Limiting the lists in flight: take in lists.go.
//   - Choosing the list that gets a place: next in turns.go.
//   - Waiting for the quota on cancellations: onCancelQuota in cancels.go.
//   - Deciding that a cluster is down: watchHealth in health.go.
//   - Deciding that a client can use no cluster: Readiness in readiness.go.
//   - Deciding when a client retries: onRefusal in reply.go.
package session
