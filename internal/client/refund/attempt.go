package refund

import (
	"errors"
	"slices"

	"raftbank/internal/core/ledger"
	"raftbank/internal/core/shard"
	"raftbank/internal/core/wire"
)

// Step is what the caller of an Attempt does next. If Send is set, it submits that operation and
// calls Sent. Otherwise it sends CANCEL for the refund's id to the shards in Tombstone, waits for
// their answers, sends STATUS to the shards in Look, and calls Looked.
//
// All requests of a step must use the placement table that Next was given. If the table changes,
// the caller asks for the step again.
type Step struct {
	Send            ledger.Operation
	Tombstone, Look []shard.ID
}

// ErrNoTombstone means that a shard had nothing under the id after it had answered CANCEL.
var ErrNoTombstone = errors.New("a cluster has not recorded the refund's id")

type stage uint8

const (
	look    stage = iota // for an earlier copy
	fence                // tombstone the shards that this copy leaves out, and look again
	send                 // Attempt.amounts
	recheck              // after a refusal, look for another copy
	seal                 // after a refusal that no shard has stored, tombstone all shards and look again
	done
)

// Attempt is one copy of a request on its way to an outcome.
//
// Shares depend on earlier refunds, so two copies can differ. A shard accepts only one content under
// an id, but two copies that have no shard in common could both commit. A copy therefore first uses
// up the id on the shards where that could happen. Either the tombstone blocks the other copy, or
// the other copy is already there, and is sent in place of this one.
type Attempt struct {
	plan    *Plan
	stage   stage
	amounts []ledger.Amount // by part
	op      ledger.Operation
	refused [][]ledger.Amount // the copies that this attempt has sent
	err     error
}

// NewAttempt starts an attempt.
func NewAttempt(plan *Plan) *Attempt { return &Attempt{plan: plan} }

// Next returns the next step under a placement table, and changes nothing. If there is none, the
// outcome is Err, or else that of the operation that was sent last.
func (a *Attempt) Next(m shard.Map) (step Step, ok bool) {
	switch a.stage {
	case done:
		return step, false
	case send:
		return Step{Send: a.op}, true
	case fence:
		step.Tombstone = a.leftOut(m)
	case seal:
		step.Tombstone = a.plan.shards(m, a.plan.scope...)
	case look, recheck:
	}
	step.Look = a.plan.shards(m, a.plan.scope...)
	return step, true
}

// Err returns why the attempt has ended without sending anything: ErrAmbiguous or a *Refusal. It
// returns ErrNoTombstone, whether or not something was sent, if a copy may still commit.
func (a *Attempt) Err() error { return a.err }

// Sent takes the outcome of Step.Send. After a refusal, a copy with other amounts may have committed.
// The refusal need not be a conflict then: it can come from a shard that the copy does not reach.
func (a *Attempt) Sent(refused bool) {
	if a.stage = done; refused && !a.plan.request.Sole {
		a.stage, a.refused = recheck, append(a.refused, a.amounts)
	}
}

// Looked takes the answers to STATUS, in the order of Step.Look, and the table of that step.
func (a *Attempt) Looked(m shard.Map, answers []wire.Result) {
	step, _ := a.Next(m)
	for i, s := range step.Look {
		if slices.Contains(step.Tombstone, s) && answers[i].StoredState() == ledger.None {
			a.stage, a.err = done, ErrNoTombstone
			return
		}
	}
	stored, recorded, conflict := a.findCopy(answers)
	switch {
	case stored != nil:
		a.prepare(stored)
	case a.stage == recheck && !recorded && a.plan.byPart == nil && len(step.Look) > 1:
		// A tombstone has refused this copy. A retry would not find it, and could avoid that shard.
		a.stage = seal
	case a.stage == recheck, a.stage == seal:
		a.stage = done
	case conflict:
		a.stage, a.err = done, &Refusal{Reason: ledger.ReasonIDConflict}
	case a.stage == fence:
		a.stage = send
	default:
		a.begin(m)
	}
}

// begin computes this copy's own amounts.
func (a *Attempt) begin(m shard.Map) {
	amounts, fits, err := a.plan.amounts()
	if err != nil {
		a.stage, a.err = done, err
		return
	}
	if a.prepare(amounts); a.stage == send && fits && len(a.leftOut(m)) > 0 {
		a.stage = fence
	}
}

func (a *Attempt) prepare(amounts []ledger.Amount) {
	a.stage, a.amounts = send, amounts
	if a.op, a.err = a.plan.operation(amounts); a.err != nil {
		a.stage = done
	}
}

// findCopy returns the amounts of a stored copy that this attempt has not sent, preferring one that
// is committed, and then one that may still commit. recorded says that a shard has a copy that the
// attempt has sent, and conflict that a shard has another request under the id.
func (a *Attempt) findCopy(answers []wire.Result) (stored []ledger.Amount, recorded, conflict bool) {
	state := ledger.None
	for _, answer := range answers {
		if answer.Content == nil || len(answer.Content.Records) == 0 {
			continue
		}
		switch amounts, same := a.plan.sameRequest(answer.Content.Records); {
		case !same:
			conflict = true
		case slices.ContainsFunc(a.refused, func(sent []ledger.Amount) bool { return slices.Equal(sent, amounts) }):
			recorded = true
		case stored == nil || answer.State == ledger.Committed || state == ledger.Aborted && answer.State != ledger.Aborted:
			stored, state = amounts, answer.State
		}
	}
	return stored, recorded, conflict
}

// leftOut returns the shards of the parts that have no shard in common with this copy. A copy that
// has none in common with this one consists of such parts, and includes one that counts.
func (a *Attempt) leftOut(m shard.Map) []shard.ID {
	plan := a.plan
	if plan.request.Sole {
		return nil
	}
	own := plan.shards(m, slices.DeleteFunc(slices.Clone(plan.scope), func(i int) bool { return a.amounts[i].IsZero() })...)
	return plan.shards(m, slices.DeleteFunc(slices.Clone(plan.scope), func(i int) bool {
		needed := plan.request.All || plan.byPart == nil && plan.measure[i] > 0
		return !needed || slices.ContainsFunc(plan.shards(m, i), func(s shard.ID) bool { return slices.Contains(own, s) })
	})...)
}

// shards returns the shards that take part in a refund of some parts, in ascending order.
func (plan *Plan) shards(m shard.Map, parts ...int) (shards []shard.ID) {
	for _, i := range parts {
		for _, a := range []shard.Account{plan.payment.Parts[i].From, plan.payment.Parts[i].To} {
			if s, customer := m.Shard(a); customer {
				shards = append(shards, s)
			}
		}
	}
	slices.Sort(shards)
	return slices.Compact(shards)
}
