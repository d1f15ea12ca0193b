package txn

import (
	"cmp"
	"slices"

	"raftbank/internal/core/ledger"
	"raftbank/internal/core/shard"
	"raftbank/internal/support/invariant"
)

// Inquiry names one transfer that a shard is asked about.
type Inquiry struct {
	ID           ledger.TransferID
	Digest       ledger.Digest
	Participants []shard.ID // sorted
}

// concernedBy reports whether a shard's fact counts for a transfer: it is about the same content, and the shard takes part. A
// bystander's certificate must not undo a vote.
func (q *Inquiry) concernedBy(from shard.ID, v *Vote) bool {
	same := v.Digest == q.Digest
	return same && slices.Contains(q.Participants, from)
}

// Ask is an inquiry that the participant wants sent to another shard.
type Ask struct {
	Shard  shard.ID
	Seq    uint64 // comes back with the answer
	Poison bool
	Items  []Inquiry
}

// Ledger is what the participant reads of its shard's applied state.
type Ledger interface {
	// Lookup returns the outcome held for an id.
	Lookup(id ledger.TransferID) (ledger.Outcome, bool)
	// Route reports which shards take part in an operation.
	Route(op ledger.Operation) (ledger.Routing, ledger.Reason)
	// Prepared lists the prepared transfers in vote order.
	Prepared() []ledger.TransferID
	// VoteAt returns the prepared transfer whose vote stands at a position of history.
	VoteAt(position uint64) (ledger.TransferID, bool)
	// GreetedIn returns the term from which on another shard's certificates have an effect here.
	GreetedIn(other shard.ID) uint64
	// ActorAt returns the actor to which a row links.
	ActorAt(position uint64, link ledger.ActorLink) ledger.Actor
	// Marks returns the shard's format level, among other things.
	Marks() ledger.Marks
}

// Timing holds the participant's timers in ticks of the replica.
type Timing struct {
	InquireTicks uint64 // t1: age at which the others are asked (default 20: 1 s)
	PoisonTicks  uint64 // t2: age at which they are asked with poison (default 100: 5 s)
	SettleTicks  uint64 // how often a settlement asks again (default 4: 200 ms)
}

// DefaultTiming is the timing of docs/internals/protocol.md, section 5, for ticks of 50 ms.
var DefaultTiming = Timing{InquireTicks: 20, PoisonTicks: 100, SettleTicks: 4}

// maxAsk bounds the items of one inquiry.
const maxAsk = 4096

// maxAskPerTick bounds the transfers that one tick asks about; the rest follow at the next ones. So a
// leader that takes over a million prepared transfers spreads their inquiries over some seconds.
const maxAskPerTick = 4 * maxAsk

// Participant is a leader's volatile knowledge of its shard's prepared transfers. It finishes them:
// from a client's FINISH, from the answers of other shards when the client is silent for t1, and
// with poison after t2. It never decides by a timer: a FINISH is proposed only on certified facts.
//
// It lives from election to loss of leadership; losing it loses time, never an outcome.
type Participant struct {
	self   shard.ID
	keys   *KeyRing
	actors ActorHasher
	state  Ledger
	timing Timing
	// greeted reports whether another shard has answered this leader's greeting.
	greeted   func(shard.ID) bool
	placement Placement

	now      uint64
	pending  pendingSet
	takeover takeover
	lists    [16][]shard.ID // see sharedList
	// due holds every pending id once, by the tick of its next inquiry: a queue, since the wait is always the
	// same. Finished ones are dropped when their turn comes.
	due dueQueue
	// again holds ids to be looked at with the next tick: their FINISH was not taken or had no
	// effect, or their vote predates the table.
	again []ledger.TransferID
	// settling holds the transfers that a settlement waits for, in order of arrival.
	settling []ledger.TransferID
	// asksNow says that some of settling may have to be asked about before the next tick; askedAt is the tick of the last look at them. There may
	// be very many, and they wait for as long as another shard is silent: a turn must not cost what they are.
	asksNow bool
	askedAt uint64

	nextSeq     uint64
	settlements uint64                  // begun so far
	sent        map[uint64]*sentInquiry // by number

	asks     []Ask
	growing  map[askKind]int // position in asks of the inquiry that still grows
	finishes []ledger.Finish
	votes    []ledger.FinishVotes
	kept     []ledger.ShardFact // of finishes, where the next ones go
	settled  []*Settlement
	suspects []ledger.TransferID
	// Ignored counts votes that changed nothing: forged, from a bystander, or about other content.
	Ignored uint64
}

