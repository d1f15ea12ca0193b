// Package linear implements the deprecated command raftbank check linearizability, with the flags,
// history files and JSON fields of version 0.1.0. New code uses packages lab/linear and
// lab/recorder, which have none of these formats.
//
// Run records rounds of transfers and strong reads on a few accounts, searches each account's
// history for an order that explains it, and finally moves the money back.
//
// Read first: Run, then record.go and model.go.
package linear
