package replica

// OldestPreparedMs returns how long this leader has known about the oldest prepared transfer. It
// returns 0 on a follower, or if no transfer is prepared.
func (r *Replica) OldestPreparedMs() int64 {
	if id, ok := r.state.OldestPrepared(); ok && r.lead.participant != nil {
		return r.ageMs(id)
	}
	return 0
}
