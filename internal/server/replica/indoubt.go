package replica

// OldestPreparedMs returns for how long this leader has known the oldest prepared transfer. It is 0
// on a follower, and if there is none.
func (r *Replica) OldestPreparedMs() int64 {
	if id, ok := r.state.OldestPrepared(); ok && r.lead.part != nil {
		return r.ageMs(id)
	}
	return 0
}
