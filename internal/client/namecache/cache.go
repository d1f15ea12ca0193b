package namecache

import (
	"cmp"
	"encoding/binary"
	"hash/maphash"
	"runtime"
	"slices"
	"sync"

	"raftbank/api"
)

// maxKnownAccounts is the default capacity of a Cache.
const maxKnownAccounts = 1 << 20

// evictedShare is the part of a full cache that is evicted at once: one in this many accounts.
const evictedShare = 64

// Identity has the properties of an account that never change.
type Identity struct{ Name, Currency string }

// Cache has the numbers, names and currencies of accounts. Missing names are not cached: they
// may be opened later.
//
// It keeps no pointer per account. Every garbage collection would otherwise follow millions of
// them.
type Cache struct {
	Limit int // of entries; 0: maxKnownAccounts

	mu       sync.RWMutex  // guards the following
	queue    []byte        // the encoded entries, oldest first
	oldest   queuePosition // of the entry at the start of queue
	entries  int
	byNumber positionTable // has the newest entry with each number
	byName   positionTable // has the newest entry with each name
	seed     maphash.Seed  // set by the first call of Note
}

// queuePosition is the number of bytes that were queued before an entry. It wraps around, which is
// harmless because the queue is far shorter than 4 GiB.
type queuePosition uint32

// nameEntry is an entry of the queue, which stores it as the number in 8 bytes, the two lengths in
// 4 bytes each, and the two texts.
type nameEntry struct {
	number         api.Account
	name, currency []byte
}

const nameEntryHeadBytes = 16

func (c *Cache) at(position queuePosition) nameEntry {
	le := binary.LittleEndian
	b := c.queue[position-c.oldest:]
	nameEnd := nameEntryHeadBytes + le.Uint32(b[8:])
	end := nameEnd + le.Uint32(b[12:])
	return nameEntry{api.Account(le.Uint64(b)), b[nameEntryHeadBytes:nameEnd], b[nameEnd:end]}
}

func (c *Cache) hashNumber(a api.Account) keyHash { return keyHashOf(maphash.Comparable(c.seed, a)) }

func (c *Cache) hashName(name string) keyHash { return keyHashOf(maphash.String(c.seed, name)) }

func (c *Cache) findNumber(hash keyHash, a api.Account) (queuePosition, bool) {
	for position := range c.byNumber.candidates(hash) {
		if c.at(position).number == a {
			return position, true
		}
	}
	return 0, false
}

func (c *Cache) findName(hash keyHash, name string) (queuePosition, bool) {
	for position := range c.byName.candidates(hash) {
		if string(c.at(position).name) == name {
			return position, true
		}
	}
	return 0, false
}

// Note caches accounts, and evicts the oldest ones if the cache is full.
func (c *Cache) Note(infos []api.AccountInfo) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.queue == nil {
		c.seed = maphash.MakeSeed()
	}
	limit := cmp.Or(c.Limit, maxKnownAccounts)
	if excess := c.entries + len(infos) - limit; excess > 0 {
		for range min(c.entries, excess+limit/evictedShare) {
			c.evictOldest()
		}
	}
	for i := range infos {
		c.add(infos[i].Number(), infos[i].Name, infos[i].Currency)
	}
}

func (c *Cache) add(number api.Account, name, currency string) {
	numberHash := c.hashNumber(number)
	if old, ok := c.findNumber(numberHash, number); ok {
		if e := c.at(old); string(e.name) == name && string(e.currency) == currency {
			return
		}
		c.byNumber.remove(positionSlot{numberHash, old})
	}
	position := c.oldest + queuePosition(len(c.queue))
	c.byNumber.insert(positionSlot{numberHash, position})
	if name != "" {
		nameHash := c.hashName(name)
		if old, ok := c.findName(nameHash, name); ok {
			c.byName.remove(positionSlot{nameHash, old})
		}
		c.byName.insert(positionSlot{nameHash, position})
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
func (c *Cache) evictOldest() {
	e := c.at(c.oldest)
	c.byNumber.remove(positionSlot{c.hashNumber(e.number), c.oldest})
	c.byName.remove(positionSlot{c.hashName(string(e.name)), c.oldest})
	size := nameEntryHeadBytes + len(e.name) + len(e.currency)
	c.queue = c.queue[size:]
	c.oldest += queuePosition(size)
	c.entries--
}

// Of returns the identity of an account, if it is cached.
func (c *Cache) Of(a api.Account) (Identity, bool) {
	c.mu.RLock()
	defer c.mu.RUnlock()
	if c.entries == 0 {
		return Identity{}, false // there may be no seed yet
	}
	position, ok := c.findNumber(c.hashNumber(a), a)
	if !ok {
		return Identity{}, false
	}
	e := c.at(position)
	both := string(e.name) + string(e.currency) // one allocation
	return Identity{both[:len(e.name)], both[len(e.name):]}, true
}

// namesAtOnce is how many lookups of names overlap.
const namesAtOnce = 64

// Fill sets the account of each name that is cached, and zero for the others.
//
// In a large cache, a lookup mostly waits for memory: first for its slot, and then for its entry.
// Fill therefore takes each step for many names before the next step, so that the waits overlap.
func (c *Cache) Fill(accounts []api.Account, names []string) {
	clear(accounts)
	c.mu.RLock()
	defer c.mu.RUnlock()
	if c.byName.used == 0 {
		return // there may be no seed yet
	}
	for some := range slices.Chunk(names, namesAtOnce) {
		hashes := make([]keyHash, 0, namesAtOnce)
		for _, name := range some {
			hashes = append(hashes, c.hashName(name))
		}
		c.byName.prefetch(hashes)
		c.prefetchEntries(hashes)
		for i, name := range some {
			if position, ok := c.findName(hashes[i], name); ok {
				accounts[i] = c.at(position).number
			}
		}
		accounts = accounts[len(some):]
	}
}

// prefetchEntries is like positionTable.prefetch, for the entries of some names.
func (c *Cache) prefetchEntries(hashes []keyHash) {
	positions := make([]queuePosition, 0, namesAtOnce)
	for _, hash := range hashes {
		positions = slices.AppendSeq(positions, c.byName.candidates(hash))
	}
	var loaded byte
	for _, position := range positions {
		loaded += c.queue[position-c.oldest]
	}
	runtime.KeepAlive(loaded)
}
