// Package transport carries wire messages over TCP: between servers, and between clients and servers, both on a server's one port.
//
// In a bank with keys every connection is under TLS (secure.go); in an open one, none is. It starts with Hello and HelloReply. A peer
// then proves that it holds the bank's key, and so does the server that it called (handshake.go). A client shows a token, and may
// send the requests that its rights allow (rights.go); in an open bank, all. A link carries messages from the server that
// dialled to the one that accepted. Answers come over the other server's own link.
//
// Links follow the placement table (peers.go): a server dials the servers in its configuration and
// in its log, and answers a server of a new cluster at the address that it announces. A parent
// talks to a planned server only while it reaches it at the planned or the configured address, so a
// split to wrong addresses never happens. Clients that cannot follow a split are refused after one
// (placement.go). Configured addresses can change while the server runs, and a server reports the
// peers that it cannot reach (unreached.go).
//
// A server logs the changing requests of its clients with their answers (requestlog.go).
//
// Whoever sends writes to the socket itself, as far as the socket takes it at once: a goroutine between would cost a switch
// on each hop. The rest is left to the connection's writer.
//
// # Invariants
//
//   - Sending never blocks the caller, whatever the other side does.
//   - Every queue is bounded in bytes. Over the bound a peer's frames are dropped, since raft and the commit protocol repeat
//     what matters; a client is disconnected.
//   - All client connections together hold a bounded number of bytes. Over it, the token that holds
//     most loses its largest connection.
//   - Frames of one connection keep their order.
//   - On Linux, a dialled connection is dropped when the remote host acknowledges nothing for 2 s,
//     so that recovery from an outage does not wait for TCP's back-off (outage.go).
//   - Close returns when no goroutine of the package is left.
//
// Read first: Server in server.go, Conn in conn.go.
package transport
