package accounts

import (
	"math/bits"

	"raftbank/internal/core/shard"
	"raftbank/internal/support/invariant"
)

// Slot is an Account together with the bookkeeping that every transfer needs. It fills two cache
// lines.
type Slot struct {
	Account
	// Prepared belongs to the caller and is neither hashed nor saved.
	Prepared List
	// LastRow is the position plus 1 of the newest history row that changed the account. It is
	// saved, but not hashed.
	LastRow uint64
}

// List holds the ends of a linked list whose nodes the caller stores. 0 means no node.
type List struct {
	Head, Tail int32
}

// MaxSlots is the most accounts of a Table: slots are 31-bit numbers.
const MaxSlots = 1<<31 - 1

// chunkSlots is how many slots are allocated together. A growing table copies at most one chunk.
const chunkSlots = 1 << 12

// chunk is a run of slots with their cached hashes.
type chunk struct {
	slots  []Slot
	hashes []uint64
	stale  []uint8 // 1 if the slot was edited after its hash was computed
}

// Table holds the accounts of one shard. The founding accounts, which were created with the bank,
// have the first slots, in the order of their numbers. Opened accounts and the shard's shares (its
// own balances) of company accounts follow in the order in which they are added. It is not
// safe for concurrent use.
type Table struct {
	first    shard.Account // number of the first founding account
	founding int           // how many founding accounts there are
	chunks   []chunk
	count    int
	index    index // of the accounts after the founding ones
	// metadata has the position of the history row with the metadata, by slot. It is saved, but not hashed.
	metadata map[int]uint64
	// caps has the maximum balances by slot, so that accounts without one need no memory for it.
	caps map[int]Amount

	hash   uint64  // sum of the cached hashes
	stale  []int32 // slots whose cached hash is out of date
	warmed uint64  // sums Warm's results, so that the compiler keeps its loads

	pages      []pageMarks
	dirtyPages int
	freezes    uint8       // how often Freeze was called, modulo 256
	checkpoint *Checkpoint // the running one, or nil
	walk       *Walk       // the running one, or nil
}

// NewTable returns an empty table.
func NewTable() *Table { return &Table{index: index{byName: newNameTree()}} }

// AddFounding adds the founding accounts to an empty table, each with the same balance, and the
// share of @world that pays for them. It returns the total.
func (t *Table) AddFounding(numbers shard.Range, balance uint64, c shard.Currency) Amount {
	t.SetFounding(numbers)
	t.grow(t.founding)
	for slot := range t.founding {
		t.Edit(slot).Account = Account{CreditsPosted: Units(balance), Currency: c}
	}
	var total Amount
	total.Hi, total.Lo = bits.Mul64(uint64(t.founding), balance)
	t.Add(Account{DebitsPosted: total, Currency: c, Bank: true}, Identity{Number: shard.World})
	return total
}

// SetFounding sets the numbers of an empty table's founding accounts. Call it before RestorePage.
func (t *Table) SetFounding(numbers shard.Range) {
	invariant.Check(t.count == 0, "the founding accounts come first")
	t.first, t.founding = numbers.First, int(numbers.Len())
}

// Add adds an account that the table does not have yet, and returns its slot.
func (t *Table) Add(a Account, id Identity) int {
	slot := t.grow(1)
	t.Edit(slot).Account = a
	t.index.add(slot, id, a.Currency)
	return slot
}

// grow adds n empty slots and returns the first. New pages are dirty.
func (t *Table) grow(n int) int {
	first := t.count
	t.count += n
	for i := max(0, len(t.chunks)-1); i*chunkSlots < t.count; i++ {
		if i == len(t.chunks) {
			t.chunks = append(t.chunks, chunk{})
		}
		c := &t.chunks[i]
		have, want := len(c.slots), min(t.count-i*chunkSlots, chunkSlots)
		if have >= want {
			continue
		}
		size := chunkSlots
		if i == 0 {
			size = min(size, max(2*have, want)) // the simulator creates very many small banks
		}
		c.slots = append(c.slots, make([]Slot, size-have)...)
		c.hashes = append(c.hashes, make([]uint64, size-have)...)
		c.stale = append(c.stale, make([]uint8, size-have)...)
	}
	for len(t.pages)*PageSlots < t.count {
		t.pages = append(t.pages, t.dirtyMark())
		t.dirtyPages++
	}
	return first
}

// Len returns the number of slots.
func (t *Table) Len() int { return t.count }

// Customers returns the number of customer accounts.
func (t *Table) Customers() int { return t.founding + t.index.byName.count }

// At returns a slot for reading. The pointer is valid until the next Add.
func (t *Table) At(slot int) *Slot {
	return &t.chunks[uint(slot)/chunkSlots].slots[uint(slot)%chunkSlots]
}

// Edit returns a slot for writing. The change must be complete before any call of Hash, Freeze or
// Checkpoint.Step.
func (t *Table) Edit(slot int) *Slot {
	if t.walk != nil {
		t.walk.beforeEdit(slot)
	}
	if t.pages[uint(slot)/PageSlots] != t.dirtyMark() {
		t.markDirty(slot)
	}
	c, i := &t.chunks[uint(slot)/chunkSlots], uint(slot)%chunkSlots
	if c.stale[i] == 0 {
		c.stale[i], t.stale = 1, append(t.stale, int32(slot))
	}
	return &c.slots[i]
}

// Warm loads what Edit needs for some slots, so that their cache misses overlap. It changes
// nothing. The caller must use the result, or the compiler may drop the loads.
func (t *Table) Warm(slots []int32) (loaded uint64) {
	for _, slot := range slots {
		c, i := &t.chunks[uint(slot)/chunkSlots], uint(slot)%chunkSlots
		loaded += c.slots[i].DebitsPosted.Lo + c.slots[i].LastRow + uint64(c.stale[i])
	}
	return loaded
}

// MetadataRow returns the position of the history row with an account's metadata, if it has any.
func (t *Table) MetadataRow(slot int) (position uint64, ok bool) {
	position, ok = t.metadata[slot]
	return position, ok
}

// SetMetadataRow sets what MetadataRow returns.
func (t *Table) SetMetadataRow(slot int, position uint64, ok bool) {
	t.Edit(slot)
	if !ok {
		delete(t.metadata, slot)
		return
	}
	if t.metadata == nil {
		t.metadata = map[int]uint64{}
	}
	t.metadata[slot] = position
}

// CheckFloor ends an edit of an account's sums. It clears Lowered once the balance has recovered,
// and panics if the edit took the account below its floor.
func (t *Table) CheckFloor(slot int) {
	a := t.At(slot)
	if below := a.BelowFloor(); below != a.Lowered {
		if below {
			invariant.Fail("account %d is below its floor: %+v", t.Number(slot), a.Account)
		}
		a.Lowered = false
	}
}

// All yields every slot in order, for reading.
func (t *Table) All(yield func(int, *Slot) bool) {
	for slot := range t.count {
		if !yield(slot, t.At(slot)) {
			return
		}
	}
}
