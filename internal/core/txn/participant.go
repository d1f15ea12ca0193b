package txn

import (
	"cmp"
	"slices"

	"raftbank/internal/core/ledger"
	"raftbank/internal/core/shard"
	"raftbank/internal/support/invariant"
)

// Inquiry identifies a transfer whose state is requested from another shard.
type Inquiry struct {
	ID           ledger.TransferID
	Digest       ledger.Digest
	Participants []shard.ID // sorted
}

// countsVote reports whether a fact from a shard counts for this transfer. It must be about the
// same content, and come from a participant. A bystander may have a tombstone for the id, which
// must not undo a vote.
func (q *Inquiry) countsVote(from shard.ID, v *Vote) bool {
	same := v.Digest == q.Digest
	return same && slices.Contains(q.Participants, from)
}

// Ask is an INQUIRE request that the caller must send to another shard.
type Ask struct {
	Shard  shard.ID
	Seq    uint64 // the request number, which the reply repeats
	Poison bool
	Items  []Inquiry
}

// Ledger is the participant's read-only view of its shard's applied state.
type Ledger interface {
	// Lookup returns the recorded state of an id, and whether the id is known.
	Lookup(id ledger.TransferID) (ledger.Outcome, bool)
	// Knows reports whether an id is known. It is much cheaper than Lookup.
	Knows(id ledger.TransferID) bool
	// Route reports which shards take part in an operation.
	Route(op ledger.Operation) (ledger.Routing, ledger.Reason)
	// Prepared lists the prepared transfers in vote order.
	Prepared() []ledger.TransferID
	// VoteAt returns the prepared transfer whose vote is the history row at a position.
	VoteAt(position uint64) (ledger.TransferID, bool)
	// GreetedIn returns the latest term in which another shard's leader has greeted this shard.
	// That shard's certificates from earlier terms have no effect here.
	GreetedIn(other shard.ID) uint64
	// ActorAt returns the actor to which a row links.
	ActorAt(position uint64, link ledger.ActorLink) ledger.Actor
	// Marks returns the shard's format level, among other things.
	Marks() ledger.Marks
}

// Timing holds the participant's timers in ticks of the replica.
type Timing struct {
	InquireTicks uint64 // t1: age at which inquiries begin, and their interval (default 20: 1 s)
	PoisonTicks  uint64 // t2: age from which inquiries carry poison (default 100: 5 s)
	SettleTicks  uint64 // interval between the inquiries of a settlement (default 4: 200 ms)
}

// DefaultTiming is the timing of docs/internals/protocol/outcome.md, for ticks of 50 ms.
var DefaultTiming = Timing{InquireTicks: 20, PoisonTicks: 100, SettleTicks: 4}

// maxAsk is the most items in one Ask.
const maxAsk = 4096

// maxAskPerTick is the most transfers that one Tick inquires about. The rest wait for the following
// ticks, so a leader that takes over a million prepared transfers spreads its inquiries over
// several seconds.
const maxAskPerTick = 4 * maxAsk

// Participant is a leader's side of the protocol. It tracks the shard's prepared transfers,
// collects the other participants' certificates for them, and proposes a FINISH once those
// determine the outcome. A timer never decides an outcome.
//
// The certificates normally arrive in the client's FINISH. If a transfer is still prepared after
// t1, the participant requests them from the other shards, and after t2 it does so with poison. A
// Settlement requests them at once.
//
// The replica calls Voted and Finished as it applies entries, OnBlocks and NotVoted as messages
// arrive, and Tick. It then carries out the effects that Take returns.
//
// A Participant exists only in memory, for one leader's term. The next leader rebuilds it from the
// ledger, which restarts the timers but cannot change an outcome.
type Participant struct {
	self   shard.ID
	keys   *KeyRing
	actors ActorHasher
	state  Ledger
	timing Timing
	// greeted is ParticipantOptions.Greeted.
	greeted   func(shard.ID) bool
	placement Placement

	// now is the current tick. It starts at 1, so that 0 can mean "never".
	now      uint64
	pending  pendingSet
	takeover takeover
	silence  silence
	lists    [16][]shard.ID // see sharedList
	// due has one entry for each pending transfer, ordered by the tick of its next inquiry. A FIFO
	// queue is enough, because the interval is always t1. The entry of a finished transfer is
	// dropped when it reaches the front.
	due dueQueue
	// recheck holds the transfers that the next Tick must look at even if they are not due: their
	// FINISH was dropped or had no effect, or their vote predates the placement table.
	recheck []ledger.TransferID
	// settling holds the transfers that settlements wait for, in order of arrival. askSettling
	// removes those that have finished or are no longer waited for.
	settling []ledger.TransferID
	// askSettling scans settling only if settlingChanged is set, or if settlingScannedAt, the tick
	// of its last scan, has passed. The list can be very long while another shard is down, so
	// scanning it in every turn of the event loop would be too expensive.
	settlingChanged   bool
	settlingScannedAt uint64

	// nextSeq is the Seq of the next Ask. Its upper 32 bits are the term.
	nextSeq     uint64
	settlements uint64                  // number of settlements begun so far
	sent        map[uint64]*sentInquiry // recent inquiries, by Seq

	// The following fields collect the Effects that the next Take returns.
	asks       []Ask
	openAsks   map[askKind]int // for each kind, the index in asks to which items are added
	aborts     []ledger.Finish
	commits    []ledger.FinishVotes
	factBuffer []ledger.ShardFact // memory for the facts of proposals: see keepFacts
	settled    []*Settlement
	suspects   []ledger.TransferID
	// Ignored counts the votes that were discarded, for example because they were forged or
	// outdated, came from a bystander, or were about different content.
	Ignored uint64
}

