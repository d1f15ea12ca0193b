package store

const (
	// DefaultFilterBytes is the id filter's limit without Options.FilterBytes and
	// Options.FilterBudget. It is what the filter needs when the first tier is full.
	DefaultFilterBytes = 128 << 20
	// neededBytesPerID is the limit at which each tier lets about 1 in 400 new ids through. With half
	// as much it is 1 in 20, and payments are noticeably slower. With a third as much, a third of the
	// new ids need a read, which costs about as much CPU time as applying 100 transfers.
	neededBytesPerID = 2
)

// A FilterBudget shares the memory of a process between the id filter and everything else. A store
// calls it at every tick, on the goroutine that owns the store.
type FilterBudget interface {
	// Limit returns how many bytes the filter may take while accounts and holds take stateBytes.
	Limit(stateBytes uint64) int64
	// SetMapped reports how many bytes the filter has outside the Go heap.
	SetMapped(bytes int64)
}

// FilterStatus describes the memory of the id filter.
type FilterStatus struct {
	UsedBytes   int64
	LimitBytes  int64
	NeededBytes int64 // the limit that keeps payments at full speed with the present ids
}

// Filter returns the status of the id filter. It must not be called before State.
func (s *Store) Filter() FilterStatus {
	return FilterStatus{
		UsedBytes:   int64(s.index.filter.space.usedBlocks) * int64(blockBytes),
		LimitBytes:  s.filterLimit(),
		NeededBytes: int64(s.index.state.scattered) * neededBytesPerID,
	}
}

// filterLimit returns how many bytes the id filter may take beside the present state.
func (s *Store) filterLimit() int64 {
	switch {
	case s.options.FilterBytes != 0:
		return s.options.FilterBytes
	case s.options.FilterBudget != nil:
		return s.options.FilterBudget.Limit(s.state.Footprint().Total())
	}
	return DefaultFilterBytes
}

// tickFilter takes one step in adapting the id filter to its limit.
func (s *Store) tickFilter() {
	s.index.loader.setLimit(s.filterLimit())
	s.index.loader.step(workPerTick)
	if budget := s.options.FilterBudget; budget != nil {
		budget.SetMapped(int64(s.index.filter.space.mappedBlocks) * int64(blockBytes))
	}
}
