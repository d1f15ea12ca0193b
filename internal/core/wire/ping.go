package wire

// Ping asks the accepting side of a connection for a Pong.
type Ping struct{}

// Pong says that the accepting side of a connection still receives what the other side sends. It is
// sent only on a connection that has carried a Ping.
type Pong struct{}
