// Package benchcmd has the commands bench and performance. Package loadtest makes the load, and
// package tally counts a client server's transfers.
//
// Read first: bench.go.
package benchcmd
