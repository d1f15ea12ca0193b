package txn

import (
	"slices"

	"raftbank/internal/core/ledger"
	"raftbank/internal/core/shard"
)

// Settlement waits until other shards have said how prepared transfers ended. It is over once each of them is finished here, or was
// undecided at some instant after the settlement began.
type Settlement struct {
	Transfers []ledger.TransferID
	// Undecided are those of them that were found undecided before they were finished. The others are finished.
	Undecided []ledger.TransferID
	// Seq grows from one settlement of a participant to the next.
	Seq uint64

	asks uint64 // number of the first inquiry that was sent after it began
	left int    // transfers that it still waits for
}

// Settle begins a settlement of those of the transfers that are prepared. It comes out of Effects.Settled.
func (p *Participant) Settle(ids []ledger.TransferID) *Settlement {
	p.settlements++
	s := &Settlement{Transfers: ids, Seq: p.settlements, asks: p.nextSeq}
	for _, id := range ids {
		if len(p.takeover.unread) > 0 {
			p.load(id)
		}
		t := p.pending.get(id)
		if t == nil {
			continue
		}
		s.left++
		if !t.settles {
			p.settling, t.settles = append(p.settling, id), true
		}
		t.settlements = append(t.settlements, s)
		t.askedAt, p.asksNow = 0, true
	}
	if s.left == 0 {
		p.settled = append(p.settled, s)
	}
	return s
}

// release tells a settlement that it need not wait for one of its transfers any more.
func (p *Participant) release(s *Settlement) {
	if s.left--; s.left == 0 {
		p.settled = append(p.settled, s)
	}
}

// Forget ends settlements that nobody waits for any more: they will not come out of Effects.Settled. Thousands may wait for one transfer, so they are
// forgotten together.
func (p *Participant) Forget(gone map[*Settlement]bool) {
	isGone := func(s *Settlement) bool { return gone[s] }
	p.settled = slices.DeleteFunc(p.settled, isGone)
	seen := map[ledger.TransferID]bool{}
	for s := range gone { // order does not show
		for _, id := range s.Transfers {
			if t := p.pending.get(id); t != nil && !seen[id] {
				seen[id], t.settlements = true, slices.DeleteFunc(t.settlements, isGone)
			}
		}
	}
}

// NotVoted takes another shard's linearizable None for a transfer of inquiry seq.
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

// releaseUndecided ends the wait of the settlements for which a transfer has proved undecided.
func (p *Participant) releaseUndecided(t *pending) {
	t.settlements = slices.DeleteFunc(t.settlements, func(s *Settlement) bool {
		if !p.wasUndecided(t, s) {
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
		case t.tells(s, seq):
			none = true
		case !t.votedYes(from):
			return false
		}
	}
	return none
}

// votedYes reports whether the last that a shard has certified is its YES.
func (t *pending) votedYes(s shard.ID) bool {
	i := t.factFrom(s)
	return i >= 0 && t.facts[i].Fact == ledger.FactYes
}

// tells reports whether a None in answer to inquiry seq counts for a settlement. One that was asked
// for before the settlement began says nothing about the time since.
func (t *pending) tells(s *Settlement, seq uint64) bool {
	return seq >= s.asks
}

// Inquired returns the ids of inquiry seq by item, and the shard that was asked.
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

// askSettling asks at once about every transfer that a settlement waits for. Without a new one it looks at them once a tick.
func (p *Participant) askSettling() {
	if !p.asksNow && p.askedAt == p.now {
		return
	}
	p.asksNow, p.askedAt = false, p.now
	kept := p.settling[:0]
	for _, id := range p.settling {
		t := p.pending.get(id)
		if t == nil {
			continue
		}
		if t.settles = len(t.settlements) > 0; !t.settles {
			continue
		}
		kept = append(kept, id)
		if !t.proposed && (t.askedAt == 0 || p.now-t.askedAt >= p.timing.SettleTicks) {
			p.ask(t, false)
		}
	}
	p.settling = kept
}