// askKind is what the items of one inquiry have in common.
type askKind struct {
	shard  shard.ID
	poison bool
}

// sentInquiry is remembered for its answers: there may be several.
type sentInquiry struct {
	askKind
	ids  []ledger.TransferID
	tick uint64
}

// ParticipantOptions are what a leader's participant stands on.
type ParticipantOptions struct {
	Shard  shard.ID
	Term   uint64 // of the leadership
	Keys   *KeyRing
	State  Ledger
	Timing Timing
	// Greeted reports whether another shard has answered this leader's greeting: until then no tombstone is written for a
	// transfer with it. nil: all have.
	Greeted   func(shard.ID) bool
	Placement Placement
	// LoadPerTick is how many prepared transfers a new leader reads in one tick; 0: the default.
	LoadPerTick int
}

// NewParticipant returns the participant of a new leader, which takes over the transfers that are
// prepared in the applied state (takeover.go). The term makes its inquiry numbers unlike those
// of every earlier leadership, so that a late answer to one of those is not taken for an answer.
func NewParticipant(o ParticipantOptions) *Participant {
	p := &Participant{
		self: o.Shard, keys: o.Keys, state: o.State, timing: o.Timing,
		nextSeq: o.Term<<32 | 1, now: 1, greeted: o.Greeted, placement: o.Placement,
	}
	p.takeover.perTick = cmp.Or(o.LoadPerTick, maxAskPerTick)
	p.beginTakeover()
	p.loadNext(p.takeover.perTick)
	return p
}