// askKind is what the items of one Ask have in common.
type askKind struct {
	shard  shard.ID
	poison bool
}

// sentInquiry is the record of an Ask, which is needed to interpret its replies. One Ask can get
// several replies, so the record is kept until it expires (forgetSent).
type sentInquiry struct {
	askKind
	ids  []ledger.TransferID
	tick uint64
}

// ParticipantOptions configure a Participant.
type ParticipantOptions struct {
	Shard  shard.ID
	Term   uint64 // the term in which this replica leads
	Keys   *KeyRing
	State  Ledger
	Timing Timing
	// Greeted reports whether another shard has answered this leader's greeting, the message with
	// which a new leader announces its term and checks that its own shard has lost no entries.
	// Until a shard has answered, its certificates cause no tombstone here
	// (docs/internals/protocol/lost-data.md). If Greeted is nil, all shards count as having
	// answered.
	Greeted   func(shard.ID) bool
	Placement Placement
	// LoadPerTick is how many prepared transfers a new leader reads in one tick, or 0 for the
	// default.
	LoadPerTick int
}

// NewParticipant returns the participant of a new leader, which takes over the transfers that are
// prepared in the applied state (takeover.go). Inquiry numbers include the term, so that a late
// reply to an earlier leader's inquiry is never mistaken for a reply to this one's.
func NewParticipant(o ParticipantOptions) *Participant {
	p := &Participant{
		self: o.Shard, keys: o.Keys, state: o.State, timing: o.Timing,
		nextSeq: o.Term<<32 | 1, now: 1, greeted: o.Greeted, placement: o.Placement,
	}
	p.silence.heardAt = map[shard.ID]uint64{}
	p.takeover.perTick = cmp.Or(o.LoadPerTick, maxAskPerTick)
	p.beginTakeover()
	p.loadNext(p.takeover.perTick)
	return p
}

// Voted starts tracking a prepared transfer, unless it is tracked already. Its timers start now,
// however old the vote is. position and link are the history position and the actor link of the
// vote's row.
func (p *Participant) Voted(op ledger.Operation, digest *ledger.Digest, position uint64, link ledger.ActorLink) {
	id := op.ID()
	t := p.pending.add(id)
	if t == nil {
		return // already tracked
	}
	route, no := p.state.Route(op)
	if no != ledger.ReasonNone {
		panic("txn: prepared transfer without participants")
	}
	parts := p.sharedList(route.Shards())
	t.inquiry = Inquiry{ID: id, Digest: *digest, Participants: parts}
	t.since, t.position = p.now, position
	t.textShard = route.TextShard()
	if t.textShard != p.self {
		t.textHash = p.keys.TextHash(op) ^ p.actors.Hash(p.keys, p.state.ActorAt(position, link))
		t.bare = len(op) == 1 && link == 0
		t.textConfirmed = t.bare
	}
	p.due.push(due{id: id, number: t.number, tick: p.now + p.timing.InquireTicks})
	if p.predatesTable(t) {
		p.recheck = append(p.recheck, id)
	}
}

// Participants returns the shards that take part in an operation, without routing it again if it is
// prepared. The caller must not change the list.
func (p *Participant) Participants(op ledger.Operation, digest *ledger.Digest) []shard.ID {
	if t := p.pending.get(op.ID()); t != nil && t.inquiry.Digest == *digest {
		return t.inquiry.Participants
	}
	route, _ := p.state.Route(op)
	return p.sharedList(route.Shards())
}

