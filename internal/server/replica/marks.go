package replica

import (
	"math/bits"
	"slices"

	"raftbank/internal/core/ledger"
)

const (
	// markTicks is how long a leader keeps a mark: 5 s, which outlasts a client's check. Only progress
	// depends on it. The allowance for lookups (idWork) bounds the marks of that time to 7.5 million,
	// or about 100 MB, of which one token holder can cause half.
	markTicks = 100
	// A new table has room for at least minMarks, and for one in markTables of the marks that are
	// kept. Small tables stay in the processor's cache, and few tables are quick to search.
	minMarks   = 4096
	markTables = 8
)

// marks has the ids that a leader has recently looked up for id checks (idcheck.go). The nth id of
// its term has the mark n.
type marks struct {
	hash   ledger.IDHash
	count  uint64      // the newest mark
	floor  uint64      // the marks up to this one have been discarded
	tables []markTable // oldest first
}

// markTable has the marks after base, each as its distance from base.
type markTable struct {
	ids  hashTable
	base uint64
	tick uint64 // of its newest mark
}

func newMarks() marks { return marks{hash: ledger.NewIDHash()} }

// add marks the id with the given hash.
func (m *marks) add(hash, now uint64) {
	if n := len(m.tables); n == 0 || m.tables[n-1].ids.room == 0 {
		room := max(minMarks, int(m.count-m.floor)/markTables)
		m.tables = append(m.tables, markTable{ids: newHashTable(room), base: m.count})
	}
	t := &m.tables[len(m.tables)-1]
	m.count++
	t.ids.put(hash, m.count-t.base)
	t.tick = now
}

// since reports whether an id may have been marked after the mark count.
func (m *marks) since(count uint64, id ledger.TransferID) bool {
	if count == m.count {
		return false
	}
	if count < m.floor || count > m.count {
		return true
	}
	hash := m.hash.Of(&id)
	for i := len(m.tables) - 1; i >= 0; i-- {
		t := &m.tables[i]
		if distance := t.ids.get(hash); distance != 0 && t.base+distance > count {
			return true
		}
		if t.base <= count {
			break
		}
	}
	return false
}

// expire discards the tables whose marks have all been kept for markTicks.
func (m *marks) expire(now uint64) {
	m.tables = slices.DeleteFunc(m.tables, func(t markTable) bool { return now > t.tick+markTicks })
	m.floor = m.count
	if len(m.tables) > 0 {
		m.floor = m.tables[0].base
	}
}

// hashTable maps the hashes of ids to positive numbers, in a quarter of the memory of a
// ledger.IDTable. It may take one id for another, in about one of 10^11 searches. That only repeats
// an id check or delays a lookup.
type hashTable struct {
	slots []uint64 // the low bits of a hash above its number, or 0; at most two thirds are used
	room  int      // how often put may still be called
}

// numberBits is the width of a hashTable's numbers.
const numberBits = 24

func newHashTable(room int) hashTable {
	room = min(room, 1<<numberBits-1)
	return hashTable{slots: make([]uint64, room+room/2+1), room: room}
}

// find returns the slot that has a hash, or else the free slot where it belongs.
func (t *hashTable) find(hash uint64) *uint64 {
	at, _ := bits.Mul64(hash, uint64(len(t.slots)))
	for t.slots[at] != 0 && (t.slots[at]^hash<<numberBits)>>numberBits != 0 {
		at++
		if at == uint64(len(t.slots)) {
			at = 0
		}
	}
	return &t.slots[at]
}

func (t *hashTable) put(hash, number uint64) {
	*t.find(hash) = hash<<numberBits | number
	t.room--
}

// get returns the number of a hash, or 0 if it has none.
func (t *hashTable) get(hash uint64) uint64 { return *t.find(hash) & (1<<numberBits - 1) }