// Voted tells that a transfer is prepared, maybe for long, and where in history its vote stands.
// link is that of the vote's row.
func (p *Participant) Voted(op ledger.Operation, digest *ledger.Digest, position uint64, link ledger.ActorLink) {
	id := op.ID()
	t := p.pending.add(id)
	if t == nil {
		return // known already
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
		p.again = append(p.again, id)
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

// sharedList returns a copy of a list of participants that nothing changes. Operations share the
// copies that were made most recently, so that a vote rarely allocates.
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

// Finished tells that id has left P.
func (p *Participant) Finished(id ledger.TransferID) {
	for _, s := range p.pending.remove(id) {
		p.release(s)
	}
}

// Age returns for how many ticks this leader has known a prepared transfer.
func (p *Participant) Age(id ledger.TransferID) (ticks uint64, ok bool) {
	t := p.pending.get(id)
	if t == nil {
		return 0, false
	}
	return p.now - t.since, true
}

// Facts takes the blocks of a FINISH or of an inquiry's answer. Blocks that do not verify are
// counted and ignored.
func (p *Participant) Facts(blocks []Block) {
	for i := range blocks {
		b := &blocks[i]
		if !p.concerns(b) {
			continue
		}
		if !p.believes(b) {
			p.Ignored += uint64(len(b.Votes))
			continue
		}
		for j := range b.Votes {
			p.fact(b, &b.Votes[j])
		}
	}
}

// believes reports whether a server of the bank has signed a block, and not before the newest leader of its shard that has greeted
// this one. A block of a newer table does not count: by that table, its signer may be a bystander.
func (p *Participant) believes(b *Block) bool {
	if b.Version() > max(p.placement.Version, shard.FirstVersion) {
		return false
	}
	recent := b.Stamp.Term >= p.state.GreetedIn(b.Shard)
	return recent && p.keys.Verify(b) == nil
}

// concerns reports whether a block could change anything here, so that copies cost no MAC. What this shard itself has certified
// matters only if it knows nothing of it.
func (p *Participant) concerns(b *Block) bool {
	return slices.ContainsFunc(b.Votes, func(v Vote) bool {
		if t := p.pending.get(v.ID); t != nil {
			return !t.proposed && b.Shard != p.self
		}
		_, known := p.state.Lookup(v.ID)
		return !known
	})
}

// factOf is what a vote of a block says. Below LevelFacts the log cannot contain its time, and does
// not need it: this shard's own vote is not timed, so the transfer has no commit time.
func (p *Participant) factOf(b *Block, v *Vote) ledger.ShardFact {
	f := ledger.ShardFact{Shard: b.Shard, Fact: v.Fact, Epoch: v.Epoch, Signed: b.Stamp.Term, Entry: b.Stamp.Entry}
	if v.TimeNs > 0 && p.state.Marks().Level >= ledger.LevelFacts {
		f.TimeNs = v.TimeNs
	}
	return f
}

func (p *Participant) fact(b *Block, v *Vote) {
	t, from := p.pending.get(v.ID), b.Shard
	switch {
	case t == nil:
		p.strayFact(b, v)
		return
	case from == p.self:
		return
	}
	if !t.inquiry.concernedBy(from, v) {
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
		// The shard may have finished since, also with an abort if a third one refused.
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

// strayFact handles a certificate about an id that is not prepared here.
func (p *Participant) strayFact(b *Block, v *Vote) {
	if _, known := p.state.Lookup(v.ID); known {
		return
	}
	switch {
	case b.Shard == p.self:
		if v.Fact == ledger.FactYes || v.Fact == ledger.FactCommitted {
			p.suspects = append(p.suspects, v.ID)
		}
	case v.Fact == ledger.FactAborted && (p.greeted == nil || p.greeted(b.Shard)):
		// This shard has not voted, so a tombstone is safe; it answers late copies of PREPARE.
		// It depends on no entry of the signer, and the certificate may be meant for other shards.
		fact := p.factOf(b, v)
		fact.Entry = ledger.EntryID{}
		p.finishes = append(p.finishes, ledger.Finish{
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

func (p *Participant) propose(t *pending, commit bool) {
	t.proposed = true
	if commit {
		p.commitVote(t)
		return
	}
	p.finishes = append(p.finishes, ledger.Finish{
		ID: t.inquiry.ID, Digest: t.inquiry.Digest, Reason: t.reason,
		Facts: p.keepFacts(t.facts),
	})
}

// commitVote adds a transfer to the votes that are finished together, where it fits.
func (p *Participant) commitVote(t *pending) {
	elsewhere := p.textElsewhere(t)
	if last := len(p.votes) - 1; last >= 0 && p.votes[last].TextElsewhere == elsewhere && slices.EqualFunc(p.votes[last].Facts, t.facts, sayTheSame) {
		v := &p.votes[last]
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
	p.votes = append(p.votes, ledger.FinishVotes{First: t.position, Count: 1, TextElsewhere: elsewhere, Facts: p.keepFacts(t.facts)})
}

// sayTheSame reports whether two facts have the same effect. Which entries they name may differ: the newest one stands for all.
func sayTheSame(a, b ledger.ShardFact) bool {
	a.Entry = b.Entry
	return a == b
}

// Insufficient tells that a FINISH of a transfer that is still in P had no effect: its facts were certified before the other
// shard's new leader has greeted this one. They are asked for again.
func (p *Participant) Insufficient(id ledger.TransferID) {
	if t := p.pending.get(id); t != nil {
		t.proposed, t.facts, t.askedAt, p.asksNow = false, t.facts[:0], 0, true
		p.again = append(p.again, id)
	}
}

// WithdrawnVotes is Withdrawn for votes that were to be finished together.
func (p *Participant) WithdrawnVotes(v *ledger.FinishVotes) {
	for i := range uint64(v.Count) {
		if id, ok := p.state.VoteAt(v.First + i); ok {
			p.Withdrawn(id)
		}
	}
}

// Withdrawn tells that a proposed FINISH was not taken by raft: it is proposed again at the next tick.
func (p *Participant) Withdrawn(id ledger.TransferID) {
	if t := p.pending.get(id); t != nil {
		t.proposed = false
		p.again = append(p.again, id)
	}
}

// Tick advances the participant's clock and asks about transfers whose client is silent. Its cost is that of
// what is due, not of what is prepared.
func (p *Participant) Tick() {
	p.now++
	p.forgetSent()
	p.loadNext(p.takeover.perTick)
	budget := maxAskPerTick
	again := p.again
	p.again = nil
	for i, id := range again {
		if budget == 0 {
			p.again = append(p.again, again[i:]...)
			return
		}
		t := p.pending.get(id)
		if t == nil {
			continue
		}
		p.decide(t)
		if !t.proposed && t.askedAt == 0 && (p.now-t.since >= p.timing.InquireTicks || p.predatesTable(t)) {
			p.askInTime(t)
			budget--
		}
	}
	for d := p.due.first(); d != nil && d.tick <= p.now && budget > 0; d = p.due.first() {
		id, t := d.id, p.pending.at(d.number)
		p.due.pop()
		if t.inquiry.ID != id {
			continue // it is finished
		}
		p.decide(t)
		if !t.proposed {
			p.askInTime(t)
			budget--
		}
		p.due.push(due{id: id, number: t.number, tick: p.now + p.timing.InquireTicks})
	}
}

// askInTime asks plainly, or with poison once t2 has passed.
func (p *Participant) askInTime(t *pending) {
	poison := p.now-t.since >= p.timing.PoisonTicks
	p.ask(t, poison)
}

const (
	// sentTicks after an inquiry, every answer worth having has come: 20 s.
	sentTicks = 400
	// maxSent is how many transfers inquiries may name that are remembered for so long. Each strong read asks about all that is prepared
	// on its account: there may be a million in a second. Above, an inquiry is forgotten after soonTicks: 5 s.
	maxSent   = 1 << 20
	soonTicks = 100
)

// forgetSent drops old inquiries.
func (p *Participant) forgetSent() {
	named, keep := 0, uint64(sentTicks)
	for _, a := range p.sent { // order does not show: it is a sum
		named += len(a.ids)
	}
	if named > maxSent {
		keep = soonTicks
	}
	for seq, a := range p.sent { // order does not show: entries are only deleted
		if p.now-a.tick > keep {
			delete(p.sent, seq)
		}
	}
}

// ask queues an inquiry to every other participant. One whose YES is known is asked too: it may
// know the outcome while the shard that is still missing is down.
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

// askShard adds a transfer to the next inquiry of a kind.
func (p *Participant) askShard(t *pending, kind askKind) {
	i, ok := p.growing[kind]
	if !ok || len(p.asks[i].Items) == maxAsk {
		p.asks = append(p.asks, Ask{Shard: kind.shard, Poison: kind.poison})
		i = len(p.asks) - 1
		p.growing[kind] = i
	}
	p.asks[i].Items = append(p.asks[i].Items, t.inquiry)
}

// Effects are what the participant wants done; taking them empties it.
type Effects struct {
	Asks     []Ask                // to send to other shards
	Finishes []ledger.Finish      // to propose: aborts
	Votes    []ledger.FinishVotes // to propose: commits
	Settled  []*Settlement        // that are over
	// Suspects are transfers for which this shard has certified a YES, and which its applied state does not know. Unless the state
	// is merely behind, data was lost.
	Suspects []ledger.TransferID
}

// Take returns the effects since the last call.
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
	e := Effects{Asks: p.asks, Finishes: p.finishes, Votes: p.votes, Settled: p.settled, Suspects: p.suspects}
	p.asks, p.finishes, p.votes, p.settled, p.suspects = nil, nil, nil, nil, nil
	clear(p.growing)
	return e
}

// HasEffects reports whether Take would return anything.
func (p *Participant) HasEffects() bool {
	return len(p.asks)+len(p.finishes)+len(p.votes)+len(p.settled)+len(p.suspects) > 0 || p.asksNow && len(p.settling) > 0
}
