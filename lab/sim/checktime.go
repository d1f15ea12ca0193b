package sim

import (
	"slices"

	"raftbank/internal/core/ledger"
	"raftbank/internal/core/shard"
)

// Shards have different clocks. If one shard booked Alice's debit at 23:59:59 and another booked
// Bob's credit at 00:00:01, that day's books would not balance. The product therefore gives a
// transfer the same time on all shards (docs/internals/protocol/commit-time.md). This file checks
// new rows against the rules for that, which use four terms:
//
//   - A row's time (TimeNs) is when its shard wrote it.
//   - A yes vote is timed if the shard reports the time of the vote's row along with the vote, as
//     it does from the format level ledger.LevelFacts on. If all votes are timed, the latest of
//     their times is the transfer's commit time: votes at 10 and 12 give 12.
//   - A row's date (DateNs) is the instant, not the day, at which it counts in past balances. It is
//     the commit time if the row has one, and otherwise the row's time.
//   - A moment is final on a shard once no further commit there can be dated at or before it.

// shardTimes is what the checker remembers of the times in one shard's history.
type shardTimes struct {
	rowNs int64 // the time of the newest row
	// finalBeforeNs is the earliest moment that was not final after the previous entry.
	finalBeforeNs int64
	// votesAreTimed is set if the shard had reached ledger.LevelFacts after the previous entry.
	votesAreTimed bool
	voteNs        map[ledger.TransferID]int64 // the time of each yes vote, or 0 if it is not timed
	// inheritedNs is, for a child, the time that a majority of its parent's clocks had reached at
	// the split, not counting brief jumps (see clocks.go).
	inheritedNs int64
	arrivedNs   map[shard.Account]int64 // the latest date of any committed credit to each account
}

func newShardTimes() shardTimes {
	return shardTimes{voteNs: map[ledger.TransferID]int64{}, arrivedNs: map[shard.Account]int64{}}
}

// rowTimesAreRight checks the promises about time for a new row: row times never decrease, no
// payment is dated at a moment that was already final, a transfer has the same commit time on all
// shards, and no money is spent before it arrived.
func (k *checker) rowTimesAreRight(t *shardTruth, r *ledger.Row) {
	times, id := &t.times, r.Record.ID()
	if r.TimeNs < times.rowNs {
		k.w.fail(CheckTime, "row %d of %s has the time %d, but the row before it has %d; row times must not decrease", r.Position, t.id, r.TimeNs, times.rowNs)
	}
	times.rowNs = r.TimeNs
	if r.State == ledger.Committed && r.DateNs() < times.finalBeforeNs {
		k.w.fail(CheckTime, "%s dates %s at %d, but everything before %d was final", t.id, id, r.DateNs(), times.finalBeforeNs)
	}
	switch {
	case r.Kind == ledger.RowPrepare && r.State == ledger.Prepared:
		// A vote must not be timed below LevelFacts. It must be timed if the shard had that level
		// before this entry, unless the shard has no time yet (TimeNs is 0).
		if r.Timed && t.ref.level < ledger.LevelFacts || !r.Timed && times.votesAreTimed && r.TimeNs > 0 {
			k.w.fail(CheckTime, "%s is at format level %d, but its vote on %s has Timed=%t; votes must be timed from LevelFacts on, and not before", t.id, t.ref.level, id, r.Timed)
		}
		times.voteNs[id] = 0
		if r.Timed {
			times.voteNs[id] = r.TimeNs
		}
	case r.Kind == ledger.RowCommit:
		if want := k.commitTime(t.state.OperationOf(r)); r.CommitNs != want {
			k.w.fail(CheckTime, "%s gives %s the commit time %d, but the times of its votes require %d", t.id, id, r.CommitNs, want)
		}
	case r.Kind != ledger.RowIntra || r.State != ledger.Committed:
		return
	}
	k.spendsWhatHasArrived(t, r)
}

