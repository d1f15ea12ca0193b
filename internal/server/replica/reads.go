package replica

import (
	"slices"

	"raftbank/internal/core/ledger"
	"raftbank/internal/core/shard"
	"raftbank/internal/core/txn"
	"raftbank/internal/core/wire"
	"raftbank/internal/server/raftgroup"
	"raftbank/internal/support/invariant"
)

// read is a linearizable read that waits for its read index to be applied.
// raftgroup.Group.ReadIndex obtains that index from Raft.
type read struct {
	call  call // zero for the replica's own reads
	serve func()
	// dropped is called instead of serve if the read is discarded. It may be nil.
	dropped func()
	// unversioned is set if the read is served even if the placement table changes while it waits.
	unversioned bool
}

// readBatch is a group of reads that wait either for one read index or for one proposal.
type readBatch struct {
	reads []read
	index *raftgroup.ReadIndex
	after *proposal
}

// reads holds a leader's pending linearizable reads.
type reads struct {
	unissued []read      // no read index has been requested for these yet
	batches  []readBatch // waiting for their read indexes to be confirmed and applied
	waiting  int         // number of reads in unissued and batches
}

// add queues a read. serve is called once the read's index has been applied.
func (q *reads) add(c call, serve func()) { q.addRead(read{call: c, serve: serve}) }

// addUnversioned is like add, for a read that does not depend on the placement table.
func (q *reads) addUnversioned(c call, serve func()) {
	q.addRead(read{call: c, serve: serve, unversioned: true})
}

// addAfter queues a read whose index is applied already. serve is called once the proposal has been
// applied or refused.
func (q *reads) addAfter(p *proposal, c call, serve func()) {
	q.batches = append(q.batches, readBatch{reads: []read{{call: c, serve: serve}}, after: p})
	q.waiting++
}

func (q *reads) addRead(op read) {
	q.unissued = append(q.unissued, op)
	q.waiting++
}

func (op *read) discard() {
	if op.dropped != nil {
		op.dropped()
	}
}

// dropVersioned discards the reads that depend on the placement table, and returns their requests.
func (q *reads) dropVersioned() (calls []call) {
	versioned := func(op read) bool {
		if !op.unversioned {
			op.discard()
			calls = append(calls, op.call)
		}
		return !op.unversioned
	}
	for i := range q.batches {
		q.batches[i].reads = slices.DeleteFunc(q.batches[i].reads, versioned)
	}
	q.unissued = slices.DeleteFunc(q.unissued, versioned)
	q.waiting -= len(calls)
	return calls
}

// drop discards all reads, and returns their requests.
func (q *reads) drop() (calls []call) {
	for _, b := range append(q.batches, readBatch{reads: q.unissued}) {
		for _, op := range b.reads {
			op.discard()
			if op.call != (call{}) {
				calls = append(calls, op.call)
			}
		}
	}
	*q = reads{}
	return calls
}

// canQueueRead replies BUSY and returns false if too many reads are waiting.
func (r *Replica) canQueueRead(c call) bool {
	if r.reads.waiting+r.settling.count[settleRead] < maxReads {
		r.Group.Counters["reads"]++
		return true
	}
	r.busy(c, "too many reads are queued")
	return false
}

// issueReads requests one read index for all unissued reads. A new leader first has to apply an
// entry of its own term, because until then its commit index may miss acknowledged entries.
func (r *Replica) issueReads() {
	q := &r.reads
	switch {
	case r.lead.participant == nil:
		r.rejectNotLeader()
	case len(q.unissued) > 0 && r.Group.OwnTermApplied():
		q.batches = append(q.batches, readBatch{reads: q.unissued, index: r.Group.ReadIndex()})
		q.unissued = nil
	}
}

// isDue reports whether what a batch waits for has been applied.
func (r *Replica) isDue(b *readBatch) bool {
	if b.after != nil {
		return !slices.Contains(r.queue.proposed, b.after) && !slices.Contains(r.queue.open, b.after)
	}
	return r.Group.ReadIndexApplied(b.index)
}

// serveReads answers every batch that is due.
func (r *Replica) serveReads() {
	batches := r.reads.batches
	r.reads.batches = nil
	for _, b := range batches {
		if !r.isDue(&b) {
			r.reads.batches = append(r.reads.batches, b)
			continue
		}
		r.reads.waiting -= len(b.reads)
		for _, op := range b.reads {
			r.answerOrDelay(op.call, op.serve)
		}
	}
}

// accountView is the result of a balance read: some accounts as of one applied index.
type accountView struct {
	balances []wire.Balance
	metadata string // of the only account, if it was requested
	applied  uint64
	first    map[shard.Account]int // position of each account's first mention; strong reads only
	holds    ledger.LinkedHolds    // strong reads only
}

