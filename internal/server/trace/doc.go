// Package trace records what one server sends, receives, writes and commits, so that the demo can
// replay Raft and two-phase commit step by step. Only the demo's servers have a Recorder.
//
// It observes the event loop from outside, and never affects it. Its memory is bounded: a ring keeps
// the newest events, and an event describes only a few of its entries and transfers. Events have
// transfer ids, account numbers, amounts and balances, but no reference, metadata, name, token or
// certificate. They travel as JSON, and a field is only ever added, so versions can be mixed.
//
// Read event.go first.
package trace
