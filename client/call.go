package client

import (
	"raftbank/internal/client/conn"
	"raftbank/internal/client/session"
	"raftbank/internal/core/ledger"
	"raftbank/internal/core/shard"
)

// call is the sending of one transfer. Calls are pooled, so that a transfer allocates none.
type call struct {
	conn.Call
	drawn   bool             // the client has drawn its id
	checked bool             // its id needs no check, although it was not drawn
	origin  session.Origin   // what the engine is told
	pin     shard.Version    // if not 0, see session.Engine.Pin
	record  [1]ledger.Record // room for one that is plain
}

func newCall() *call {
	k := &call{}
	k.Begin = func(e *session.Engine) session.OpID {
		id := e.Transfer(k.Op, k.origin)
		if k.pin != 0 {
			e.Pin(id, k.pin)
		}
		return id
	}
	return k
}

// originOf tells the engine whether to check an id.
func (s *shared) originOf(drawn bool) session.Origin {
	if drawn || s.o.SkipIDCheck {
		return session.Drawn
	}
	return session.Chosen
}

// release returns a call that is over to the pool.
func (c *Client) release(k *call) {
	if k.Reset() {
		*k = call{Call: k.Call}
		c.calls.Put(k)
	}
}

// stepsOf returns the steps of a call that is over.
func stepsOf(k *conn.Call) (steps []Step) {
	for _, s := range k.Steps {
		step := Step{At: s.At, Actor: "client", Text: s.Text, Kind: stepKinds[s.Kind], Request: s.Request}
		if s.Actor != 0 {
			step.Actor = s.Actor.String()
		}
		if s.To != 0 {
			step.To = s.To.String()
		}
		steps = append(steps, step)
	}
	return steps
}

// stepKinds has the public code of each kind of the engine's steps.
var stepKinds = [...]StepKind{
	session.StepSent: StepSent, session.StepVotedYes: StepVotedYes, session.StepVotedNo: StepVotedNo, session.StepRefused: StepRefused,
}
