package client

import (
	"encoding/binary"
	"sync"
)

// known caches what never changes: the number, name and currency of an account, and where a hold
// is.
type known struct {
	nameCache

	holdsMu sync.Mutex
	// holds are by the hash of their ids: a new one takes the place of an old one. nil: there was none. Guarded by holdsMu
	holds []heldAt
}

// knownHolds is how many holds a client remembers at most. Of others it asks the bank where they are.
const knownHolds = 1 << 16

func (k *known) noteHold(at heldAt) {
	k.holdsMu.Lock()
	if k.holds == nil {
		k.holds = make([]heldAt, knownHolds)
	}
	*k.placeOf(at.id) = at
	k.holdsMu.Unlock()
}

// placeOf spreads ids that follow each other, at any distance.
func (k *known) placeOf(id ID) *heldAt {
	return &k.holds[binary.BigEndian.Uint64(id[8:])*0x9e3779b97f4a7c15>>48]
}

// hold returns the cached hold with an id and a payer. A zero payer matches none.
func (k *known) hold(id ID, from Account) (at heldAt, ok bool) {
	k.holdsMu.Lock()
	if k.holds != nil {
		at = *k.placeOf(id)
	}
	k.holdsMu.Unlock()
	if at.id != id || at.from != from || id.IsZero() {
		return heldAt{}, false
	}
	return at, true
}
