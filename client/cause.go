package client

import "raftbank/internal/client/route"

// Cause identifies why a request got no answer, more precisely than Error.Code does. Test it
// instead of the message, whose wording may change. It is empty for causes that have no code, and
// later versions may add codes.
type Cause string

// Causes.
const (
	CauseNoServer           Cause = "no_server"           // no server of a cluster can be reached
	CauseUnreachable        Cause = "unreachable"         // the one server that was asked cannot be reached
	CauseNotServing         Cause = "not_serving"         // the server answers, but is not ready for requests
	CauseOtherConfiguration Cause = "other_configuration" // the client's configuration is not the bank's
	CauseUnauthorised       Cause = "unauthorised"        // the token is missing, invalid, or lacks a right
	CauseOverloaded         Cause = "overloaded"          // a cluster is too busy to take the request in time
	CauseOldServer          Cause = "old_server"          // a server runs release 0.1, which this client cannot talk to
)

// causes has the public code of each cause of the engine.
var causes = [...]Cause{
	route.CauseNoServer:           CauseNoServer,
	route.CauseUnreachable:        CauseUnreachable,
	route.CauseOtherConfiguration: CauseOtherConfiguration,
	route.CauseUnauthorised:       CauseUnauthorised,
	route.CauseOverloaded:         CauseOverloaded,
	route.CauseOldServer:          CauseOldServer,
}
