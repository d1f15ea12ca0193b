package transport

import "errors"

// A program whose protocol is below wire.MinProtocol is refused in the handshake, and never by a
// reply to a request: an old client takes BAD_REQUEST for a final refusal of its payment, or for a
// reason to fall back.

// ErrOldServer reports a server whose protocol is too old. Such a server checks no tickets,
// so two payments with one id could both commit.
var ErrOldServer = errors.New("the server runs raftbank 0.10.0 or older, which this release cannot work with")

// oldProgram is the refusal that a client or peer gets if its protocol is too old.
const oldProgram = "this program is raftbank 0.10.0 or older, which the bank no longer accepts: " +
	"upgrade it to the release of the bank's servers, or rebuild it with that release's Go client"
