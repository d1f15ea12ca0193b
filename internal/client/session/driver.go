package session

import (
	"raftbank/internal/core/shard"
	"raftbank/internal/core/wire"
	"raftbank/internal/support/invariant"
)

// Host is what a Driver leaves to the process around it. L is a connection, or an attempt at one; C is a call.
// The methods are called in Flush alone. What they are given is valid until they return.
type Host[L, C comparable] interface {
	// Dial begins to connect. Up or Down tells the driver what came of it.
	Dial(shard.ServerID) L
	// Send hands over messages in their order.
	Send(L, []wire.Message)
	// Step tells a part of a call's course.
	Step(C, *Step)
	// Committed and Done tell outcomes. After the last one nobody but the host knows the call.
	Committed(c C, r *Committed, last bool)
	Done(c C, r *Done, last bool)
	// Crash ends the process. told: somebody was told a result just now.
	Crash(told bool)
}

// Driver drives an engine: it knows which connection is a server's present one, and who waits for which operation.
type Driver[L, C comparable] struct {
	*Engine
	host  Host[L, C]
	links map[shard.ServerID]L
	calls Table[waiting[C]]
}

// waiting is a call that has yet to be told some outcomes.
type waiting[C comparable] struct {
	call     C
	outcomes int
}

// NewDriver returns a driver without connections or calls.
func NewDriver[L, C comparable](o Options, host Host[L, C]) *Driver[L, C] {
	return &Driver[L, C]{Engine: New(o), host: host, links: map[shard.ServerID]L{}}
}

// Await says who is told what becomes of an operation that has just begun. It has one outcome, or one for each transfer
// of a batch.
func (d *Driver[L, C]) Await(id OpID, outcomes int, c C) {
	d.calls.Put(uint64(id), waiting[C]{c, outcomes})
}

// Calls calls f with every operation that somebody waits for, oldest first.
func (d *Driver[L, C]) Calls(f func(OpID, C)) {
	d.calls.All(func(n uint64, w waiting[C]) { f(OpID(n), w.call) })
}

// Up says that a connection is made.
func (d *Driver[L, C]) Up(id shard.ServerID, l L) {
	if d.links[id] == l {
		d.ConnUp(id)
	}
}

// Down says that a connection has ended, or was not made. cause is CauseOther unless connecting again cannot help.
func (d *Driver[L, C]) Down(id shard.ServerID, l L, cause Cause, why string) {
	if d.links[id] != l {
		return
	}
	delete(d.links, id)
	d.connDown(id, cause, why)
}

// Receive takes a message that has come over a connection.
func (d *Driver[L, C]) Receive(id shard.ServerID, l L, m wire.Message) {
	if d.links[id] == l {
		d.StepReply(id, m)
	}
}

// Flush lets the host carry out the engine's effects: sends first, for they take longest.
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
		d.host.Committed(w.call, c, d.tells(c.Op, w, int(c.Count)))
	}
	for i := range out.Dones {
		// Nobody waits for the engine's own questions.
		if w := d.calls.Get(uint64(out.Dones[i].Op)); w.outcomes > 0 {
			d.host.Done(w.call, &out.Dones[i], d.tells(out.Dones[i].Op, w, 1))
		}
	}
	if out.Crash {
		d.host.Crash(len(out.Dones) > 0)
	}
}

// tells notes that outcomes are told, and returns whether they are the last ones.
func (d *Driver[L, C]) tells(id OpID, w waiting[C], outcomes int) (last bool) {
	if w.outcomes -= outcomes; w.outcomes == 0 {
		return d.calls.Remove(uint64(id))
	}
	d.calls.Put(uint64(id), w)
	return false
}

// Place returns the place in its batch of the transfer n, from 0 to Count-1.
func (c *Committed) Place(n uint32) uint32 {
	if c.Places != nil {
		return c.Places[n]
	}
	return c.First + n
}
