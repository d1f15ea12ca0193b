// Package client is the Go client of a raftbank: routing, batching, retries and the coordinator of
// cross-shard transfers.
//
// A Client is safe for concurrent use; concurrent callers share frames. It keeps no state on disk:
// a caller that wants to survive its own restart stores a transfer with its id before the first
// call, and calls again with the same id afterwards. The same id is never applied twice, and another
// payment under it is refused with ErrIDConflict (docs/manual/03-payments.md, "An id pays once", has the exceptions).
//
// Every transfer ends in exactly one of four outcomes: Committed, Aborted with a reason,
// Unavailable (surely not applied) or Unknown (ask again: Resolve). A deadline ends the wait, not
// the transfer.
//
// A program that executes other people's requests, such as the HTTP API, applies the rules for
// owners and retries with Gateway and RefuseMissing.
//
// Values such as ID and Amount, the type Error, and many answers are aliases of types in package
// raftbank/api, which documents their fields and methods. Programs need to import only this package.
//
// A new operation on accounts or payments is a file here, and sends its requests through package
// internal/client/conn. The operator's methods, in inspect.go and admin.go, forward to other
// packages under internal/client.
//
// Read first: Open, Client.Transfer, Result.
package client
