// Package transport carries wire messages over TCP, between servers and between clients and
// servers. A server uses one port for both.
//
// # Connections
//
// In a protected bank, which requires tokens, every connection uses TLS (secure.go). In an open
// bank none does. A connection starts with a handshake (handshake.go), in which the dialling side
// sends Hello and the server answers with HelloReply:
//
//   - Two servers each prove that they hold the bank's key. The result is a link, which carries
//     messages in one direction, from the server that dialled to the server that accepted. Replies
//     travel on the other server's own link, and only pongs travel back.
//   - A client presents a token, and may then send the requests that the token's rights allow
//     (rights.go). In an open bank, a client needs no token and may send any request, but
//     package sameuser may refuse its Unix user.
//   - Both sides state their wire.Protocol, and refuse one that is too old. The Hello also
//     chooses the connection's dialect, which is how the previous release connects (protocol.go).
//
// The set of links changes with the placement table, which lists the clusters that splits have
// added (peers.go). A server dials the servers in its configuration and in its log, and dials a
// server of a new cluster at the address that the new server announces. A cluster that plans a
// split ignores a new server unless it can reach that server at the planned or the configured
// address, so a split with wrong addresses never takes effect. Configured addresses can change
// while the server runs, and a server reports the peers that it cannot reach (unreached.go).
//
// # Writing
//
// The goroutine that sends a message also writes it, as far as the socket accepts it without
// blocking. Handing every message to another goroutine would cost a context switch on each hop. The
// connection's writer goroutine writes whatever remains.
//
// # Invariants
//
//   - Sending never blocks the caller, whatever the other side does.
//   - Every send queue is bounded in bytes. If a peer's queue is full, new frames are dropped,
//     which is safe because Raft and the commit protocol retransmit. If a client's queue is full,
//     the client is disconnected.
//   - All client connections share one memory budget (budget.go). When it is exceeded, the server
//     closes the largest connection of the token that uses the most.
//   - The frames of one connection stay in order.
//   - On Linux, a dialled connection is dropped when the remote host acknowledges nothing for 2 s,
//     so that recovery from an outage does not wait for TCP's back-off (outage.go).
//   - A connection that answers no ping for 2 s is replaced, but it is closed only after its
//     replacement has completed a handshake (ping.go). Pongs depend on neither the event loop nor
//     the backlog of the connection (pong.go).
//   - Server.Close returns only after all of the server's goroutines have ended.
//
// Read first: Server in server.go, Conn in conn.go.
//
// # Where to find things
//
//   - Authenticating a connection: accept in handshake.go.
//   - Replacing a connection that hangs: Guard in ping.go.
//   - Checking the right that a request needs: Refusal in rights.go.
//   - Logging the requests that change the bank: describe in requestlog.go.
package transport