// sharedList returns a read-only copy of a list of participants. The most recent copies are cached
// in p.lists and shared between transfers, so that a vote rarely allocates.
func (p *Participant) sharedList(shards []shard.ID) []shard.ID {
	for _, list := range p.lists {
		if slices.Equal(list, shards) {
			return list
		}
	}
	copy(p.lists[1:], p.lists[:])
	p.lists[0] = append([]shard.ID(nil), shards...)
	return p.lists[0]
}

// Finished stops tracking a transfer that is no longer prepared. Settlements stop waiting for it.
func (p *Participant) Finished(id ledger.TransferID) {
	for _, s := range p.pending.remove(id) {
		p.release(s)
	}
}

// Age returns for how many ticks this leader has tracked a prepared transfer.
func (p *Participant) Age(id ledger.TransferID) (ticks uint64, ok bool) {
	t := p.pending.get(id)
	if t == nil {
		return 0, false
	}
	return p.now - t.since, true
}

// OnBlocks processes the certificates in a FINISH or in the reply to an inquiry. The votes of a
// block that is not accepted are counted in Ignored.
func (p *Participant) OnBlocks(blocks []Block) {
	for i := range blocks {
		b := &blocks[i]
		if !p.isRelevant(b) {
			continue
		}
		if !p.accepts(b) {
			p.Ignored += uint64(len(b.Votes))
			continue
		}
		for j := range b.Votes {
			p.onVote(b, &b.Votes[j])
		}
	}
}

// accepts reports whether the facts of a block may be used. That requires all of the following:
//
//   - The signer's placement table is not newer than this shard's. Under a newer table, the signer
//     may be a bystander.
//   - The block was not signed in a term before that of the signer's latest greeting. The reply to
//     that greeting could not include the block's entry, so the signer's new leader has not checked
//     that it still has it.
//   - The MAC is valid.
func (p *Participant) accepts(b *Block) bool {
	if b.Version() > max(p.placement.Version, shard.FirstVersion) {
		return false
	}
	recent := b.Stamp.Term >= p.state.GreetedIn(b.Shard)
	return recent && p.keys.Verify(b) == nil
}

// isRelevant reports whether a block could have any effect here, so that duplicates are skipped
// without computing their MAC. A block that this shard signed itself matters only if it names an id
// that the ledger does not know: see strayFact.
func (p *Participant) isRelevant(b *Block) bool {
	return slices.ContainsFunc(b.Votes, func(v Vote) bool {
		if t := p.pending.get(v.ID); t != nil {
			return !t.proposed && b.Shard != p.self
		}
		return !p.state.Knows(v.ID)
	})
}

// factOf converts a vote into the form in which a FINISH logs it. Below ledger.LevelFacts the log
// cannot store the vote's time. It is not needed either: this shard's own vote has no time, so the
// transfer has no commit time.
func (p *Participant) factOf(b *Block, v *Vote) ledger.ShardFact {
	f := ledger.ShardFact{Shard: b.Shard, Fact: v.Fact, Epoch: v.Epoch, SignedTerm: b.Stamp.Term, Entry: b.Stamp.Entry}
	if v.TimeNs > 0 && p.state.Marks().Level >= ledger.LevelFacts {
		f.TimeNs = v.TimeNs
	}
	return f
}

// onVote records one fact of an accepted block, and proposes a FINISH if the outcome is now known.
func (p *Participant) onVote(b *Block, v *Vote) {
	t, from := p.pending.get(v.ID), b.Shard
	switch {
	case t == nil:
		p.strayFact(b, v)
		return
	case from == p.self:
		return
	}
	if !t.inquiry.countsVote(from, v) {
		p.Ignored++
		return
	}
	if from == t.textShard {
		t.textConfirmed = t.confirmsText(v)
	}
	switch i := t.factFrom(from); {
	case i < 0:
		t.facts = append(t.facts, p.factOf(b, v))
	case t.facts[i].Fact == ledger.FactYes:
		// An outcome replaces a YES. It can be ABORTED, if a third shard refused.
		t.facts[i] = p.factOf(b, v)
	}
	if v.Fact == ledger.FactAborted && !t.proposed {
		t.reason = v.Reason
	}
	p.decide(t)
	if !t.proposed {
		p.releaseUndecided(t) // this YES may be the last answer that was missing
	}
}

