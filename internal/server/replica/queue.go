package replica

import (
	"slices"

	"go.etcd.io/raft/v3"

	"raftbank/internal/core/ledger"
	"raftbank/internal/core/shard"
	"raftbank/internal/core/wire"
	"raftbank/internal/server/raftgroup"
	"raftbank/internal/support/invariant"
)

// waiter links consecutive items of a proposal to the consecutive items of the request that they
// came from. Every item of a proposal has a waiter, even if no request waits for it.
type waiter struct {
	call  call
	item  uint32 // position of the first item in the request
	count uint32
	// hasCaller is false for items that the replica has proposed for itself, which get no reply.
	hasCaller bool
	// participants are those that a poisoning inquiry has named for the item. They are needed to
	// certify its result.
	participants []shard.ID
	// tickets are those of the request, which a deferred item needs again.
	tickets wire.Tickets
	// deferrals counts how often the item has been deferred.
	deferrals uint8
	// split is set if other items of the request may be in other proposals (oldids.go).
	split bool
}

// proposal is a future log entry. It is open while it collects commands, and proposed from when it
// is given to Raft until it is applied.
type proposal struct {
	commands   []ledger.Command
	waiters    []waiter // cover all items, in the order of the entry
	bytes      int      // an estimate while open, the encoded size once proposed
	prepares   int      // number of items in PREPARE commands
	oldRefunds int      // see maxOldRefunds
	growth     growth   // memory that the ledger will need for it
	refused    []waiter // changes refused for lack of memory; a request's changes share one reply
	term, seq  uint64   // identify the entry when it is applied
	since      uint64   // tick at which it was proposed
	sinceNs    int64    // time at which it was proposed; ticks do not advance during a long turn
	// awaitsWrite is set while the proposal has only FINISH commands. Their callers already have
	// their replies, so the proposal waits to share an entry with another write, at most until the
	// next tick or query.
	awaitsWrite bool
	// alone is set for a ledger.CmdPlacement, which needs an entry of its own. Other commands in
	// the same entry would be answered under the wrong table.
	alone bool
	// then is a callback that receives the result of the ledger.CmdPlacement. It may be nil.
	then func(*ledger.Result)
	// clocks is the request for fresh clock readings that the proposal has waited for, or nil (see
	// freshtime.go). Once it is set, the proposal takes no more commands.
	clocks *raftgroup.ReadIndex
	// ids caches operationIDs. A new command clears it.
	ids *hashTable
}

// queue holds a leader's proposals until they are applied. A leader's own entries are applied in
// the order in which it proposed them, so only the head of proposed can match an applied entry.
type queue struct {
	open     []*proposal // not given to Raft yet; new commands go into the last one
	proposed []*proposal // given to Raft and not applied yet, oldest first
	seq      uint64      // sequence number of the last proposal
	bytes    int         // total size of proposed
	prepares int         // number of PREPARE items in open and proposed
	growth   growth      // total of open and proposed
	// version is the version of the applied placement table. Commands are stamped with it, and have
	// no effect if they are applied under another version.
	version shard.Version
}

// maxMergedItems bounds the items of a command that add builds by merging smaller ones. Merging
// large commands is not worth the copy.
const maxMergedItems = 256

// noWaiter returns the placeholder waiter for n items that no request waits for.
func noWaiter(n int) []waiter { return []waiter{{count: uint32(n)}} }

// oneWaiter returns the waiter for a single item of a request.
func oneWaiter(c call, item uint32) waiter {
	return waiter{call: c, item: item, count: 1, hasCaller: true}
}

// add appends a command to the last open proposal, or starts a new proposal if that would exceed
// entryBytes. waiters must cover exactly the command's items, and bytes is an estimate of its size.
// Consecutive small commands of the same kind are merged.
func (q *queue) add(c ledger.Command, waiters []waiter, bytes int) {
	waited := 0
	for i := range waiters {
		waited += int(waiters[i].count)
	}
	if waited != c.Items() {
		panic("replica: a waiter for each item")
	}
	if q.version > shard.FirstVersion {
		c.Version = q.version
	}
	bytes += c.Actors.Bytes()
	alone := c.Kind == ledger.CmdPlacement
	if n := len(q.open); n == 0 || alone || !q.open[n-1].hasRoom(bytes) {
		q.open = append(q.open, &proposal{alone: alone, awaitsWrite: true})
	}
	p := q.open[len(q.open)-1]
	if c.Kind != ledger.CmdFinish && c.Kind != ledger.CmdFinishVotes {
		p.awaitsWrite = false
	}
	p.ids = nil
	p.bytes += bytes
	p.waiters = append(p.waiters, waiters...)
	if c.Kind == ledger.CmdPrepare {
		p.prepares += len(c.Digests)
		q.prepares += len(c.Digests)
	}
	if n := len(p.commands); n > 0 && canMerge(&p.commands[n-1], &c, waited) {
		p.commands[n-1].Add(&c)
		return
	}
	p.commands = append(p.commands, c)
}

