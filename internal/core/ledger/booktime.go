package ledger

// This file has the times of the books (docs/internals/protocol/commit-time.md). All are Unix
// nanoseconds.
//
// A shard has two times. Its clock is the latest time of a log entry, and decides when holds expire.
// Its book time dates the rows: it follows the clock, and also the commit times of the transfers
// that the shard finishes, which other shards' clocks may have set.

// TimeNs returns the shard's clock: the latest time of an entry.
func (s *State) TimeNs() int64 { return s.timeNs }

// BookNs returns the book time. It never decreases, and no later row is dated before it.
func (s *State) BookNs() int64 { return s.bookNs }

// FinalBeforeNs returns the earliest time at which this shard can still date a commit. All earlier
// times are final. The result never decreases.
func (s *State) FinalBeforeNs() int64 {
	for n := range s.prepared.all {
		return n.timeNs // votes are in the order of their times, and none is after the book time
	}
	return s.bookNs
}

// Final reports whether atNs is final: no commit dated atNs or earlier can be added to the history
// any more.
func (s *State) Final(atNs int64) bool { return atNs < s.FinalBeforeNs() }

// DateNs returns the time of the row's payment in the books: its commit time if the row has one,
// otherwise the time of the row. It is never after TimeNs.
func (r *Row) DateNs() int64 {
	if r.CommitNs != 0 {
		return r.CommitNs
	}
	return r.TimeNs
}

// certifiesTime reports whether the certificate for the row's state includes DateNs.
func (r *Row) certifiesTime() bool { return r.Timed || r.CommitNs != 0 }

// newVote is newRow for a YES vote. A time of 0 cannot be certified, because 0 means "not timed".
func (s *State) newVote(epoch uint32) *Row {
	row := s.newRow(RowPrepare, Prepared, epoch)
	row.Timed = s.marks.Level >= LevelFacts && row.TimeNs > 0
	return row
}

// certifiedNs returns the time that a prepared vote certifies, or 0 if it is not timed.
func (n *node) certifiedNs() int64 {
	if n.timed {
		return n.timeNs
	}
	return 0
}

// BeforeAllVotes is the initial value for combining times with JoinTimes. It is earlier than every
// certified time, and so does not affect the result.
const BeforeAllVotes int64 = 1

// JoinTimes combines certified times into a commit time: the later one, or 0 if either is 0. A
// transfer has a commit time only if all its votes are timed, so that all participants agree
// whichever certificates they finish it with.
func JoinTimes(aNs, bNs int64) int64 {
	if aNs == 0 || bNs == 0 {
		return 0
	}
	return max(aNs, bNs)
}

// certifiedByOthers joins the times of the facts that can commit a transfer with these participants.
func (s *State) certifiedByOthers(facts []ShardFact, route *Routing) int64 {
	timeNs := BeforeAllVotes
	for i := range facts {
		f := &facts[i]
		if (f.Fact == FactYes || f.Fact == FactCommitted) && route.Has(f.Shard) && !s.outdated(f) {
			timeNs = JoinTimes(timeNs, f.TimeNs)
		}
	}
	return timeNs
}

// setCommitTime stores the commit time, if there is one, in the row of a commit, and raises the
// book time to at least that time. Otherwise a later row that spends the money could be dated
// before the money arrived.
func (s *State) setCommitTime(row *Row, commitNs int64) {
	s.bookNs = max(s.bookNs, commitNs)
	row.TimeNs, row.CommitNs = s.bookNs, commitNs
}

// ResumeAfter makes a restored shard date its new rows after bookNs, which must be the latest book
// time of all shards of the old bank. A time that was final in the old bank then stays final. Call
// it before End.
func (p *Replay) ResumeAfter(bookNs int64) { p.state.bookNs = max(p.state.bookNs, bookNs+1) }

// CertifiedNs returns the time that a certificate of the outcome states, or 0 if it states none.
func (o *Outcome) CertifiedNs() int64 {
	if o.Timed {
		return o.DateNs
	}
	return 0
}
