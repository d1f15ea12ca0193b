package client

import (
	"cmp"
	"encoding/binary"
	"hash/maphash"
	"sync"
)

// maxKnownAccounts is the default capacity of a nameCache.
const maxKnownAccounts = 1 << 20

// evictedShare is the part of a full cache that is evicted at once: one in this many accounts.
const evictedShare = 64

// accountIdentity has the properties of an account that never change.
type accountIdentity struct{ Name, Currency string }

// nameCache has the numbers, names and currencies of accounts. Missing names are not cached: they
// may be opened later.
//
// It keeps no pointer per account. Every garbage collection would otherwise follow millions of
// them.
type nameCache struct {
	limit int // of entries; 0: maxKnownAccounts

	mu sync.RWMutex // guards the following
	// queue has the encoded entries, oldest first. An entry's position is its offset plus
	// evictedBytes.
	queue        []byte
	entries      int
	evictedBytes uint64
	byNumber     map[Account]uint64 // positions
	byName       map[uint64]uint64  // positions, by the hash of the name; on a collision the newer entry wins
	seed         maphash.Seed
}

// nameEntry is an entry of the queue, which stores it as the number in 8 bytes, the two lengths in
// 4 bytes each, and the two texts.
type nameEntry struct {
	number         Account
	name, currency []byte
}

const nameEntryHeadBytes = 16

func (c *nameCache) at(position uint64) nameEntry {
	le := binary.LittleEndian
	b := c.queue[position-c.evictedBytes:]
	nameEnd := nameEntryHeadBytes + le.Uint32(b[8:])
	end := nameEnd + le.Uint32(b[12:])
	return nameEntry{Account(le.Uint64(b)), b[nameEntryHeadBytes:nameEnd], b[nameEnd:end]}
}

// note caches accounts, and evicts the oldest ones if the cache is full.
func (c *nameCache) note(infos []AccountInfo) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.byName == nil {
		c.byNumber = map[Account]uint64{}
		c.byName = map[uint64]uint64{}
		c.seed = maphash.MakeSeed()
	}
	limit := cmp.Or(c.limit, maxKnownAccounts)
	if excess := c.entries + len(infos) - limit; excess > 0 {
		for range min(c.entries, excess+limit/evictedShare) {
			c.evictOldest()
		}
	}
	for i := range infos {
		c.add(infos[i].Number(), infos[i].Name, infos[i].Currency)
	}
}

func (c *nameCache) add(number Account, name, currency string) {
	if position, ok := c.byNumber[number]; ok {
		if e := c.at(position); string(e.name) == name && string(e.currency) == currency {
			return
		}
	}
	position := c.evictedBytes + uint64(len(c.queue))
	c.byNumber[number] = position
	if name != "" {
		c.byName[maphash.String(c.seed, name)] = position
	}
	le := binary.LittleEndian
	c.queue = le.AppendUint64(c.queue, uint64(number))
	c.queue = le.AppendUint32(c.queue, uint32(len(name)))
	c.queue = le.AppendUint32(c.queue, uint32(len(currency)))
	c.queue = append(c.queue, name...)
	c.queue = append(c.queue, currency...)
	c.entries++
}

// evictOldest forgets one entry. Evicting a busy account costs one lookup, whereas tracking recent
// use would make every hit a write. The memory is freed when the queue next outgrows its array.
func (c *nameCache) evictOldest() {
	position := c.evictedBytes
	e := c.at(position)
	if c.byNumber[e.number] == position {
		delete(c.byNumber, e.number)
	}
	if hash := maphash.Bytes(c.seed, e.name); c.byName[hash] == position {
		delete(c.byName, hash)
	}
	size := nameEntryHeadBytes + len(e.name) + len(e.currency)
	c.queue = c.queue[size:]
	c.evictedBytes += uint64(size)
	c.entries--
}

func (c *nameCache) of(a Account) (accountIdentity, bool) {
	c.mu.RLock()
	defer c.mu.RUnlock()
	position, ok := c.byNumber[a]
	if !ok {
		return accountIdentity{}, false
	}
	e := c.at(position)
	both := string(e.name) + string(e.currency) // one allocation
	return accountIdentity{both[:len(e.name)], both[len(e.name):]}, true
}

// fill sets the account of each name that is cached, and zero for the others.
func (c *nameCache) fill(accounts []Account, names []string) {
	clear(accounts)
	c.mu.RLock()
	defer c.mu.RUnlock()
	if c.entries == 0 {
		return // there may be no seed yet
	}
	for i, name := range names {
		position, ok := c.byName[maphash.String(c.seed, name)]
		if !ok {
			continue
		}
		if e := c.at(position); string(e.name) == name {
			accounts[i] = e.number
		}
	}
}
