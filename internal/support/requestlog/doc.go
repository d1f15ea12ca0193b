// Package requestlog writes who has asked for which change, as one line of JSON for each request.
// Details that do not fit are continued on further lines.
// Client servers log their HTTP callers, and servers log the clients that connect to them.
//
// # Invariants
//
//   - Add never waits for the destination. One goroutine assembles and writes the lines.
//   - The queue and the files are bounded. Lines that find no room or cannot be written are counted,
//     and the count is the next line that is written.
//   - An Entry has no text that can be erased: ids are keys, never the sender's text.
//   - Clients without a valid token cause at most one line a minute.
//
// Read first: Entry in entry.go, Log in log.go.
package requestlog
