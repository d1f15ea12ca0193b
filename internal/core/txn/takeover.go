package txn

import "raftbank/internal/core/ledger"

// takeover holds the prepared transfers that a new leader has not read from the history yet. They
// are read over several ticks. Reading a million at once would take longer than an election
// timeout, so each new leader would lose its leadership again.
//
// A transfer's timers start when it is read. Until then its certificates are ignored, as if the
// messages had been lost. A settlement must not overlook an unread transfer, so Settle reads it at
// once.
type takeover struct {
	unread  []ledger.TransferID // in vote order
	perTick int
}

// beginTakeover marks all prepared transfers as unread, and returns them.
func (p *Participant) beginTakeover() []ledger.TransferID {
	p.pending = newPendingSet()
	p.sent = map[uint64]*sentInquiry{}
	p.openAsks = map[askKind]int{}
	p.takeover.unread = p.state.Prepared()
	return p.takeover.unread
}

// TakingOver reports whether some prepared transfers are still unread.
func (p *Participant) TakingOver() bool { return len(p.takeover.unread) > 0 }

// loadNext reads up to n of the unread transfers.
func (p *Participant) loadNext(n int) {
	ids := p.takeover.unread
	p.takeover.unread = nil
	if len(ids) > n {
		ids, p.takeover.unread = ids[:n], ids[n:]
	}
	for _, id := range ids {
		p.load(id)
	}
}

// load reads a transfer, unless it is known already or has been finished.
func (p *Participant) load(id ledger.TransferID) {
	if p.pending.get(id) != nil {
		return
	}
	if o, _ := p.state.Lookup(id); o.State == ledger.Prepared {
		p.Voted(o.Operation(), &o.Digest, o.VotePos, o.ActorLink)
	}
}
