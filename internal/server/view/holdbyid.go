package view

import (
	"raftbank/api"
	"raftbank/internal/core/ledger"
	"raftbank/internal/serverapi"
	"raftbank/internal/serverapi/query"
)

// Adjustments returns the maximum number of adjustments in the answer to a query for one hold.
func Adjustments(m query.HoldsArgs) int { return int(min(m.Limit, serverapi.MaxAdjustments)) }

// holdByID returns what the shard knows about the id of a hold.
func (v *View) holdByID(m query.HoldsArgs) *serverapi.Holds {
	out := &serverapi.Holds{Holds: []serverapi.Hold{}, TimeNs: v.State.TimeNs()}
	h, ok := v.State.Hold(m.ID)
	if ok {
		out.Holds = append(out.Holds, holdInfo(v.State, &h, "held"))
	} else if h, ok = v.State.EndedHold(m.ID); ok && v.hasAccount(h.Payer) { // after a split, both shards have the hold's rows
		out.Holds = append(out.Holds, endedHoldInfo(v.State, &h, v.State.HoldEnd(m.ID)))
	} else {
		if m.Limit > 0 {
			out.Unplaced = v.unplacedHold(m.ID)
		}
		return out
	}
	rows, more := v.State.Adjustments(&h, Adjustments(m))
	for _, row := range rows {
		out.Adjustments = append(out.Adjustments, adjustmentInfo(v.State, row))
	}
	out.MoreAdjustments = more
	return out
}

// unplacedHold returns the declined or cancelled hold with an id, or nil. If the shard has only a
// tombstone for the id, the result has neither accounts nor an amount.
func (v *View) unplacedHold(id ledger.TransferID) *serverapi.Hold {
	o, _ := v.State.Lookup(id)
	if o.State != ledger.Aborted || o.Reason == ledger.ReasonMoved || o.HasRecord && !o.Operation().PlacesHold() {
		return nil
	}
	h := &serverapi.Hold{
		ID: id.String(), Status: api.HoldDeclined, Reason: o.Reason.String(), Row: o.FinalPos, RefusedNs: o.TimeNs,
		Amount: "0", Rest: "0", Captured: "0", Reserved: "0", End: o.TimeNs / 1e9,
		Actor: api.ActorOf(v.State.ActorAt(o.VotePos, o.ActorLink)),
	}
	if o.Reason == ledger.ReasonCancelled {
		h.Status = api.HoldCancelled
	}
	if !o.HasRecord {
		return h
	}
	t := ledger.TransferOf(&o.Record)
	h.From, h.To = t.Debit.String(), t.Credit.String()
	h.Requested, h.Currency = t.Amount.String(), t.Currency.String()
	if o.Reason == ledger.ReasonInsufficientFunds {
		h.Available = o.Available.String()
	}
	h.End = int64(t.UserData)
	h.Text = o.Operation().Text()
	return h
}

// adjustmentInfo converts the first row of an accepted adjustment.
func adjustmentInfo(history holdSource, row *ledger.Row) api.AdjustmentInfo {
	t := ledger.TransferOf(&row.Record)
	a := api.AdjustmentInfo{ID: api.ID(t.ID), Forced: t.Terms.Force, TimeNs: row.TimeNs, Text: history.TextOf(row)}
	a.Actor = actorOf(history, row)
	if t.Kind == ledger.KindIncrease {
		a.Increase = api.Amount(row.Available)
	} else {
		a.Decrease = api.Amount(row.Available)
	}
	return a
}

// requestedText returns HoldInfo.Requested for the row that placed a hold.
func requestedText(placed *ledger.Row) string {
	if placed.Requested().IsZero() {
		return ""
	}
	return placed.Requested().String()
}

// initialText returns HoldInfo.Initial for a hold and the row that placed it.
func initialText(h *ledger.Hold, placed *ledger.Row) string {
	if h.Resized == 0 {
		return ""
	}
	return placed.Record.Amount().String()
}

// holdSource is a ledger.State or a ledger.Archive.
type holdSource interface {
	rowSource
	HoldAt(*ledger.Row) ledger.Hold
	AdjustmentOf(*ledger.Row) *ledger.Row
	EmptiedByDecrease(*ledger.Hold) bool
}
