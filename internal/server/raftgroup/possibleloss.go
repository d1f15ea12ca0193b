package raftgroup

import "slices"

// Comparing logs (doubt.go) finds every committed entry only if some disk that had it is intact. If
// a majority has discarded a block, the cluster continues all the same, because a shared power
// failure looks no different. It must then tell the operator.
//
// The first server that relies on such a comparison, to vote or to end its doubt, always notices:
// until then, no server that has lost the entry can have ended its doubt, and so none of them
// reports an intact log.

// intact reports whether this server's log is known to have every committed entry that the server
// has acknowledged. After a possible loss, that is so only once it follows a later leader's log.
func (d *doubt) intact() bool {
	return d.term == 0 && (d.lossTerm == 0 || d.laterThan(d.lossTerm))
}

// laterThan reports whether this server's log ends in a term after the given one.
func (d *doubt) laterThan(term uint64) bool { return d.disk.entryAt(d.disk.lastIndex()).Term > term }

// lossPossible reports whether the reports leave room for a committed entry that no log has.
func (d *doubt) lossPossible() bool {
	_, voters := d.newest()
	switch {
	case d.leaderReported():
		return false
	case len(d.missing(voters)) > 0: // they are abandoned
		return true
	}
	unsure := slices.DeleteFunc(slices.Clone(voters), func(id uint64) bool { return d.reports[id].intact })
	// Half is enough. The number of voters is even only during a membership change, and the entry
	// may have been committed by a majority of the smaller set.
	return 2*len(unsure) >= len(voters)
}

// checkForLoss raises Output.PossibleLoss, at most once, if the reports call for it. It must run
// whenever the server relies on them.
func (d *doubt) checkForLoss() {
	if d.lossTerm != 0 || !d.lossPossible() {
		return
	}
	d.lossTerm = d.term
	d.out.PossibleLoss = &PossibleLoss{SinceNs: max(d.disk.state.TimeNs(), 1)}
}

// PossibleLoss says that the cluster continues although it may have lost acknowledged entries.
type PossibleLoss struct {
	// SinceNs is the time of the last entry that this server has applied, in Unix nanoseconds. Only
	// later entries can be lost. It is never 0.
	SinceNs int64
}
