package ledger

// Every new connection of a client asks for the founding time, so its answer must not wait for the
// disk. A checkpoint has neither that time nor the time of a split. After Restore, the first call of
// each method below therefore reads a row, and fails as History.Read does.

// FoundedNs returns the time of the first row. GENESIS must have been applied.
func (s *State) FoundedNs() int64 { return s.keptTimeNs(0) }

// SplitNs returns the time of the split that made this shard, or 0 for a founding shard.
func (s *State) SplitNs() int64 {
	origin, ok := s.Origin()
	if !ok {
		return 0
	}
	return s.keptTimeNs(origin.Row)
}

// keptTimeNs returns the time of a row, and keeps it in memory.
func (s *State) keptTimeNs(position uint64) int64 {
	if _, kept := s.keptTimesNs[position]; !kept {
		s.keepTime(&s.Rows(position, 1)[0])
	}
	return s.keptTimesNs[position]
}

func (s *State) keepTime(r *Row) { s.keptTimesNs[r.Position] = r.TimeNs }
