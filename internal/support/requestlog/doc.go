// Package requestlog records which caller requested which change, as one line of JSON for each
// request. Details that do not fit are continued on further lines. Client servers log their HTTP
// callers (internal/frontend/httpapi/requestlog.go), and servers log the clients that connect to
// them (internal/network/transport/requestlog.go).
//
// # Invariants
//
//   - Add never waits for the destination. One goroutine assembles and writes the lines.
//   - The queue and the files are bounded. Lines that do not fit the queue or cannot be written are
//     counted, and the next line that is written reports the count.
//   - An Entry has no text that can be erased: ids are keys, never the sender's text.
//   - Clients without a valid token cause at most one line a minute.
//   - Successful payments never push other lines out of the retained log (retained.go).
//
// Read first: Entry in entry.go, Log in log.go.
//
// # Where to find things
//
//   - Writing the request log: Add in log.go.
package requestlog
