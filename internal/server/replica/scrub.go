package replica

import (
	"fmt"

	"raftbank/internal/core/wire"
	"raftbank/internal/server/view"
	"raftbank/internal/serverapi"
)

// scrub passes a request of `raftbank check storage` to the replica's owner.
func (r *Replica) scrub(m *wire.AdminRequest) (any, error) {
	if r.options.Scrub == nil {
		return nil, fmt.Errorf("server %s runs without a scrub", r.options.Server)
	}
	q, err := view.Decode[serverapi.ScrubRequest](m.Body)
	if err != nil {
		return nil, err
	}
	return r.options.Scrub(q), nil
}
