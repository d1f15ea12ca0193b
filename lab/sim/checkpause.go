package sim

import (
	"math"
	"slices"

	"raftbank/internal/core/shard"
	"raftbank/internal/core/wire"
)

// During an audit, each shard pauses: from the audit's barrier entry on, it withholds its replies
// (see checkaudit.go). The audit is a consistent snapshot only if all shards were paused at the
// same instant, and no paused server disclosed anything newer than its barrier. This file checks
// these two premises directly, because a violation shows in an audit's totals only if certain
// transfers happen to run at that moment. See docs/internals/protocol/audits.md.

// pause is the time during which a shard withheld its replies for an audit.
type pause struct {
	number          uint32
	index           uint64 // log index of the barrier, the entry that began the pause
	fromUs, untilUs int64  // untilUs is math.MaxInt64 while the pause lasts
}

// notePause records whether the entry that was just applied began or ended a pause.
func (t *shardTruth) notePause(index uint64, nowUs int64) {
	number := t.state.Withholding() // the audit's number, or 0 if the shard is not paused
	if n := len(t.pauses); n > 0 && t.pauses[n-1].untilUs == math.MaxInt64 {
		if t.pauses[n-1].number == number {
			return
		}
		t.pauses[n-1].untilUs = nowUs
	}
	if number != 0 {
		t.pauses = append(t.pauses, pause{number: number, index: index, fromUs: nowUs, untilUs: math.MaxInt64})
	}
}

// pauseFor returns the shard's pause for an audit, and false if there was none.
func (t *shardTruth) pauseFor(number uint32) (pause, bool) {
	i := slices.IndexFunc(t.pauses, func(p pause) bool { return p.number == number })
	if i < 0 {
		return pause{}, false
	}
	return t.pauses[i], true
}

// pausedTogether checks that, for a proven audit, there was an instant at which all shards were
// paused. Each pause must have begun under the audit's version of the placement table.
func (k *checker) pausedTogether(by string, number uint32, version shard.Version) {
	if k.w.loss.struck {
		return
	}
	fromUs, untilUs := int64(math.MinInt64), int64(math.MaxInt64)
	for _, id := range k.w.table.At(version).Shards() {
		t := k.truth(id)
		p, ok := t.pauseFor(number)
		if !ok || t.versionAt(p.index) != version {
			k.w.fail(CheckSnapshot, "%s proved audit %d, for which %s never withheld under version %d", by, number, t.id, version)
			return
		}
		fromUs, untilUs = max(fromUs, p.fromUs), min(untilUs, p.untilUs)
	}
	if fromUs > untilUs {
		k.w.fail(CheckSnapshot, "%s proved audit %d, but one shard stopped withholding at %d ms and another began at %d ms; the pauses must overlap",
			by, number, untilUs/millisecond, fromUs/millisecond)
	}
}

// withholdsBalances checks that a server that is paused for an audit sends no balance that is newer
// than the barrier.
func (k *checker) withholdsBalances(s *server, r *wire.Reply) {
	if s.machine == nil || len(r.Balances) == 0 {
		return
	}
	p, ok := k.truthFollowedBy(s).pauseFor(s.machine.State().Withholding())
	if ok && r.Applied > p.index {
		k.w.fail(CheckSnapshot, "%s withholds for audit %d from entry %d on, but sends a balance as of entry %d",
			s.name(), p.number, p.index, r.Applied)
	}
}
