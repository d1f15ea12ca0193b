package client

import "raftbank/internal/client/route"

// causes has the public code of each cause of the engine.
var causes = [...]Cause{
	route.CauseNoServer:           CauseNoServer,
	route.CauseUnreachable:        CauseUnreachable,
	route.CauseOtherConfiguration: CauseOtherConfiguration,
	route.CauseUnauthorised:       CauseUnauthorised,
	route.CauseOverloaded:         CauseOverloaded,
	route.CauseOldServer:          CauseOldServer,
}
