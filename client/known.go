package client

import (
	"cmp"
	"encoding/binary"
	"sync"
)

// known caches what never changes: the number, name and currency of an account, and where a hold
// is. Missing names are not cached: they may be opened later.
type known struct {
	limit int // of accounts; 0: maxKnownAccounts

	mu sync.RWMutex
	// guarded by mu
	byName     map[string]Account
	byNumber   map[Account]named
	currencies map[string]string // so that all accounts in a currency share one string

	holdsMu sync.Mutex
	// holds are by the hash of their ids: a new one takes the place of an old one. nil: there was none. Guarded by holdsMu
	holds []heldAt
}

// named is what never changes of an account that was opened by name.
type named struct{ Name, Currency string }

// knownHolds is how many holds a client remembers at most. Of others it asks the bank where they are.
const knownHolds = 1 << 16

// maxKnownAccounts bounds what a client remembers of accounts.
const maxKnownAccounts = 1 << 20

// evictedShare is the part of a full cache that is evicted at once: one in this many accounts.
const evictedShare = 64

// note caches accounts, evicting others if there is no room.
func (k *known) note(infos []AccountInfo) {
	k.mu.Lock()
	defer k.mu.Unlock()
	if k.byName == nil {
		k.byName, k.byNumber, k.currencies = map[string]Account{}, map[Account]named{}, map[string]string{}
	}
	limit := cmp.Or(k.limit, maxKnownAccounts)
	if excess := len(k.byNumber) + len(infos) - limit; excess > 0 {
		k.evict(excess + limit/evictedShare)
	}
	for i := range infos {
		info := &infos[i]
		currency, ok := k.currencies[info.Currency]
		if !ok {
			currency, k.currencies[info.Currency] = info.Currency, info.Currency
		}
		number := info.Number()
		if k.byNumber[number] = (named{info.Name, currency}); info.Name != "" {
			k.byName[info.Name] = number
		}
	}
}

// evict forgets n accounts, chosen by the map's random order. Evicting a busy account costs one
// lookup, whereas tracking recent use would make every hit a write.
func (k *known) evict(n int) {
	for number, info := range k.byNumber {
		delete(k.byNumber, number)
		delete(k.byName, info.Name)
		if n--; n == 0 {
			return
		}
	}
}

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

func (k *known) of(a Account) (named, bool) {
	k.mu.RLock()
	i, ok := k.byNumber[a]
	k.mu.RUnlock()
	return i, ok
}

// fill sets the account of each name that is cached, and zero for the others.
func (k *known) fill(accounts []Account, names []string) {
	k.mu.RLock()
	defer k.mu.RUnlock()
	for i, name := range names {
		accounts[i] = k.byName[name]
	}
}