// strayFact handles a certificate for an id that is not tracked. It matters only if the ledger does
// not know the id at all.
func (p *Participant) strayFact(b *Block, v *Vote) {
	if p.state.Knows(v.ID) {
		return
	}
	switch {
	case b.Shard == p.self:
		// This shard has certified a vote that its ledger does not have: see Effects.Suspects.
		if v.Fact == ledger.FactYes || v.Fact == ledger.FactCommitted {
			p.suspects = append(p.suspects, v.ID)
		}
	case v.Fact == ledger.FactAborted && (p.greeted == nil || p.greeted(b.Shard)):
		// This shard has not voted, so it can safely write a tombstone, which answers late copies
		// of PREPARE. The fact's Entry is cleared, so that the ledger does not record it as an
		// entry that the signer must never lose (ledger.Witness). The tombstone depends on no entry
		// of the signer, and the certificate may have been meant for other shards.
		fact := p.factOf(b, v)
		fact.Entry = ledger.EntryID{}
		p.aborts = append(p.aborts, ledger.Finish{
			ID: v.ID, Digest: v.Digest, Reason: v.Reason,
			Facts: []ledger.ShardFact{fact},
		})
	default:
		p.Ignored++
	}
}

// decide proposes a FINISH once the facts determine the outcome.
func (p *Participant) decide(t *pending) {
	if t.proposed {
		return
	}
	facts := append(make([]ledger.Fact, 0, ledger.MaxShards), ledger.FactYes) // this shard's own vote
	for i := range t.facts {
		facts = append(facts, t.facts[i].Fact)
	}
	if d := Verdict(len(t.inquiry.Participants), facts); d != Undecided {
		p.propose(t, d == DecidedCommitted)
	}
}

// propose adds the FINISH of a decided transfer to the effects.
func (p *Participant) propose(t *pending, commit bool) {
	t.proposed = true
	if commit {
		p.proposeCommit(t)
		return
	}
	p.aborts = append(p.aborts, ledger.Finish{
		ID: t.inquiry.ID, Digest: t.inquiry.Digest, Reason: t.reason,
		Facts: p.keepFacts(t.facts),
	})
}

// proposeCommit adds the commit of a transfer to the effects. It extends the last run of commits if
// the vote is in the next history row and the facts are the same, so that a batch takes little
// space in the log.
func (p *Participant) proposeCommit(t *pending) {
	elsewhere := p.textElsewhere(t)
	if last := len(p.commits) - 1; last >= 0 && p.commits[last].TextElsewhere == elsewhere && slices.EqualFunc(p.commits[last].Facts, t.facts, sameEffect) {
		v := &p.commits[last]
		if t.position == v.First+uint64(v.Count) && v.Count < ledger.MaxVotes {
			for i := range v.Facts {
				if t.facts[i].Entry.Index > v.Facts[i].Entry.Index {
					v.Facts[i].Entry = t.facts[i].Entry
				}
			}
			v.Count++
			return
		}
	}
	p.commits = append(p.commits, ledger.FinishVotes{First: t.position, Count: 1, TextElsewhere: elsewhere, Facts: p.keepFacts(t.facts)})
}

// sameEffect reports whether two facts are equal except for Entry. A run of commits keeps only the
// newest Entry, which implies the older ones.
func sameEffect(a, b ledger.ShardFact) bool {
	a.Entry = b.Entry
	return a == b
}

// FinishHadNoEffect handles a FINISH that was applied but left the transfer prepared. That happens
// if another shard's new leader greeted this shard after the facts were signed. The participant
// discards the facts and requests them again.
func (p *Participant) FinishHadNoEffect(id ledger.TransferID) {
	if t := p.pending.get(id); t != nil {
		t.proposed = false
		t.facts = t.facts[:0]
		t.askedAt = 0
		p.settlingChanged = true
		p.recheck = append(p.recheck, id)
	}
}

// CommitsDropped calls ProposalDropped for each transfer in a run of commits.
func (p *Participant) CommitsDropped(v *ledger.FinishVotes) {
	for i := range uint64(v.Count) {
		if id, ok := p.state.VoteAt(v.First + i); ok {
			p.ProposalDropped(id)
		}
	}
}

// ProposalDropped handles a FINISH that Raft did not accept. The next Tick proposes it again.
func (p *Participant) ProposalDropped(id ledger.TransferID) {
	if t := p.pending.get(id); t != nil {
		t.proposed = false
		p.recheck = append(p.recheck, id)
	}
}