// canMerge reports whether next, which has the given number of items, may be appended to last.
func canMerge(last, next *ledger.Command, items int) bool {
	alike := last.Kind == next.Kind && last.Settled == next.Settled && last.Version == next.Version
	return alike && next.Kind != ledger.CmdGenesis && last.Items()+items <= maxMergedItems
}

// hasRoom reports whether an open proposal can take another command of this size.
func (p *proposal) hasRoom(bytes int) bool {
	return !p.alone && p.clocks == nil && p.bytes+bytes <= entryBytes
}

// popApplied removes and returns the proposal of an applied entry. It returns nil if the entry was
// not proposed during the current leadership.
func (q *queue) popApplied(term, seq uint64) *proposal {
	if len(q.proposed) == 0 || q.proposed[0].term != term || q.proposed[0].seq != seq {
		return nil
	}
	p := q.proposed[0]
	q.proposed = q.proposed[1:]
	q.bytes -= p.bytes
	q.prepares -= p.prepares
	q.growth.remove(p.growth)
	return p
}

// oldest returns the proposal that has been in flight the longest, or nil if none is in flight.
func (q *queue) oldest() *proposal {
	if len(q.proposed) == 0 {
		return nil
	}
	return q.proposed[0]
}

// oldRefunds returns the number of refunds of old payments in all proposals.
func (q *queue) oldRefunds() (n int) {
	for _, p := range slices.Concat(q.proposed, q.open) {
		n += p.oldRefunds
	}
	return n
}

// calls returns the requests that wait for any proposal, possibly with duplicates.
func (q *queue) calls() (calls []call) {
	for _, p := range slices.Concat(q.proposed, q.open) {
		calls = append(calls, p.calls()...)
	}
	return calls
}

// drop discards the proposals in flight if its argument is true, and otherwise the open proposals.
// It returns the requests that were waiting for them.
func (q *queue) drop(proposed bool) (calls []call) {
	ps := &q.open
	if proposed {
		ps, q.bytes = &q.proposed, 0
	}
	for _, p := range *ps {
		q.prepares -= p.prepares
		q.growth.remove(p.growth)
		calls = append(calls, p.calls()...)
	}
	*ps = nil
	return calls
}

// calls returns the requests that wait for p, possibly with duplicates.
func (p *proposal) calls() (calls []call) {
	for i := range p.waiters {
		if p.waiters[i].hasCaller {
			calls = append(calls, p.waiters[i].call)
		}
	}
	return calls
}

// popWaiters removes and returns the waiters for the first n items of ws. A waiter never spans two
// commands, so none has to be split.
func popWaiters(ws *[]waiter, n int) []waiter {
	k := 0
	for rest := n; rest > 0; k++ {
		rest -= int((*ws)[k].count)
	}
	out := (*ws)[:k]
	*ws = (*ws)[k:]
	return out
}

// propose hands the open proposals to Raft, if readyToPropose allows it.
func (r *Replica) propose() {
	if r.lead.participant == nil {
		r.rejectNotLeader()
		return
	}
	if !r.readyToPropose() {
		return
	}
	if len(r.queue.proposed) > 1 && r.Group.Distant() {
		invariant.Sometimes("replica: several entries were in flight to distant followers")
	}
	for _, p := range r.takeTimely() {
		r.queue.seq++
		p.term = r.lead.term
		p.seq = r.queue.seq
		p.since = r.Group.Now()
		p.sinceNs = r.timeNs
		// Raft copies the data, so the buffer can be reused.
		data := ledger.AppendEntry(r.scratch.encoded[:0], &ledger.Entry{
			Proposer: r.Group.ID(), Seq: p.seq, TimeNs: r.timeFor(p), Commands: p.commands,
		})
		r.scratch.encoded = data
		if err := r.Group.Propose(data); err != nil {
			r.rejectProposal(p, err)
			continue
		}
		r.Group.Counters["proposals"]++
		p.bytes = len(data)
		r.queue.proposed = append(r.queue.proposed, p)
		r.queue.bytes += p.bytes
	}
}

// rejectProposal fails the requests of a proposal that Raft has refused, and that is therefore
// certainly not in the log.
//
// A request with a deferred item gets LOST instead of a definite refusal. A status applies to all
// unanswered items of a request, and a deferred item is proposed separately from the others, which
// may still commit. The same holds for a request that was split.
func (r *Replica) rejectProposal(p *proposal, err error) {
	r.queue.prepares -= p.prepares
	r.queue.growth.remove(p.growth)
	status := wire.StatusBusy
	if err != raft.ErrProposalDropped {
		status = wire.StatusNotLeader
	}
	ws := p.waiters
	for i := range p.commands {
		c := &p.commands[i]
		for _, w := range popWaiters(&ws, c.Items()) {
			said := status
			if w.deferrals > 0 || w.split {
				said = wire.StatusLost
			}
			if w.hasCaller {
				r.answers.status(w.call, said, "")
			}
		}
		for j := range c.Finishes {
			r.lead.participant.ProposalDropped(c.Finishes[j].ID)
		}
		for j := range c.Votes {
			r.lead.participant.CommitsDropped(&c.Votes[j])
		}
	}
}
