package session

import (
	"raftbank/internal/client/route"
	"raftbank/internal/core/ledger"
	"raftbank/internal/core/shard"
	"raftbank/internal/core/txn"
	"raftbank/internal/core/wire"
)

// Effects is what the caller of Flush must carry out. Its slices are valid until the next Flush.
type Effects struct {
	Connects  []shard.ServerID // dial these, and answer with ConnUp, ConnDown or ConnFailed
	Sends     []Send
	Steps     []Step
	Committed []Committed // transfers of batches
	Dones     []Done
	Crash     bool // end the process, after everything else
}

// emptied returns empty effects that reuse the memory of f.
func (f *Effects) emptied() Effects {
	clear(f.Sends)
	clear(f.Committed)
	clear(f.Dones)
	clear(f.Steps)
	return Effects{
		Connects: f.Connects[:0], Sends: f.Sends[:0], Steps: f.Steps[:0], Committed: f.Committed[:0], Dones: f.Dones[:0],
	}
}

// send adds a message to those for a server.
func (f *Effects) send(to shard.ServerID, m wire.Message) {
	for i := range f.Sends {
		if s := &f.Sends[i]; s.Server == to {
			s.Messages = append(s.Messages, m)
			return
		}
	}
	f.Sends = append(f.Sends, Send{Server: to, Messages: []wire.Message{m}})
}

// Send lists the messages for one server's connection, in order.
type Send struct {
	Server   shard.ServerID
	Messages []wire.Message
}

// Step is one event in the timeline of an operation. The host adds the time.
type Step struct {
	Op      OpID
	Actor   shard.ID // the shard that acted, or 0 for the client
	Kind    StepKind
	To      shard.ID // with StepSent
	Request string   // with StepSent: its name in docs/internals/protocol/messages.md
	Text    string   // for the user
}

// StepKind identifies a Step.
type StepKind uint8

// Kinds of steps.
const (
	StepOther    StepKind = iota
	StepSent              // the client sent a request to the shard Step.To
	StepVotedYes          // a participant voted
	StepVotedNo
	StepRefused // a shard refused the transfer without a vote
)

// Committed reports transfers of a batch that have committed: those at Places or, if that is nil,
// Count consecutive ones starting at First. The caller must not change Places.
type Committed struct {
	Op           OpID
	First, Count uint32
	Places       []uint32
	Cross        bool  // the transfers involve several shards
	CommitNs     int64 // their commit time, as in txn.Explanation
}

// Place returns the position in the batch of the nth transfer, for n from 0 to Count-1.
func (c *Committed) Place(n uint32) uint32 {
	if c.Places != nil {
		return c.Places[n]
	}
	return c.First + n
}

// Done completes an operation, or the transfer at position Place of a batch.
type Done struct {
	Op     OpID
	Place  uint32
	Result Result
}

// Result is how an operation ended.
type Result struct {
	Decision txn.Decision // of a call: DecidedUnavailable if Reply is nil
	Reason   ledger.Reason
	txn.Explanation
	Shard      shard.ID         // if unavailable or unknown: the cluster that did not answer
	Cause      route.Cause      // if unavailable or unknown
	Detail     string           // if unavailable or unknown: the explanation for the user
	LinkError  string           // with CauseUnreachable: why the last connection ended, if there was one
	Awaited    shard.ID         // with ReasonTimedOut: the silent cluster on which the funds depended, or 0
	Busy       string           // with ReasonTimedOut: why a participant refuses transfers, or ""
	FailedFast bool             // of a transfer: it did not wait for Shard, because of Options.FailFast
	NotFound   bool             // of Resolve: every shard answered, and none knows the id
	Reused     bool             // with ReasonIDConflict: the other payment is on shards that take no part in this one
	Operation  ledger.Operation // the transfer; an empty record with the id if it was never found
	// Cross is set if the transfer has several participants.
	Cross    bool
	Reply    *wire.Reply // of a call
	Outdated bool        // of a call: the engine has a newer table than Call.Version
	Audit    *Audit      // of an audit; nil if it failed, and then Shard and Detail say why
	Server   shard.ServerID
}
