// Package requestlog writes who has asked for which change, as one line of JSON for each request.
// Client servers log their HTTP callers, and servers log the clients that connect to them.
//
// # Invariants
//
//   - Add never waits for the destination. One goroutine encodes and writes.
//   - The queue and the files are bounded. Lines that find no room or cannot be written are counted,
//     and the count is the next line that is written.
//   - An Entry has no field for text that can be erased: ids are keys, never the sender's text.
//
// Read first: Entry in entry.go, Log in log.go.
package requestlog
