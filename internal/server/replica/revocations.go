package replica

import (
	"math"

	"raftbank/internal/core/ledger"
	"raftbank/internal/serverapi"
)

// tokenKeys returns the ids of the keys with which this server verifies tokens.
func (r *Replica) tokenKeys() ledger.KeyRange {
	if r.options.TokenKeys != (ledger.KeyRange{}) {
		return r.options.TokenKeys
	}
	ids := ledger.KeyRange{Oldest: math.MaxUint32}
	for i := range r.options.Keys.Keys {
		id := uint32(r.options.Keys.Keys[i].ID)
		ids.Oldest = min(ids.Oldest, id)
		ids.Newest = max(ids.Newest, id)
	}
	return ids
}

// proposeKeys logs the ids of the leader's keys. The ledger needs them before each revocation, and
// after an upgrade for the revocations that it already has.
func (r *Replica) proposeKeys() {
	r.proposeChanges([]ledger.Change{r.tokenKeys().Change()}, noWaiter(1), nil)
}

// revocationList returns the revocations for a status, or nil if there is no other cluster to compare
// them with. Only a leader that has applied an entry of its own term is sure to have them all.
func (r *Replica) revocationList() *serverapi.RevocationList {
	if len(r.smap.Shards()) < 2 || r.lead.participant == nil || !r.Group.OwnTermApplied() {
		return nil
	}
	return r.view().RevocationList(r.tokenKeys().Oldest, r.Group.Time())
}

func raisesToSafeguards(c ledger.Change) bool {
	level, ok := c.Raises()
	return ok && level >= ledger.LevelSafeguards
}

// publishRevoked puts the current revocations into the output, so that the server rejects those
// tokens.
func (r *Replica) publishRevoked() { r.out.Revoked = r.state.RevokedTexts() }
