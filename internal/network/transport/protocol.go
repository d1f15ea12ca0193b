package transport

import (
	"errors"

	"raftbank/internal/core/wire"
	"raftbank/internal/network/protocol2"
)

// A dialect is the way in which a release encodes messages. The frame of a connection's Hello chooses
// it for both directions.
type dialect interface {
	// Append appends the frame of m to b.
	Append(b []byte, m wire.Message) []byte
	// Decode is like wire.Frame.Message. dialler is the role of the side that opened the connection.
	Decode(f wire.Frame, dialler wire.Role) (wire.Message, error)
	// Signed returns what the proofs of two peers cover.
	Signed(h *wire.Hello, r *wire.HelloReply) []byte
}

// dialects has the newest first, and is read-only. A server hangs up on a Hello that it cannot read,
// and the dialler then tries the next.
var dialects = []dialect{current{}, protocol2.Dialect{}}

// current is the dialect of this release.
type current struct{}

func (current) Append(b []byte, m wire.Message) []byte { return wire.Append(b, m) }

func (current) Decode(f wire.Frame, _ wire.Role) (wire.Message, error) { return f.Message() }

// Signed makes a proof valid for only one connection between two particular servers. It includes their
// protocols, so that nobody can make one appear older to the other.
func (current) Signed(h *wire.Hello, r *wire.HelloReply) []byte {
	return wire.AppendValues(nil, &h.Bank, &h.Nonce, &r.Nonce, &h.Server, &r.Server, &h.Protocol, &r.Protocol, &h.Addr)
}

// A program whose protocol is below wire.MinProtocol is refused in the handshake, and never by a
// reply to a request: an old client takes BAD_REQUEST for a final refusal of its payment, or for a
// reason to fall back.

// ErrOldServer reports a server whose protocol is too old. Such a server checks no tickets,
// so two payments with one id could both commit.
var ErrOldServer = errors.New("the server runs raftbank 0.10.0 or older, which this release cannot work with")

// oldProgram is the refusal that a client or peer gets if its protocol is too old.
const oldProgram = "this program is raftbank 0.10.0 or older, which the bank no longer accepts: " +
	"upgrade it to the release of the bank's servers, or rebuild it with that release's Go client"
