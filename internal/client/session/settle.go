package session

import (
	"slices"

	"raftbank/internal/core/ledger"
	"raftbank/internal/core/txn"
	"raftbank/internal/core/wire"
	"raftbank/internal/support/invariant"
)

// patienceTicks is how long a resolution waits for shards that do not answer, once another has
// shown it the transfer.
const patienceTicks = 100

// maxSettleRounds bounds how often a resolution starts over because the transfer moved meanwhile.
const maxSettleRounds = 3

// resolution is a Resolve or Cancel (docs/PROTOCOL.md, section 3): first STATUS on every shard; what
// is known is then settled by a recovery coordinator per content, and what is known nowhere is
// answered as not found, or written off with a wildcard tombstone on every shard.
type resolution struct {
	id       ledger.TransferID
	cancel   bool
	why      ledger.Reason // that a cancel records if the id is unused
	round    int
	answered []bool        // by position in Engine.shards
	results  []wire.Result // parallel, if answered
	found    []*transfer   // one for each content that was found
	tombs    int           // wildcard tombstones confirmed
	wildcard bool
	reason   ledger.Reason // of the tombstones
}

// Resolve finds out what became of a transfer and settles it, by poison where it must.
func (e *Engine) Resolve(id ledger.TransferID) OpID {
	return e.beginResolution(&resolution{id: id, why: ledger.ReasonCancelled})
}

// Cancel makes sure that a transfer is not applied, unless it already is.
func (e *Engine) Cancel(id ledger.TransferID) OpID { return e.Refuse(id, ledger.ReasonCancelled) }

// Refuse is Cancel, but records why an unused id is used up: ReasonCancelled, or a reason for which
// Missing is true. Shards below LevelFacts always record ReasonCancelled.
func (e *Engine) Refuse(id ledger.TransferID, why ledger.Reason) OpID {
	return e.beginResolution(&resolution{id: id, cancel: true, why: why})
}

func (e *Engine) beginResolution(s *resolution) OpID {
	s.answered, s.results = make([]bool, len(e.shards)), make([]wire.Result, len(e.shards))
	return e.beginOp(&op{kind: opSettle, settle: s}, e.o.DeadlineTicks+e.o.GraceTicks)
}

// silent lists the shards whose answer is missing.
func (s *resolution) silent(shards []*shardState) []*shardState {
	var out []*shardState
	for _, t := range s.found {
		if p, ok := t.coord.Silent(); ok {
			i := slices.IndexFunc(shards, func(sh *shardState) bool { return sh.id == p })
			return append(out, shards[i])
		}
	}
	for i, ok := range s.answered {
		if !ok {
			out = append(out, shards[i])
		}
	}
	return out
}

// askStatus asks every shard what it holds under the id.
func (e *Engine) askStatus(o *op) {
	s := o.settle
	clear(s.answered)
	s.round++
	for _, sh := range e.shards {
		e.enqueue(&item{op: o, kind: itemStatus, shard: sh})
	}
	e.step(o, Step{Text: "STATUS to every cluster"})
	e.arm(patienceTicks, timerPatience, uint64(o.id))
}

func (e *Engine) onStatus(it *item, res *wire.Result) {
	s := it.op.settle
	i := slices.Index(e.shards, it.shard)
	if s.answered[i] || s.found != nil || s.wildcard {
		return // late, or a copy of an answer
	}
	s.answered[i], s.results[i] = true, *res
	e.step(it.op, Step{Actor: it.shard.id, Text: res.State.String()})
	if !slices.Contains(s.answered, false) {
		e.settle(it.op)
	}
}

// impatient goes on without the shards that are silent, if another one knows the transfer.
func (e *Engine) impatient(o *op) {
	s := o.settle
	if s == nil || o.over || s.found != nil || s.wildcard || len(s.contents()) == 0 {
		return
	}
	e.settle(o)
}

// contents lists the distinct operations that shards hold under the id. There is more than one only if
// somebody used the id twice.
func (s *resolution) contents() []ledger.Operation {
	var out []ledger.Operation
	for i := range s.results {
		known := s.results[i].Content
		if s.answered[i] && known != nil && len(known.Records) > 0 && !slices.ContainsFunc(out, ledger.Operation(known.Records).Same) {
			out = append(out, known.Records)
		}
	}
	return out
}

// settle acts on the answers to STATUS.
func (e *Engine) settle(o *op) {
	s := o.settle
	records := s.contents()
	if len(records) == 0 {
		e.settleUnseen(o)
		return
	}
	reason := ledger.ReasonTimedOut
	if s.cancel {
		reason = ledger.ReasonCancelled
	}
	for i := range records {
		if route, no := ledger.Route(e.routes, records[i]); no == ledger.ReasonNone && route.RefusalAt(ledger.LevelFirst) == ledger.ReasonNone {
			s.found = append(s.found, &transfer{op: o, admitted: true, coord: *txn.NewRecovery(records[i], route.Shards(), reason)})
		}
	}
	if len(s.found) > 1 {
		invariant.Sometimes("session: settled two contents of one id")
	}
	if len(s.found) == 0 {
		e.resolutionTimeout(o) // the servers' map disagrees with ours
		return
	}
	var room [txn.MaxActions]txn.Action
	for _, t := range slices.Clone(s.found) {
		if o.over {
			return
		}
		if !t.coord.Cross() {
			a := s.answerOf(e.shards, &t.coord)
			e.act(t, t.coord.OnAnswer(room[:0], t.coord.Participants()[0], &a))
			continue
		}
		e.act(t, t.coord.Start(room[:0]))
	}
}

