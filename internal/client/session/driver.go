package session

import (
	"raftbank/internal/client/route"
	"raftbank/internal/core/shard"
	"raftbank/internal/core/wire"
	"raftbank/internal/support/invariant"
)

// Host is the process around a Driver. L is a connection or an attempt to connect, and C is a call.
// The methods are called only during Flush, and their arguments are valid until they return.
type Host[L, C comparable] interface {
	// Dial begins to connect. The host reports the result with Driver.Up or Driver.Down.
	Dial(shard.ServerID) L
	// Send sends messages in order.
	Send(L, []wire.Message)
	// Step reports an event in a call's timeline.
	Step(C, *Step)
	// Committed and Done report outcomes. The driver forgets the call after the last one.
	Committed(c C, r *Committed, last bool)
	Done(c C, r *Done, last bool)
	// Crash ends the process. The argument says whether this Flush has reported a result.
	Crash(reported bool)
}

// Driver wraps an engine. It tracks each server's current connection, and the call that waits for
// each operation.
type Driver[L, C comparable] struct {
	*Engine
	host  Host[L, C]
	links map[shard.ServerID]L
	calls Table[waiting[C]]
}

// waiting is a call with outcomes still to be reported.
type waiting[C comparable] struct {
	call     C
	outcomes int
}

// NewDriver returns a driver without connections or calls.
func NewDriver[L, C comparable](o Options, host Host[L, C]) *Driver[L, C] {
	return &Driver[L, C]{Engine: New(o), host: host, links: map[shard.ServerID]L{}}
}

// Await registers the call that waits for a new operation. The operation has one outcome, or one
// for each transfer of a batch.
func (d *Driver[L, C]) Await(id OpID, outcomes int, c C) {
	d.calls.Put(uint64(id), waiting[C]{c, outcomes})
}

// Calls calls f with every operation that a call waits for, oldest first.
func (d *Driver[L, C]) Calls(f func(OpID, C)) {
	d.calls.All(func(n uint64, w waiting[C]) { f(OpID(n), w.call) })
}

// Up reports that a connection has been established.
func (d *Driver[L, C]) Up(id shard.ServerID, l L) {
	if d.links[id] == l {
		d.ConnUp(id)
	}
}

// Pings reports whether a connection answers pings.
func (d *Driver[L, C]) Pings(id shard.ServerID, l L, answered bool) {
	if d.links[id] == l {
		d.servers[id].SetAnswersPings(answered)
	}
}

// Down reports that a connection has ended or could not be established. The cause is
// route.CauseOther unless connecting again cannot help.
func (d *Driver[L, C]) Down(id shard.ServerID, l L, cause route.Cause, why string) {
	if d.links[id] != l {
		return
	}
	delete(d.links, id)
	d.ConnFailed(id, cause, why)
}

// Replace reports that the host has closed a connection that hung, and has another in its place. The
// host then reports the new one with Up.
func (d *Driver[L, C]) Replace(id shard.ServerID, old, replacement L, why string) {
	if d.links[id] != old {
		return
	}
	d.links[id] = replacement
	d.ConnDown(id, why)
}

// Receive handles a message from a connection.
func (d *Driver[L, C]) Receive(id shard.ServerID, l L, m wire.Message) {
	if d.links[id] == l {
		d.StepReply(id, m)
	}
}

// Flush has the host carry out the engine's effects. Sends come first, because they take longest.
func (d *Driver[L, C]) Flush() {
	out := d.Engine.Flush()
	for i := range out.Sends {
		if l, ok := d.links[out.Sends[i].Server]; ok {
			d.host.Send(l, out.Sends[i].Messages)
		}
	}
	for _, id := range out.Connects {
		d.links[id] = d.host.Dial(id)
	}
	for i := range out.Steps {
		if w := d.calls.Get(uint64(out.Steps[i].Op)); w.outcomes > 0 {
			d.host.Step(w.call, &out.Steps[i])
		}
	}
	for i := range out.Committed {
		c := &out.Committed[i]
		w := d.calls.Get(uint64(c.Op))
		invariant.Check(w.outcomes >= int(c.Count), "a transfer of a batch ends once")
		d.host.Committed(w.call, c, d.countOutcomes(c.Op, w, int(c.Count)))
	}
	for i := range out.Dones {
		// The engine's own probes have no caller.
		if w := d.calls.Get(uint64(out.Dones[i].Op)); w.outcomes > 0 {
			d.host.Done(w.call, &out.Dones[i], d.countOutcomes(out.Dones[i].Op, w, 1))
		}
	}
	if out.Crash {
		d.host.Crash(len(out.Dones) > 0)
	}
}

// countOutcomes counts reported outcomes, and returns whether they are the last ones.
func (d *Driver[L, C]) countOutcomes(id OpID, w waiting[C], outcomes int) (last bool) {
	if w.outcomes -= outcomes; w.outcomes == 0 {
		return d.calls.Remove(uint64(id))
	}
	d.calls.Put(uint64(id), w)
	return false
}
