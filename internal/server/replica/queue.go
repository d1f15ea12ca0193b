package replica

import (
	"slices"

	"go.etcd.io/raft/v3"

	"raftbank/internal/core/ledger"
	"raftbank/internal/core/shard"
	"raftbank/internal/core/wire"
	"raftbank/internal/support/invariant"
)

// waiter is who waits for items of a proposal that follow each other, as they do in the request. A zero call
// is nobody's.
type waiter struct {
	call  call
	item  uint32 // of the request, the first one
	count uint32
	some  bool
	// parts are the participants that an inquiry named: votes of one block share them.
	parts []shard.ID
	// deferrals is how often the item has been deferred.
	deferrals uint8
}

// proposal is an entry in the making or on its way through the log.
type proposal struct {
	commands  []ledger.Command
	waiters   []waiter // of all items, in the entry's order
	bytes     int
	prepares  int
	growth    growth
	refused   []waiter // for lack of memory; a request for changes gets a single reply
	term, seq uint64   // of the leader that gave it to raft, and its number
	since     uint64   // tick at which that was
	sinceNs   int64    // likewise, by the clock: a turn that takes long has no ticks
	// awaitsWrite: it has only FINISH commands, whose callers have their answers already. It waits
	// to share an entry with a write, at most until the next tick or query.
	awaitsWrite bool
	// alone marks a ledger.CmdPlacement, which shares its entry with nothing: the other commands'
	// answers would be made under the wrong table. then, if not nil, takes its result.
	alone bool
	then  func(*ledger.Result)
}

// queue holds proposals before and after they are given to raft. A leader's own entries are applied in the order in which it
// proposed them.
type queue struct {
	open     []*proposal // the last one still grows
	proposed []*proposal // oldest first
	seq      uint64
	bytes    int    // of proposed
	prepares int    // items of PREPARE in open and proposed
	growth   growth // of open and proposed
	// version is that of the applied table. Commands carry it, and have no effect under another.
	version shard.Version
}

// maxJoined bounds the items of a command that others have joined: a large one is not worth the copy.
const maxJoined = 256

// nobody waits for n items.
func nobody(n int) []waiter { return []waiter{{count: uint32(n)}} }

// one waits for one item.
func one(c call, item uint32) waiter { return waiter{call: c, item: item, count: 1, some: true} }

// add appends a command; waiters are those of its items, bytes estimates its size. Small commands of
// one kind that follow each other become one; a proposal is closed at entryBytes.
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
	if n := len(q.open); n == 0 || alone || q.open[n-1].alone || q.open[n-1].bytes+bytes > entryBytes {
		q.open = append(q.open, &proposal{alone: alone, awaitsWrite: true})
	}
	p := q.open[len(q.open)-1]
	if c.Kind != ledger.CmdFinish && c.Kind != ledger.CmdFinishVotes {
		p.awaitsWrite = false
	}
	p.bytes += bytes
	p.waiters = append(p.waiters, waiters...)
	if c.Kind == ledger.CmdPrepare {
		p.prepares += len(c.Digests)
		q.prepares += len(c.Digests)
	}
	if n := len(p.commands); n > 0 && p.commands[n-1].Kind == c.Kind && p.commands[n-1].Settled == c.Settled &&
		p.commands[n-1].Version == c.Version && c.Kind != ledger.CmdGenesis && p.commands[n-1].Items()+waited <= maxJoined {
		p.commands[n-1].Add(&c)
		return
	}
	p.commands = append(p.commands, c)
}

// take removes an applied proposal; nil if it is none of this leadership's.
func (q *queue) take(term, seq uint64) *proposal {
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

// oldest returns the proposal that has been on its way through the log for longest; nil: none is.
func (q *queue) oldest() *proposal {
	if len(q.proposed) == 0 {
		return nil
	}
	return q.proposed[0]
}

// calls returns whose requests wait for a proposal; some more than once.
func (q *queue) calls() (calls []call) {
	for _, p := range slices.Concat(q.proposed, q.open) {
		calls = append(calls, p.calls()...)
	}
	return calls
}

// drop forgets everything that was not given to raft, or everything that was, and returns whose requests wait for it.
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

// calls returns whose requests wait for a proposal; some more than once.
func (p *proposal) calls() (calls []call) {
	for i := range p.waiters {
		if p.waiters[i].some {
			calls = append(calls, p.waiters[i].call)
		}
	}
	return calls
}

// waitersFor takes those of n items off the front of ws. A waiter's items are of one command.
func waitersFor(ws *[]waiter, n int) []waiter {
	k := 0
	for rest := n; rest > 0; k++ {
		rest -= int((*ws)[k].count)
	}
	out := (*ws)[:k]
	*ws = (*ws)[k:]
	return out
}

// propose gives the open proposals to raft.
func (r *Replica) propose() {
	if r.lead.part == nil {
		r.notLeading()
		return
	}
	if !r.readyToPropose() {
		return
	}
	if len(r.queue.proposed) > 1 && r.Group.Distant() {
		invariant.Sometimes("replica: several entries were in flight to distant followers")
	}
	open := r.queue.open
	r.queue.open = nil
	for _, p := range open {
		r.queue.seq++
		p.term, p.seq, p.since, p.sinceNs = r.lead.term, r.queue.seq, r.Group.Now(), r.timeNs
		// raft copies what is proposed.
		data := ledger.AppendEntry(r.scratch.encoded[:0], &ledger.Entry{
			Proposer: r.Group.ID(), Seq: p.seq, TimeNs: r.Group.Time(), Commands: p.commands,
		})
		r.scratch.encoded = data
		if err := r.Group.Propose(data); err != nil {
			r.notTaken(p, err)
			continue
		}
		r.Group.Counters["proposals"]++
		p.bytes = len(data)
		r.queue.proposed = append(r.queue.proposed, p)
		r.queue.bytes += p.bytes
	}
}

// notTaken answers the waiters of a proposal that raft refused: surely not appended. But a status
// speaks of every open item of its request, and a deferred one comes alone: of its siblings nothing
// is sure.
func (r *Replica) notTaken(p *proposal, err error) {
	r.queue.prepares -= p.prepares
	r.queue.growth.remove(p.growth)
	status := wire.StatusBusy
	if err != raft.ErrProposalDropped {
		status = wire.StatusNotLeader
	}
	ws := p.waiters
	for i := range p.commands {
		c := &p.commands[i]
		for _, w := range waitersFor(&ws, c.Items()) {
			said := status
			if w.deferrals > 0 {
				said = wire.StatusLost
			}
			if w.some {
				r.answers.status(w.call, said, "")
			}
		}
		for j := range c.Finishes {
			r.lead.part.Withdrawn(c.Finishes[j].ID)
		}
		for j := range c.Votes {
			r.lead.part.WithdrawnVotes(&c.Votes[j])
		}
	}
}
