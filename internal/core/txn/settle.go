package txn

import (
	"slices"

	"raftbank/internal/core/ledger"
	"raftbank/internal/core/shard"
)

// Settlement finds out the outcomes of prepared transfers without forcing them. Strong reads and
// deferred transfers need that (docs/internals/protocol/reads.md and
// docs/internals/protocol/refusals.md). It ends once each of its transfers has either been finished
// on this shard, or is known to have been undecided at some instant after the settlement began.
type Settlement struct {
	Transfers []ledger.TransferID
	// Undecided lists the transfers that were found to be undecided. When the settlement has ended,
	// all others are finished.
	Undecided []ledger.TransferID
	// Seq numbers a participant's settlements in the order in which they began.
	Seq uint64

	firstAskSeq   uint64 // Seq of the first Ask that was sent after the settlement began
	remaining     int    // number of transfers that it still waits for
	untilFinished bool   // an undecided transfer does not count; see AwaitAny
}

// Settle begins a settlement. Ids that are not prepared count as finished. When the settlement has
// ended, Take returns it in Effects.Settled.
func (p *Participant) Settle(ids []ledger.TransferID) *Settlement {
	p.settlements++
	s := &Settlement{Transfers: ids, Seq: p.settlements, firstAskSeq: p.nextSeq}
	for _, id := range ids {
		if len(p.takeover.unread) > 0 {
			p.load(id)
		}
		t := p.pending.get(id)
		if t == nil {
			continue
		}
		s.remaining++
		if !t.inSettling {
			p.settling, t.inSettling = append(p.settling, id), true
		}
		t.settlements = append(t.settlements, s)
		t.askedAt, p.settlingChanged = 0, true
	}
	if s.remaining == 0 {
		p.settled = append(p.settled, s)
	}
	return s
}

// AwaitAny is like Settle, but the settlement ends as soon as one of the transfers is finished, and
// not before. At least one of them must be prepared. It forces no outcome either.
func (p *Participant) AwaitAny(ids []ledger.TransferID) *Settlement {
	s := p.Settle(ids)
	s.remaining = min(s.remaining, 1)
	s.untilFinished = true
	return s
}

// release records that a settlement has one transfer less to wait for, and ends it after the last
// one.
func (p *Participant) release(s *Settlement) {
	if s.remaining--; s.remaining == 0 {
		p.settled = append(p.settled, s)
	}
}

// Forget cancels settlements whose results are no longer needed. They will not appear in
// Effects.Settled. It takes a set because thousands of settlements may wait for one transfer, whose
// list is then filtered only once.
func (p *Participant) Forget(gone map[*Settlement]bool) {
	isGone := func(s *Settlement) bool { return gone[s] }
	p.settled = slices.DeleteFunc(p.settled, isGone)
	seen := map[ledger.TransferID]bool{}
	for s := range gone { // order does not matter
		for _, id := range s.Transfers {
			if t := p.pending.get(id); t != nil && !seen[id] {
				seen[id], t.settlements = true, slices.DeleteFunc(t.settlements, isGone)
			}
		}
	}
}

// NotVoted processes another shard's linearizable None for a transfer, in reply to inquiry seq.
func (p *Participant) NotVoted(from shard.ID, seq uint64, id ledger.TransferID) {
	t := p.pending.get(id)
	if t == nil || len(t.settlements) == 0 { // a later settlement cannot use this answer
		return
	}
	if t.nones == nil {
		t.nones = make([]uint64, len(t.inquiry.Participants))
	}
	if i := slices.Index(t.inquiry.Participants, from); i >= 0 {
		t.nones[i] = max(t.nones[i], seq)
		p.releaseUndecided(t)
	}
}

// releaseUndecided releases t from each settlement during which it is known to have been undecided.
func (p *Participant) releaseUndecided(t *pending) {
	t.settlements = slices.DeleteFunc(t.settlements, func(s *Settlement) bool {
		if s.untilFinished || !p.wasUndecided(t, s) {
			return false
		}
		s.Undecided = append(s.Undecided, t.inquiry.ID)
		p.release(s)
		return true
	})
}

// wasUndecided reports whether a transfer was undecided at some instant after a settlement began.
// One None does not show that, because a third shard may have refused already. Every other
// participant must have answered YES or None, and at least one None. The instant is that of the
// earliest None: the shards that said None had not voted then, and those that said YES never refuse.
func (p *Participant) wasUndecided(t *pending, s *Settlement) bool {
	none := false
	for i, seq := range t.nones {
		switch from := t.inquiry.Participants[i]; {
		case from == p.self:
		case t.noneCounts(s, seq):
			none = true
		case !t.votedYes(from):
			return false
		}
	}
	return none
}

// votedYes reports whether the latest fact from a shard is YES.
func (t *pending) votedYes(s shard.ID) bool {
	i := t.factFrom(s)
	return i >= 0 && t.facts[i].Fact == ledger.FactYes
}

// noneCounts reports whether a None in reply to inquiry seq counts for a settlement. If the inquiry
// was sent before the settlement began, the shard may have voted in between.
func (t *pending) noneCounts(s *Settlement, seq uint64) bool {
	return seq >= s.firstAskSeq
}

// Inquired returns the ids in inquiry seq, in the order of its items, and the shard that was asked.
// ok is false if the inquiry is unknown or has expired.
func (p *Participant) Inquired(seq uint64) (ids []ledger.TransferID, from shard.ID, ok bool) {
	a, ok := p.sent[seq]
	if !ok {
		return nil, 0, false
	}
	return a.ids, a.shard, true
}

// Reask repeats inquiry seq, because the server that got it was not the leader or lacked the table.
// Only that shard is asked again: otherwise two shards whose leaders are unknown would keep causing
// each other's inquiries.
func (p *Participant) Reask(seq uint64) {
	a, ok := p.sent[seq]
	if !ok {
		return
	}
	delete(p.sent, seq)
	for _, id := range a.ids {
		if t := p.pending.get(id); t != nil && !t.proposed {
			p.askShard(t, askKind{shard: a.shard, poison: a.poison})
		}
	}
}

// askSettling sends inquiries without poison about the transfers that settlements wait for: at once
// for a new settlement, and then every SettleTicks. Unless settlingChanged is set, it runs at most
// once per tick.
func (p *Participant) askSettling() {
	if !p.settlingChanged && p.settlingScannedAt == p.now {
		return
	}
	p.settlingChanged, p.settlingScannedAt = false, p.now
	kept := p.settling[:0]
	for _, id := range p.settling {
		t := p.pending.get(id)
		if t == nil {
			continue
		}
		if t.inSettling = len(t.settlements) > 0; !t.inSettling {
			continue
		}
		kept = append(kept, id)
		if !t.proposed && (t.askedAt == 0 || p.now-t.askedAt >= p.timing.SettleTicks) {
			p.ask(t, false)
		}
	}
	p.settling = kept
}
