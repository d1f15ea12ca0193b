package session

import (
	"raftbank/internal/core/ledger"
	"raftbank/internal/core/txn"
	"raftbank/internal/core/wire"
)

// formatLevel is what the last probe has shown of a cluster's format level. Levels only rise.
type formatLevel struct {
	value uint32
	probe uint64 // op.serial of that probe
}

// noteLevel records the level in the reply to a probe. reply is nil if there was none.
func (c *cluster) noteLevel(probe *op, reply *wire.Reply) {
	if reply != nil && reply.Status == wire.StatusOK {
		c.level = formatLevel{value: reply.Level, probe: probe.serial}
	}
}

// awaitsLevel reports whether a transfer's first PREPARE must wait because a participant is not
// known to have the format level that the transfer needs. If a probe that began after the transfer
// finds the level too low, the transfer is poisoned. A refusal in the client alone would not be
// final: a copy could commit after the upgrade, when its caller has already paid under a new id.
func (e *Engine) awaitsLevel(t *transfer) bool {
	waits := false
	for _, id := range t.coord.Participants() {
		c := e.cluster(id)
		if c.level.value >= t.coord.Level() {
			continue
		}
		if c.level.probe > t.op.serial {
			routing, _ := ledger.Route(e.placement, t.coord.Operation())
			t.belowLevel = routing.RefusalAt(c.level.value)
			var actions [txn.MaxActions]txn.Action
			e.act(t, t.coord.Poison(actions[:0], ledger.ReasonCancelled))
			return true
		}
		e.probe(c)
		waits = true
	}
	return waits
}
