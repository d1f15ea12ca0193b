package api

import (
	"cmp"
	"time"
)

// Results of a HistoryLine.
const (
	LineOpening      = "opening"       // the account's first line
	LinePosted       = "posted"        // the money moved
	LineReserved     = "reserved"      // a cross-shard transfer reserves the amount until its outcome is known
	LineAnnounced    = "announced"     // a cross-shard transfer may bring the amount
	LineReleased     = "released"      // a cross-shard transfer was aborted: what it reserved or announced is undone
	LineHeld         = "held"          // a hold sets the amount aside
	LineHoldAdjusted = "hold_adjusted" // a hold sets more aside, or less if the amount is positive
	LineHoldEnded    = "hold_ended"    // what is left of a hold is free again

	LineHoldLowered = "hold_lowered" // a forced capture has paid the amount, so it is no longer held
)

// HistoryLine is one change of an account.
type HistoryLine struct {
	TimeNs       int64  `json:"time_ns"`                // leader's wall clock, for display
	ID           string `json:"id,omitempty"`           // absent: the opening
	Counterparty string `json:"counterparty,omitempty"` // who was paid, or who paid
	Amount       string `json:"amount"`                 // below zero: the account pays. Balance follows it on posted lines alone
	Parts        []Part `json:"parts,omitempty"`        // of a transfer with several; Amount is what they come to for the account
	Text         string `json:"text,omitempty"`         // that travelled with the transfer
	RefundOf     string `json:"refund_of,omitempty"`    // of a refund: the id of the payment
	Result       string `json:"result"`                 // posted, reserved, announced, released, opening
	Reason       string `json:"reason,omitempty"`       // of released
	Balance      string `json:"balance"`                // after this line
	Available    string `json:"available"`              // after this line, less what was reserved then
	Index        uint64 `json:"index"`
	Term         uint64 `json:"term"`
	Row          uint64 `json:"row"` // number of the row in the cluster's history, from 0
	// CreditLine and State are those that the account had then. They are absent for company
	// accounts, and if the server does not know them yet: Available then counts the current credit line.
	CreditLine string `json:"credit_line,omitempty"`
	State      string `json:"state,omitempty"`
	// MaxBalance is likewise that of then. It is also absent if the account had none.
	MaxBalance string `json:"max_balance,omitempty"`
	// CommitNs is the commit time of a posted line's transfer. TimeNs can be later: it is when this
	// account's cluster wrote the line. Servers of 0.2.0 do not send it.
	CommitNs int64  `json:"commit_ns,omitempty"`
	Hold     string `json:"hold,omitempty"` // of a capture or an adjustment, in its payer's statement: the id of the hold
	// TextAt is the cluster whose text counts, if Text may differ from it. The client fetches that
	// text, so callers see TextAt only in a stale read, with an empty Text, if the cluster did not answer.
	TextAt int `json:"text_at,omitempty"`
	// EffectiveDate is the day in whose books the transfer counts, if its sender gave one. In a statement
	// by effective date, every line has it.
	EffectiveDate string `json:"effective_date,omitempty"`
	Overdraw      bool   `json:"overdraw,omitempty"` // the transfer was made without a check of the payer's funds
	Forced        bool   `json:"forced,omitempty"`   // it was sent with force
	Actor         Actor  `json:"actor,omitzero"`
}

// CommittedAt returns the commit time of a posted line in UTC, and the zero time for other lines. It
// is the same on the statements of all the transfer's accounts, unless a cluster voted on it before
// `raftbank upgrade finish`.
func (l HistoryLine) CommittedAt() time.Time {
	if l.Result != LinePosted {
		return time.Time{}
	}
	return time.Unix(0, cmp.Or(l.CommitNs, l.TimeNs)).UTC()
}

// Freshness says how new an answer is.
type Freshness struct {
	Server int    `json:"server"` // that answered
	Role   string `json:"role"`
	Strong bool   `json:"strong"` // it contains all that had been answered when it was asked for
	Term   uint64 `json:"term"`
	// Applied is the index up to which the answer goes; Behind, how many entries that is behind the furthest of the
	// Heard replicas of its cluster that answered, itself included. Of a strong answer 0 and 0.
	Applied uint64 `json:"applied"`
	Behind  uint64 `json:"behind"`
	Heard   int    `json:"heard"`
}

