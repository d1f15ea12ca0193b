package view

import (
	"raftbank/api"
	"raftbank/internal/core/ledger"
	"raftbank/internal/serverapi"
)

// erasureEvent returns the event of a row that erases text. Every shard with a copy of the text has
// such a row. own is false if another shard reports the event.
func (v *View) erasureEvent(row *ledger.Row) (e serverapi.Event, own bool) {
	erasure := ledger.TransferOf(&row.Record)
	table := v.State.TableAt(row.Position)
	here := v.State.Shard()
	e = typedEvent(v.State, row)
	if erasure.ID.IsZero() {
		home, _ := table.Shard(erasure.Credit)
		e.Erased = &serverapi.ErasedText{Kind: serverapi.ErasedOfAccount, Account: api.Account(erasure.Credit)}
		return e, home == here
	}
	text := &v.State.Rows(erasure.UserData, 1)[0]
	op := v.State.OperationOf(text)
	e.Erased, e.Parts = &serverapi.ErasedText{Kind: serverapi.ErasedOfTransfer, Key: api.ID(erasure.ID)}, partsOf(op.Parts())
	if op.PlacesHold() {
		e.Erased.Kind = serverapi.ErasedOfHold
	}
	state := text.State
	if now, _ := v.State.Lookup(erasure.ID); state == ledger.Prepared && !now.Moved() {
		state = now.State
	}
	if state != ledger.Committed { // other shards may not have the operation, so report it here
		e.Erased.Refused = state == ledger.Aborted
		return e, true
	}
	// The shard that reported the operation also reports its erasure, so that the two events stay
	// in order.
	route, _ := ledger.Route(table, op)
	first := reporter(table, &route)
	if first != here {
		e.Erased.Unless = int(first)
	}
	return e, first == here || route.TextShard() == here
}
