// Package inspect reports what the servers say about themselves: their status, their load, their rows,
// and the transfers that they have not finished. It asks single servers, followers too, so its answers
// are not linearizable. It changes nothing, and a server that is down is part of the answer.
//
// Read first: Status in status.go.
//
// # Where to find things
//
//   - Deciding whether a link between two servers is broken: brokenLinks in stalls.go.
package inspect
