package client

import (
	"encoding/binary"
	"sync"
)

// accountCache caches what never changes: the number, name and currency of an account, and the
// holdRef of a hold.
type known struct {
	nameCache

	holdsMu sync.Mutex
	// holds is a direct-mapped cache, indexed by slotOf: a new hold replaces the one in its slot.
	// It is allocated at first use, and guarded by holdsMu.
	holds []heldAt
}

// knownHolds is the number of slots for holds. A hold that is not cached is looked up in the bank.
const knownHolds = 1 << 16

func (k *known) noteHold(at heldAt) {
	k.holdsMu.Lock()
	if k.holds == nil {
		k.holds = make([]heldAt, knownHolds)
	}
	*k.placeOf(at.id) = at
	k.holdsMu.Unlock()
}

// slotOf returns the slot of an id. The multiplicative hash spreads ids that ascend by any fixed
// step.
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
