package wire

import "bytes"

// Ping asks the accepting side of a connection for a Pong. It is sent only to a server that has
// announced support, because releases up to 0.7.0 close a connection at an unknown message type.
type Ping struct{}

// Pong says that the accepting side of a connection still receives what the other side sends. It is
// sent only on a connection that has carried a Ping.
type Pong struct{}

// pingMark ends the nonce of a server that answers pings. The nonce is the only field of a
// HelloReply that can carry a mark for both clients and peers, and 96 of its bits stay random.
const pingMark = "ping"

// SetAnswersPings announces that the server answers a Ping. Call it after setting Nonce.
func (h *HelloReply) SetAnswersPings() { copy(h.Nonce[len(h.Nonce)-len(pingMark):], pingMark) }

// AnswersPings reports whether the reply comes from SetAnswersPings. One in 4 billion replies of an
// older server has the mark by chance, which costs one reconnection.
func (h *HelloReply) AnswersPings() bool { return bytes.HasSuffix(h.Nonce[:], []byte(pingMark)) }
