package client

import (
	"encoding/binary"
	"sync"

	"raftbank/internal/client/namecache"
)

// accountCache caches what never changes: the number, name and currency of an account, and the
// holdRef of a hold.
type accountCache struct {
	namecache.Cache

	holdsMu sync.Mutex
	// holds is a direct-mapped cache, indexed by slotOf: a new hold replaces the one in its slot.
	// It is allocated at first use, and guarded by holdsMu.
	holds []holdRef
}

// knownHolds is the number of slots for holds. A hold that is not cached is looked up in the bank.
const knownHolds = 1 << 16

func (k *accountCache) noteHold(at holdRef) {
	k.holdsMu.Lock()
	if k.holds == nil {
		k.holds = make([]holdRef, knownHolds)
	}
	*k.slotOf(at.id) = at
	k.holdsMu.Unlock()
}

// slotOf returns the slot of an id. The multiplicative hash spreads ids that ascend by any fixed
// step.
func (k *accountCache) slotOf(id ID) *holdRef {
	return &k.holds[binary.BigEndian.Uint64(id[8:])*0x9e3779b97f4a7c15>>48]
}

// hold returns the cached hold that has the given id and payer. A zero payer never matches.
func (k *accountCache) hold(id ID, from Account) (at holdRef, ok bool) {
	k.holdsMu.Lock()
	if k.holds != nil {
		at = *k.slotOf(id)
	}
	k.holdsMu.Unlock()
	if at.id != id || at.from != from || id.IsZero() {
		return holdRef{}, false
	}
	return at, true
}
