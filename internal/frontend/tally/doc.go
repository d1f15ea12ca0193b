// Package tally counts the transfers of a client server or a payment file, for the command
// performance. It only observes results, and never delays or changes a transfer.
//
// Read first: Recorder in recorder.go.
package tally