// Tick advances the clock, and sends inquiries about the transfers that have been prepared for too
// long. Its cost depends on the number of transfers that are due, not on the number that are
// prepared.
func (p *Participant) Tick() {
	p.now++
	p.forgetSent()
	p.loadNext(p.takeover.perTick)
	budget := maxAskPerTick
	again := p.recheck
	p.recheck = nil
	for i, id := range again {
		if budget == 0 {
			p.recheck = append(p.recheck, again[i:]...)
			return
		}
		t := p.pending.get(id)
		if t == nil {
			continue
		}
		p.decide(t)
		if !t.proposed && t.askedAt == 0 && (p.now-t.since >= p.timing.InquireTicks || p.predatesTable(t)) {
			p.inquireOrPoison(t)
			budget--
		}
	}
	for d := p.due.first(); d != nil && d.tick <= p.now && budget > 0; d = p.due.first() {
		id, t := d.id, p.pending.at(d.number)
		p.due.pop()
		if t.inquiry.ID != id {
			continue // the transfer has finished, and its slot is free or reused
		}
		p.decide(t)
		if !t.proposed {
			p.inquireOrPoison(t)
			budget--
		}
		p.due.push(due{id: id, number: t.number, tick: p.now + p.timing.InquireTicks})
	}
}

// inquireOrPoison asks the other participants about a transfer, with poison if its age is at least
// t2.
func (p *Participant) inquireOrPoison(t *pending) {
	p.silence.overdueAt = p.now
	poison := p.now-t.since >= p.timing.PoisonTicks
	p.ask(t, poison)
}

const (
	// sentTicks (20 s) is how long an inquiry is remembered. Later replies are of no use.
	sentTicks = 400
	// maxSent limits the memory of remembered inquiries. If they name more transfers than this in
	// total, they are kept only for shortSentTicks (5 s). Each strong read asks about all transfers
	// that are prepared on its account, which can add up to a million per second.
	maxSent        = 1 << 20
	shortSentTicks = 100
)

// forgetSent drops the records of expired inquiries.
func (p *Participant) forgetSent() {
	named, keep := 0, uint64(sentTicks)
	for _, a := range p.sent { // order does not matter: it is a sum
		named += len(a.ids)
	}
	if named > maxSent {
		keep = shortSentTicks
	}
	for seq, a := range p.sent { // order does not matter: entries are only deleted
		if p.now-a.tick > keep {
			delete(p.sent, seq)
		}
	}
}

// ask queues an inquiry to every other participant. That includes those whose YES is known, because
// they may have learned the outcome from a shard that is now down.
func (p *Participant) ask(t *pending, poison bool) {
	t.askedAt = p.now
	if poison {
		invariant.Sometimes("txn: a participant asks with poison")
	}
	for _, s := range t.inquiry.Participants {
		if s != p.self {
			p.askShard(t, askKind{shard: s, poison: poison})
		}
	}
}

// askShard adds a transfer to the open Ask of a kind, and starts a new Ask if there is none or it
// is full.
func (p *Participant) askShard(t *pending, kind askKind) {
	i, ok := p.openAsks[kind]
	if !ok || len(p.asks[i].Items) == maxAsk {
		p.asks = append(p.asks, Ask{Shard: kind.shard, Poison: kind.poison})
		i = len(p.asks) - 1
		p.openAsks[kind] = i
	}
	p.asks[i].Items = append(p.asks[i].Items, t.inquiry)
}

// Effects is the work that the participant's caller must do.
type Effects struct {
	Asks    []Ask                // inquiries to send to other shards
	Aborts  []ledger.Finish      // aborts to propose
	Commits []ledger.FinishVotes // commits to propose
	Settled []*Settlement        // settlements that have ended
	// Suspects are the transfers for which this shard has certified YES or COMMITTED, but which its
	// applied state does not know. The caller must look them up again after a linearizable read. If
	// one is still unknown, the shard has lost data.
	Suspects []ledger.TransferID
}

// Take returns the effects that have accumulated since the last call, and clears them.
func (p *Participant) Take() Effects {
	p.askSettling()
	for i := range p.asks {
		a := &p.asks[i]
		a.Seq = p.nextSeq
		p.nextSeq++
		ids := make([]ledger.TransferID, len(a.Items))
		for j := range a.Items {
			ids[j] = a.Items[j].ID
		}
		p.sent[a.Seq] = &sentInquiry{askKind: askKind{a.Shard, a.Poison}, ids: ids, tick: p.now}
	}
	e := Effects{Asks: p.asks, Aborts: p.aborts, Commits: p.commits, Settled: p.settled, Suspects: p.suspects}
	p.asks, p.aborts, p.commits, p.settled, p.suspects = nil, nil, nil, nil, nil
	clear(p.openAsks)
	return e
}

// HasEffects reports whether Take has work to do before the next tick.
func (p *Participant) HasEffects() bool {
	return len(p.asks)+len(p.aborts)+len(p.commits)+len(p.settled)+len(p.suspects) > 0 || p.settlingChanged && len(p.settling) > 0
}
