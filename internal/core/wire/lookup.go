package wire

import "iter"

// MaxLookedUp is the most ids in one lookup.
const MaxLookedUp = MaxQueryItems - 1

// LookedUp yields the results in the reply to a lookup of n ids, each with the position of its id.
func (m *Reply) LookedUp(n int) iter.Seq2[int, *Result] {
	return func(yield func(int, *Result) bool) {
		for i := range m.Results {
			r := &m.Results[i]
			if r.Item < uint32(n) && !yield(int(r.Item), r) {
				return
			}
		}
	}
}
