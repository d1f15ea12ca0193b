// Package inspect reports what the servers say about themselves: their status, their load, their rows,
// and the transfers that they have not finished. It asks single servers, followers too, so its answers
// are not linearizable. It changes nothing, and a server that is down is part of the answer.
//
// Read first: Status in status.go.
package inspect
