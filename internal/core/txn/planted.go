package txn

import (
	"raftbank/internal/core/ledger"
	"raftbank/internal/planted"
)

// What planted bugs do (package planted). In a normal build these functions do nothing.

// plantedSilence takes the place of an inquiry about a transfer whose client is silent. It returns false if no bug does.
func (p *Participant) plantedSilence(t *pending, poison bool) bool {
	switch {
	case planted.On(planted.NoRecovery):
		return true
	case planted.On(planted.UnilateralAbort) && poison:
		p.propose(t, false)
		return true
	case planted.On(planted.PoisonTimerRestarts):
		t.since = p.now
	}
	return false
}

// plantedGap lets a run of votes reach to a position, whatever stands between.
func plantedGap(v *ledger.FinishVotes, position uint64) {
	if planted.On(planted.GapFinished) && position > v.First+uint64(v.Count) && position < v.First+ledger.MaxVotes {
		v.Count = uint32(position - v.First)
	}
}

// plantedProposed takes a commit that is proposed for one that is applied.
func (p *Participant) plantedProposed(t *pending) {
	if planted.On(planted.ReadFromInquiry) {
		for _, s := range t.settlements {
			p.release(s)
		}
		t.settlements = nil
	}
}