// answerOf returns the one participant's STATUS: its log has decided already.
func (s *resolution) answerOf(shards []*shardState, c *txn.Coordinator) txn.Answer {
	for i := range s.results {
		r := &s.results[i]
		if known := r.Content; s.answered[i] && known != nil && len(known.Records) > 0 && c.Operation().Same(known.Records) && shards[i].id == c.Participants()[0] {
			return txn.Answer{Code: r.Code, State: r.State, Reason: r.Reason, Account: r.Account, Available: r.Available, Row: r.Row, TimeNs: r.TimeNs}
		}
	}
	return txn.Answer{}
}

// settleUnseen handles an id of which every shard answered and none holds the records.
func (e *Engine) settleUnseen(o *op) {
	s := o.settle
	tombs := 0
	s.reason = ledger.ReasonCancelled
	if !slices.ContainsFunc(s.results, func(r wire.Result) bool { return r.State == ledger.Aborted }) {
		s.reason = s.why
	}
	for i := range s.results {
		if s.results[i].State != ledger.Aborted {
			continue
		}
		tombs++
		// A wildcard has no digest.
		known := s.results[i].Content
		if known != nil && known.Digest != (ledger.Digest{}) && !s.cancel || s.results[i].Reason.Missing() {
			s.reason = s.results[i].Reason
		}
	}
	switch {
	case tombs == len(s.results):
		e.complete(o, Result{Decision: txn.DecidedAborted, Reason: s.reason, Operation: ledger.Operation{ledger.Transfer{ID: s.id}.Record()}})
	case s.cancel || tombs > 0:
		// A tombstone binds its shard alone. Its content is not known, and so not whether the shard is a
		// participant at all: a stranger may have had it written at a bystander. So a tombstone, or a
		// cancel that stopped half-way, is completed on every shard by whoever finds it.
		s.wildcard, s.tombs = true, 0
		for _, sh := range e.shards {
			e.enqueue(&item{op: o, kind: itemCancel, shard: sh, reason: s.reason})
		}
		e.step(o, Step{Text: "CANCEL to every cluster"})
	default:
		e.complete(o, Result{Decision: txn.DecidedUnavailable, NotFound: true, Operation: ledger.Operation{ledger.Transfer{ID: s.id}.Record()}})
	}
}

// onCancelled takes a shard's answer to CANCEL. If a PREPARE came first, the resolution starts over.
func (e *Engine) onCancelled(it *item, res *wire.Result) {
	o := it.op
	s := o.settle
	if !s.wildcard {
		return
	}
	e.step(o, Step{Actor: it.shard.id, Text: res.State.String()})
	if res.State == ledger.Aborted {
		if s.tombs++; s.tombs == len(e.shards) {
			e.complete(o, Result{
				Decision: txn.DecidedAborted, Reason: s.reason, Operation: ledger.Operation{ledger.Transfer{ID: s.id}.Record()},
			})
		}
		return
	}
	if s.round >= maxSettleRounds {
		e.resolutionTimeout(o)
		return
	}
	s.wildcard = false
	invariant.Sometimes("session: a transfer came between status and cancel")
	for _, open := range o.items {
		open.closed = true
	}
	e.askStatus(o)
}

// settled ends the resolution once every content has its outcome: what committed counts, for at most
// one content of an id can move a given account's money and the other one is an abort.
func (e *Engine) settled(o *op) {
	var best *transfer
	for _, t := range o.settle.found {
		d, _ := t.coord.Decision()
		if d == txn.Undecided {
			return
		}
		if best == nil || d == txn.DecidedCommitted || best.aborted() && d != txn.DecidedAborted {
			best = t
		}
	}
	c := &best.coord
	d, reason := c.Decision()
	e.step(o, Step{Text: d.String()})
	res := Result{Decision: d, Reason: reason, Explanation: *c.Explanation(), Operation: c.Operation(), Cross: c.Cross()}
	if d == txn.DecidedUnknown || d == txn.DecidedUnavailable {
		res.Shard, res.Cause, res.Detail = e.blame(o)
	}
	e.complete(o, res)
}

func (t *transfer) aborted() bool {
	d, _ := t.coord.Decision()
	return d == txn.DecidedAborted
}

// resolutionTimeout ends a resolution with what is known. It never claims that a transfer was not
// applied: it did not see it begin.
func (e *Engine) resolutionTimeout(o *op) {
	s := o.settle
	var room [txn.MaxActions]txn.Action
	for _, t := range s.found {
		e.act(t, t.coord.GiveUp(room[:0]))
		if o.over {
			return
		}
	}
	res := Result{Decision: txn.DecidedUnknown, Operation: ledger.Operation{ledger.Transfer{ID: s.id}.Record()}}
	res.Shard, res.Cause, res.Detail = e.blame(o)
	e.complete(o, res)
}
