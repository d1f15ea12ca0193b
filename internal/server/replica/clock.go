package replica

import "raftbank/internal/server/raftgroup"

// aheadAfterNs is how far the log's time may be ahead of the clocks before that is reported. The
// clocks of other servers are known only as of their last message.
const aheadAfterNs = 5e9

// SetClock sets the server's time, in Unix nanoseconds. jumpNs is the size of a jump of the wall
// clock that this time has not followed yet, or 0.
func (r *Replica) SetClock(nowNs, jumpNs int64) {
	r.timeNs = max(r.timeNs, nowNs)
	r.Group.SetClock(nowNs)
	switch {
	case r.jumpNs == 0 && jumpNs != 0:
		r.out.Event(raftgroup.LevelWarn, "the wall clock has jumped; the server follows it only if the jump lasts", "seconds", jumpNs/1e9)
	case r.jumpNs != 0 && jumpNs == 0:
		r.out.Event(raftgroup.LevelInfo, "the server's time agrees with the wall clock again")
	}
	r.jumpNs = jumpNs
}

// timeAheadNs returns how far the book time, which the shard gives its new rows, is ahead of a
// majority's clocks, or 0. Only a leader receives enough clock readings to know.
func (r *Replica) timeAheadNs() int64 {
	now := r.Group.Time()
	if ahead := r.state.BookNs() - now; r.Group.IsLeader() && now != 0 && ahead > aheadAfterNs {
		return ahead
	}
	return 0
}