// balances serves a BalanceRequest, as a stale read or as a strong read.
func (r *Replica) balances(c call, m *wire.BalanceRequest) {
	if !r.initialized(c) {
		return
	}
	// Company accounts are rejected, because a transfer's effect on one depends on the transfer's
	// other accounts.
	if slices.ContainsFunc(m.Accounts, shard.Account.OfBank) {
		r.answers.status(c, wire.StatusBadRequest, "a company account has one balance per currency: query the account instead of a single balance")
		return
	}
	if m.WithMetadata && (!m.Strong || len(m.Accounts) != 1) {
		r.answers.status(c, wire.StatusBadRequest, "only a strong read of one account can include its metadata")
		return
	}
	if !m.Strong {
		r.answerView(c, r.viewOf(m.Accounts))
		return
	}
	if !r.leading(c) || !r.canQueueRead(c) {
		return
	}
	if m.WithMetadata {
		answer := func(r *Replica, c call, read accountView) { r.answerWithMetadata(c, m, read) }
		r.reads.add(c, func() { r.readAccounts(c, m.Accounts, answer) })
		return
	}
	r.reads.add(c, func() { r.readAccounts(c, m.Accounts, (*Replica).answerView) })
}

// readAccounts serves a strong read whose read index has been applied
// (docs/internals/protocol/reads.md). A transfer that is still prepared here may already be
// committed and acknowledged. So readAccounts copies the accounts, asks the other shards about the
// transfers that are prepared on them (see settle.go), and applies the outcomes to the copy.
//
// The reply cannot use the current balances. A transfer X that was prepared after the read index
// may be acknowledged while it is still prepared here. If its caller's next transfer Y is then
// posted, the current balances show Y without X.
//
// A transfer that the settlement found undecided stays pending in the reply, even if it has been
// posted since. One reply from another shard can tell several waiting reads that the transfer is
// undecided. One of them, with a later read index, may already have returned balances without the
// transfer. If this read included it, the two reads would disagree on the order of transfers.
func (r *Replica) readAccounts(c call, accounts []shard.Account, answer func(*Replica, call, accountView)) {
	view := r.viewOf(accounts)
	view.first = make(map[shard.Account]int, len(accounts))
	for i, a := range accounts {
		if _, again := view.first[a]; !again {
			view.first[a] = i
			view.holds.Add(r.state, a)
		}
	}
	r.settlePrepared(c, accounts, func(s *txn.Settlement) {
		for o := range r.settledOutcomes(s) {
			view.finish(&o)
		}
		r.noteUndecidedPosted(&view, s.Undecided)
		for i, a := range accounts { // a request may name an account more than once
			view.balances[i] = view.balances[view.first[a]]
		}
		answer(r, c, view)
	})
}

// noteUndecidedPosted records for the simulator that a rare case was reached: a transfer that was
// found undecided has been posted since. Such a transfer stays pending in the view.
func (r *Replica) noteUndecidedPosted(v *accountView, undecided []ledger.TransferID) {
	for _, id := range undecided {
		if r.state.IsPrepared(id) { // its vote may be on disk
			continue
		}
		if o := r.finishedOutcome(id); o.State == ledger.Committed {
			invariant.Sometimes("replica: a strong read left out what was undecided and is posted by now")
		}
	}
}

// finish applies the outcome of a prepared transfer to the view. It removes the pending amounts,
// and posts them if the transfer committed.
func (v *accountView) finish(o *ledger.Outcome) {
	op := o.Operation()
	var done []int
	for i := range op.Parts() {
		for _, a := range op[i].Accounts() {
			if at, named := v.first[a]; named && v.balances[at].Exists && !slices.Contains(done, at) { // skip accounts of other shards
				v.holds.FinishOn(op, &v.balances[at].Sums, a, o.State)
				done = append(done, at)
			}
		}
	}
}

func (r *Replica) answerView(c call, v accountView) {
	reply, s := r.answers.ok(c), r.Group.Status()
	reply.Balances = v.balances
	reply.Applied = v.applied
	reply.Term = s.Term
	reply.Role = uint8(s.Role)
	reply.Metadata = v.metadata
}

func (r *Replica) viewOf(accounts []shard.Account) accountView {
	v := accountView{balances: make([]wire.Balance, len(accounts))}
	v.applied, _ = r.state.Applied()
	for i, a := range accounts {
		acc, ok := r.state.Account(a)
		v.balances[i] = wire.Balance{
			Account: a, Exists: ok, Currency: acc.Currency, State: acc.State, Version: acc.Version,
			Sums: acc.Sums, CreditLine: acc.CreditLine,
		}
		if acc.Capped {
			v.balances[i].MaxBalance = r.state.CapOf(a)
		}
	}
	return v
}
