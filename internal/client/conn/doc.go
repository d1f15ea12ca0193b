// Package conn is a client's connection to a bank. It dials the servers, runs the engine of package
// session on a real clock, follows the placement table, and sends requests to one server, to one
// cluster or to all of them.
//
// One goroutine, the loop, owns the engine. Callers and the readers of links reach it through an
// inbox. Calls beyond Options.MaxInFlight wait in an admission, and their deadline starts when they
// leave it. Close ends every call and waits for every goroutine.
//
// Requests are sent through a View, which fixes one version of the placement table. A result that
// combines several requests is computed inside Follow, which starts over if a cluster splits meanwhile.
//
// The package does not deal with names, currencies or the meaning of a payment; package client
// does.
//
// Read first: Open in conn.go, Follow in view.go, GatherUntil in gather.go.
//
// # Where to find things
//
//   - Asking every cluster, and deciding how long to wait: GatherUntil in gather.go.
//   - Repeating a read when a cluster has split meanwhile: Follow in view.go.
//   - Making calls wait when a client has too many in flight: admit in admission.go.
//   - Noticing in a client that the bank was founded again: compareFounding in founding.go.
//   - Replacing a client's connection that hangs: guard in link.go.
//   - Finding a server that has moved: reach in reach.go.
package conn
