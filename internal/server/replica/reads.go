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

// read waits for a read point.
type read struct {
	call  call // zero: nobody's
	serve func()
	// unversioned: it is served even if the table changes before its read point.
	unversioned bool
}

// readBatch shares one read point.
type readBatch struct {
	reads []read
	point *raftgroup.ReadPoint
}

// reads holds linearizable reads.
type reads struct {
	fresh   []read
	batches []readBatch
	waiting int
}

// add lets a read wait; serve is called once its point is applied.
func (q *reads) add(c call, serve func()) {
	q.fresh = append(q.fresh, read{call: c, serve: serve})
	q.waiting++
}

// addUnversioned is add for a read that was not routed by a table.
func (q *reads) addUnversioned(c call, serve func()) {
	q.add(c, serve)
	q.fresh[len(q.fresh)-1].unversioned = true
}

// dropVersioned forgets the reads that depend on the table, and returns their callers.
func (q *reads) dropVersioned() (calls []call) {
	versioned := func(op read) bool {
		if !op.unversioned {
			calls = append(calls, op.call)
		}
		return !op.unversioned
	}
	for i := range q.batches {
		q.batches[i].reads = slices.DeleteFunc(q.batches[i].reads, versioned)
	}
	q.fresh = slices.DeleteFunc(q.fresh, versioned)
	q.waiting -= len(calls)
	return calls
}

// drop forgets all reads and returns those who asked for them.
func (q *reads) drop() (calls []call) {
	for _, b := range append(q.batches, readBatch{reads: q.fresh}) {
		for _, op := range b.reads {
			if op.call != (call{}) {
				calls = append(calls, op.call)
			}
		}
	}
	*q = reads{}
	return calls
}

// roomToRead answers BUSY if too many reads wait.
func (r *Replica) roomToRead(c call) bool {
	if r.reads.waiting+r.settling.count[settleRead] < maxReads {
		r.Group.Counters["reads"]++
		return true
	}
	r.busy(c, "too many reads are queued")
	return false
}

// issueReads asks for a read point for all fresh reads at once.
func (r *Replica) issueReads() {
	q := &r.reads
	switch {
	case r.lead.part == nil:
		r.notLeading()
	case len(q.fresh) > 0 && r.Group.OwnTermApplied():
		q.batches = append(q.batches, readBatch{reads: q.fresh, point: r.Group.ReadPoint()})
		q.fresh = nil
	}
}

// serveReads answers every batch whose read point is applied.
func (r *Replica) serveReads() {
	batches := r.reads.batches
	r.reads.batches = nil
	for _, b := range batches {
		if !r.Group.Passed(b.point) {
			r.reads.batches = append(r.reads.batches, b)
			continue
		}
		r.reads.waiting -= len(b.reads)
		for _, op := range b.reads {
			r.answerOrDelay(op.call, op.serve)
		}
	}
}

// accountView is what a read shows: accounts as of an applied index.
type accountView struct {
	balances []wire.Balance
	caps     []byte // see wire.AppendCap
	applied  uint64
	first    map[shard.Account]int // of a strong read: where each account stands first
	holds    ledger.LinkedHolds    // of a strong read
}

func (r *Replica) balances(c call, m *wire.BalanceRequest) {
	if !r.open(c) {
		return
	}
	if slices.ContainsFunc(m.Accounts, shard.Account.OfBank) { // what a transfer does to them depends on its other accounts
		r.answers.status(c, wire.StatusBadRequest, "a company account has one balance per currency: query the account instead of a single balance")
		return
	}
	if !m.Strong {
		r.answerView(c, r.viewOf(m.Accounts))
		return
	}
	if r.leading(c) && r.roomToRead(c) {
		r.reads.add(c, func() { r.readAccounts(c, m.Accounts) })
	}
}

// readAccounts answers a strong read whose point is applied, after it has settled what is prepared on the accounts
// there (section 7).
//
// What was posted after the read point and was not prepared there stays out: an earlier transfer that was
// acknowledged may still be prepared, and the view would show the later one without it. A transfer that was found
// undecided stays out too, even if it has been posted since: a read with a later point that was answered
// meanwhile may have shown the account without it. Both are found undecided by the same answer.
func (r *Replica) readAccounts(c call, accounts []shard.Account) {
	view := r.viewOf(accounts)
	view.first = make(map[shard.Account]int, len(accounts))
	for i, a := range accounts {
		if _, again := view.first[a]; !again {
			view.first[a] = i
			view.holds.Add(r.state, a)
		}
	}
	r.settlePrepared(c, accounts, func(s *txn.Settlement) {
		for o := range r.finished(s) {
			view.finish(&o)
		}
		r.leaveOut(&view, s.Undecided)
		for i, a := range accounts { // one may be named often
			view.balances[i] = view.balances[view.first[a]]
		}
		r.answerView(c, view)
	})
}

// leaveOut leaves transfers as they are in a view that were undecided, even if they have been posted since.
func (r *Replica) leaveOut(v *accountView, undecided []ledger.TransferID) {
	for _, id := range undecided {
		if o, _ := r.state.Lookup(id); o.State == ledger.Committed {
			invariant.Sometimes("replica: a strong read left out what was undecided and is posted by now")
		}
	}
}

// finish takes a transfer out of what is prepared, and posts it if it was committed.
func (v *accountView) finish(o *ledger.Outcome) {
	op := o.Operation()
	var done []int
	for i := range op.Parts() {
		for _, a := range op[i].Accounts() {
			if at, named := v.first[a]; named && v.balances[at].Exists && !slices.Contains(done, at) { // else it is another shard's
				v.holds.FinishOn(op, &v.balances[at].Sums, a, o.State)
				done = append(done, at)
			}
		}
	}
}

func (r *Replica) answerView(c call, v accountView) {
	reply, s := r.answers.ok(c), r.Group.Status()
	reply.Balances, reply.Applied, reply.Term, reply.Role = v.balances, v.applied, s.Term, uint8(s.Role)
	reply.Body = v.caps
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
			v.caps = wire.AppendCap(v.caps, i, r.state.CapOf(a))
		}
	}
	return v
}
