package accounts

// identityList is a list that grows without copying more than one chunk. A copy of it is a snapshot,
// which another goroutine may read while the original grows.
type identityList struct {
	full [][]Identity // of chunkSlots each
	last []Identity
}

func (l *identityList) len() int { return len(l.full)*chunkSlots + len(l.last) }

func (l *identityList) at(i int) *Identity {
	if c := uint(i) / chunkSlots; c < uint(len(l.full)) {
		return &l.full[c][uint(i)%chunkSlots]
	}
	return &l.last[i-len(l.full)*chunkSlots]
}

func (l *identityList) add(id Identity) {
	if len(l.last) == chunkSlots {
		l.full = append(l.full, l.last)
		l.last = make([]Identity, 0, chunkSlots)
	}
	l.last = append(l.last, id)
}