// spendsWhatHasArrived checks that money is not spent before it arrived. Once an account has
// received a credit dated 12, any debit that the shard accepts must be dated 12 or later. If the
// debit were dated 11, the balance at 11 could show an overdraft that never happened.
func (k *checker) spendsWhatHasArrived(t *shardTruth, r *ledger.Row) {
	for _, n := range netsOf(t.state.OperationOf(r)) {
		arrivedNs := t.times.arrivedNs[n.account]
		switch {
		case n.credit && r.State == ledger.Committed:
			t.times.arrivedNs[n.account] = max(arrivedNs, r.DateNs())
		case !n.credit && r.Kind != ledger.RowCommit && r.DateNs() < arrivedNs:
			k.w.fail(CheckTime, "account %d of %s pays %s at %d, with money that arrives at %d; a debit must not be dated before an earlier credit", n.account, t.id, r.Record.ID(), r.DateNs(), arrivedNs)
		}
	}
}

// commitTime returns the latest vote time of a transfer between shards, or 0 if a vote is not
// timed.
func (k *checker) commitTime(op ledger.Operation) int64 {
	route, _ := ledger.Route(k.w.table, op)
	var votes []int64
	for _, id := range route.Shards() {
		votes = append(votes, k.truth(id).times.voteNs[op.ID()])
	}
	if slices.Contains(votes, 0) {
		return 0
	}
	return slices.Max(votes)
}

// finalStaysFinal checks after each entry that a moment that was final is still final.
func (k *checker) finalStaysFinal(t *shardTruth) {
	ns := t.state.FinalBeforeNs()
	if ns < t.times.finalBeforeNs {
		k.w.fail(CheckTime, "the final time of %s moved back from %d to %d", t.id, t.times.finalBeforeNs, ns)
	}
	t.times.finalBeforeNs, t.times.votesAreTimed = ns, t.ref.level >= ledger.LevelFacts
}

// reportedTimeIsRight checks that an acknowledgement carries the commit time that the shards
// record.
func (k *checker) reportedTimeIsRight(c *content, commitNs int64, by string) {
	// Skip operations without a shard, changes to holds, and sweeps whose amount is not known yet.
	if len(c.participants) == 0 || c.op.ChangesHold() || c.op.AwaitsAmount() || k.w.loss.struck {
		return
	}
	t := k.truth(c.participants[0])
	o, _ := t.state.Lookup(c.ID)
	want := o.DateNs
	// A transfer that committed in a single row was a single-shard transfer, and has that row's
	// date. It may still have several participants now, if a split has since moved one of its
	// accounts.
	if intra := o.State == ledger.Committed && o.VotePos == o.FinalPos; len(c.participants) > 1 && !intra {
		want = k.commitTime(c.op)
	}
	if commitNs != want {
		k.w.fail(CheckTime, "%s was told that %s committed at %d, but it committed at %d", by, c.ID, commitNs, want)
	}
}

// restoredTimeIsRight checks that a restore gives a prepared transfer the same commit time as the
// original bank did.
func (k *checker) restoredTimeIsRight(t *shardTruth, e ledger.Ending) {
	o, _ := t.state.Lookup(e.ID)
	if want := k.commitTime(o.Operation()); e.CommitNs != want {
		k.w.fail(CheckTime, "a restore gives %s the commit time %d at %s, but the times of its votes require %d", e.ID, e.CommitNs, t.id, want)
	}
}

// hasTimedFacts reports whether a command has a fact (a shard's statement of its vote or outcome)
// that includes a time. Such a command needs the format level ledger.LevelFacts.
func hasTimedFacts(c *ledger.Command) bool {
	timed := func(f ledger.ShardFact) bool { return f.TimeNs != 0 }
	return slices.ContainsFunc(c.Finishes, func(f ledger.Finish) bool { return slices.ContainsFunc(f.Facts, timed) }) ||
		slices.ContainsFunc(c.Votes, func(v ledger.FinishVotes) bool { return slices.ContainsFunc(v.Facts, timed) })
}