// Entry is one row of a server's datastore.
type Entry struct {
	Row      uint64 `json:"row"` // number of the row in the server's history, from 0
	Index    uint64 `json:"index"`
	Position uint32 `json:"position"` // of the row in its entry
	Term     uint64 `json:"term"`
	Kind     string `json:"kind"`            // genesis, intra, prepare, commit, abort, tombstone, hold, hold-adjust, hold-resize, hold-extend, hold-end, open, set, split, handover, moved, name, ancestor, chart, actor, revoke
	Later    bool   `json:"later,omitempty"` // the row goes on with the transfer of the row before
	ID       string `json:"id"`
	From     string `json:"from"`
	To       string `json:"to"`
	Amount   string `json:"amount"`
	Currency string `json:"currency,omitempty"`
	Text     string `json:"text,omitempty"`
	Parts    []Part `json:"parts,omitempty"`     // of a transfer with several, among events
	RefundOf string `json:"refund_of,omitempty"` // the id of the payment, in the row that links a refund to it and among events
	Outcome  string `json:"outcome"`             // committed, yes, no, aborted, moved
	Reason   string `json:"reason,omitempty"`
	TimeNs   int64  `json:"time_ns"`         // leader's wall clock, for display
	Epoch    uint32 `json:"epoch,omitempty"` // number of the newest audit's cut before the row; 0: none
	// CommitNs is the commit time of a transfer between clusters, in the rows that commit it. It is
	// absent if a cluster voted before `raftbank upgrade finish`.
	CommitNs int64 `json:"commit_ns,omitempty"`
	// WrittenBy is set in a row that the cluster inherited in a split: the cluster that wrote it.
	WrittenBy string `json:"written_by,omitempty"`
	// EffectiveDate and Overdraw are those of the transfer, if its sender set them.
	EffectiveDate string `json:"effective_date,omitempty"`
	Overdraw      bool   `json:"overdraw,omitempty"`
	Forced        bool   `json:"forced,omitempty"` // it was sent with force
	Actor         Actor  `json:"actor,omitzero"`
}

// ShardTransfer is what one shard knows under a transfer's id.
type ShardTransfer struct {
	Shard   int    `json:"shard"`
	Cluster string `json:"cluster"`
	Up      bool   `json:"up"` // false: no answer, and nothing below counts
	Freshness
	State    string `json:"state"` // none, prepared, committed, aborted; moved: a split gave it to another shard
	Reason   string `json:"reason,omitempty"`
	UserData uint64 `json:"user_data,omitempty,string"`
	Code     uint16 `json:"code,omitempty"`
	Text     string `json:"text,omitempty"`
	Digest   string `json:"digest,omitempty"` // SHA-256 of the record, in hex: of a transfer between shards, or of a tombstone for one
	Parts    []Part `json:"parts,omitempty"`  // what it moves; absent: the shard knows no more than the id
	// Participants are the shards that take part in it.
	Participants []int   `json:"participants,omitempty"`
	Hold         string  `json:"hold,omitempty"`      // of a capture: the id of the hold. The payer's shard alone knows it
	RefundOf     string  `json:"refund_of,omitempty"` // of a refund: the id of the payment
	Entries      []Entry `json:"entries"`             // oldest first
	// RefundLegs has, for each of a refund's Parts, the number of the payment's part that it returns,
	// from 1.
	RefundLegs []int `json:"refund_legs,omitempty"`
	// TextShard is the shard whose text counts, for a refund with company parts: Parts do not show it.
	TextShard int `json:"text_shard,omitempty"`
	// TextAt is the shard whose text counts, if Text may differ from it.
	TextAt int `json:"text_at,omitempty"`
	// EffectiveDate and Overdraw are those of the transfer, if its sender set them.
	EffectiveDate string `json:"effective_date,omitempty"`
	Overdraw      bool   `json:"overdraw,omitempty"`
	Forced        bool   `json:"forced,omitempty"` // it was sent with force
	Actor         Actor  `json:"actor,omitzero"`
}

// HoldInfo is a hold as its cluster has it.
type HoldInfo struct {
	ID       string `json:"id"`
	From     string `json:"from"`
	To       string `json:"to"`
	Amount   string `json:"amount"`
	Currency string `json:"currency,omitempty"`
	Status   string `json:"status"`         // held or ended; see also Placed
	Rest     string `json:"rest"`           // what is left of it; of one that has ended: what was given back
	Captured string `json:"captured"`       // what was taken out of it
	Reserved string `json:"reserved"`       // of the rest: for captures that are under way
	End      int64  `json:"end"`            // Unix seconds
	Row      uint64 `json:"row"`            // that placed it
	Text     string `json:"text,omitempty"` // that came with it: client.ParseNote reads it
	// PlacedNs is when it was placed, in Unix nanoseconds by its cluster's time. Servers of 0.2.0 do not send it.
	PlacedNs int64 `json:"placed_ns,omitempty"`
	// EndedBy says how it ended: "captured" (in full), "released" or "expired". It is empty while the
	// hold is active, and in answers of servers that are older than this field.
	EndedBy string `json:"ended_by,omitempty"`
	// Requested is the amount that was asked for by a hold of up to an amount, or by one that was
	// declined. Amount is what was set aside, with all adjustments.
	Requested string `json:"requested,omitempty"`
	// Initial is the amount with which the hold was placed. Only a hold that was adjusted has it.
	Initial string `json:"initial,omitempty"`
	// Reason and RefusedNs say why and when a hold was declined or cancelled.
	Reason    string `json:"reason,omitempty"`
	RefusedNs int64  `json:"refused_ns,omitempty"`
	Forced    bool   `json:"forced,omitempty"` // it was placed with force
	// Actor placed the hold, or tried to, or cancelled its id. EndActor released it.
	Actor    Actor `json:"actor,omitzero"`
	EndActor Actor `json:"end_actor,omitzero"`
}

// Payer returns the number of the account whose money is held.
func (h HoldInfo) Payer() Account {
	a, _ := ParseAccount(h.From)
	return a
}

// Payee returns the number of the account for which the money is held.
func (h HoldInfo) Payee() Account {
	a, _ := ParseAccount(h.To)
	return a
}
